//! The alerts about sources. They follow from the state, so any node can list them.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::{Advice, AlertCode, AlertView, Remedy, listed};
use watchword_base::clock::rfc3339;
use watchword_core::group::GroupUse;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::invitation::invitation_obstacle;

/// After how many failed runs in a row a source alerts. A controller that restarts causes fewer.
const FAILURES_MIN: u32 = 3;
/// After how long it alerts in any case, in milliseconds.
const FAILING_MS_MIN: u64 = 15 * 60 * 1000;

/// What an administrator should know about the sources at `now`.
pub fn alerts_of_sources(state: &State, now: Timestamp) -> Vec<AlertView> {
    let of_source = |id| {
        [
            pending_approval(state, id),
            returning_leavers(state, id),
            failing_runs(state, id, now),
            unsent(state, id),
        ]
    };
    let alerts = state.sources().flat_map(|(id, _)| of_source(id)).flatten();
    alerts
        .chain(missing_groups(state))
        .chain(unlinked_namesakes(state))
        .chain(restore_alerts(state))
        .collect()
}

/// The sources whose leavers a restore may have enabled again, each with what to do.
pub fn restore_alerts(state: &State) -> Vec<AlertView> {
    let alerts = state.sources().filter_map(|(id, source)| {
        let (name, saved) = (&source.name, rfc3339(state.source_status(id)?.restored_from?));
        let advice = match (source.directory(), source.is_paused) {
            (Some(_), false) => "The next successful sync will disable them.",
            (Some(_), true) => "Resume the sync source so that the next sync disables them.",
            (None, _) => {
                "Restart provisioning in the identity provider, block any users who were \
                 deleted there after the backup, and then run a sync to confirm."
            }
        };
        let text = format!(
            "Users from sync source \"{name}\" were restored from a backup, so users \
             deprovisioned since {saved} can sign in again. {advice}"
        );
        let remedy =
            source.directory().is_none().then(|| Remedy::RunSync { source: name.to_string() });
        Some(AlertCode::SyncNeededAfterRestore.about(name, Advice { text, remedy }))
    });
    alerts.collect()
}

/// One approval covers leavers and memberships, so one alert names both.
fn pending_approval(state: &State, id: SourceId) -> Option<AlertView> {
    match (waiting_leavers(state, id), waiting_memberships(state, id)) {
        (Some(leavers), Some(memberships)) => {
            Some(AlertView { text: format!("{} {}", leavers.text, memberships.text), ..leavers })
        }
        (leavers, memberships) => leavers.or(memberships),
    }
}

fn waiting_memberships(state: &State, id: SourceId) -> Option<AlertView> {
    let (name, by_group) = (state.source_name(id), state.waiting_by_group(id));
    let (&largest, _) = by_group.iter().max_by_key(|(_, count)| **count)?;
    let largest = &state.group(largest)?.name;
    let groups = match by_group.len() {
        1 => format!("group \"{largest}\""),
        count => format!("{count} groups, including \"{largest}\","),
    };
    let what = match by_group.values().sum::<u32>() {
        1 => format!("1 membership in {groups} from sync source \"{name}\" is"),
        count => format!("{count} memberships in {groups} from sync source \"{name}\" are"),
    };
    let text = format!(
        "{what} pending removal. The former members keep the group's stricter policy until an \
         administrator approves the change."
    );
    Some(AlertCode::MembershipRemovalPending.about(name, text))
}

