//! Runs a [review](watchword_core::revert::review) over this node's archive, and proposes its reverts.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::history::NodeHistory;
use watchword_admin_kit::history::audit::{self, first_since};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, AuditView, ChangeStatus, ManualStep, RevertResult, ReviewQuery, ReviewView,
    ReviewedAccount, ReviewedChange,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::{Order, off_thread};
use watchword_core::Refusal;
use watchword_core::access::Holder;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::format::LoginPreview;
use watchword_core::history::record::Event;
use watchword_core::history::retention::Log;
use watchword_core::limits::REVIEWED_CHANGES_MAX;
use watchword_core::revert::NextStep;
use watchword_core::revert::review::{Finding, Review, Suspect};
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_domain_applications::client::secret_revocation::revoke_secrets;

use crate::{Admin, Dispatcher};

const USUAL_PERIOD_MS: u64 = 7 * DAY_MS;

/// What a review is for.
#[derive(Clone)]
enum Purpose {
    Show,
    /// To revert the changes with these numbers.
    Revert(BTreeSet<u64>),
    RevertAll,
}

/// A review that has read the log.
struct Reviewed {
    state: State,
    suspect: Suspect,
    period: Range<Timestamp>,
    findings: BTreeMap<u64, Finding>,
    is_cut_short: bool,
}

#[compiled_here]
impl Handler<api::ReviewChanges> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::ReviewChanges) -> Result<ReviewView> {
        let reviewed =
            review(&caller.history, &caller.context.actor, &op.query, Purpose::Show).await?;
        let Reviewed { state, suspect, period, findings, .. } = &reviewed;
        Ok(ReviewView {
            subject: subject(state, suspect),
            since: rfc3339(period.start),
            until: rfc3339(period.end),
            warnings: warnings(&reviewed),
            account: account(state, suspect),
            changes: findings
                .iter()
                .rev()
                .map(|(number, it)| change_view(state, *number, it))
                .collect(),
        })
    }
}

#[compiled_here]
impl Handler<api::RevertChanges> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::RevertChanges) -> Result<Vec<RevertResult>> {
        let admin = &self.admin(caller);
        let purpose = match (op.body.all, op.body.changes.is_empty()) {
            (true, true) => Purpose::RevertAll,
            (false, false) => Purpose::Revert(BTreeSet::from_iter(op.body.changes)),
            (true, false) => return Err(AdminError::field("all", "specify either changes or all")),
            (false, true) => {
                return Err(AdminError::field("changes", "select at least one change"));
            }
        };
        let reviewing =
            review(&admin.history, &admin.context.actor, &op.body.review, purpose.clone());
        let Reviewed { state, mut findings, .. } = reviewing.await?;
        if let Purpose::Revert(selected) = &purpose {
            if let Some(number) = selected.iter().find(|number| !findings.contains_key(number)) {
                return Err(AdminError::field(
                    "changes",
                    format!("audit log entry {number} is not part of this review"),
                ));
            }
            findings.retain(|number, _| selected.contains(number));
        } else {
            // One that would be refused stays, so that the result names it.
            findings.retain(|_, finding| !outcome(finding).is_ok_and(|events| events.is_empty()));
        }
        let mut results = Vec::new();
        for (number, finding) in findings.into_iter().rev() {
            let ReviewedChange { entry, revert, mut refusal, next_steps, .. } =
                change_view(&state, number, &finding);
            if finding.revert.is_none() && finding.revocation.is_none() {
                let reason = "it is no longer in effect, cannot be reverted, or must be selected together with a later change";
                refusal = Some(reason.to_owned());
            } else if refusal.is_none() && !op.query.dry_run {
                match admin.revert(finding).await {
                    Ok(()) => {}
                    // Others may still succeed. Any other error would hit them, too.
                    Err(
                        error @ (AdminError::Refused(_)
                        | AdminError::Conflict(_)
                        | AdminError::Invalid(_)),
                    ) => {
                        refusal = Some(error.to_string());
                    }
                    Err(error) => return Err(error),
                }
            }
            let revert = if refusal.is_none() { revert } else { Vec::new() };
            results.push(RevertResult { entry, revert, refusal, next_steps });
        }
        Ok(results)
    }

    fn repetition(op: &api::RevertChanges) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

