//! Counts the logins of the users in some groups, for roles that are limited to them.
//!
//! A login counts for the groups that its user is in now, and the archive does not say which these are. So
//! the node counts for each set of groups when somebody asks. It keeps the counts, and adds what is new,
//! for as long as the same users are in these groups.

use std::collections::{HashSet, VecDeque};
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError};

use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::access::role::UserScope;
use watchword_core::format::LoginPreview;
use watchword_core::id::UserId;
use watchword_core::state::State;

use super::by_hour::HourlyCounts;
use crate::history::audit::first_since;

/// For how many sets of groups the counts are kept.
const KEPT_MAX: usize = 64;

/// The counts that were asked for last, the latest first.
#[derive(Default)]
pub struct GroupCounts(Mutex<VecDeque<(UserScope, CountsSlot)>>);

type CountsSlot = Arc<Mutex<Option<GroupTotals>>>;

struct GroupTotals {
    /// Whose logins these are: the sum of their ids. Ids are random, so other users have another sum.
    users: u128,
    /// The time from which they are counted, in milliseconds since 1970.
    since: u64,
    /// The first record that was not read.
    next: u64,
    hours: HourlyCounts,
}

impl GroupCounts {
    /// Calls `look` with the logins of `users`, whom `reach` covers, from `since` on. There may be earlier ones,
    /// too. `None`: this node is still fetching some from others. Blocks.
    pub fn look<T>(
        &self,
        (cluster, state): (&Cluster, &State),
        (reach, users): (&UserScope, &HashSet<UserId>),
        since: u64,
        look: impl FnOnce(&HourlyCounts) -> T,
    ) -> Result<Option<T>, HistoryError> {
        let sum = users.iter().map(|id| u128::from_le_bytes(id.0)).fold(0, u128::wrapping_add);
        let kept = self.kept_for(reach);
        // Colleagues wait for this count, and do not begin their own.
        let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
        let usable = kept.take().filter(|counts| counts.users == sum && counts.since <= since);
        let mut counts = usable.unwrap_or_else(|| {
            let next = first_since(state.history(), Some(since));
            GroupTotals { users: sum, since, next, hours: HourlyCounts::default() }
        });
        let new = counts.next..state.history().next().max(counts.next);
        if cluster.lacks_history(&new) {
            return Ok(None);
        }
        counts.next = new.end;
        let is_theirs = |login: &LoginPreview<'_>| {
            login.time.0 >= counts.since && login.user.is_some_and(|user| users.contains(&user))
        };
        cluster.visit_some_history(new, Order::OldestFirst, None, is_theirs, |_, record| {
            counts.hours.see(state, &record);
            ControlFlow::Continue(())
        })?;
        Ok(Some(look(&kept.insert(counts).hours)))
    }

    fn kept_for(&self, reach: &UserScope) -> CountsSlot {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = all.iter().position(|(one, _)| one == reach).and_then(|at| all.remove(at));
        let (reach, counts) = known.unwrap_or_else(|| (reach.clone(), Arc::default()));
        all.push_front((reach, counts.clone()));
        all.truncate(KEPT_MAX);
        counts
    }
}
