//! A setting that has changed, as a sentence.

use watchword_api::{AuditView, FieldView};

use crate::console::audit::detail::quoted;
use crate::console::audit::field_name::{FieldName, value_in_words};
use crate::console::component::{capital, duration};

/// How the history shows a secret.
const SECRET: &str = "(secret)";
/// How it shows a time that was never set.
const NEVER: &str = "1970-01-01T00:00:00Z";

/// The fields without empty values. The history has a choice and its content as `x` and `x.value`.
/// Here they are one field.
pub(super) fn whole_values(fields: &[FieldView]) -> Vec<FieldView> {
    let mut whole: Vec<FieldView> = Vec::new();
    for FieldView { field, before, after } in fields {
        let given =
            |value: &Option<String>| value.clone().filter(|it| !it.is_empty() && it != NEVER);
        let field = FieldView { field: field.clone(), before: given(before), after: given(after) };
        match whole.last_mut() {
            Some(choice) if field.field.strip_suffix(".value") == Some(&choice.field) => {
                choice.before = with_content(choice.before.take(), field.before);
                choice.after = with_content(choice.after.take(), field.after);
            }
            _ => whole.push(field),
        }
    }
    whole
}

/// What a new record has in `field`.
pub(super) fn initial_value(change: &AuditView, field: &FieldView) -> Option<String> {
    let FieldName::Value(name) = FieldName::of(&change.action, &field.field) else { return None };
    Some(format!("{}: {}.", capital(&name), shown(change, &field.field, field.after.as_ref()?)?))
}

/// What has happened to `field`. `None`: nothing that people want to read.
pub(super) fn change(change: &AuditView, field: &FieldView) -> Option<String> {
    let name = match FieldName::of(&change.action, &field.field) {
        FieldName::Hidden => return None,
        FieldName::Switch(name) => return switch(&name, field),
        FieldName::Value(name) => name,
        FieldName::Unknown => format!("unknown field {}", quoted(&field.field)),
    };
    let shown = |value: &Option<String>| value.as_ref().map(|it| shown(change, &field.field, it));
    Some(match (shown(&field.before), shown(&field.after)) {
        (None, None) => return None,
        (None, Some(_)) if !field.tells() => return None,
        (Some(_), None) if field.before.as_deref() == Some("0") => return None,
        (None, Some(None)) => format!("Set the {name}."),
        (None, Some(Some(after))) => format!("Set the {name} to {after}."),
        (Some(None), None) => format!("Removed the {name}."),
        (Some(Some(before)), None) => format!("Removed the {name} (was {before})."),
        (Some(_), Some(None)) => format!("Replaced the {name}."),
        (Some(None), Some(Some(after))) => format!("Changed the {name} to {after}."),
        (Some(Some(before)), Some(Some(after))) => {
            format!("Changed the {name} from {before} to {after}.")
        }
    })
}

pub(super) fn is_id(value: &str) -> bool {
    value.len() == 32 && value.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn switch(name: &str, field: &FieldView) -> Option<String> {
    match (field.before.as_deref(), field.after.as_deref()) {
        (_, Some("yes")) => Some(format!("Enabled “{name}”.")),
        (Some("yes"), Some(_)) => Some(format!("Disabled “{name}”.")),
        // It came or went with the part of the record that has it.
        _ => None,
    }
}

fn with_content(choice: Option<String>, content: Option<String>) -> Option<String> {
    match (choice, content) {
        (Some(choice), Some(content)) if is_opaque(&content) => Some(choice),
        (Some(choice), Some(content)) => Some(format!("{choice}: {content}")),
        (choice, content) => choice.or(content),
    }
}

/// Secrets, keys, digests and ids say nothing to a reader.
fn is_opaque(value: &str) -> bool {
    let is_bytes = value.strip_suffix(" octets").is_some_and(|size| size.parse::<u64>().is_ok());
    value == SECRET || is_bytes || value.split(", ").all(is_id)
}

/// A value, with its unit if the name of its field has one. `None`: it cannot be shown.
fn shown(change: &AuditView, field: &str, value: &str) -> Option<String> {
    if let Some(name) = change.names.get(value) {
        return Some(quoted(name));
    }
    if is_opaque(value) {
        return None;
    }
    if humantime::parse_rfc3339(value).is_ok() {
        return Some(value.to_owned());
    }
    Some(match value.parse::<u64>() {
        Ok(ms) if field.ends_with("_ms") => duration(ms),
        Ok(seconds) if field.ends_with("_seconds") => duration(seconds.saturating_mul(1000)),
        Ok(number) if number.to_string() == value => value.to_owned(),
        Ok(_) | Err(_) => quoted(&value_in_words(field, value)),
    })
}
