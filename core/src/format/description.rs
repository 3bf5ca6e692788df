//! A value as a tree, with the names that its layout has for fields and variants.
//!
//! The record of changes is made from it, and so is the JSON of `watchword log dump`. Both are released,
//! so both show records and commands as format 2 arranges them.

use std::fmt::Display;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::Format;
use super::layout::Since;
use super::stored::Stored;
use crate::language::Language;
use crate::time::Timestamp;

/// Any value.
pub(crate) enum Description {
    Nothing,
    Bool(bool),
    Byte(u8),
    Number(i128),
    Text(String),
    Time(Timestamp),
    Language(Language),
    Sealed(Arc<[u8]>),
    List(Vec<Self>),
    Fields(Vec<(&'static str, Self)>),
    Variant(&'static str, Box<Self>),
}

impl Description {
    /// A struct without fields.
    pub(super) const EMPTY: Self = Self::Fields(Vec::new());

    pub(super) fn text(value: impl Display) -> Self {
        Self::Text(value.to_string())
    }

    /// Bytes that mean nothing to people.
    pub(super) fn length(bytes: usize) -> Self {
        Self::Text(format!("{bytes} octets"))
    }

    pub(super) fn list(items: &[impl Stored], format: Format) -> Self {
        Self::List(items.iter().map(|item| item.describe(format)).collect())
    }

    /// The content of a variant whose items have no names.
    pub(super) fn items(items: Vec<Self>) -> Self {
        <[Self; 1]>::try_from(items).map_or_else(Self::List, |[only]| only)
    }

    /// Whether it is a struct without fields.
    pub(super) fn is_empty(&self) -> bool {
        matches!(self, Self::Fields(fields) if fields.is_empty())
    }

    /// The same struct with a further field. A field that is called `self` takes the struct's place.
    pub(super) fn with(self, name: &'static str, value: Self) -> Self {
        let mut fields = match self {
            _ if name == "self" => return value,
            Self::Fields(fields) => fields,
            other => vec![("value", other)],
        };
        fields.push((name, value));
        Self::Fields(fields)
    }

    /// The same, if `format` shows the field.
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

    /// The same struct, with one of its fields changed.
    pub(super) fn changing(mut self, name: &str, change: impl FnOnce(Self) -> Self) -> Self {
        if let Self::Fields(fields) = &mut self
            && let Some((_, field)) = fields.iter_mut().find(|(other, _)| *other == name)
        {
            *field = change(std::mem::replace(field, Self::Nothing));
        }
        self
    }

    /// A variant with this content.
    pub(super) fn in_variant(self, name: &'static str) -> Self {
        Self::Variant(name, Box::new(self))
    }
}

/// As serde would derive it for the types that the layouts declare.
impl Serialize for Description {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Nothing => serializer.serialize_none(),
            Self::Bool(is_so) => is_so.serialize(serializer),
            Self::Byte(byte) => byte.serialize(serializer),
            Self::Number(number) => number.serialize(serializer),
            Self::Text(text) => text.serialize(serializer),
            Self::Time(time) => time.serialize(serializer),
            Self::Language(language) => language.0.serialize(serializer),
            Self::Sealed(ciphertext) => serializer.collect_seq(ciphertext.iter()),
            Self::List(items) => items.serialize(serializer),
            Self::Fields(fields) => {
                serializer.collect_map(fields.iter().map(|(name, it)| (name, it)))
            }
            Self::Variant(name, content) if content.is_empty() => name.serialize(serializer),
            Self::Variant(name, content) => serializer.collect_map([(name, content)]),
        }
    }
}
