//! The groups that a source's report gives to a user, and what is held when the user loses one.
//!
//! A removed member loses the group at once. But if a group with a stricter policy is emptied, is gone, or
//! loses too many members within an hour, [that policy](super::held_policy) stays until somebody approves.
//! One approval covers this and the source's [leavers](super::brake).
//!
//! Below feature level 6, the whole membership is held, in any group.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::index::FIRST_USER;
use super::{Presence, ScimGroup, SourceLink, SourcePerson, SyncSource};
use crate::group::Group;
use crate::id::{GroupId, ObjectId, SourceId, UserId};
use crate::limits::{DEPARTURES_MAX, LEAVER_WINDOW_MS};
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::User;

/// A membership that the source no longer has, and whose policy lasts until somebody approves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Departure {
    /// The group.
    pub group: GroupId,
    /// As for [`Standing::Waiting`](super::Standing::Waiting).
    pub(crate) hold: u64,
}

/// How many members a group has lost without an approval, in the hour that began at `since`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RecentDepartures {
    pub(crate) since: Timestamp,
    pub(crate) count: u32,
}

/// How many users join a group, and how many leave it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Turnover {
    /// Those who join.
    pub joins: u32,
    /// Those who leave.
    pub departures: u32,
}

impl Turnover {
    /// More departures than any limit allows. A proposer announces it to have a group's members held.
    pub const OVER_ANY_LIMIT: Self = Self { joins: 0, departures: u32::MAX / 2 };
}

/// What one report changes about the mirrored groups of its user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MembershipChange {
    /// The groups that the user joins.
    pub joins: Vec<GroupId>,
    /// The groups that the user leaves, if the brake allows it.
    pub departures: Vec<GroupId>,
}

/// The sum of such changes, by group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turnovers(BTreeMap<GroupId, Turnover>);

impl Turnovers {
    /// The turnover of a single group.
    pub fn single(group: GroupId, turnover: Turnover) -> Self {
        Self([(group, turnover)].into())
    }

    /// Counts a change.
    pub fn add(&mut self, change: &MembershipChange) {
        change.joins.iter().for_each(|&id| self.0.entry(id).or_default().joins += 1);
        change.departures.iter().for_each(|&id| self.0.entry(id).or_default().departures += 1);
    }

    /// Takes back a change that was counted.
    pub fn subtract(&mut self, change: &MembershipChange) {
        for id in &change.joins {
            self.0.entry(*id).and_modify(|it| it.joins = it.joins.saturating_sub(1));
        }
        for id in &change.departures {
            self.0.entry(*id).and_modify(|it| it.departures = it.departures.saturating_sub(1));
        }
    }

    /// The turnover of a group.
    pub fn of(&self, group: GroupId) -> Turnover {
        self.0.get(&group).copied().unwrap_or_default()
    }

    /// The groups that lose members.
    pub fn shrinking(&self) -> impl Iterator<Item = (GroupId, Turnover)> {
        self.0.iter().filter(|(_, it)| it.departures > 0).map(|(&id, &turnover)| (id, turnover))
    }
}

impl RecentDepartures {
    fn count_at(self, now: Timestamp) -> u32 {
        if now.ms_since(self.since) < LEAVER_WINDOW_MS { self.count } else { 0 }
    }

    pub(crate) fn add(&mut self, now: Timestamp) {
        if self.count_at(now) == 0 {
            *self = Self { since: now, count: 0 };
        }
        self.count += 1;
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.since = shift.moment(self.since);
    }
}

impl SourceLink {
    /// Whether the user is still in `group` only because nobody has approved the departure.
    pub fn is_departing(&self, group: GroupId) -> bool {
        self.departures.iter().any(|departure| departure.group == group)
    }

    pub(crate) fn forget_departure(&mut self, group: GroupId) {
        self.departures = self.departures.iter().filter(|it| it.group != group).copied().collect();
    }
}

