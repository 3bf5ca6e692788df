//! Exempts single users from the second factor, and lists them.

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::user::exemption_end::{end_text, parse_end};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ExemptionTarget, UserExemptionSpec, UserExemptionView};
use watchword_base::{clock, compiled_here};
use watchword_core::access::permission::Permission;
use watchword_core::client::{Client, ExemptionScope, UserExemption};
use watchword_core::command::ExemptUser;
use watchword_core::id::UserId;
use watchword_core::state::State;

use crate::Users;

#[compiled_here]
impl Handler<api::ListUserExemptions> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListUserExemptions,
    ) -> Result<Vec<UserExemptionView>> {
        let state = caller.state_for(api::ListUserExemptions::NEEDS).await?;
        let only = match &op.query.user {
            Some(name) => Some(caller.find_visible(&state, Permission::SeeUsers, name)?.0),
            None => None,
        };
        let now = clock::now().max(state.time());
        let shown = state.user_exemptions().filter(|(user, _, exemption)| {
            only.is_none_or(|only| only == *user)
                && exemption.lasts(now)
                && caller.is_permitted(&state, Permission::SeeUsers, Some(*user))
        });
        let mut all: Vec<_> =
            shown.map(|(user, scope, exemption)| view(&state, user, scope, exemption)).collect();
        all.sort_by_cached_key(|one| (one.username.clone(), one.target_text()));
        Ok(all)
    }
}

#[compiled_here]
impl Handler<api::ExemptUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::ExemptUser) -> Result<UserExemptionView> {
        let state = caller.state_for(api::ExemptUser::NEEDS).await?;
        let (user, _) = caller.find_visible(&state, Permission::EditUsers, &op.user)?;
        let UserExemptionSpec { application, policy, until: date, reason } = op.body;
        let scope = find_scope(&state, ExemptionTarget { application, policy })?;
        let exemption = UserExemption {
            until: parse_end(&state, "until", &date, None)?,
            reason: reason.trim().into(),
            by: caller.caller_name(&state),
        };
        if !exemption.lasts(clock::now().max(state.time())) {
            let reason = format!("the end date {date} is in the past; enter today or a later date");
            return Err(AdminError::field("until", reason));
        }
        if exemption.reason.is_empty() {
            return Err(AdminError::field("reason", "enter a reason for the exemption"));
        }
        let shown = view(&state, user, scope, &exemption);
        caller.propose(ExemptUser { user, scope, exemption: Some(exemption) }.into()).await?;
        Ok(shown)
    }
}

#[compiled_here]
impl Handler<api::UnexemptUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::UnexemptUser) -> Result<()> {
        let state = caller.state_for(api::UnexemptUser::NEEDS).await?;
        let (user, _) = caller.find_visible(&state, Permission::EditUsers, &op.user)?;
        let scope = find_scope(&state, op.query)?;
        caller.propose(ExemptUser { user, scope, exemption: None }.into()).await
    }
}

pub(crate) fn find_scope(state: &State, target: ExemptionTarget) -> Result<ExemptionScope> {
    match (target.application, target.policy) {
        (Some(name), None) => Ok(ExemptionScope::Client(find_client(state, &name)?.0)),
        (None, Some(name)) => {
            let found = state.policy_by_name(&name).map(|(id, _)| ExemptionScope::Policy(id));
            found.ok_or(AdminError::NotFound { what: "policy", name })
        }
        (Some(_), Some(_)) | (None, None) => {
            Err(AdminError::field("application", "specify either an application or a policy"))
        }
    }
}

/// The exemptions that `user` has now.
pub(super) fn views_of(state: &State, user: UserId) -> Vec<UserExemptionView> {
    let now = clock::now().max(state.time());
    let lasting = state.exemptions_of(user).filter(|(_, exemption)| exemption.lasts(now));
    lasting.map(|(scope, exemption)| view(state, user, scope, exemption)).collect()
}

fn view(
    state: &State,
    user: UserId,
    scope: ExemptionScope,
    exemption: &UserExemption,
) -> UserExemptionView {
    let (application, policy) = match scope {
        ExemptionScope::Client(id) => (state.client(id).map(|it| it.name.to_string()), None),
        ExemptionScope::Policy(id) => (None, state.policy(id).map(|it| it.name.to_string())),
    };
    let is_closed = |client: &&Client| state.user(user).is_some_and(|it| !client.is_open_to(it));
    let closed = covered_clients(state, scope).into_iter().filter(is_closed);
    let mut not_in_group_at: Vec<_> = closed.map(|client| client.name.to_string()).collect();
    not_in_group_at.sort_unstable();
    UserExemptionView {
        username: state.own_name(user).to_string(),
        application,
        policy,
        until: exemption.until.map(|end| end_text(state, end)),
        reason: exemption.reason.to_string(),
        granted_by: exemption.by.to_string(),
        not_in_group_at,
    }
}

fn covered_clients(state: &State, scope: ExemptionScope) -> Vec<&Client> {
    match scope {
        ExemptionScope::Client(id) => Vec::from_iter(state.client(id)),
        ExemptionScope::Policy(id) => {
            state.clients_with_policy(id).map(|(_, client)| client).collect()
        }
    }
}
