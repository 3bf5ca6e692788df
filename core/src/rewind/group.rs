//! Memberships. A group is known by its id, because it may have been renamed.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Rewind, UserLoss};
use crate::group::Group;
use crate::id::{GroupId, UserId};
use crate::user::User;

impl Rewind {
    /// The name in the result of the group that the last state calls `name`.
    pub(super) fn group_name(&self, name: &str) -> Option<Arc<str>> {
        let (id, _) = self.last.group_by_name(name)?;
        Some(self.state.group(id)?.name.clone())
    }

    /// The same for a list that means everybody when it is empty. `None`: none of them is in the result.
    pub(super) fn group_limit(&self, names: &[Arc<str>]) -> Option<Arc<[Arc<str>]>> {
        let mut known: Vec<_> = names.iter().filter_map(|name| self.group_name(name)).collect();
        known.sort_unstable();
        if known.is_empty() && !names.is_empty() { None } else { Some(known.into()) }
    }
}

/// Adds the later groups that do nothing but make a policy stricter.
pub(super) fn adopt_strict_groups(Rewind { state, last, .. }: &mut Rewind) {
    for (id, group) in last.groups() {
        let is_new = state.group(id).is_none() && state.group_by_name(&group.name).is_none();
        if is_new && last.joining_only_restricts(&group.name) {
            let origin = group.origin.clone().filter(|origin| {
                state.source(origin.source).is_some()
                    && state.group_by_origin(origin.source, origin.object).is_none()
            });
            state.groups.insert(id, Group::new(group.name.clone(), origin));
        }
    }
}

/// The groups that only make a policy stricter in the result.
pub(super) fn strict_groups(Rewind { state, .. }: &Rewind) -> BTreeSet<GroupId> {
    let strict = state.groups().filter(|(_, group)| state.joining_only_restricts(&group.name));
    strict.map(|(id, _)| id).collect()
}

/// Follows the later changes of a user's groups that have taken access away. A source gives its own groups
/// back, so these are no losses for the review.
pub(super) fn narrow_memberships(
    rewind: &mut Rewind,
    id: UserId,
    last_user: &User,
    strict: &BTreeSet<GroupId>,
) -> Vec<UserLoss> {
    let Rewind { state, last, .. } = rewind;
    let Some(user) = state.user(id).cloned() else { return Vec::new() };
    let names = last_user.profile.groups.iter();
    let last_groups: Vec<_> = names.filter_map(|name| last.group_by_name(name)).collect();
    let mut losses = Vec::new();
    for name in user.profile.groups.iter() {
        let Some((group, _)) = state.group_by_name(name) else { continue };
        let stays = last_groups.iter().any(|(other, _)| *other == group);
        if stays || state.leaving_only_relaxes(id, name) {
            continue;
        }
        state.leave_group(id, group);
        if is_local(&user, name) {
            losses.push(UserLoss::Membership(group));
        }
    }
    for (group, record) in last_groups.into_iter().filter(|(group, _)| strict.contains(group)) {
        let Some(name) = state.group(group).map(|it| it.name.clone()) else { continue };
        if user.is_in(&name) {
            continue;
        }
        let before = state.user(id).cloned();
        if let Some(member) = state.user_mut(id) {
            member.profile.groups = with(&member.profile.groups, &name);
        }
        if is_local(last_user, &record.name) {
            state.change_link(id, |link| link.local_groups = with(&link.local_groups, &name));
            losses.push(UserLoss::StrictGroup(group));
        }
        state.follow_memberships(id, before.as_deref());
        state.remember_membership(id, &name);
    }
    losses
}

/// Whether an administrator, and no source, has put `user` into `group`.
fn is_local(user: &User, group: &Arc<str>) -> bool {
    user.link.as_ref().is_none_or(|link| link.local_groups.contains(group))
}

fn with(names: &[Arc<str>], name: &Arc<str>) -> Arc<[Arc<str>]> {
    let mut all = names.to_vec();
    all.push(name.clone());
    all.sort_unstable();
    all.into()
}