impl Admin {
    async fn revert(&self, finding: Finding) -> Result<()> {
        if let Some(planned) = finding.revocation {
            revoke_secrets(self, planned.secrets).await?;
        }
        match finding.revert {
            Some(planned) => self.propose(planned.command.into()).await,
            None => Ok(()),
        }
    }
}

async fn review(
    history: &NodeHistory,
    reviewer: &Actor,
    query: &ReviewQuery,
    purpose: Purpose,
) -> Result<Reviewed> {
    let cluster = history.replica.cluster.clone();
    let state = history.replica.with_data_key(cluster.read_archived().await?)?;
    // What depends on a change may concern any user.
    state.check_permission(reviewer, Permission::SeeChanges, None)?;
    // The results of a revert name no sign-ins.
    if matches!(purpose, Purpose::Show) {
        state.check_permission(reviewer, Permission::SeeLogins, None)?;
    }
    let suspect = suspect(&state, query)?;
    let now = clock::now().max(state.time()).plus_ms(1);
    let since = query.since.unwrap_or(now.0.saturating_sub(USUAL_PERIOD_MS));
    let period = Timestamp(since)..query.until.map_or(now, Timestamp).min(now);
    if period.is_empty() {
        return Err(AdminError::field(
            "since",
            "the start of the period must be before its end, and in the past",
        ));
    }
    let records = first_since(state.history(), Some(since))..state.history().next();
    if cluster.lacks_history(&records) {
        let reason = "this node is still fetching the logs from other nodes; try again later, or use another node";
        return Err(AdminError::Conflict(reason.to_owned()));
    }
    let reviewer = reviewer.clone();
    let reviewing = off_thread(move || {
        let mut review = Review::new(suspect.clone(), period.clone());
        if matches!(purpose, Purpose::RevertAll) {
            review = review.unlimited();
        }
        let is_wanted =
            |login: &LoginPreview<'_>| login.is_accepted() && login.time >= period.start;
        cluster.visit_some_history(
            records,
            Order::OldestFirst,
            None,
            is_wanted,
            |number, record| {
                review.see(&state, number, record);
                ControlFlow::Continue(())
            },
        )?;
        let is_cut_short = review.is_cut_short();
        let is_selected = |number| match &purpose {
            Purpose::Revert(selected) => selected.contains(&number),
            Purpose::Show | Purpose::RevertAll => true,
        };
        let findings = review.finish(&state, &reviewer, is_selected);
        Ok(Reviewed { state, suspect, period, findings, is_cut_short })
    });
    reviewing.await.map_err(|_| AdminError::UnexpectedResult)?
}

fn suspect(state: &State, query: &ReviewQuery) -> Result<Suspect> {
    match (query.by.as_deref().map(str::trim), &query.key) {
        (Some(name), None) if !name.is_empty() => {
            // The log has the exact name of an application or a host's user, which a user may have, too.
            let user = find_user(state, name).ok().map(|(id, _)| id);
            Ok(Suspect::Named { name: name.into(), user })
        }
        (None, Some(key)) => {
            let key = key
                .parse()
                .map_err(|_| AdminError::field("key", format!("invalid API key ID {key:?}")))?;
            Ok(Suspect::Key(key))
        }
        _ => Err(AdminError::field("by", "specify either an administrator or an API key")),
    }
}

fn subject(state: &State, suspect: &Suspect) -> String {
    match suspect {
        Suspect::Named { user: Some(user), .. } => state.own_name(*user).to_string(),
        Suspect::Named { name, user: None } => name.to_string(),
        Suspect::Key(id) => {
            let key = state
                .accesses()
                .get(*id)
                .filter(|it| matches!(it.holder, Holder::Application { .. }));
            match key.filter(|key| !key.label.is_empty()) {
                Some(key) => format!("API key {}", key.label),
                None => format!("API key {id}"),
            }
        }
    }
}

