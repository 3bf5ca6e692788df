//! Previews and starts runs, lists what they have found, and approves what waits.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::timeout;
use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, AffectedPeople, AffectedPerson, Permission, PreviewSpec, PreviewView, RunSpec,
    SourceEdit, SourceView, WaitingLeavers, WaitingMembers,
};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{ApproveLeavers, PutSource, RequestRun};
use watchword_core::id::{GroupId, SourceId, UserId};
use watchword_core::state::State;
use watchword_core::sync::Linking;
use watchword_core::user::UserEntry;

use super::draft::{draft, linking_on_request, relinking_on_request};
use super::view::source_view;
use crate::Sources;

/// How many users a list names.
const LISTED_MAX: usize = 10_000;
/// How long a request waits for the leader before it checks that there still is one, or answers.
const LEADER_WAIT: Duration = Duration::from_secs(10);

#[compiled_here]
impl Handler<api::PreviewSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::PreviewSource) -> Result<PreviewView> {
        let PreviewSpec { change, link, relink } = op.body;
        let (state, id) = source_with_names(caller, &op.name).await?;
        if change != SourceEdit::default() {
            // A draft can show any attribute that the directory's account may read.
            state.check_some(&caller.context.actor, Permission::EditDirectories)?;
        }
        let old = state.source(id).ok_or(Refusal::SourceUnknown)?;
        let mut draft = PutSource { id, source: draft(caller, &state, old, &change).await? };
        if link {
            draft.source.linking = linking_on_request(caller, &state, old);
        }
        if relink {
            draft.source.relinking = relinking_on_request(caller, &state, old)?;
        }
        draft.check(&state)?;
        self.sync.preview_source(&caller.state().await?, id, &draft.source).await
    }

    fn repetition(_: &api::PreviewSource) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RunSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::RunSource) -> Result<SourceView> {
        let RunSpec { full, link, relink, background } = op.body;
        let state = caller.state().await?;
        let (id, source) = find_source(&state, &op.name)?;
        if source.rules.is_empty() && state.linked_count(id) == 0 {
            let reason = format!(
                "sync source {:?} has no sync rules, so no users would be synced; add a rule first",
                op.name
            );
            return Err(AdminError::Conflict(reason));
        }
        let linking = link.then(|| linking_on_request(caller, &state, source));
        let relinking =
            if relink { relinking_on_request(caller, &state, source)? } else { Linking::Off };
        caller.propose(RequestRun { source: id, is_full: full, linking, relinking }.into()).await?;
        if !background {
            wait_for_run(caller, id).await?;
        }
        source_view(&caller.state().await?, id).await
    }
}

#[compiled_here]
impl Handler<api::ListPassedOver> for Sources {
    async fn handle(&self, caller: &Caller, op: api::ListPassedOver) -> Result<AffectedPeople> {
        let (state, id) = source_with_names(caller, &op.name).await?;
        let people = state.source_problems(id).map(|(object, listed)| {
            let user = state.linked_user(id, object).map(|(_, user)| user);
            let name = if listed.name.is_empty() { &listed.dn } else { &listed.name };
            let entry = match listed.dn.is_empty() || listed.name.is_empty() {
                true => String::new(),
                false => format!(" ({})", listed.dn),
            };
            AffectedPerson {
                username: name.to_string(),
                full_name: user.map(|user| user.profile.full_name.to_string()).unwrap_or_default(),
                detail: format!("{}{entry}", listed.problem),
            }
        });
        Ok(first_by_name(people))
    }
}

