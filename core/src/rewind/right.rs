//! Roles, API keys, and the exemptions and Entra accounts of users.

use std::sync::Arc;

use super::{Rewind, UserLoss, Withheld, common, first_end};
use crate::access::key_owner::KeyOwner;
use crate::access::role::{Grant, Role};
use crate::access::{Access, Holder};
use crate::client::UserExemption;
use crate::id::UserId;

pub(super) fn narrow(rewind: &mut Rewind) {
    narrow_roles(rewind);
    narrow_group_roles(rewind);
    narrow_keys(rewind);
}

fn narrow_roles(Rewind { state, earlier, last, withheld, .. }: &mut Rewind) {
    for (name, role) in earlier.roles.iter() {
        if let Some(new) = last.roles.get(name) {
            let permissions = common(&role.permissions, &new.permissions);
            if permissions == role.permissions {
                continue;
            }
            state.roles.insert(name.clone(), Arc::new(Role { permissions }));
        } else {
            state.roles.remove(name);
        }
        withheld.push(Withheld::Role(name.clone(), role.permissions.clone()));
    }
}

fn narrow_group_roles(rewind: &mut Rewind) {
    for (id, group) in rewind.earlier.clone().groups() {
        let last = rewind.last.group(id).map_or(&[][..], |it| &it.grants);
        let (kept, lost) = split_grants(rewind, &group.grants, last);
        if lost.is_empty() {
            continue;
        }
        let state = &mut rewind.state;
        state.groups.change(id, |group| group.grants = kept.into());
        let members: Vec<_> = state.members_of(&group.name).map(|(member, _)| member).collect();
        state.settle_roles(members);
        rewind.withheld.extend(lost.into_iter().map(|grant| Withheld::GroupRole(id, grant)));
    }
}

/// The roles among `earlier` that stay, and those that are lost. Groups give theirs by themselves.
fn split_grants(rewind: &Rewind, earlier: &[Grant], last: &[Grant]) -> (Vec<Grant>, Vec<Grant>) {
    let covers = |new: &Grant, old: &Grant| {
        let Some(groups) = rewind.group_limit(&new.groups) else { return false };
        let is_within = !old.groups.is_empty() && old.groups.iter().all(|it| groups.contains(it));
        new.via.is_none() && new.role == old.role && (groups.is_empty() || is_within)
    };
    let stays = |old: &Grant| old.via.is_some() || last.iter().any(|new| covers(new, old));
    earlier.iter().cloned().partition(stays)
}

fn narrow_keys(Rewind { state, earlier, last, at, withheld }: &mut Rewind) {
    let last_keys: Vec<_> = last.accesses.iter().filter(|(_, it)| it.person().is_none()).collect();
    for (id, key) in earlier.accesses.iter().filter(|(_, it)| it.person().is_none()) {
        let same = last_keys.iter().find(|(other, new)| *other == id || replaces(new, key));
        // A key also goes with its application.
        if let Some(&(last_id, _)) = same
            && state.accesses.get(id).is_some()
        {
            if let Some(held @ KeyOwner::Former(_)) = last.key_owner(last_id) {
                state.set_key_owner(id, Some(held));
            }
            continue;
        }
        state.accesses.remove(id);
        if key.is_open(at.now) {
            withheld.push(Withheld::Key(id, Box::new(key.clone())));
        }
    }
}

/// Whether `new` has the secret of `old`, and allows no less. A configuration file edits a key that way.
fn replaces(new: &Access, old: &Access) -> bool {
    let (
        Holder::Application { client, permissions, groups },
        Holder::Application {
            client: old_client,
            permissions: old_permissions,
            groups: old_groups,
        },
    ) = (&new.holder, &old.holder)
    else {
        return false;
    };
    new.digest == old.digest
        && client == old_client
        && old_permissions.iter().all(|permission| permissions.contains(permission))
        && (groups.is_empty() || groups == old_groups)
        && first_end(new.until, old.until) == old.until
}

/// Takes from a user the roles, exemptions and Entra accounts that the user has lost since.
pub(super) fn narrow_user(rewind: &mut Rewind, id: UserId) -> Vec<UserLoss> {
    let deleted = rewind.last.deleted.users.get(&id).cloned();
    let last_grants = deleted.as_ref().map_or(rewind.last.grants(id), |it| &it.grants);
    let (kept, lost) = split_grants(rewind, rewind.state.grants(id), last_grants);
    let Rewind { state, earlier, last, at, .. } = rewind;
    if kept.is_empty() {
        state.administrators.remove(&id);
    } else {
        state.administrators.insert(id, kept.into());
    }
    let mut losses: Vec<_> = lost.into_iter().map(UserLoss::Role).collect();

    let last_exemptions: Vec<_> = match &deleted {
        Some(entry) => entry.exemptions.iter().map(|(scope, it)| (*scope, it)).collect(),
        None => last.exemptions_of(id).collect(),
    };
    for (scope, old) in earlier.exemptions_of(id).filter(|(_, it)| it.lasts(at.now)) {
        // It may have gone with its application already.
        let present = state.user_exemptions.remove(&(id, scope));
        let new = last_exemptions.iter().find(|(other, _)| *other == scope);
        if let Some((_, new)) = new
            && present.is_some()
        {
            let until = first_end(old.until, new.until);
            state
                .user_exemptions
                .insert((id, scope), Arc::new(UserExemption { until, ..old.clone() }));
            if until == old.until {
                continue;
            }
        }
        losses.push(UserLoss::Exemption(scope, old.clone()));
    }

    let kept_links = deleted.iter().flat_map(|entry| &entry.entra_links);
    let last_links: Vec<_> = last.entra_links.of(id).chain(kept_links).collect();
    for link in earlier.entra_links.of(id) {
        if last_links.iter().all(|it| it.account != link.account) {
            state.entra_links.remove(&link.account);
            losses.push(UserLoss::EntraAccount(link.account.clone()));
        }
    }
    losses
}
