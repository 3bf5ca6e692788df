//! Shared policies. Their rules are read and shown by the code for an application's own policy.

pub(crate) mod exempt_users;

use watchword_admin_kit::caller::record_version::versioned;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ClientEdit, PolicyChange, PolicyView, Versioned, listed};
use watchword_base::compiled_here;
use watchword_core::client::{ExemptionScope, PolicyRules, SharedPolicy};
use watchword_core::command::{PutPolicy, RecordVersion, RemovePolicy};
use watchword_core::id::PolicyId;
use watchword_core::state::State;
use watchword_core::{Command, Refusal};

use self::exempt_users::exempt_users;
use crate::client::policy::{changed_rules, check_rules_fit, rules_view};
use crate::client::{client_edit, expiry, ineffective, passkey_rule};
use crate::{Applications, Policies};

#[compiled_here]
impl Handler<api::ListPolicies> for Policies {
    async fn handle(&self, caller: &Caller, _: api::ListPolicies) -> Result<Vec<PolicyView>> {
        let state = caller.state_for(api::ListPolicies::NEEDS).await?;
        let views = state.policies().map(|(id, policy)| policy_view(caller, &state, id, policy));
        let mut views: Vec<_> = views.collect();
        views.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(views)
    }
}

#[compiled_here]
impl Handler<api::ShowPolicy> for Policies {
    async fn handle(&self, caller: &Caller, op: api::ShowPolicy) -> Result<Versioned<PolicyView>> {
        let state = caller.state_for(api::ShowPolicy::NEEDS).await?;
        let (id, policy) = find_policy(&state, &op.name)?;
        Ok(versioned(&RecordVersion::policy(&state, id), policy_view(caller, &state, id, policy)))
    }
}

#[compiled_here]
impl Handler<api::AddPolicy> for Policies {
    async fn handle(&self, caller: &Caller, op: api::AddPolicy) -> Result<PolicyView> {
        let (state, spec) = (caller.state().await?, op.body);
        let start = match &spec.from_application {
            Some(name) => find_client(&state, name)?.1.policy.rules(),
            None => PolicyRules::default(),
        };
        let (name, rules) = (spec.name.trim(), changed_rules(&state, spec.rules, &start)?);
        let (id, policy) = (PolicyId(caller.draw()?), SharedPolicy { name: name.into(), rules });
        caller.propose(PutPolicy { id, policy }.into()).await?;
        Ok(caller.call(self, api::ShowPolicy { name: name.to_owned() }).await?.record)
    }
}

#[compiled_here]
impl Handler<api::EditPolicy> for Policies {
    async fn handle(&self, caller: &Caller, op: api::EditPolicy) -> Result<Versioned<PolicyView>> {
        let warnings = expiry_warnings(&caller.state().await?, &op)?;
        caller
            .change(|state| {
                let put = edited_policy(state, &op.name, op.body.clone())?;
                Ok((RecordVersion::policy(state, put.id), put.into()))
            })
            .await?;
        let mut shown = show_edited_policy(caller, op).await?;
        shown.record.findings.extend(warnings);
        Ok(shown)
    }

    async fn recall(&self, caller: &Caller, op: api::EditPolicy) -> Result<Versioned<PolicyView>> {
        show_edited_policy(caller, op).await
    }
}

#[compiled_here]
impl Handler<api::AssignPolicy> for Policies {
    async fn handle(&self, caller: &Caller, op: api::AssignPolicy) -> Result<PolicyView> {
        let (state, applications) = (caller.state().await?, op.body.applications);
        assignment(caller, &state, &op.name, &applications).await?;
        let (_, policy) = find_policy(&state, &op.name)?;
        let mut warnings = Vec::new();
        for name in &applications {
            let old = find_client(&state, name)?.1.policy.rules();
            let lost = expiry::warnings(&state, None, &old, &policy.rules).into_iter();
            warnings.extend(lost.map(|it| api::Advice::from(format!("application {name}: {it}"))));
        }
        let policy = &op.name;
        let applications = &applications;
        caller
            .all_or_nothing(|drafting| {
                Box::pin(async move {
                    for name in applications {
                        let body = assigning(policy);
                        Applications
                            .handle(&drafting, api::EditApplication { name: name.clone(), body })
                            .await?;
                    }
                    Ok(())
                })
            })
            .await?;
        let mut shown = caller.call(self, api::ShowPolicy { name: op.name }).await?.record;
        shown.findings.extend(warnings);
        Ok(shown)
    }
}

