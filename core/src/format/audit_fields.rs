//! Describes a record by the names and values of its fields, for the record of changes.
//!
//! Every field of the layout is there, so a new one cannot be forgotten. Secrets are not: of a
//! [`Sealed`] value only a change can be seen. The result is part of the history, whose digest is part
//! of the state. So all releases must describe a record in the same words; golden files keep them.
//!
//! [`Sealed`]: crate::sealed::Sealed

use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::Hasher;
use std::sync::Arc;

use smol_str::SmolStr;

use super::description::Description;
use super::stored::Stored;
use super::{Format, Rules};

use crate::history::record::FieldChange;
use crate::history::secret::{HIDDEN, without_secret};
use crate::id::hex;

/// The fields of a record, by name.
pub(crate) struct Fields {
    format: Format,
    values: BTreeMap<SmolStr, Leaf>,
}

impl Fields {
    /// No fields yet. They will have the names that they have in `format`.
    pub(crate) fn new(format: Format) -> Self {
        Self { format, values: BTreeMap::new() }
    }

    /// Adds the fields of `record`, under the name `name` if that is not empty.
    pub(crate) fn add(&mut self, name: &str, record: &impl Stored) {
        flatten(record.describe(self.format), &mut path(name), &mut self.values);
    }

    /// Adds one field that lists `texts`.
    pub(crate) fn add_texts(&mut self, name: &str, texts: impl IntoIterator<Item = impl Display>) {
        let texts = texts.into_iter().map(Description::text).collect();
        flatten(Description::List(texts), &mut path(name), &mut self.values);
    }

    /// The fields that differ `after` a change, by name.
    pub(crate) fn changes(&self, after: &Self) -> Vec<FieldChange> {
        let (before, after) = (&self.values, &after.values);
        let rules = Rules::at(self.format.level());
        let kept = before.iter().map(|(name, value)| (name, Some(value), after.get(name)));
        let added = after.iter().filter(|(name, _)| !before.contains_key(*name));
        let all = kept.chain(added.map(|(name, value)| (name, None, Some(value))));
        let text = |name: &str, value: &Leaf| match rules.hides_secret_urls {
            true => Arc::<str>::from(without_secret(name, value.text())),
            false => value.text().into(),
        };
        let mut changes: Vec<_> = all
            .filter(|&(name, before, after)| match (before, after) {
                (Some(one), None) | (None, Some(one)) => {
                    !(rules.omits_clear_lockouts && is_clear_lockout(name, one))
                }
                (Some(one @ Leaf::Binary { .. }), Some(other)) if !rules.audits_binary_fields => {
                    one.text() != other.text()
                }
                _ => before != after,
            })
            .map(|(name, before, after)| FieldChange {
                field: name.clone(),
                before: before.map(|value| text(name, value)),
                after: after.map(|value| text(name, value)),
            })
            .collect();
        changes.sort_unstable_by(|one, other| one.field.cmp(&other.field));
        changes
    }
}

/// The value of one field.
#[derive(PartialEq)]
enum Leaf {
    Text(String),
    /// A hash of the ciphertext shows whether it was changed.
    Secret(u64),
    /// Bytes of which only the length is shown.
    Binary {
        length: String,
        bytes: Vec<u8>,
    },
}

impl Leaf {
    fn text(&self) -> &str {
        match self {
            Self::Text(text) | Self::Binary { length: text, .. } => text,
            Self::Secret(_) => HIDDEN,
        }
    }
}

/// A path that begins with `name`, and has room for the names below.
fn path(name: &str) -> String {
    String::with_capacity(64) + name
}

/// Adds a value to `fields`, under the name `path`.
fn flatten(value: Description, path: &mut String, fields: &mut BTreeMap<SmolStr, Leaf>) {
    let leaf = match value {
        Description::Nothing => return,
        Description::Sealed(ciphertext) => Leaf::Secret(hashed(&ciphertext)),
        Description::Fields(items) => {
            items.into_iter().for_each(|(name, item)| flatten_below(item, path, name, fields));
            return;
        }
        Description::Variant(variant, content) => {
            match *content {
                content @ Description::Fields(_) => flatten(content, path, fields),
                content => flatten_below(content, path, "value", fields),
            }
            Leaf::Text(words(variant))
        }
        Description::List(items) => match list_leaf(&items) {
            Some(leaf) => leaf,
            None => {
                for (number, item) in (1_usize..).zip(items) {
                    flatten_below(item, path, &number.to_string(), fields);
                }
                return;
            }
        },
        Description::Byte(number) => Leaf::Text(number.to_string()),
        Description::Text(text) => Leaf::Text(text),
        simple => Leaf::Text(text(&simple).unwrap_or_default()),
    };
    let leaf = match leaf {
        Leaf::Text(text) if text.is_empty() => return,
        Leaf::Text(text) if may_hold_secret(path, &text) => Leaf::Secret(hashed(text.as_bytes())),
        leaf => leaf,
    };
    if !is_bookkeeping(path) {
        fields.insert(path.as_str().into(), leaf);
    }
}

