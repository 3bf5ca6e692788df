//! Writes a configuration as TOML: one table for each record, with one line for each field.

use serde_json::{Value, json};
use watchword_api::{Configuration, STORED_SECRET};
use watchword_base::output::{self, escaped_lines};

use crate::Failure;

const HEADING: &str = "\
# Watchword configuration. Apply it with: watchword config apply FILE
# { keep = true } keeps a stored secret. To supply one, write { file = \"PATH\" } or { env = \"NAME\" }.
";

pub(super) fn to_toml(configuration: &Configuration) -> Result<String, Failure> {
    let mut text = HEADING.to_owned();
    for (section, records) in configuration {
        // Without its heading, a section whose last record is removed would no longer be managed.
        text += &format!("\n[{section}]\n");
        for (name, record) in records {
            match record.as_object() {
                Some(fields) => {
                    text += &format!("\n[{section}.{}]\n", key(name));
                    fields
                        .iter()
                        .try_for_each(|(name, it)| write_field(&key(name), it, &mut text))?;
                }
                None => write_field(&key(name), record, &mut text)?,
            }
        }
    }
    Ok(text)
}

/// `name`, in quotation marks if TOML needs them.
pub(super) fn key(name: &str) -> String {
    let is_bare = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if !name.is_empty() && name.bytes().all(is_bare) { name.to_owned() } else { quoted(name) }
}

fn write_field(path: &str, value: &Value, text: &mut String) -> Result<(), Failure> {
    if let Some(fields) = value.as_object().filter(|fields| !fields.is_empty()) {
        return fields
            .iter()
            .try_for_each(|(name, it)| write_field(&format!("{path}.{}", key(name)), it, text));
    }
    *text += &format!("{path} = {}\n", inline(&with_references(value))?);
    Ok(())
}

/// `value` on the right of an equals sign. Printing would escape control characters in a way that is no TOML.
fn inline(value: &Value) -> Result<String, Failure> {
    let plain = toml::Value::try_from(value)?.to_string();
    let joined = |items: Result<Vec<String>, Failure>| items.map(|items| items.join(", "));
    Ok(match value {
        _ if escaped_lines(&plain) == plain => plain,
        Value::Array(items) => format!("[{}]", joined(items.iter().map(inline).collect())?),
        Value::Object(fields) => {
            let field =
                |(name, it): (&String, &Value)| Ok(format!("{} = {}", key(name), inline(it)?));
            format!("{{ {} }}", joined(fields.iter().map(field).collect())?)
        }
        Value::String(text) => quoted(text),
        Value::Null | Value::Bool(_) | Value::Number(_) => plain,
    })
}

/// The escapes of JSON are also those of TOML.
fn quoted(text: &str) -> String {
    output::json(&json!(text).to_string()).into_owned()
}

fn with_references(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(with_references).collect(),
        value if value == STORED_SECRET => json!({ "keep": true }),
        value => value.clone(),
    }
}
