//! The groups whose members may use an application.
//!
//! No list means all users. So a list that arrives empty by accident must never be stored as it is.

use std::sync::Arc;

use watchword_admin_kit::group::name_check::group_not_found;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{Advice, PolicyChange, Remedy, listed};
use watchword_core::client::Client;
use watchword_core::command::{ClientFields, PutClient};
use watchword_core::limits::ALLOWED_GROUPS_MAX;
use watchword_core::state::State;

const FIELD: &str = "allowed_groups";

/// Applies the change to the allowed groups of `put`, wherever its kind keeps them.
pub(super) fn change(state: &State, change: &PolicyChange, put: &mut PutClient) -> Result<()> {
    if change.groups.is_some() && change.allowed_groups.is_some() {
        return refuse("specify either allowed_groups or its earlier name groups, but not both");
    }
    // The released field ignores blank names.
    let released = change.groups.clone().map(|mut names| {
        names.retain(|name| !name.trim().is_empty());
        names
    });
    let (groups, typed) = match &mut put.fields {
        // For a web application, that field has been applied with its released rules.
        ClientFields::Web(web) => (&mut web.groups, change.allowed_groups.as_ref()),
        _ => {
            let typed = change.allowed_groups.as_ref().or(released.as_ref());
            (&mut put.policy.allowed_groups, typed)
        }
    };
    if change.allow_all_users == Some(true) {
        if change.allowed_groups.iter().chain(&released).any(|names| !names.is_empty()) {
            return refuse("allow either all users or specific groups, but not both");
        }
        *groups = Arc::default();
    } else if let Some(names) = typed {
        *groups = parse(state, names, groups)?;
    }
    if change.allow_all_users == Some(false) && groups.is_empty() {
        return refuse("specify at least one allowed group, or allow all users");
    }
    Ok(())
}

fn parse(state: &State, names: &[String], old: &[Arc<str>]) -> Result<Arc<[Arc<str>]>> {
    if names.is_empty() && !old.is_empty() {
        return refuse_empty();
    }
    if names.len() > ALLOWED_GROUPS_MAX {
        return refuse(format!("an application can allow at most {ALLOWED_GROUPS_MAX} groups"));
    }
    let mut groups: Vec<Arc<str>> = Vec::new();
    for name in names.iter().map(|name| Arc::<str>::from(name.trim())) {
        if name.is_empty() {
            return refuse("the name of an allowed group is blank; specify a group");
        }
        if !old.contains(&name) && state.group_by_name(&name).is_none() {
            return refuse(group_not_found(state, &name));
        }
        if !groups.contains(&name) {
            groups.push(name);
        }
    }
    Ok(groups.into())
}

/// A script or template that yields no groups must not open an application to all users.
pub fn refuse_empty<T>() -> Result<T> {
    refuse(
        "the list of allowed groups is empty; specify at least one group, or explicitly allow all \
         users (allow_all_users)",
    )
}

fn refuse<T>(reason: impl Into<String>) -> Result<T> {
    Err(AdminError::field(FIELD, reason))
}

/// Warns if the application allows unknown users in vain.
pub(super) fn unknown_users_advice(_: &State, client: &Client) -> Option<Advice> {
    if client.policy.require_user_match || client.allowed_groups().is_empty() {
        return None;
    }
    let text = format!(
        "application {} is limited to groups, so unknown users are denied although its policy \
         allows them",
        client.name
    );
    // A shared policy may allow them for the sake of its other applications.
    let remedy = Remedy::edit_application(&client.name, &[("require-user-match", "yes")]);
    let remedy = client.policy.shared.is_none().then_some(remedy);
    Some(Advice { text, remedy })
}

/// Says which of the `allowed` groups are `empty`.
pub fn empty_warning(allowed: &[Arc<str>], empty: &[Arc<str>]) -> Option<String> {
    if empty.is_empty() {
        return None;
    }
    let names = listed(empty.iter().map(|group| format!("{group:?}")), "or");
    let result = if empty.len() == allowed.len() { ", so no users can sign in" } else { "" };
    Some(format!(
        "no users found in group {names}{result}; check the spelling (group names are \
         case-sensitive), or add users to the group"
    ))
}
