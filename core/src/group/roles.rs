//! Roles that users have because they are in a group.
//!
//! Such a role is copied into the table of administrators whenever a membership changes. So every check
//! of a permission, and every guard of administrators, treats it like a role that was given directly.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::command::Refusal;
use crate::group::Group;
use crate::id::{SourceId, UserId};
use crate::limits::ADMINISTRATORS_MAX;
use crate::state::State;
use crate::sync::SyncSource;

impl State {
    /// Gives `users` the roles of their groups, and takes away those of former groups.
    pub(crate) fn settle_roles(&mut self, users: impl IntoIterator<Item = UserId>) {
        let mut has_lost = false;
        for id in users {
            let (old, new) = (self.grants(id).to_vec(), self.grants_with_groups(id));
            let is_full = old.is_empty() && self.administrators.len() >= ADMINISTRATORS_MAX;
            if old == new || is_full {
                continue;
            }
            has_lost |= old.iter().any(|grant| !new.contains(grant));
            let is_promoted = new.iter().any(|grant| !old.contains(grant));
            if new.is_empty() {
                self.administrators.remove(&id);
            } else {
                self.administrators.insert(id, new.into());
            }
            if is_promoted {
                self.enrolments.end_all_of(id);
                self.revoke_unauthorised_of(id, true);
            }
        }
        if has_lost {
            self.revoke_unauthorised();
        }
    }

    fn grants_with_groups(&self, id: UserId) -> Vec<Grant> {
        let mut all: Vec<_> =
            self.grants(id).iter().filter(|it| it.via.is_none()).cloned().collect();
        let names = self.user(id).into_iter().flat_map(|user| user.profile.groups.iter());
        for (via, group) in names.filter_map(|name| self.group_by_name(name)) {
            all.extend(group.grants.iter().map(|grant| Grant { via: Some(via), ..grant.clone() }));
        }
        all.sort_unstable();
        all
    }

    /// Checks that `actor` may put a user into `groups`. One of them may make the user an administrator.
    pub(crate) fn authorize_joining<'a>(
        &self,
        actor: &Actor,
        mut groups: impl Iterator<Item = &'a Arc<str>>,
    ) -> Result<(), Refusal> {
        if groups.any(|name| self.group_by_name(name).is_some_and(|(_, it)| !it.grants.is_empty()))
        {
            self.check_permission(actor, Permission::EditAdministrators, None)?;
        }
        Ok(())
    }

    /// Checks that `actor` has every permission that `source` can give through its groups. Somebody who
    /// may change what a source reads can have it report any member.
    pub(crate) fn authorize_feeding(
        &self,
        actor: &Actor,
        id: SourceId,
        source: &SyncSource,
    ) -> Result<(), Refusal> {
        let named = source.group_names().filter_map(|name| self.group_by_name(name));
        let named = named.chain(self.groups_of_source(id)).map(|(_, group)| group);
        let by_scim = self.scim_groups(id).filter_map(|(_, group)| self.group(group.feeds?));
        let grants = named.chain(by_scim).flat_map(|group: &Group| group.grants.iter());
        let needed: BTreeSet<_> = grants.filter_map(|it| self.role(&it.role)).flatten().collect();
        needed.into_iter().try_for_each(|permission| self.check_permission(actor, permission, None))
    }

    /// The groups that have the role with this name.
    pub fn groups_with_role<'a>(&'a self, role: &'a str) -> impl Iterator<Item = &'a Group> {
        let all = self.groups().map(|(_, group)| group);
        all.filter(move |group| group.grants.iter().any(|grant| *grant.role == *role))
    }
}
