//! The fields of a change as sentences.
//!
//! The history names fields as the state does, and has all of them. People read only those that
//! somebody has chosen. The export has the others, too.

use watchword_api::{AuditView, FieldView};

use crate::console::audit::{field, passkey, policy, special};
use crate::console::setting::change_in_words;

/// The longest value in a sentence, in letters.
const VALUE_MAX: usize = 200;
/// What is worth saying about a new record. All else has its default, or is on the record's page.
const ESSENTIALS: [&str; 11] = [
    "addresses",
    "allowed_groups",
    "domain",
    "full_name",
    "groups",
    "label",
    "mail",
    "purpose",
    "sender",
    "source",
    "until",
];
/// What a run of a source counts.
const RUN_COUNTS: [(&str, &str); 8] = [
    ("read", "read"),
    ("added", "added"),
    ("linked", "linked"),
    ("changed", "updated"),
    ("returned", "reprovisioned"),
    ("left", "deprovisioned"),
    ("waiting", "pending deprovisioning"),
    ("passed_over", "skipped"),
];
/// Actions whose record is removed, and so loses all its fields, by how they end.
const REMOVALS: [&str; 11] = [
    ".delete",
    ".end",
    ".forget",
    ".lose",
    ".remove",
    ".remove_group",
    ".revoke",
    ".revoke_pass",
    ".unblock",
    ".withdraw_bypass",
    "backup.stop",
];

/// A sentence for each field that people want to read.
pub(super) fn of(change: &AuditView) -> Vec<String> {
    let mut sentences = match &*change.action {
        "settings.set" => change.fields.iter().filter_map(setting).collect(),
        "source.run" => run(&change.fields),
        "passkey.roots" => passkey::roots(&change.fields),
        "site.allow_alone" => change.fields.iter().filter_map(term).collect(),
        "site.forbid_alone" | "site.reclaim" => Vec::new(),
        _ => of_record(change),
    };
    sentences.extend(change.fields.iter().filter_map(special::context));
    // Several fields may be parts of one thing.
    sentences.dedup();
    sentences
}

fn of_record(change: &AuditView) -> Vec<String> {
    let action = &*change.action;
    let is_new = action.ends_with(".add") || action == "admin.first";
    let is_gone = REMOVALS.iter().any(|ending| action.ends_with(ending));
    let mut sentences = if is_new || is_gone { Vec::new() } else { policy::of(change) };
    sentences.extend(change.fields.iter().filter(|_| !is_gone).filter_map(passkey::sentence));
    for field in field::whole_values(&change.fields) {
        if policy::covers(&field) || passkey::covers(&field) || special::context(&field).is_some() {
            continue;
        }
        if let Some(sentence) = special::sentence(action, &field, is_gone) {
            sentences.push(sentence);
        } else if is_new && is_essential(action, &field) {
            sentences.extend(field::initial_value(change, &field));
        } else if !is_new && !is_gone {
            sentences.extend(field::change(change, &field));
        }
    }
    sentences
}

fn is_essential(action: &str, FieldView { field, .. }: &FieldView) -> bool {
    field.rsplit('.').next().is_some_and(|last| ESSENTIALS.contains(&last))
        && !field.contains("attributes.")
        && action != "device.add"
}

/// A value between quotation marks.
pub(super) fn quoted(value: &str) -> String {
    match value.char_indices().nth(VALUE_MAX).and_then(|(end, _)| value.get(..end)) {
        Some(beginning) => format!("“{beginning}…”"),
        None => format!("“{value}”"),
    }
}

fn setting(change: &FieldView) -> Option<String> {
    let FieldView { field, before, after } = change;
    let is_setting = special::context(change).is_none();
    is_setting.then(|| change_in_words(field, before.as_deref(), after.as_deref()))
}

/// What a run of a source has done.
fn run(fields: &[FieldView]) -> Vec<String> {
    let value = |name: &str| fields.iter().find(|it| it.field == name)?.after.as_deref();
    let count = |(name, label): (&str, &str)| Some(format!("{} {label}", value(name)?));
    let counts: Vec<_> = RUN_COUNTS.into_iter().filter_map(count).collect();
    let failure = value("failure").map(|why| format!("Error: {}.", quoted(why)));
    let groups = value("groups").map(|count| format!("Groups updated: {count}."));
    let counts = if counts.is_empty() {
        failure.is_none().then(|| "No users changed.".to_owned())
    } else {
        Some(format!("Users: {}.", counts.join(", ")))
    };
    let full = value("full").map(|why| format!("Full sync. {why}"));
    let server = value("server").map(|server| format!("Server: {server}."));
    failure.into_iter().chain(counts).chain(groups).chain(full).chain(server).collect()
}

/// One of the terms on which a site may go on alone.
fn term(FieldView { field, before, after }: &FieldView) -> Option<String> {
    Some(match (&**field, after.as_deref().filter(|value| !value.is_empty())) {
        ("deputy", Some(id)) => format!("Deputy node: {id}."),
        ("hours", Some(hours)) => format!("Duration in hours: {hours}."),
        ("clients", Some(names)) => format!("Applications: {}.", quoted(names)),
        ("clients", None) if before.is_some() => "Applies to all applications.".to_owned(),
        ("groups", Some(names)) => format!("Groups: {}.", quoted(names)),
        ("groups", None) if before.is_some() => "Applies to all users.".to_owned(),
        _ => return None,
    })
}
