//! Who is in a group. Each user's profile says that; the groups' counts and the index of members follow it.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::command::Refusal;
use crate::id::{GroupId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::user::{User, UserEntry};

impl User {
    /// Whether the user is in the group with this name.
    pub fn is_in(&self, group: &str) -> bool {
        self.profile.groups.binary_search_by(|name| (**name).cmp(group)).is_ok()
    }

    /// The groups of this user that `other` is not in.
    pub(crate) fn groups_beyond<'a>(
        &'a self,
        other: Option<&'a Self>,
    ) -> impl Iterator<Item = &'a Arc<str>> {
        self.profile.groups.iter().filter(move |name| !other.is_some_and(|it| it.is_in(name)))
    }
}

impl State {
    /// The members of the group with this name, disabled ones too, by id. A name without a record has none.
    pub fn members_of(&self, group: &str) -> impl Iterator<Item = UserEntry<'_>> + use<'_> {
        let members = self.groups.by_name.get(group).and_then(|id| self.groups.members.get(id));
        let ids = members.into_iter().flat_map(|members| members.iter());
        ids.filter_map(|(&id, ())| Some((id, self.user(id)?)))
    }

    /// The ids of the same members, from the first one after `after` on.
    pub fn member_ids_after(
        &self,
        group: &str,
        after: Option<UserId>,
    ) -> impl Iterator<Item = UserId> + use<'_> {
        use std::ops::Bound::{Excluded, Unbounded};
        let members = self.groups.by_name.get(group).and_then(|id| self.groups.members.get(id));
        let later = members.map(|it| it.range((after.map_or(Unbounded, Excluded), Unbounded)));
        later.into_iter().flatten().map(|(&id, ())| id)
    }

    /// Builds the index of members from the users' profiles.
    pub(crate) fn index_members(&mut self) {
        let mut members = BTreeMap::<GroupId, Vec<(UserId, ())>>::new();
        for (&id, user) in self.users.iter() {
            for group in user.profile.groups.iter().filter_map(|it| self.groups.by_name.get(it)) {
                members.entry(*group).or_default().push((id, ()));
            }
        }
        let members = members.into_iter().map(|(group, ids)| (group, OrdMap::from_iter(ids)));
        self.groups.members = members.collect();
    }

    /// Draws the consequences if the user `id` has other groups than `earlier`, or is enabled or
    /// disabled since.
    pub(crate) fn follow_memberships(&mut self, id: UserId, earlier: Option<&User>) {
        let user = self.user(id).cloned();
        let is_same = earlier.zip(user.as_deref()).is_some_and(|(earlier, user)| {
            earlier.enabled == user.enabled && earlier.profile.groups == user.profile.groups
        });
        if self.rules().has_groups && !is_same {
            for group in earlier.into_iter().flat_map(|it| it.groups_beyond(user.as_deref())) {
                self.remember_membership(id, group);
            }
            self.count_memberships(id, earlier, user.as_deref());
            self.settle_roles([id]);
        }
        if !is_same && let Some(earlier) = earlier {
            self.follow_outage_groups(id, earlier);
            self.judge_grants_later(id);
        }
    }

    /// Updates the index and the groups' counts for the user `id`, who was `before`, and is `after` now.
    pub(super) fn count_memberships(
        &mut self,
        id: UserId,
        before: Option<&User>,
        after: Option<&User>,
    ) {
        for name in after.into_iter().flat_map(|user| user.groups_beyond(before)) {
            let group = self.register_group(name);
            self.groups.add_member(group, id);
        }
        for name in before.into_iter().flat_map(|user| user.groups_beyond(after)) {
            self.groups.remove_member(name, id);
        }
        let (before, after) = (before.filter(|it| it.enabled), after.filter(|it| it.enabled));
        let left = before.into_iter().flat_map(|user| user.groups_beyond(after));
        let joined = after.into_iter().flat_map(|user| user.groups_beyond(before));
        for (name, step) in left.map(|name| (name, -1)).chain(joined.map(|name| (name, 1))) {
            let id = self.groups.by_name.get(name).copied();
            if let Some(group) = id.and_then(|id| self.groups.records.get_mut(&id)) {
                Arc::make_mut(group).members = group.members.saturating_add_signed(step);
            }
        }
    }

    /// Checks that an administrator may put a user who was `before` into the groups of `after`.
    pub(crate) fn check_joining(&self, before: Option<&User>, after: &User) -> Result<(), Refusal> {
        after.groups_beyond(before).try_for_each(|name| self.check_takes_members(name))
    }

    /// Refuses a group whose members come only from a directory.
    pub(crate) fn check_takes_members(&self, name: &str) -> Result<(), Refusal> {
        match self.group_by_name(name).filter(|(_, group)| self.is_directory_group(group)) {
            Some((_, group)) => Err(Refusal::GroupSynced(group.name.clone())),
            None => Ok(()),
        }
    }

    /// Takes a user out of the group `id`, however the user came into it.
    pub(crate) fn leave_group(&mut self, user: UserId, id: GroupId) {
        let Some(name) = self.group(id).map(|group| group.name.clone()) else { return };
        let earlier = self.user(user).cloned();
        let without =
            |names: &[Arc<str>]| names.iter().filter(|it| **it != name).cloned().collect();
        if let Some(user) = self.user_mut(user) {
            user.profile.groups = without(&user.profile.groups);
        }
        self.change_link(user, |link| {
            link.local_groups = without(&link.local_groups);
            link.forget_departure(id);
        });
        self.follow_memberships(user, earlier.as_deref());
    }

    /// Removes a group, and takes its members out.
    pub(crate) fn remove_group(&mut self, id: GroupId) {
        let Some(group) = self.group(id) else { return };
        let members: Vec<_> = self.members_of(&group.name).map(|(user, _)| user).collect();
        members.into_iter().for_each(|user| self.leave_group(user, id));
        self.groups.remove(id);
        self.outages.forget_group(id);
        self.follow_in_holds(id);
    }
}
