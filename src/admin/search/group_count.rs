//! Counts the members of all groups at once. A group's record knows how many it has, but not how many
//! are enrolled, and until the upgrade is finished there are no records.

use std::collections::HashMap;
use std::sync::Arc;

use watchword_api::{self as api, UserStatus};
use watchword_core::access::role::UserScope;
use watchword_core::state::State;

use super::index::{UserIndex, unindexed};
use super::user_flag::UserFlags;
use crate::{Admin, AdminError};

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

impl Admin {
    /// Counts all groups, whatever the caller may see.
    pub(crate) async fn count_by_group(&self, state: &State) -> Result<Headcounts, AdminError> {
        let (index, state) = (self.index.of(state), state.clone());
        let counts = watchword_cluster::off_thread(move || count(&state, index.as_deref()));
        counts.await.map_err(|_| AdminError::UnexpectedResult)
    }

    /// Those of `groups` that have no users, as a mistyped name has. None for a caller who may not see
    /// all users.
    pub(crate) async fn empty_groups(
        &self,
        state: &State,
        groups: &[Arc<str>],
    ) -> Result<Vec<Arc<str>>, AdminError> {
        let reach = state.reach(&self.context.actor, api::ListUsers::NEEDS);
        if groups.is_empty() || !matches!(reach, Ok(UserScope::Everybody)) {
            return Ok(Vec::new());
        }
        let mut empty = groups.to_vec();
        empty.retain(|name| state.group_by_name(name).is_none_or(|(_, it)| it.members == 0));
        Ok(empty)
    }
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