impl State {
    /// Whether the members who leave `group` would have to wait at `now`. `turnover` includes those who wait
    /// already. `source` may be a draft.
    pub fn holds_departures(
        &self,
        source: &SyncSource,
        group: &Group,
        turnover: Turnover,
        now: Timestamp,
    ) -> bool {
        let Turnover { joins, departures } = turnover;
        let recent = group.departures.count_at(now);
        let fifth = (group.members + recent) / 5;
        let limit = source.leaver_limit.max(fifth.min(DEPARTURES_MAX));
        let is_many = recent.saturating_add(departures) > limit;
        if self.narrows_at_once() {
            let is_missing = group.origin.as_ref().is_some_and(|origin| origin.is_missing);
            return self.group_tightens_policy(&group.name)
                && (is_many || is_missing || self.is_emptied(group, joins, departures));
        }
        is_many
            || (departures > 1 && self.is_emptied(group, joins, departures))
            || (self.rules().guards_group_policies && self.is_missing_strict_group(group))
    }

    /// Whether `group` makes a policy stricter, and its source no longer has it. It may have been re-created,
    /// so its members must not lose that policy without an approval.
    pub fn is_missing_strict_group(&self, group: &Group) -> bool {
        group.origin.as_ref().is_some_and(|origin| origin.is_missing)
            && self.group_tightens_policy(&group.name)
    }

    /// Whether `group` keeps no enabled member from its source. Only a SCIM group takes others.
    fn is_emptied(&self, group: &Group, joins: u32, departures: u32) -> bool {
        let Some(lost) = departures.checked_sub(joins) else { return false };
        let Some(source) = group.source().filter(|_| !self.is_directory_group(group)) else {
            return group.members <= lost;
        };
        let mut members = self.members_of(&group.name).filter(|(_, user)| {
            let link = user.link.as_ref().filter(|link| link.source == source);
            user.enabled && link.is_some_and(|link| !link.local_groups.contains(&group.name))
        });
        members.nth(usize::try_from(lost).unwrap_or(usize::MAX)).is_none()
    }

    /// The memberships of a source that wait for an approval, the earliest first.
    pub fn waiting_departures(&self, source: SourceId) -> impl Iterator<Item = (UserId, GroupId)> {
        let first = (self.approved_hold(source) + 1, FIRST_USER, GroupId([0; 16]));
        let all = self.link_index(source).flat_map(move |it| it.departures.range(first..));
        all.map(|(&(_, user, group), ())| (user, group))
    }

    /// The same, counted by group.
    pub fn waiting_by_group(&self, source: SourceId) -> BTreeMap<GroupId, u32> {
        let mut counts = BTreeMap::new();
        self.waiting_departures(source).for_each(|(_, id)| *counts.entry(id).or_default() += 1);
        counts
    }

    /// Whether some departures must still wait.
    pub(crate) fn holds_any_departures(&self, id: SourceId, now: Timestamp) -> bool {
        if self.narrows_at_once() {
            return self.waiting_departures(id).next().is_some();
        }
        self.waiting_by_group(id).into_iter().any(|(group, departures)| {
            let turnover = Turnover { joins: 0, departures };
            let both = self.source(id).zip(self.group(group));
            both.is_some_and(|(source, group)| self.holds_departures(source, group, turnover, now))
        })
    }

    /// The departures that are approved, but not yet carried out.
    pub(crate) fn approved_departures(
        &self,
        source: SourceId,
    ) -> impl Iterator<Item = (UserId, GroupId)> {
        let approved = self.approved_hold(source);
        let all = self.link_index(source).flat_map(|index| index.departures.iter());
        all.take_while(move |((hold, ..), ())| *hold <= approved)
            .map(|(&(_, user, id), ())| (user, id))
    }

