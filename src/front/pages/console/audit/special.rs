//! Fields that need a sentence of their own, because they are no setting that has changed.

use watchword_api::{FieldView, Permission};

use crate::console::administrator::role::permissions_in_words;
use crate::console::audit::detail::quoted;

/// Fields that state a fact: how the action begins, the field, and the sentence for its new value.
const FACTS: &[(&str, &str, &str)] = &[
    ("backup.", "every_hours", "Backup interval in hours: {}."),
    ("backup.", "keep", "Backups retained per node: {}."),
    ("campaign.", "since", "Start: {}."),
    ("campaign.", "until", "Deadline: {}."),
    ("cluster.gap", "cause", "Cause: {}."),
    ("cluster.gap", "doubts", "Uncertain: {}."),
    ("cluster.gap", "missing_since", "Changes may be missing from {}."),
    ("cluster.gap", "missing_until", "The gap ends at {}."),
    ("cluster.gap", "source", "Restored from: {}."),
    ("cluster.gap", "stopped_at", "The cluster stopped at {}."),
    ("drill.", "delayed_sign_ins", "Delayed sign-ins: {}."),
    ("drill.", "ending", "Result: {}."),
    ("drill.", "failed_sign_ins", "Failed sign-ins: {}."),
    ("drill.", "gateways_failed", "Gateways that failed: {}."),
    ("drill.", "gateways_not_tested", "Gateways not tested: {}."),
    ("drill.", "gateways_passed", "Gateways that passed: {}."),
    ("drill.", "nodes", "Silenced nodes: {}."),
    ("drill.", "number", "Drill number: {}."),
    ("drill.", "until", "Scheduled end: {}."),
    ("group.sync", "missing", "Missing from the directory: {}."),
    ("group.sync", "source", "Sync source: “{}”."),
    ("user.", "source", "Sync source: “{}”."),
    ("user.verify", "reason", "Result: {}."),
    ("user.", "confirmed", "Confirmed that this still applies: {}."),
    ("user.", "confirmed_group", "Confirmed that the user is not in the group {}."),
    ("user.", "reminders", "Reminder number: {}."),
    ("", "block.until", "Expires: {}."),
    ("", "bypass.until", "Expires: {}."),
    ("", "expires", "Expires: {}."),
    ("", "until", "Expires: {}."),
    ("", "uses", "Maximum uses: {}."),
    ("", "uses_left", "Maximum uses: {}."),
];
/// Fields that say what an action applies to, also when it removes them.
const SUBJECTS: &[(&str, &str, &str)] = &[
    ("access.end", "label", "Name"),
    ("browser.", "browser", "Browser"),
    ("browser.", "client", "Application"),
    ("user.exempt", "client", "Application"),
    ("user.exempt", "policy", "Policy"),
    ("user.unexempt", "client", "Application"),
    ("user.unexempt", "policy", "Policy"),
    ("user.unexempt", "reason", "Its reason was"),
    ("user.hold", "hold", "Reason"),
    ("user.release", "hold", "Its reason was"),
    ("user.note", "notes.", "Note"),
    ("user.remove_note", "notes.", "Note"),
];

/// The sentence for a field that any action may have.
pub(super) fn context(FieldView { field, after, .. }: &FieldView) -> Option<String> {
    let after = after.as_deref()?;
    match &**field {
        "job" => Some("Part of a bulk job.".to_owned()),
        "ticket" => Some(format!("Ticket: “{after}”.")),
        "reverts" => Some(format!("Reverts audit log entry {after}.")),
        "revoked" => Some(format!("Sessions, links or API keys revoked: {after}.")),
        _ => None,
    }
}

/// With `is_gone`, the record was removed.
pub(super) fn sentence(action: &str, change: &FieldView, is_gone: bool) -> Option<String> {
    let FieldView { field, before, after } = change;
    if let Some(name) = field.strip_prefix("roles.").filter(|_| !is_gone) {
        return Some(role(name, after.as_deref()));
    }
    let is_subject = |name: &str| field == name || name.ends_with('.') && field.starts_with(name);
    let subject = SUBJECTS.iter().find(|(of, name, _)| action.starts_with(of) && is_subject(name));
    if let Some((.., label)) = subject {
        return Some(format!("{label}: {}.", quoted(after.as_ref().or(before.as_ref())?)));
    }
    // What has ended may stay in the state for a while, with an end and a reason of the node's.
    let after = after.as_deref().filter(|_| !is_gone || field == "reason")?;
    let fact = FACTS.iter().find(|(of, name, _)| action.starts_with(of) && field == name);
    if let Some((.., sentence)) = fact {
        return Some(sentence.replace("{}", after));
    }
    match &**field {
        "reason" | "block.reason" | "bypass.reason" => Some(format!("Reason: {}.", quoted(after))),
        "permissions" => Some(format!("Permissions: {}.", permissions_in_words(after.split(", ")))),
        "holder.permissions" => Some(key_permissions(after)),
        "secret" if after == "revoked" => Some("Revoked the secret.".to_owned()),
        "previous_secret" if after == "revoked" => Some("Revoked the previous secret.".to_owned()),
        _ => None,
    }
}

/// The record of a key has `see users` for [`Permission::SeeUsers`].
fn key_permissions(stored: &str) -> String {
    let name = |words: &str| {
        let variant = words.replace(' ', "");
        let is_it = |it: &Permission| format!("{it:?}").eq_ignore_ascii_case(&variant);
        Permission::ALL.into_iter().find(is_it).map(Permission::name)
    };
    let words = match stored.split(", ").map(name).collect::<Option<Vec<_>>>() {
        Some(names) => permissions_in_words(names.into_iter()),
        None => quoted(stored),
    };
    format!("Permissions: {words}.")
}

/// `scope` is absent if the role was taken away.
fn role(name: &str, scope: Option<&str>) -> String {
    match scope {
        Some("everybody") => format!("Assigned the {name} role."),
        Some(groups) => format!("Assigned the {name} role, scoped to groups {}.", quoted(groups)),
        None => format!("Removed the {name} role."),
    }
}