fn account(state: &State, suspect: &Suspect) -> Option<ReviewedAccount> {
    let &Suspect::Named { user: Some(user), .. } = suspect else { return None };
    let is_open = |id: &_| state.accesses().get(*id).is_some_and(|it| it.is_open(clock::now()));
    state.is_admitted(user).then(|| ReviewedAccount {
        username: state.own_name(user).to_string(),
        roles: state.grants(user).iter().map(|grant| grant.role.to_string()).collect(),
        sessions: state.accesses().sessions_of(user).filter(is_open).count() as u64,
    })
}

fn warnings(Reviewed { state, suspect, period, findings, is_cut_short }: &Reviewed) -> Vec<String> {
    let begins_late = |log| Some(state.complete_since(log)).filter(|since| *since > period.start);
    let audit = begins_late(Log::Audit);
    let sign_ins = begins_late(Log::SignIns).filter(|since| Some(*since) > audit);
    let is_unknown = findings.is_empty() && matches!(suspect, Suspect::Named { user: None, .. });
    let key = if let Suspect::Key(id) = suspect { Some(state.accesses().get(*id)) } else { None };
    let warnings = [
        key.and_then(|key| match key {
            Some(key) => key.is_open(clock::now()).then_some("This API key is still valid. Revoke it to stop further changes."),
            None => findings.is_empty().then_some("No API key has this ID, and the audit log has no change by it in this period. Check the ID."),
        }).map(str::to_owned),
        is_unknown.then(|| "No user has this name, and the audit log has no change by it in this period. Check the spelling.".to_owned()),
        audit.map(|since| format!("The audit log has no data before {}.", rfc3339(since))),
        sign_ins.map(|since| {
            format!("The sign-in log has no data before {}, so some dependencies may be missing.", rfc3339(since))
        }),
        is_cut_short.then(|| {
            format!("Only the first {REVIEWED_CHANGES_MAX} changes are shown. `watchword audit review --revert all` also reverts the later ones.")
        }),
    ];
    warnings.into_iter().flatten().collect()
}

fn change_view(state: &State, number: u64, finding: &Finding) -> ReviewedChange {
    let outcome = outcome(finding);
    let status = match &outcome {
        Ok(events) if !events.is_empty() => ChangeStatus::InEffect,
        Ok(_) if finding.steps.is_empty() && finding.is_reverted => ChangeStatus::Reverted,
        Ok(_) if finding.steps.is_empty() => ChangeStatus::Ended,
        Ok(_) | Err(_) => ChangeStatus::NeedsAction,
    };
    let revert: Vec<AuditView> =
        outcome.iter().flatten().map(|event| audit::view(0, event)).collect();
    ReviewedChange {
        entry: audit::linked_view(state, number, &finding.event),
        status,
        depends_on: finding.depends_on,
        dependent_changes: finding.dependent_changes,
        sign_in_count: finding.sign_in_count,
        sign_ins: finding.sign_ins.clone(),
        revert,
        refusal: outcome.err().map(ToString::to_string),
        next_steps: finding.steps.iter().copied().map(manual_step).collect(),
    }
}

/// The audit records that reverting `finding` would make, or why it would be refused.
fn outcome(finding: &Finding) -> Result<Vec<&Event>, &Refusal> {
    let mut events = Vec::new();
    if let Some(planned) = &finding.revocation {
        events.push(planned.outcome.as_ref()?);
    }
    if let Some(planned) = &finding.revert {
        events.extend(planned.outcome.as_ref()?);
    }
    Ok(events)
}

fn manual_step(step: NextStep) -> ManualStep {
    match step {
        NextStep::Compare => ManualStep::Compare,
        NextStep::Recreate => ManualStep::Recreate,
        NextStep::Reenrol => ManualStep::Reenrol,
        NextStep::ResetPassword => ManualStep::ResetPassword,
        NextStep::ResetPin => ManualStep::ResetPin,
        NextStep::ReplaceSecret => ManualStep::ReplaceSecret,
        NextStep::ReplaceTokens => ManualStep::ReplaceTokens,
        NextStep::ReplaceAllSecrets => ManualStep::ReplaceAllSecrets,
        NextStep::CheckNodes => ManualStep::CheckNodes,
        NextStep::RestoreUser => ManualStep::RestoreUser,
        NextStep::ReviewOthers => ManualStep::ReviewOthers,
        NextStep::Permanent => ManualStep::Permanent,
    }
}
