//! The part of an application's form that passes sign-ins to the MFA server that Watchword replaces.

use watchword_api::{ClientType, ClientView, DirectoryType, DirectoryView, PolicyChange};

use crate::console::component::{Changes, Field, Mistake};

const NONE: &str = "none";

/// Empty if the application cannot have an old server, or no directory could be one.
pub(super) fn fields(now: &ClientView, directories: &[DirectoryView]) -> Vec<Field> {
    let old = now.old_server.as_ref();
    let servers = directories.iter().filter(|one| one.kind == DirectoryType::Radius);
    // Somebody who may not see the directories must not change it unasked.
    let mut names: Vec<_> =
        servers.map(|one| &*one.name).chain(old.map(|old| &*old.directory)).collect();
    names.sort_unstable();
    names.dedup();
    let fits = matches!(now.kind, ClientType::Radius | ClientType::Radsec) || now.name == "portal";
    if names.is_empty() || !fits {
        return Vec::new();
    }
    let options = [(NONE, "None")].into_iter().chain(names.into_iter().map(|name| (name, name)));
    vec![
        Field::choice("old_server", "Server for unmigrated users", options)
            .hint("Your legacy MFA server, added as a RADIUS directory. It verifies both the password \
             and the second factor.")
            .value(old.map_or(NONE, |old| &*old.directory)),
        Field::end("old_server_until", "Migration deadline")
            .hint("Starting on this date in your organisation's time zone, users who have not enrolled are denied access.")
            .value(old.and_then(|old| old.until.as_deref()).unwrap_or_default()),
    ]
}

/// The `other` changes with those of these fields.
pub(super) fn read(changes: &Changes<'_>, other: PolicyChange) -> Result<PolicyChange, Mistake> {
    let is_changed = ["old_server", "old_server_until"].iter().any(|it| changes.text(it).is_some());
    let Some(name) = changes.form.given("old_server").filter(|_| is_changed) else {
        return Ok(other);
    };
    let until = changes.form.given("old_server_until").filter(|_| name != NONE);
    if until.is_none() && name != NONE {
        let text = "Select a migration deadline";
        return Err(Mistake { field: "old_server_until", text });
    }
    let (old_server, old_server_until) = (Some(name.to_owned()), until.map(str::to_owned));
    Ok(PolicyChange { old_server, old_server_until, ..other })
}
