//! The sections `roles` and `administrators`, and the role assignments that groups have, too.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, GrantView, RoleFilter};
use watchword_core::access::role::{Grant, is_built_in};
use watchword_core::state::State;
use watchword_domain_users::role::grant_view;

use super::Put;
use crate::Admin;
use crate::configuration::document;

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Administrator {
    roles: Vec<GrantView>,
}

/// What turns one list of role assignments into another.
pub(super) struct RoleChanges {
    pub(super) assigned: Vec<GrantView>,
    pub(super) removed: Vec<RoleFilter>,
}

impl RoleChanges {
    pub(super) fn between(stored: &[GrantView], wanted: &[GrantView]) -> Result<Self> {
        let is_twice =
            |one: &&GrantView| wanted.iter().filter(|it| it.role == one.role).count() > 1;
        if let Some(GrantView { role, .. }) = wanted.iter().find(is_twice) {
            return Err(AdminError::field(
                "roles",
                format!("role {role:?} is listed more than once"),
            ));
        }
        let removed = stored.iter().filter(|old| wanted.iter().all(|it| it.role != old.role));
        Ok(Self {
            assigned: wanted.iter().filter(|it| !stored.contains(it)).cloned().collect(),
            removed: removed.map(|old| RoleFilter { role: Some(old.role.clone()) }).collect(),
        })
    }
}

/// The roles that do not come from a group, by name.
pub(super) fn assigned(grants: &[Grant]) -> Vec<GrantView> {
    let mut all: Vec<_> = grants.iter().filter(|it| it.via.is_none()).map(grant_view).collect();
    all.sort_by(|one, other| one.role.cmp(&other.role));
    all
}

pub(super) fn describe_role(state: &State, name: &str) -> Option<Value> {
    let (_, _, permissions) = state.roles().find(|(it, ..)| *it == name && !is_built_in(it))?;
    Some(json!({ "permissions": Vec::from_iter(permissions.iter().map(|it| it.name())) }))
}

pub(super) async fn put_role(admin: &Admin, put: Put<'_>) -> Result<()> {
    admin.call(api::PutRole { body: document::read_named(put.name, &put.wanted)? }).await
}

pub(super) fn administrators(state: &State) -> Vec<String> {
    let direct = state.administrators().filter(|(_, grants)| !assigned(grants).is_empty());
    direct.map(|(user, _)| state.own_name(user).to_string()).collect()
}

pub(super) fn describe_administrator(state: &State, name: &str) -> Result<Option<Value>> {
    let roles = assigned(state.grants(find_user(state, name)?.0));
    if roles.is_empty() {
        return Ok(None);
    }
    let mut record = document::of(&Administrator { roles })?;
    document::prune(&mut record, &document::is_empty);
    Ok(Some(record))
}

pub(super) async fn put_administrator(admin: &Admin, put: Put<'_>) -> Result<()> {
    let Administrator { roles } = document::read(&put.wanted)?;
    if roles.is_empty() {
        return Err(AdminError::field("roles", "specify at least one role, or remove the entry"));
    }
    let stored = put.stored.as_ref().map(document::read::<Administrator>).transpose()?;
    let changes = RoleChanges::between(&stored.map_or_else(Vec::new, |it| it.roles), &roles)?;
    let user = || put.name.to_owned();
    for body in changes.assigned {
        admin.call(api::AddAdministrator { user: user(), body }).await?;
    }
    for query in changes.removed {
        admin.call(api::RemoveAdministrator { user: user(), query }).await?;
    }
    Ok(())
}
