//! What is known about a user beyond the fixed fields, for applications to learn.

use std::fmt;
use std::sync::{Arc, LazyLock};

use smol_str::SmolStr;

use crate::limits::{ATTRIBUTE_NAME_BYTES_MAX, ATTRIBUTE_VALUE_BYTES_MAX, ATTRIBUTE_VALUES_MAX};
use crate::sparse::SharedDefault;

/// The name of the attribute with the given name.
pub const GIVEN_NAME: &str = "given_name";
/// The name of the attribute with the surname.
pub const SURNAME: &str = "surname";
/// The name of the attribute with the security identifier of Windows, such as `S-1-5-21-…`.
pub const SID: &str = "sid";

/// A user's further attributes, each with one or more values. They are sorted by name, and the values of
/// one name keep their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attributes(pub(crate) Arc<[Attribute]>);

/// One value of an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attribute {
    /// See [`check_name`].
    pub name: SmolStr,
    /// One line, and not empty.
    pub value: SmolStr,
}

/// Why an attribute cannot be stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AttributeError {
    /// The name is not allowed.
    #[error(
        "{0:?} is not a valid attribute name; use up to {ATTRIBUTE_NAME_BYTES_MAX} lower-case \
         letters, digits and underscores, starting with a letter"
    )]
    Name(SmolStr),
    /// A value of the attribute with this name is not allowed.
    #[error(
        "each value of the attribute {0} must be a single line of at most \
         {ATTRIBUTE_VALUE_BYTES_MAX} bytes"
    )]
    Value(SmolStr),
    /// The user has no room for the values of the attribute with this name.
    #[error(
        "the attribute {0} has too many values; a user can have {ATTRIBUTE_VALUES_MAX} values in total"
    )]
    TooMany(SmolStr),
}

impl Attributes {
    /// Takes all `values`, but empty and repeated ones.
    ///
    /// # Errors
    /// Names the first attribute that cannot be stored.
    pub fn new(values: impl IntoIterator<Item = Attribute>) -> Result<Self, AttributeError> {
        let (attributes, errors) = Self::with_usable(values);
        errors.into_iter().next().map_or(Ok(attributes), Err)
    }

    /// The same for what a source reports, where one bad attribute must not keep a user out. Such an
    /// attribute is left out as a whole, because a part of its values might mean something else.
    pub fn with_usable(values: impl IntoIterator<Item = Attribute>) -> (Self, Vec<AttributeError>) {
        let mut all: Vec<_> = values.into_iter().filter(|it| !it.value.is_empty()).collect();
        all.sort_by(|one, other| one.name.cmp(&other.name));
        let mut by_name: Vec<_> = all.chunk_by(|one, other| one.name == other.name).collect();
        // A long list must not take the room of the single values.
        by_name.sort_by_key(|values| values.len());
        let (mut kept, mut errors) = (Vec::new(), Vec::new());
        for values in by_name {
            match distinct_values(values, ATTRIBUTE_VALUES_MAX - kept.len()) {
                Ok(values) => kept.extend(values),
                Err(error) => errors.push(error),
            }
        }
        kept.sort_by(|one, other| one.name.cmp(&other.name));
        (if kept.is_empty() { Self::default() } else { Self(kept.into()) }, errors)
    }

    /// All values.
    pub fn iter(&self) -> impl Iterator<Item = &Attribute> {
        self.0.iter()
    }

    /// The values of the attribute `name`.
    pub fn values<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a str> {
        self.iter().filter(move |it| it.name == name).map(|it| it.value.as_str())
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The `values` of one attribute, if they are valid and at most `room` many.
fn distinct_values(values: &[Attribute], room: usize) -> Result<Vec<Attribute>, AttributeError> {
    let mut distinct = Vec::new();
    for attribute @ Attribute { name, value } in values {
        check_name(name)?;
        if value.len() > ATTRIBUTE_VALUE_BYTES_MAX || value.chars().any(char::is_control) {
            return Err(AttributeError::Value(name.clone()));
        }
        if !distinct.contains(attribute) {
            distinct.push(attribute.clone());
        }
        if distinct.len() > room {
            return Err(AttributeError::TooMany(name.clone()));
        }
    }
    Ok(distinct)
}

/// Checks the name of an attribute. It must be usable as it is in a flag, a CSV header and a form.
///
/// # Errors
/// [`AttributeError::Name`].
pub fn check_name(name: &str) -> Result<(), AttributeError> {
    let is_valid = name.len() <= ATTRIBUTE_NAME_BYTES_MAX
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
    if is_valid { Ok(()) } else { Err(AttributeError::Name(name.into())) }
}

impl Attribute {
    /// One value of the attribute `name`.
    pub fn new(name: &str, value: &str) -> Self {
        Self { name: name.into(), value: value.into() }
    }
}

/// As the audit log shows them: `given_name=Jo, surname=Doe`.
impl fmt::Display for Attributes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts: Vec<_> = self.iter().map(|it| format!("{}={}", it.name, it.value)).collect();
        f.write_str(&texts.join(", "))
    }
}

impl SharedDefault for Attributes {
    fn shared() -> &'static Self {
        static NONE: LazyLock<Attributes> = LazyLock::new(Attributes::default);
        &NONE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_attribute_is_left_out_as_a_whole_and_named() {
        let long_list = (0..ATTRIBUTE_VALUES_MAX).map(|n| Attribute::new("alias", &n.to_string()));
        let others = [
            ("title", "<b>Chief</b>"),
            ("office", "Rome"),
            ("street", "1 Main St"),
            ("office", "Oslo"),
            ("office", "Rome"),
            ("street", "2 Main St\r\nRome"),
            ("fax", ""),
            ("Cost-Centre", "7"),
        ];
        let all = long_list.chain(others.map(|(name, value)| Attribute::new(name, value)));
        let (kept, errors) = Attributes::with_usable(all);
        assert_eq!(kept.to_string(), "office=Rome, office=Oslo, title=<b>Chief</b>");
        let expected = [
            AttributeError::Name("Cost-Centre".into()),
            AttributeError::Value("street".into()),
            AttributeError::TooMany("alias".into()),
        ];
        assert_eq!(errors, expected);
    }
}
