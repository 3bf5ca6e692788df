//! The section `groups`. Their members are no part of a configuration.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use watchword_admin_kit::directory::uuid;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, GrantView, GroupLinkSpec, GroupSpec, RoleFilter};
use watchword_core::group::GroupOrigin;
use watchword_core::state::State;
use watchword_domain_users::group::origin::find_scim_origin;

use super::Put;
use super::access::{RoleChanges, assigned};
use crate::Admin;
use crate::configuration::document;

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Group {
    link: Option<GroupLinkSpec>,
    roles: Vec<GrantView>,
}

/// The identity provider decides whether such a group exists.
pub(super) fn is_from_scim(state: &State, name: &str) -> bool {
    let source = state.group_by_name(name).and_then(|(_, group)| state.source(group.source()?));
    source.is_some_and(|source| source.directory().is_none())
}

pub(super) fn describe(state: &State, name: &str) -> Result<Option<Value>> {
    let Some((_, group)) = state.group_by_name(name) else { return Ok(None) };
    let link = group.origin.as_ref().map(|origin| GroupLinkSpec {
        source: state.source_name(origin.source).to_string(),
        group: Some(link_text(origin).to_owned()),
    });
    let mut record = document::of(&Group { link, roles: assigned(&group.grants) })?;
    document::prune(&mut record, &document::is_empty);
    Ok(Some(record))
}

/// How a link names `origin`.
pub(crate) fn link_text(origin: &GroupOrigin) -> &str {
    if origin.dn.is_empty() { &origin.name } else { &origin.dn }
}

pub(super) async fn put(admin: &Admin, state: &State, put: Put<'_>) -> Result<()> {
    let (Group { link, roles }, name) = (document::read(&put.wanted)?, || put.name.to_owned());
    let stored = state.group_by_name(put.name).map(|(_, group)| group);
    if stored.is_none() {
        admin.call(api::AddGroup { body: GroupSpec { name: name() } }).await?;
    }
    let changes =
        RoleChanges::between(&stored.map_or_else(Vec::new, |it| assigned(&it.grants)), &roles)?;
    // Members that the new link brings must not have a role that is being removed.
    for query in changes.removed {
        admin.call(api::RemoveGroupRole { name: name(), query }).await?;
    }
    match (link, stored.and_then(|group| group.origin.as_ref())) {
        (None, None) => {}
        (None, Some(origin)) => {
            let source = state.source_name(origin.source);
            let reason = format!("the group is synced from {source}; add its link");
            return Err(AdminError::invalid(reason));
        }
        (Some(link), Some(origin)) if is_linked(state, origin, &link) => {}
        // A copy of a configuration comes before the identity provider's groups. The plan warns of that.
        (Some(link), None) if awaits_provisioning(state, put.name, &link) => {}
        (Some(mut body), _) => {
            body.group.get_or_insert_with(name);
            admin.call(api::LinkGroup { name: name(), body }).await?;
        }
    }
    for body in changes.assigned {
        admin.call(api::AddGroupRole { name: name(), body }).await?;
    }
    Ok(())
}

fn awaits_provisioning(state: &State, name: &str, link: &GroupLinkSpec) -> bool {
    state.source_by_name(&link.source).is_some_and(|(id, source)| {
        let group = link.group.as_deref().unwrap_or(name).trim();
        source.directory().is_none() && find_scim_origin(state, id, group).is_none()
    })
}

/// Whether `link` names `origin`, as far as one can tell without the directory.
fn is_linked(state: &State, origin: &GroupOrigin, link: &GroupLinkSpec) -> bool {
    let names = [&*origin.name, &*origin.dn, &uuid(origin.object)];
    *state.source_name(origin.source) == *link.source
        && link
            .group
            .as_deref()
            .is_some_and(|group| names.iter().any(|it| it.eq_ignore_ascii_case(group)))
}

pub(super) async fn remove(admin: &Admin, state: &State, name: String) -> Result<()> {
    if state.group_by_name(&name).is_some_and(|(_, group)| !group.grants.is_empty()) {
        admin
            .call(api::RemoveGroupRole { name: name.clone(), query: RoleFilter::default() })
            .await?;
    }
    admin.call(api::RemoveGroup { name }).await
}