#[compiled_here]
impl Handler<api::ListLinked> for Sources {
    async fn handle(&self, caller: &Caller, op: api::ListLinked) -> Result<AffectedPeople> {
        let (state, id) = source_with_names(caller, &op.name).await?;
        let listed = watchword_cluster::off_thread(move || {
            let was_local =
                |(_, user): &UserEntry<'_>| user.link.as_ref().is_some_and(|it| it.was_local);
            first_by_name(
                state.linked_users(id).filter(was_local).map(|user| affected(&state, user)),
            )
        });
        listed.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::ListWaitingLeavers> for Sources {
    async fn handle(&self, caller: &Caller, op: api::ListWaitingLeavers) -> Result<WaitingLeavers> {
        let (state, id) = source_with_names(caller, &op.name).await?;
        let listed = watchword_cluster::off_thread(move || WaitingLeavers {
            leavers: first_by_name(state.waiting_leavers(id).map(|user| affected(&state, user))),
            groups: waiting_members(&state, id),
            version: state.waiting_version(id).to_string(),
        });
        listed.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::ApproveLeavers> for Sources {
    async fn handle(&self, caller: &Caller, op: api::ApproveLeavers) -> Result<SourceView> {
        let (source, _) = find_source(&caller.state().await?, &op.name)?;
        let version = op.body.version.parse().map_err(|_| {
            AdminError::field(
                "version",
                "invalid version; use the version returned with the list of users pending \
                 deprovisioning",
            )
        })?;
        caller.propose(ApproveLeavers { source, version }.into()).await?;
        // The leader carries it out in steps. Unless they are very many, the answer shows the end.
        wait_until(caller, |state| !state.needs_sweep(source, state.time())).await;
        source_view(&caller.state().await?, source).await
    }
}

/// A fresh state and the source, for a caller who may see all users. A role for some groups must
/// not learn the names of others.
pub(super) async fn source_with_names(caller: &Caller, name: &str) -> Result<(State, SourceId)> {
    let state = caller.state_for(Permission::SeeDirectories).await?;
    state.check_permission(&caller.context.actor, Permission::SeeUsers, None)?;
    let (id, _) = find_source(&state, name)?;
    Ok((state, id))
}

/// Waits for the end of a run that serves all requests so far, whichever node makes it.
pub(super) async fn wait_for_run(caller: &Caller, id: SourceId) -> Result<()> {
    let mut state = caller.state().await?;
    let wanted = state.source_status(id).map_or(0, |status| status.runs_requested);
    let outcome = |state: &State| match state.source(id).zip(state.source_status(id)) {
        None => Some(Err(Refusal::SourceUnknown)),
        Some((_, status)) if status.runs_served >= wanted => Some(Ok(())),
        Some((source, _)) => {
            source.is_paused.then(|| Err(Refusal::SourcePaused(source.name.clone())))
        }
    };
    loop {
        if let Some(outcome) = outcome(&state) {
            return Ok(outcome?);
        }
        if caller.stop.is_cancelled() {
            let reason = "this node is shutting down; the sync continues, and you can view the \
                 result on another node";
            return Err(AdminError::Conflict(reason.to_owned()));
        }
        wait_until(caller, |state| outcome(state).is_some()).await;
        state = caller.state().await?;
    }
}

/// Waits until this node's state `is_done`, the node stops, or [`LEADER_WAIT`] is over.
async fn wait_until(caller: &Caller, is_done: impl Fn(&State) -> bool + Send + Sync) {
    let mut changes = caller.cluster.changes();
    let done = async {
        while !caller.cluster.look(&is_done) {
            if changes.changed().await.is_err() {
                // The replica has ended, so only the time-out is left.
                std::future::pending::<()>().await;
            }
        }
    };
    caller.stop.run_until_cancelled(timeout(LEADER_WAIT, done)).await;
}

/// The members who wait to leave each group. The groups share one list's worth of names.
fn waiting_members(state: &State, id: SourceId) -> Vec<WaitingMembers> {
    let mut by_group = BTreeMap::<GroupId, Vec<UserId>>::new();
    for (user, group) in state.waiting_departures(id) {
        by_group.entry(group).or_default().push(user);
    }
    let named_max = LISTED_MAX.div_ceil(by_group.len().max(1));
    let groups = by_group.into_iter().filter_map(|(group, users)| {
        let group = state.group(group)?;
        let users = users.into_iter().filter_map(|id| Some((id, state.user(id)?)));
        let mut members = first_by_name(users.map(|user| affected(state, user)));
        members.people.truncate(named_max);
        let missing = group.origin.as_ref().is_some_and(|origin| origin.is_missing);
        Some(WaitingMembers { name: group.name.to_string(), missing, members })
    });
    let mut groups: Vec<_> = groups.collect();
    groups.sort_unstable_by(|one, other| one.name.cmp(&other.name));
    groups
}

fn affected(state: &State, (id, user): UserEntry<'_>) -> AffectedPerson {
    AffectedPerson {
        username: state.own_name(id).to_string(),
        full_name: user.profile.full_name.to_string(),
        detail: user.link.as_ref().map(|link| link.dn.to_string()).unwrap_or_default(),
    }
}

fn first_by_name(people: impl Iterator<Item = AffectedPerson>) -> AffectedPeople {
    let mut people: Vec<_> = people.collect();
    let count = people.len();
    people.sort_unstable_by(|one, other| one.username.cmp(&other.username));
    people.truncate(LISTED_MAX);
    AffectedPeople { count, people }
}