#[compiled_here]
impl Handler<api::RemovePolicy> for Policies {
    async fn handle(&self, caller: &Caller, op: api::RemovePolicy) -> Result<()> {
        let state = caller.state().await?;
        let (policy, _) = find_policy(&state, &op.name)?;
        match caller.propose(RemovePolicy { policy }.into()).await {
            // `apply` names only the first application.
            Err(AdminError::Refused(Refusal::PolicyInUse(first))) => {
                let all = applications_with(&state, policy);
                let names = if all.len() > 1 { listed(all, "and").into() } else { first };
                Err(Refusal::PolicyInUse(names).into())
            }
            removed => removed,
        }
    }
}

/// The commands that assign `policy` to `applications`. Fails if one would be refused.
pub(crate) async fn assignment(
    caller: &Caller,
    state: &State,
    policy: &str,
    applications: &[String],
) -> Result<Vec<Command>> {
    find_policy(state, policy)?;
    if applications.is_empty() {
        return Err(AdminError::field("applications", "select at least one application"));
    }
    let mut commands = Vec::new();
    for name in applications {
        let command = client_edit(caller, state, name, assigning(policy)).await;
        let command = command.map_err(|error| unfit(name, error))?;
        caller.check(state, &command)?;
        state.foresee(state.time(), command.clone()).map_err(|it| unfit(name, it.into()))?;
        commands.push(command);
    }
    Ok(commands)
}

async fn show_edited_policy(caller: &Caller, op: api::EditPolicy) -> Result<Versioned<PolicyView>> {
    let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
    caller.call(&Policies, api::ShowPolicy { name }).await
}

fn policy_view(caller: &Caller, state: &State, id: PolicyId, policy: &SharedPolicy) -> PolicyView {
    let clients = state.clients_with_policy(id).map(|(client, _)| client);
    let mut findings = passkey_rule::advice(state, &policy.rules.passkeys, clients);
    findings.extend(ineffective::shared_advice(state, id));
    PolicyView {
        id: id.to_string(),
        name: policy.name.to_string(),
        rules: rules_view(state, &policy.rules),
        applications: applications_with(state, id),
        exempt_users: exempt_users(caller, state, &[ExemptionScope::Policy(id)]),
        findings,
    }
}

pub(crate) fn find_policy<'a>(
    state: &'a State,
    name: &str,
) -> Result<(PolicyId, &'a SharedPolicy)> {
    let found = state.policy_by_name(name);
    found.ok_or_else(|| AdminError::NotFound { what: "policy", name: name.to_owned() })
}

fn applications_with(state: &State, policy: PolicyId) -> Vec<String> {
    let clients = state.clients_with_policy(policy);
    let mut names: Vec<_> = clients.map(|(_, client)| client.name.to_string()).collect();
    names.sort_unstable();
    names
}

fn assigning(policy: &str) -> ClientEdit {
    let policy = PolicyChange { shared_policy: Some(policy.to_owned()), ..Default::default() };
    ClientEdit { policy, ..ClientEdit::default() }
}

/// The command that makes this change to a shared policy.
pub(crate) fn edited_policy(
    state: &State,
    name: &str,
    edit: api::SharedPolicyEdit,
) -> Result<PutPolicy> {
    let (id, old) = find_policy(state, name)?;
    let rules = changed_rules(state, edit.rules, &old.rules)?;
    for (client_id, client) in state.clients_with_policy(id) {
        check_rules_fit(state, client_id, client, &rules).map_err(|it| unfit(&client.name, it))?;
    }
    let name = edit.name.map_or_else(|| old.name.clone(), |name| name.trim().into());
    Ok(PutPolicy { id, policy: SharedPolicy { name, rules } })
}

fn expiry_warnings(state: &State, op: &api::EditPolicy) -> Result<Vec<api::Advice>> {
    let (_, old) = find_policy(state, &op.name)?;
    let new = changed_rules(state, op.body.rules.clone(), &old.rules)?;
    Ok(expiry::warnings(state, op.body.rules.expiries.as_deref(), &old.rules, &new))
}

/// Names the application that cannot have the rules of a policy.
fn unfit(application: &str, error: AdminError) -> AdminError {
    if !matches!(error, AdminError::Invalid(_) | AdminError::Refused(_)) {
        return error;
    }
    AdminError::invalid(format!("the policy does not fit application {application:?}: {error}"))
}
