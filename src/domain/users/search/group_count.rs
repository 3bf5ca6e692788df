//! Counts the members of all groups at once. A group's record knows how many it has, but not how many
//! are enrolled, and until the upgrade is finished there are no records.

use std::collections::HashMap;
use std::sync::Arc;

use watchword_admin_kit::search::index::{UserIndex, unindexed};
use watchword_admin_kit::search::user_flag::UserFlags;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::UserStatus;
use watchword_core::state::State;

/// The enabled members of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Headcount {
    pub(crate) members: u64,
    /// Those who have a method for every day.
    pub(crate) enrolled: u64,
}

/// By the name of each group that a user is in, also if all of its users are disabled.
pub(crate) type Headcounts = HashMap<Arc<str>, Headcount>;

impl Headcount {
    fn of_user(flags: UserFlags) -> Self {
        let is_enabled = !flags.has(UserStatus::Disabled);
        let is_enrolled = is_enabled && !flags.has(UserStatus::Unenrolled);
        Self { members: is_enabled.into(), enrolled: is_enrolled.into() }
    }

    fn add(&mut self, other: Self) {
        self.members += other.members;
        self.enrolled += other.enrolled;
    }
}

/// Counts all groups, whatever the caller may see.
pub(crate) async fn count_by_group(caller: &Caller, state: &State) -> Result<Headcounts> {
    let (index, state) = (caller.index.of(state), state.clone());
    let counts = watchword_cluster::off_thread(move || count(&state, index.as_deref()));
    counts.await.map_err(|_| AdminError::UnexpectedResult)
}

/// Blocks.
pub(super) fn count(state: &State, index: Option<&UserIndex>) -> Headcounts {
    let mut all = Headcounts::new();
    let mut add = |groups: &[Arc<str>], count: Headcount| {
        groups.iter().for_each(|group| all.entry(group.clone()).or_default().add(count));
    };
    if let Some(index) = index {
        let mut alike: Vec<Option<Headcount>> = vec![None; index.groups().len()];
        for line in index.unchanged() {
            if let Some(count) = alike.get_mut(line.groups as usize) {
                count.get_or_insert_default().add(Headcount::of_user(line.flags));
            }
        }
        for (groups, count) in index.groups().iter().zip(alike) {
            count.into_iter().for_each(|count| add(groups, count));
        }
    }
    for (_, user) in unindexed(state, index) {
        add(&user.profile.groups, Headcount::of_user(UserFlags::of(state, user, state.time())));
    }
    all
}
