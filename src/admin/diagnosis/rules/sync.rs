//! A sync that has disabled many users.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::{CauseCode, ReasonCode, Remedy};
use watchword_base::clock::rfc3339;
use watchword_core::id::UserId;
use watchword_core::time::{DAY_MS, Timestamp};

use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::facts::Facts;

/// Fewer are ordinary leavers.
const USERS_MIN: usize = 5;
/// So are fewer than one in so many of all users, unless they try to sign in.
const ORDINARY_SHARE: usize = 100;
/// So many of them must then have been denied.
const DENIED_MIN: usize = 3;

/// Users whom one source has disabled, each with the time of that.
type Leavers = BTreeMap<UserId, Timestamp>;

pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    let state = facts.state;
    let denials = facts.sign_ins.iter().filter(|it| it.code() == ReasonCode::UserDisabled);
    let denied: BTreeSet<UserId> = denials.filter_map(|it| it.attempt.user).collect();
    let recent = facts.changes.leavers.iter().copied().filter(|user| facts.shows(Some(*user)));
    let mut by_source = BTreeMap::<&str, Leavers>::new();
    // The users of a sync at night notice it in the morning, long after the period of its entries.
    for user in recent.chain(denied.iter().copied()) {
        if let Some(link) = state.link(user)
            && let Some(left) = link.left()
            && facts.period.now.ms_since(left) < DAY_MS
            && let Some(source) = state.source(link.source)
        {
            by_source.entry(&source.name).or_default().insert(user, left);
        }
    }
    by_source
        .iter()
        .filter_map(|(source, leavers)| cause(facts, source, leavers, &denied))
        .collect()
}

fn cause(
    facts: &Facts<'_>,
    source: &str,
    leavers: &Leavers,
    denied: &BTreeSet<UserId>,
) -> Option<Cause> {
    let count = leavers.len();
    let denied = leavers.keys().filter(|user| denied.contains(user)).count();
    let is_large = count * ORDINARY_SHARE >= facts.state.user_count();
    if count < USERS_MIN || !(is_large || denied >= DENIED_MIN) {
        return None;
    }
    let since = *leavers.values().min()?;
    let bound = if since < facts.period.since { "at least " } else { "" };
    let text = format!(
        "Sync source \"{source}\" has disabled {bound}{count} users since {}",
        rfc3339(since)
    );
    let edit = facts.changes.about("source.edit", source).find(|it| it.event.time <= since);
    let cause = Cause::new(CauseCode::SyncDisabledUsers, source, &text)
        .with_detail(&format!("{denied} of them tried to sign in afterwards"))
        .with_change(facts, "The sync source was changed", edit)
        .with_detail("If they have not left, fix the directory or the sync rules, and run a sync")
        .with_remedy(Remedy::RunSync { source: source.to_owned() });
    Some(cause.with_effect(Effect::Users(leavers.keys().copied().collect())))
}
