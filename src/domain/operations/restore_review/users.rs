//! Who may have left during a gap: what each source has said since, and who has signed in.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use watchword_api::{LeaverCheck, ReviewedSource, UnconfirmedUser};
use watchword_base::clock::{self, rfc3339};
use watchword_core::gap::review::Review;
use watchword_core::id::SourceId;
use watchword_core::state::State;

/// More would make the answer too heavy. The sign-in log has them all.
const LISTED_USERS_MAX: usize = 500;

/// One row for each source that has users, and a last one for the local users.
pub(super) fn sources(state: &State, review: &Review) -> Vec<ReviewedSource> {
    let since = state.gaps_under_review().first().map(|gap| gap.last_known);
    let mut rows = BTreeMap::new();
    for (id, user) in state.users_after(None) {
        let source = user.link.as_ref().map(|link| link.source);
        let row = rows.entry(source).or_insert_with(|| empty_row(state, source));
        row.users += 1;
        row.disabled += u64::from(user.link.as_ref().and_then(|link| link.left()) > since);
        row.signed_in += u64::from(review.has_signed_in(id));
    }
    let mut rows: Vec<_> = rows.into_values().collect();
    rows.sort_by_cached_key(|row| (row.name.is_none(), row.name.clone()));
    rows
}

/// Those who have signed in, and whom no directory has confirmed.
pub(super) fn unconfirmed(state: &State, review: &Review) -> Vec<UnconfirmedUser> {
    let source_of = |user| state.link(user).map(|link| link.source);
    let is_confirmed = |source: SourceId| {
        is_directory(state, source) && check(state, source) == LeaverCheck::Synced
    };
    let mut signed_in: Vec<_> = review.signed_in().collect();
    signed_in.retain(|(user, _)| !source_of(*user).is_some_and(is_confirmed));
    signed_in.sort_by_key(|(_, time)| Reverse(*time));
    let now = clock::now();
    let views = signed_in.into_iter().filter_map(|(id, time)| {
        let user = state.user(id)?;
        Some(UnconfirmedUser {
            username: state.own_name(id).to_string(),
            full_name: user.profile.full_name.to_string(),
            source: source_of(id).map(|source| state.source_name(source).to_string()),
            signed_in: rfc3339(time),
            denied: state.check_standing(id, now).is_err(),
        })
    });
    views.take(LISTED_USERS_MAX).collect()
}

fn empty_row(state: &State, source: Option<SourceId>) -> ReviewedSource {
    let check = source.map_or(LeaverCheck::NoSource, |id| check(state, id));
    let synced = source.filter(|id| check == LeaverCheck::Synced && is_directory(state, *id));
    ReviewedSource {
        name: source.map(|id| state.source_name(id).to_string()),
        users: 0,
        check,
        synced: synced.and_then(|id| state.source_status(id)?.succeeded).map(rfc3339),
        disabled: 0,
        signed_in: 0,
    }
}

fn check(state: &State, id: SourceId) -> LeaverCheck {
    let Some((source, status)) = state.source(id).zip(state.source_status(id)) else {
        return LeaverCheck::NoSource;
    };
    if status.restored_from.is_none() {
        LeaverCheck::Synced
    } else if source.directory().is_none() {
        LeaverCheck::NotHeardFrom
    } else if source.is_paused || status.failures > 0 {
        LeaverCheck::SyncStopped
    } else {
        LeaverCheck::SyncPending
    }
}

fn is_directory(state: &State, id: SourceId) -> bool {
    state.source(id).is_some_and(|source| source.directory().is_some())
}
