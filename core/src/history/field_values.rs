//! Describes a record by the names and values of its fields, for the record of changes.
//!
//! Every field is there, so a new one cannot be forgotten. Secrets are not: of a [`Sealed`] value
//! only a change can be seen. The result is part of the history, whose digest is part of the state.
//! So all releases must describe a record in the same words; golden files keep them.
//!
//! [`Sealed`]: crate::sealed::Sealed

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::hash::Hasher;

use serde::ser::{
    SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant,
};
use serde::{Serialize, Serializer};

use crate::history::record::Change;

/// The fields of a record, by name.
#[derive(Default)]
pub(crate) struct Fields(BTreeMap<String, Leaf>);

impl Fields {
    /// Adds the fields of `record`, under the name `name` if that is not empty.
    pub(crate) fn add<T: Serialize + ?Sized>(&mut self, name: &str, record: &T) {
        // Nothing in a record can fail.
        if let Ok(value) = record.serialize(Reader) {
            value.flatten(name.to_owned(), &mut self.0);
        }
    }

    /// The fields that differ `after` a change, by name.
    pub(crate) fn changes(&self, after: &Self) -> Vec<Change> {
        let (before, after) = (&self.0, &after.0);
        let added = after.keys().filter(|name| !before.contains_key(*name));
        let mut names: Vec<_> = before.keys().chain(added).collect();
        names.retain(|name| before.get(*name) != after.get(*name));
        names.sort_unstable();
        let text = |value: Option<&Leaf>| value.map(|value| value.to_string().into());
        let change = |name: &String| Change {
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

/// Any value, as serde describes it.
enum Value {
    Nothing,
    Byte(u8),
    Text(String),
    Secret(u64),
    List(Vec<Value>),
    /// Fields by name, perhaps after the name of a variant.
    Fields(Option<&'static str>, Vec<(String, Value)>),
}

impl Value {
    /// Adds the value to `fields`, under the name `path`.
    fn flatten(self, path: String, fields: &mut BTreeMap<String, Leaf>) {
        let leaf = match self {
            Self::Nothing => return,
            Self::Byte(number) => Leaf::Text(number.to_string()),
            Self::Text(text) if text.is_empty() => return,
            Self::Text(text) => Leaf::Text(text),
            Self::Secret(hash) => Leaf::Secret(hash),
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
                    item.flatten(below(&path, &name), fields);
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

/// The text of a list of simple values.
fn texts(items: &[Value]) -> Option<String> {
    if items.iter().all(|item| matches!(item, Value::Byte(_))) {
        let bytes = items.iter().filter_map(|item| match item {
            Value::Byte(byte) => Some(*byte),
            _ => None,
        });
        // Ids have sixteen bytes. Anything else may be a key or a digest.
        return Some(match items.len() {
            0 => String::new(),
            16 => bytes.map(|byte| format!("{byte:02x}")).collect(),
            length => format!("{length} octets"),
        });
    }
    let texts = items.iter().map(|item| match item {
        Value::Text(text) => Some(text.as_str()),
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

/// Serde demands that serializing can fail. Here it cannot.
#[derive(Debug)]
struct Never;

impl Display for Never {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the record cannot be described")
    }
}

impl std::error::Error for Never {}

impl serde::ser::Error for Never {
    fn custom<T: Display>(_: T) -> Self {
        Self
    }
}

/// Reads a value.
struct Reader;

/// Reads the parts of a value.
struct Parts {
    variant: Option<&'static str>,
    items: Vec<Value>,
    fields: Vec<(String, Value)>,
}

impl Parts {
    fn new(variant: Option<&'static str>) -> Self {
        Self { variant, items: Vec::new(), fields: Vec::new() }
    }

    fn item<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Never> {
        self.items.push(value.serialize(Reader)?);
        Ok(())
    }

    fn field<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> Result<(), Never> {
        self.fields.push((name.to_owned(), value.serialize(Reader)?));
        Ok(())
    }

    fn list(self) -> Value {
        match self.variant {
            None => Value::List(self.items),
            Some(variant) => {
                let named =
                    (1..).zip(self.items).map(|(at, item): (u32, _)| (at.to_string(), item));
                Value::Fields(Some(variant), named.collect())
            }
        }
    }

    fn record(self) -> Value {
        Value::Fields(self.variant, self.fields)
    }
}

macro_rules! numbers {
    ($($method:ident: $number:ty),*) => {
        $(fn $method(self, value: $number) -> Result<Value, Never> {
            Ok(Value::Text(value.to_string()))
        })*
    };
}

#[expect(clippy::disallowed_types, reason = "serde has methods for them; no record holds one")]
impl Serializer for Reader {
    type Ok = Value;
    type Error = Never;
    type SerializeSeq = Parts;
    type SerializeTuple = Parts;
    type SerializeTupleStruct = Parts;
    type SerializeTupleVariant = Parts;
    type SerializeMap = Parts;
    type SerializeStruct = Parts;
    type SerializeStructVariant = Parts;

    numbers!(
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64,
        serialize_u16: u16, serialize_u32: u32, serialize_u64: u64,
        serialize_f32: f32, serialize_f64: f64, serialize_char: char, serialize_str: &str
    );

    fn serialize_u8(self, value: u8) -> Result<Value, Never> {
        Ok(Value::Byte(value))
    }

    fn serialize_bool(self, value: bool) -> Result<Value, Never> {
        Ok(Value::Text(if value { "yes" } else { "no" }.to_owned()))
    }

    fn serialize_bytes(self, value: &[u8]) -> Result<Value, Never> {
        Ok(Value::List(value.iter().map(|byte| Value::Byte(*byte)).collect()))
    }

    fn serialize_none(self) -> Result<Value, Never> {
        Ok(Value::Nothing)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Value, Never> {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Result<Value, Never> {
        Ok(Value::Nothing)
    }

    fn serialize_unit_struct(self, _: &'static str) -> Result<Value, Never> {
        Ok(Value::Nothing)
    }

    fn serialize_unit_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
    ) -> Result<Value, Never> {
        Ok(Value::Text(words(variant)))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Result<Value, Never> {
        let value = value.serialize(self)?;
        Ok(match value {
            Value::List(bytes) if name == "Sealed" => {
                let byte = |value| if let Value::Byte(byte) = value { byte } else { 0 };
                Value::Secret(hashed(&bytes.into_iter().map(byte).collect::<Vec<_>>()))
            }
            Value::List(letters) if name == "Language" => {
                let letter = |value| match value {
                    Value::Byte(letter) => char::from(letter),
                    _ => '?',
                };
                Value::Text(letters.into_iter().map(letter).collect())
            }
            // Nodes that show the history write times as people do.
            Value::Text(ms) if name == "Timestamp" => Value::Text(format!("@{ms}")),
            other => other,
        })
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Result<Value, Never> {
        Ok(match value.serialize(self)? {
            Value::Fields(None, fields) => Value::Fields(Some(variant), fields),
            Value::Nothing => Value::Text(words(variant)),
            other => Value::Fields(Some(variant), vec![("value".to_owned(), other)]),
        })
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Parts, Never> {
        Ok(Parts::new(None))
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts, Never> {
        Ok(Parts::new(None))
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Parts, Never> {
        Ok(Parts::new(None))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts, Never> {
        Ok(Parts::new(Some(variant)))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Parts, Never> {
        Ok(Parts::new(None))
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Parts, Never> {
        Ok(Parts::new(None))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts, Never> {
        Ok(Parts::new(Some(variant)))
    }
}

macro_rules! lists {
    ($($kind:ident: $method:ident),*) => {
        $(impl $kind for Parts {
            type Ok = Value;
            type Error = Never;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Never> {
                self.item(value)
            }

            fn end(self) -> Result<Value, Never> {
                Ok(self.list())
            }
        })*
    };
}
lists!(
    SerializeSeq: serialize_element, SerializeTuple: serialize_element,
    SerializeTupleStruct: serialize_field, SerializeTupleVariant: serialize_field
);

macro_rules! records {
    ($($kind:ident),*) => {
        $(impl $kind for Parts {
            type Ok = Value;
            type Error = Never;

            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                name: &'static str,
                value: &T,
            ) -> Result<(), Never> {
                self.field(name, value)
            }

            fn end(self) -> Result<Value, Never> {
                Ok(self.record())
            }
        })*
    };
}
records!(SerializeStruct, SerializeStructVariant);

impl SerializeMap for Parts {
    type Ok = Value;
    type Error = Never;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Never> {
        self.item(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Never> {
        let key = self.items.pop().map(|key| texts(&[key]).unwrap_or_default());
        self.field(&key.unwrap_or_default(), value)
    }

    fn end(self) -> Result<Value, Never> {
        Ok(self.record())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::factor::Algorithm;
    use crate::id::DeviceId;
    use crate::sealed::Sealed;
    use crate::user::Profile;
    use crate::user::device::Kind;

    fn said<T: Serialize>(before: Option<&T>, after: Option<&T>) -> Vec<String> {
        let text =
            |value: Option<std::sync::Arc<str>>| value.map_or("-".to_owned(), |it| it.to_string());
        let fields = |record: Option<&T>| {
            let mut fields = Fields::default();
            record.into_iter().for_each(|record| fields.add("", record));
            fields
        };
        let said = fields(before).changes(&fields(after)).into_iter();
        said.map(|one| format!("{}: {} -> {}", one.field, text(one.before), text(one.after)))
            .collect()
    }

    #[test]
    fn what_was_changed_is_named_and_nothing_else() {
        let groups = |names: &[&str]| names.iter().map(|name| (*name).into()).collect();
        let before = Profile {
            mail: "jo@example.org".into(),
            groups: groups(&["vpn"]),
            ..Profile::default()
        };
        let after =
            Profile { full_name: "Jo".into(), groups: groups(&["staff", "vpn"]), ..before.clone() };
        assert_eq!(
            said(Some(&before), Some(&after)),
            ["full_name: - -> Jo", "groups: vpn -> staff, vpn"]
        );
        assert_eq!(said(Some(&after), Some(&after)), [""; 0]);
        assert_eq!(said(Some(&before), None), ["groups: vpn -> -", "mail: jo@example.org -> -"]);
    }

    #[test]
    fn of_a_secret_only_the_change_is_told() {
        let token = |key: u8| {
            (DeviceId([7; 16]), Kind::totp(Sealed::new(&[key; 49]), Algorithm::Sha1, 6, 30))
        };
        let (one, other) = (token(1), token(2));
        let changed = said(Some(&one), Some(&other));
        assert_eq!(changed.len(), 1, "{changed:?}");
        assert!(changed[0].ends_with("(secret) -> (secret)"), "{changed:?}");
        let added = said(None, Some(&one)).join("\n");
        assert!(added.contains("07070707070707070707070707070707"), "{added}");
        assert!(!added.contains("01, 01") && !added.contains("0101"), "{added}");
    }
}