/// The same for the part `name` of what is at `path`.
fn flatten_below(
    value: Description,
    path: &mut String,
    name: &str,
    fields: &mut BTreeMap<SmolStr, Leaf>,
) {
    let length = path.len();
    if length > 0 {
        path.push('.');
    }
    path.push_str(name);
    flatten(value, path, fields);
    path.truncate(length);
}

/// Whether a field says only that a user has no failures.
fn is_clear_lockout(path: &str, value: &Leaf) -> bool {
    matches!(value.text(), "0" | "@0")
        && ["password_lockout.", "passcode_lockout."].iter().any(|name| path.starts_with(name))
}

/// Fields that change by themselves with every change.
fn is_bookkeeping(path: &str) -> bool {
    path.rsplit('.').next().is_some_and(|name| name == "revision")
        || path.starts_with("password_lockout.passwords.")
}

/// Whether an administrator may have put a password or key into the text. Providers that are asked
/// over HTTP often want it in their address, or in what is sent.
fn may_hold_secret(path: &str, text: &str) -> bool {
    path.contains("gateway.body") || (path.ends_with("gateway.url") && text.contains(['?', '@']))
}

/// Shows whether a secret was changed. The hash never leaves this module.
fn hashed(secret: &[u8]) -> u64 {
    let mut hasher = std::hash::DefaultHasher::new();
    hasher.write(secret);
    hasher.finish()
}

/// The text of a value that has no parts, and is no byte of something longer.
fn text(value: &Description) -> Option<String> {
    Some(match value {
        Description::Text(text) => text.clone(),
        Description::Number(number) => number.to_string(),
        Description::Bool(is_so) => if *is_so { "yes" } else { "no" }.to_owned(),
        // Nodes that show the history write such times as people do.
        Description::Time(time) => format!("@{}", time.0),
        Description::Language(language) => language.to_string(),
        Description::Variant(variant, content) if content.is_empty() => words(variant),
        Description::Nothing
        | Description::Byte(_)
        | Description::Sealed(_)
        | Description::List(_)
        | Description::Fields(_)
        | Description::Variant(..) => return None,
    })
}

/// A list of such values, or of bytes, as one field.
fn list_leaf(items: &[Description]) -> Option<Leaf> {
    let byte = |item: &_| if let Description::Byte(byte) = item { Some(*byte) } else { None };
    Some(match items.iter().map(byte).collect::<Option<Vec<_>>>() {
        None => Leaf::Text(items.iter().map(text).collect::<Option<Vec<_>>>()?.join(", ")),
        Some(bytes) if bytes.is_empty() => Leaf::Text(String::new()),
        // Ids have sixteen bytes. Anything else may be a key or a digest.
        Some(bytes) => match <[u8; 16]>::try_from(bytes.as_slice()) {
            Ok(id) => Leaf::Text(String::from_utf8(hex(id).to_vec()).ok()?),
            Err(_) => Leaf::Binary { length: text(&Description::length(bytes.len()))?, bytes },
        },
    })
}

/// The name of a variant, as people write it: `NumberMatching` becomes `number matching`.
fn words(name: &str) -> String {
    let mut words = String::with_capacity(name.len() + 4);
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.extend(letter.to_lowercase());
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_bytes_of_the_same_length_are_a_change_except_in_released_formats() {
        for (format, changes) in [(Format::V3, 0), (Format::V4, 1)] {
            let [before, after] = [b"vpn", b"adm"].map(|bytes| {
                let mut fields = Fields::new(format);
                fields.add("attributes", &Arc::<[u8]>::from(bytes.as_slice()));
                fields
            });
            assert_eq!(before.changes(&after).len(), changes);
        }
    }
}