    /// The groups of its source of which `user` was a member when the source last reported the user.
    pub fn mirrored_groups<'a>(
        &'a self,
        user: &'a User,
    ) -> impl Iterator<Item = (GroupId, ObjectId)> {
        let groups = user.profile.groups.iter().filter_map(|name| self.group_by_name(name));
        groups.filter_map(move |(id, group)| {
            let (link, origin) = user.link.as_deref().zip(group.origin.as_ref())?;
            let is_own = link.is_departing(id) || link.local_groups.contains(&group.name);
            (origin.source == link.source && !is_own).then_some((id, origin.object))
        })
    }

    /// What a report of the source `id` changes about its user's mirrored groups.
    pub(crate) fn membership_change(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> MembershipChange {
        if person.presence != Presence::Active || self.groups_of_source(id).next().is_none() {
            return MembershipChange::default();
        }
        // A leaver who comes back without a group has no access to lose, but may lose its stricter policy.
        let user = self.linked_user(id, person.object);
        let user = user.filter(|(_, user)| self.narrows_at_once() || !user.is_leaver());
        let old: BTreeSet<_> = user
            .into_iter()
            .flat_map(|(_, user)| self.mirrored_groups(user))
            .map(|(id, _)| id)
            .collect();
        let given = person.profile.groups.iter().filter_map(|name| self.group_by_name(name));
        let new = given.map(|(group, _)| group).chain(self.fed_groups(id, source, person));
        let new: BTreeSet<_> = new.collect();
        MembershipChange {
            joins: new.difference(&old).copied().collect(),
            departures: old.difference(&new).copied().collect(),
        }
    }

    /// The report, with the names of the groups that its person is a member of at the source.
    pub(super) fn with_group_names<'a>(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &'a SourcePerson,
    ) -> Cow<'a, SourcePerson> {
        let fed = self.fed_groups(id, source, person).filter_map(|group| self.group(group));
        let mut names: Vec<_> = fed.map(|group| group.name.clone()).collect();
        if names.is_empty() || person.presence == Presence::Gone {
            return Cow::Borrowed(person);
        }
        names.extend(person.profile.groups.iter().cloned());
        names.sort_unstable();
        names.dedup();
        let mut named = person.clone();
        named.profile.groups = names.into();
        Cow::Owned(named)
    }

    /// The groups that a user with `link` has, if the source gives `given`. A group that the source gives is
    /// no longer local, and nobody is departing from it.
    pub(super) fn with_kept_groups(
        &self,
        link: &mut SourceLink,
        given: &Arc<[Arc<str>]>,
    ) -> Arc<[Arc<str>]> {
        if link.local_groups.is_empty() && link.departures.is_empty() {
            return given.clone();
        }
        let name = |departure: &Departure| self.group(departure.group).map(|it| it.name.clone());
        let is_kept = |it: &&Departure| name(it).is_some_and(|name| !given.contains(&name));
        link.departures = link.departures.iter().filter(is_kept).copied().collect();
        link.local_groups =
            link.local_groups.iter().filter(|it| !given.contains(it)).cloned().collect();
        let mut all: BTreeSet<_> = link.local_groups.iter().chain(given.iter()).cloned().collect();
        if self.narrows_at_once() {
            self.settle_held_groups(link);
        } else {
            all.extend(link.departures.iter().filter_map(name));
        }
        all.into_iter().collect()
    }

    /// The group that the members of a SCIM group get. `None`: the limits of `source` do not allow it, or
    /// groups have no records yet.
    pub fn group_fed_by(&self, source: &SyncSource, sent: &ScimGroup) -> Option<GroupId> {
        let group = self.group(sent.feeds?)?;
        let allows = |name| source.limits.group_for(name).is_some();
        // The client chooses its own group's name. So that counts only for a group that mirrors it.
        let is_mirror = group.origin.as_ref().is_some_and(|origin| origin.name == sent.name);
        sent.feeds.filter(|_| allows(&group.name) || (is_mirror && allows(&sent.name)))
    }

    /// The groups that stand for those in which the source has `person`.
    fn fed_groups<'a>(
        &'a self,
        id: SourceId,
        source: &'a SyncSource,
        person: &'a SourcePerson,
    ) -> impl Iterator<Item = GroupId> {
        let mirrored = person.member_of.iter().filter_map(move |&it| self.group_by_origin(id, it));
        let sent = person.scim.iter().flat_map(|scim| scim.groups.iter());
        let fed =
            sent.filter_map(move |&object| self.group_fed_by(source, self.scim_group(id, object)?));
        mirrored.map(|(group, _)| group).chain(fed)
    }
}
