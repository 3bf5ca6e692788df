//! The stricter policy of a group that a user has left at the source.
//!
//! Providers re-create a group by emptying and deleting it. The former members lose what the group gave them
//! at once, but its group policies and campaigns still restrict them until somebody approves.

use std::sync::Arc;

use super::index::FIRST_USER;
use super::{Departure, SourceLink};
use crate::campaign::Campaign;
use crate::client::{ClientPolicy, GroupFactor};
use crate::group::is_weaker;
use crate::id::{GroupId, SourceId, UserId};
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::user::User;

/// For how long a departure can still turn out to be part of emptying its group, in milliseconds.
const RECENT_MS: u64 = DAY_MS;

impl User {
    /// The names of the groups that the user has left, and whose stricter policy still applies.
    pub fn held_groups(&self) -> &[Arc<str>] {
        self.link.as_ref().map(|link| &*link.held_groups).unwrap_or_default()
    }
}

impl ClientPolicy {
    /// The override that a held group imposes on `user` in place of `own`. It never allows more.
    pub(crate) fn held_override(
        &self,
        user: &User,
        own: Option<&GroupFactor>,
    ) -> Option<&GroupFactor> {
        let held = user.held_groups();
        if held.is_empty() {
            return None;
        }
        let allowed = own.map_or(&self.second_factor, |(_, allowed)| allowed);
        let mut earlier = self.second_factor_of.iter().take_while(|(group, _)| !user.is_in(group));
        earlier.find(|(group, demanded)| held.contains(group) && !is_weaker(demanded, allowed))
    }
}

impl Campaign {
    /// Whether its deadline applies to `user`.
    pub(crate) fn binds(&self, user: &User) -> bool {
        self.covers(user) || user.held_groups().iter().any(|group| self.groups.contains(group))
    }
}

impl State {
    /// Keeps only those departures of `link` that have a policy to hold, and notes their groups' names.
    pub(crate) fn settle_held_groups(&self, link: &mut SourceLink) {
        let mut departures = Vec::new();
        let mut names = Vec::new();
        for &departure in link.departures.iter() {
            if let Some(group) = self.group(departure.group)
                && self.group_tightens_policy(&group.name)
            {
                departures.push(departure);
                names.push(group.name.clone());
            }
        }
        link.departures = departures.into();
        link.held_groups = names.into();
    }

    /// Notes in `link` that its user leaves `groups` now, and that nothing is held.
    pub(crate) fn note_recent_departures(&self, link: &mut SourceLink, groups: &[GroupId]) {
        let is_strict = |id: &&GroupId| {
            self.group(**id).is_some_and(|group| self.group_tightens_policy(&group.name))
        };
        let earlier = link.recent_departures.iter().copied().filter(|(group, time)| {
            !groups.contains(group) && self.time.ms_since(*time) < RECENT_MS
        });
        let new = groups.iter().filter(is_strict).map(|&group| (group, self.time));
        link.recent_departures = earlier.chain(new).collect();
    }

    /// Gives `departure` to those who have recently left its group. A provider may empty it member by member.
    pub(crate) fn hold_recent_departures(&mut self, source: SourceId, departure: Departure) {
        let group = departure.group;
        let Some(name) = self.group(group).map(|it| it.name.clone()) else { return };
        let first = (group, Timestamp(self.time.0.saturating_sub(RECENT_MS)), FIRST_USER);
        let recent = self.link_index(source).flat_map(|it| it.recent_departures.range(first..));
        let recent = recent.take_while(|((of, ..), ())| *of == group);
        for id in recent.map(|(&(.., id), ())| id).collect::<Vec<_>>() {
            let is_member = self.user(id).is_some_and(|user| user.is_in(&name));
            self.change_holds(id, |link| {
                let others = link.recent_departures.iter().filter(|(of, _)| *of != group);
                link.recent_departures = others.copied().collect();
                if !is_member && !link.is_departing(group) {
                    link.departures = link.departures.iter().copied().chain([departure]).collect();
                }
            });
            self.judge_grants_later(id);
        }
    }

    /// Has the holds follow a group that was renamed or removed.
    pub(crate) fn follow_in_holds(&mut self, group: GroupId) {
        if !self.narrows_at_once() {
            return;
        }
        let all = self.sources.indexes.iter().flat_map(|(_, index)| index.departures.iter());
        let held = all.filter(|((.., of), ())| *of == group).map(|(&(_, id, _), ())| id);
        for id in held.collect::<Vec<_>>() {
            self.change_holds(id, |_| {});
        }
    }

    /// Changes the departures of a user.
    pub(crate) fn change_holds(&mut self, id: UserId, change: impl FnOnce(&mut SourceLink)) {
        let Some(mut link) = self.link(id).cloned() else { return };
        change(&mut link);
        if self.narrows_at_once() {
            self.settle_held_groups(&mut link);
        }
        self.set_link(id, Some(link));
    }
}