/// The mirrored groups that their sources no longer have, and that something still relies on.
fn missing_groups(state: &State) -> Vec<AlertView> {
    let missing = state.groups().filter_map(|(_, group)| {
        Some((group, group.origin.as_ref().filter(|origin| origin.is_missing)?.source))
    });
    let missing: Vec<_> = missing.collect();
    if missing.is_empty() {
        return Vec::new();
    }
    // A source that only allows or gives a group does not rely on it.
    let mut uses = BTreeMap::<_, BTreeSet<_>>::new();
    for (group, place) in state.group_uses() {
        if !matches!(place, GroupUse::Source(_)) {
            uses.entry(group).or_default().insert(state.describe_use(&place));
        }
    }
    let alerts = missing.into_iter().filter_map(|(group, source)| {
        let (name, source) = (&group.name, state.source_name(source));
        let used = uses.get(name).map(|places| format!("is used by {}", listed(places, "and")));
        let role = || group.grants.first().map(|grant| format!("has the {} role", grant.role));
        let text = format!(
            "Group \"{name}\" no longer exists in sync source \"{source}\", but {}. A new group \
             with the same name does not get its access. Link it to another group of the source, \
             or stop using it.",
            used.or_else(role)?
        );
        Some(AlertCode::SyncedGroupMissing.about(name, text))
    });
    alerts.collect()
}

/// The local groups that a SCIM group of the same name has not taken over, although they may be meant for it.
fn unlinked_namesakes(state: &State) -> Vec<AlertView> {
    let mut alerts = Vec::new();
    for (id, source) in state.sources() {
        for (_, sent) in state.scim_groups(id) {
            let Some(fed) = sent.feeds.and_then(|fed| state.group(fed)) else { continue };
            if fed.name != sent.name && state.guards_name(id, &sent.name) {
                let text = format!(
                    "Sync source \"{}\" sent a group named like the local group \"{}\", whose \
                     policy may be weaker. Its members are in \"{}\", and do not get that policy. \
                     Link the local group to it, or rename one of them.",
                    source.name, sent.name, fed.name
                );
                alerts.push(AlertCode::GroupLinkPending.about(&sent.name, text));
            }
        }
    }
    alerts
}

fn waiting_leavers(state: &State, id: SourceId) -> Option<AlertView> {
    let name = state.source_name(id);
    let who = match state.waiting_count(id) {
        0 => return None,
        1 => format!("1 user from sync source \"{name}\" is"),
        count => format!("{count} users from sync source \"{name}\" are"),
    };
    let next = if state.recreated_count(id) > 0 {
        "New directory entries have their usernames, so the accounts may have been re-created. If \
         they belong to the same users, relink them."
    } else {
        "The directory no longer shows them. Their roles are suspended, and they will be disabled \
         within a day, or when an administrator approves it."
    };
    let text = format!("{who} pending deprovisioning. {next}");
    Some(AlertCode::DeprovisioningPending.about(name, text))
}

/// Somebody who is back cannot sign in until an administrator decides.
fn returning_leavers(state: &State, id: SourceId) -> Option<AlertView> {
    let candidates = state.link_candidates(id).filter_map(|(user, _)| state.user(user));
    let who = match candidates.filter(|user| user.is_leaver()).count() {
        0 => return None,
        1 => "1 deprovisioned user".to_owned(),
        count => format!("{count} deprovisioned users"),
    };
    let name = state.source_name(id);
    let text = format!(
        "{who} may have returned in sync source \"{name}\", but no permanent ID proves it. They \
         cannot sign in until an administrator confirms or rejects the link."
    );
    Some(AlertCode::UserLinkPending.about(name, text))
}

fn failing_runs(state: &State, id: SourceId, now: Timestamp) -> Option<AlertView> {
    let source = state.source(id).filter(|source| !source.is_paused)?;
    let status = state.source_status(id)?;
    let (since, why) = (status.failing_since?, status.last_run.as_ref()?.failure.as_ref()?);
    (status.failures >= FAILURES_MIN || now.ms_since(since) >= FAILING_MS_MIN).then(|| {
        let (name, since, why) = (&source.name, rfc3339(since), why.trim_end_matches('.'));
        let text = format!(
            "Sync is failing for source \"{name}\": {why}. Users removed or disabled in the \
             source since {since} can still sign in."
        );
        AlertCode::SyncFailed.about(name, text)
    })
}

fn unsent(state: &State, id: SourceId) -> Option<AlertView> {
    let (name, why) = (state.source_name(id), invitation_obstacle(state, id)?);
    let text = format!("Cannot send invitations for sync source \"{name}\": {why}.");
    Some(AlertCode::InvitationsNotSent.about(name, text))
}
