//! Describes a record by the names and values of its fields, for the record of changes.
//!
//! Every field of the layout is there, so a new one cannot be forgotten. Secrets are not: of a
//! [`Sealed`] value only a change can be seen. The result is part of the history, whose digest is part
//! of the state. So all releases must describe a record in the same words; golden files keep them.
//!
//! [`Sealed`]: crate::sealed::Sealed

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::hash::Hasher;

use super::Format;
use super::layout::Since;
use super::stored::Stored;
use crate::client::Client;
use crate::history::record::FieldChange;

/// The fields of a record, by name.
pub(crate) struct Fields {
    format: Format,
    values: BTreeMap<String, Leaf>,
}

impl Fields {
    /// No fields yet. They will have the names that they have in `format`.
    pub(crate) fn new(format: Format) -> Self {
        Self { format, values: BTreeMap::new() }
    }

    /// Adds the fields of `record`, under the name `name` if that is not empty.
    pub(crate) fn add(&mut self, name: &str, record: &impl Stored) {
        record.describe(self.format).flatten(name.to_owned(), &mut self.values);
    }

    /// Adds one field that lists `texts`.
    pub(crate) fn add_texts(&mut self, name: &str, texts: impl IntoIterator<Item = impl Display>) {
        let texts = texts.into_iter().map(Description::text).collect();
        Description::List(texts).flatten(name.to_owned(), &mut self.values);
    }

    /// Adds the fields of a client. The history shows its reply as a part of its policy.
    pub(crate) fn add_client(&mut self, client: &Client) {
        let reply = client.kind.reply().cloned().unwrap_or_default();
        self.add("", client);
        self.add("policy.reply_rules", &reply.rules);
        self.add("policy.reply_filter", &reply.filter);
    }

    /// The fields that differ `after` a change, by name.
    pub(crate) fn changes(&self, after: &Self) -> Vec<FieldChange> {
        let (before, after) = (&self.values, &after.values);
        let added = after.keys().filter(|name| !before.contains_key(*name));
        let mut names: Vec<_> = before.keys().chain(added).collect();
        names.retain(|name| before.get(*name) != after.get(*name));
        names.sort_unstable();
        let text = |value: Option<&Leaf>| value.map(|value| value.to_string().into());
        let change = |name: &String| FieldChange {
            field: name.into(),
            before: text(before.get(name)),
            after: text(after.get(name)),
        };
        names.into_iter().map(change).collect()
    }
}

/// The value of one field.
#[derive(PartialEq)]
enum Leaf {
    Text(String),
    /// A hash of the ciphertext shows whether it was changed.
    Secret(u64),
}

impl Display for Leaf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => f.write_str(text),
            Self::Secret(_) => f.write_str("(secret)"),
        }
    }
}

/// Any value, as its layout describes it.
pub(crate) enum Description {
    Nothing,
    Byte(u8),
    Text(String),
    Secret(u64),
    List(Vec<Self>),
    /// A variant without fields.
    Variant(&'static str),
    /// Fields by name, perhaps after the name of a variant.
    Fields(Option<&'static str>, Vec<(&'static str, Self)>),
}

impl Description {
    pub(super) fn text(value: impl Display) -> Self {
        Self::Text(value.to_string())
    }

    pub(super) fn secret(ciphertext: &[u8]) -> Self {
        Self::Secret(hashed(ciphertext))
    }

    /// Bytes that mean nothing to people.
    pub(super) fn length(bytes: usize) -> Self {
        Self::Text(length(bytes))
    }

    pub(super) fn list(items: &[impl Stored], format: Format) -> Self {
        Self::List(items.iter().map(|item| item.describe(format)).collect())
    }

    /// The same struct or variant with a further field.
    pub(super) fn with(self, name: &'static str, value: Self) -> Self {
        let (variant, mut fields) = match self {
            Self::Fields(variant, fields) => (variant, fields),
            Self::Variant(variant) => (Some(variant), Vec::new()),
            _ => (None, Vec::new()),
        };
        fields.push((name, value));
        Self::Fields(variant, fields)
    }

    /// The same, if the history of `format` shows the field.
    pub(super) fn with_added(
        self,
        (since, format): (Since, Format),
        name: &'static str,
        value: &impl Stored,
    ) -> Self {
        match format >= since.format && !since.is_moved {
            true => self.with(name, value.describe(format)),
            false => self,
        }
    }

    /// The same variant with items that have no names.
    pub(super) fn with_items(self, items: Vec<Self>) -> Self {
        let with = |variant: Self, (name, value)| variant.with(name, value);
        match <[Self; 1]>::try_from(items) {
            Ok([Self::Nothing]) => self,
            Ok([Self::Fields(None, fields)]) => fields.into_iter().fold(self, with),
            Ok([value]) => self.with("value", value),
            Err(items) => ["1", "2"].into_iter().zip(items).fold(self, with),
        }
    }

    /// Adds the value to `fields`, under the name `path`.
    fn flatten(self, path: String, fields: &mut BTreeMap<String, Leaf>) {
        let leaf = match self {
            Self::Nothing => return,
            Self::Byte(number) => Leaf::Text(number.to_string()),
            Self::Text(text) if text.is_empty() => return,
            Self::Text(text) => Leaf::Text(text),
            Self::Secret(hash) => Leaf::Secret(hash),
            Self::Variant(variant) => Leaf::Text(words(variant)),
            Self::List(items) => match texts(&items) {
                Some(text) if text.is_empty() => return,
                Some(text) => Leaf::Text(text),
                None => {
                    for (number, item) in (1..).zip(items) {
                        item.flatten(below(&path, &format!("{number}")), fields);
                    }
                    return;
                }
            },
            Self::Fields(variant, items) => {
                for (name, item) in items {
                    item.flatten(below(&path, name), fields);
                }
                match variant {
                    Some(variant) => Leaf::Text(words(variant)),
                    None => return,
                }
            }
        };
        let leaf = match leaf {
            Leaf::Text(text) if may_hold_secret(&path, &text) => {
                Leaf::Secret(hashed(text.as_bytes()))
            }
            leaf => leaf,
        };
        if !is_bookkeeping(&path) {
            fields.insert(path, leaf);
        }
    }
}

/// Fields that change by themselves with every change.
fn is_bookkeeping(path: &str) -> bool {
    path.rsplit('.').next().is_some_and(|name| name == "revision")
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

fn below(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

fn length(bytes: usize) -> String {
    format!("{bytes} octets")
}

/// The text of a list of simple values.
fn texts(items: &[Description]) -> Option<String> {
    let byte = |item: &_| if let Description::Byte(byte) = item { Some(*byte) } else { None };
    if let Some(bytes) = items.iter().map(byte).collect::<Option<Vec<_>>>() {
        // Ids have sixteen bytes. Anything else may be a key or a digest.
        return Some(match bytes.len() {
            0 => String::new(),
            16 => bytes.iter().map(|byte| format!("{byte:02x}")).collect(),
            other => length(other),
        });
    }
    let texts = items.iter().map(|item| match item {
        Description::Text(text) => Some(text.clone()),
        Description::Variant(variant) => Some(words(variant)),
        _ => None,
    });
    texts.collect::<Option<Vec<_>>>().map(|texts| texts.join(", "))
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
