//! What an application is told about its users, under which names. OpenID Connect, SAML and forward-auth
//! share this, and [`crate::web::Identity`] has the values.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use super::{check_list, check_name};
use crate::command::Violation;
use crate::limits::WEB_URL_BYTES_MAX;
use crate::user::attribute::{self, GIVEN_NAME, SID, SURNAME};
use crate::web::claims::ClaimValue;

/// A claim of a token, an attribute of an assertion, or a header. As a text, it is `NAME=VALUE` or
/// `NAME=TYPE:VALUE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MappedAttribute {
    /// The name that the application expects.
    pub name: Arc<str>,
    /// Its value.
    pub value: UserAttribute,
    /// The JSON type of a claim. `None`: a string for one value, and an array for several and for groups.
    pub claim_type: Option<ClaimType>,
}

/// The JSON type that an application expects of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimType {
    /// A string.
    Text,
    /// An array of strings.
    List,
    /// `true` or `false`.
    Boolean,
    /// A whole number.
    Number,
}

impl ClaimType {
    /// All types.
    pub const ALL: [Self; 4] = [Self::Text, Self::List, Self::Boolean, Self::Number];

    /// Its name in JSON Schema, which is also its word in a mapping.
    pub fn name(self) -> &'static str {
        match self {
            Self::Text => "string",
            Self::List => "array",
            Self::Boolean => "boolean",
            Self::Number => "number",
        }
    }

    /// The type that `value` begins with, and the rest.
    fn split(value: &str) -> (Option<Self>, &str) {
        let value = value.trim();
        let declared = value.split_once(':').and_then(|(word, rest)| {
            Some((Some(Self::ALL.into_iter().find(|it| it.name() == word)?), rest))
        });
        declared.unwrap_or((None, value))
    }
}

impl MappedAttribute {
    fn check_type(&self) -> Result<(), String> {
        let Some(declared) = self.claim_type else { return Ok(()) };
        let fits = match &self.value {
            UserAttribute::Fixed(text) => {
                ClaimValue::of_type(declared, vec![text.to_string()]).is_some()
            }
            UserAttribute::Groups => declared == ClaimType::List,
            UserAttribute::Attribute(_) => true,
            _ => matches!(declared, ClaimType::Text | ClaimType::List),
        };
        if fits {
            Ok(())
        } else {
            Err(format!("{} cannot have the type {}", self.value, declared.name()))
        }
    }
}

/// Something that an application can be told about a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserAttribute {
    /// The name without a domain.
    Username,
    /// The name in the form `user@domain`.
    Upn,
    /// The mail address.
    Mail,
    /// The full name.
    FullName,
    /// The names of the groups that pass the application's filter.
    Groups,
    /// The id, which never changes and is never reused.
    Id,
    /// The first value of the attribute [`GIVEN_NAME`].
    GivenName,
    /// The first value of the attribute [`SURNAME`].
    Surname,
    /// The attribute [`SID`].
    Sid,
    /// The id of the user's entry in a directory, as a UUID.
    DirectoryId,
    /// The same as Microsoft Entra Connect writes it: the bytes of `objectGUID`, in base64.
    ImmutableId,
    /// All values of the [further attribute](crate::user::attribute) with this name.
    Attribute(Arc<str>),
    /// This text, for every user.
    Fixed(Arc<str>),
}

const ATTRIBUTE_PREFIX: &str = "attribute:";
const FIXED_PREFIX: &str = "fixed:";

impl UserAttribute {
    /// Those that have a word of their own.
    pub const BUILT_IN: [Self; 11] = [
        Self::Username,
        Self::Upn,
        Self::Mail,
        Self::FullName,
        Self::GivenName,
        Self::Surname,
        Self::Groups,
        Self::Id,
        Self::DirectoryId,
        Self::ImmutableId,
        Self::Sid,
    ];

    /// The further attribute that it reads.
    pub fn stored_name(&self) -> Option<&str> {
        match self {
            Self::GivenName => Some(GIVEN_NAME),
            Self::Surname => Some(SURNAME),
            Self::Sid => Some(SID),
            Self::Attribute(name) => Some(name),
            Self::Username
            | Self::Upn
            | Self::Mail
            | Self::FullName
            | Self::Groups
            | Self::Id
            | Self::DirectoryId
            | Self::ImmutableId
            | Self::Fixed(_) => None,
        }
    }

    pub(super) fn check(&self) -> Result<(), String> {
        if let Self::Fixed(text) = self
            && (!(1..=WEB_URL_BYTES_MAX).contains(&text.len()) || text.contains(char::is_control))
        {
            return Err(format!(
                "a fixed value must be a single line of 1 to {WEB_URL_BYTES_MAX} bytes"
            ));
        }
        self.stored_name().map_or(Ok(()), attribute::check_name).map_err(|error| error.to_string())
    }
}

/// The word in the API and on the command line.
impl fmt::Display for UserAttribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Username => "username",
            Self::Upn => "upn",
            Self::Mail => "mail",
            Self::FullName => "full_name",
            Self::Groups => "groups",
            Self::Id => "id",
            Self::GivenName => GIVEN_NAME,
            Self::Surname => SURNAME,
            Self::Sid => SID,
            Self::DirectoryId => "directory_id",
            Self::ImmutableId => "immutable_id",
            Self::Attribute(name) => return write!(f, "{ATTRIBUTE_PREFIX}{name}"),
            Self::Fixed(text) => return write!(f, "{FIXED_PREFIX}{text}"),
        })
    }
}

impl FromStr for UserAttribute {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Some(name) = text.strip_prefix(ATTRIBUTE_PREFIX) {
            return Ok(Self::Attribute(name.into()));
        }
        if let Some(text) = text.strip_prefix(FIXED_PREFIX) {
            return Ok(Self::Fixed(text.into()));
        }
        Self::BUILT_IN.into_iter().find(|it| it.to_string() == text).ok_or_else(|| {
            let words = Self::BUILT_IN.map(|it| it.to_string()).join(", ");
            format!(
                "invalid value {text:?}; valid values: {words}, {ATTRIBUTE_PREFIX}NAME, \
                 {FIXED_PREFIX}TEXT"
            )
        })
    }
}

impl fmt::Display for MappedAttribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.claim_type {
            Some(declared) => write!(f, "{}={}:{}", self.name, declared.name(), self.value),
            None => write!(f, "{}={}", self.name, self.value),
        }
    }
}

impl FromStr for MappedAttribute {
    type Err = String;

    /// Both a name, which may be a URI, and a fixed value can contain `=`.
    fn from_str(text: &str) -> Result<Self, String> {
        let is_before_fixed =
            |(_, value): &(&str, &str)| ClaimType::split(value).1.starts_with(FIXED_PREFIX);
        let splits = || {
            let places = text.match_indices('=').map(|(place, _)| place);
            places.filter_map(|place| Some((text.get(..place)?, text.get(place + 1..)?)))
        };
        let split = splits().find(is_before_fixed).or_else(|| text.rsplit_once('='));
        let (name, value) = split.ok_or_else(|| {
            format!("invalid attribute {text:?}; use the format NAME=VALUE, such as email=mail")
        })?;
        let (claim_type, value) = ClaimType::split(value);
        let value = value.parse().map_err(|reason| {
            let types = ClaimType::ALL.map(|it| format!("{}:", it.name())).join(", ");
            if value.contains(':') {
                format!("{reason}; valid types before it: {types}")
            } else {
                reason
            }
        })?;
        Ok(Self { name: name.trim().into(), value, claim_type })
    }
}

/// Checks a mapping. `check_own` has the rules of one protocol.
pub(super) fn check_mapping(
    mapping: &[MappedAttribute],
    check_own: impl Fn(&MappedAttribute) -> Result<(), String>,
) -> Result<(), Violation> {
    check_list("attributes", mapping, |attribute @ MappedAttribute { name, value, .. }| {
        check_name("an attribute name", name)?;
        if mapping.iter().filter(|other| other.name == *name).count() > 1 {
            return Err("attribute names must be unique".to_owned());
        }
        check_own(attribute)?;
        value.check()?;
        attribute.check_type()
    })
    .map_err(Violation::at("attributes"))
}

/// Refuses a declared type, for a protocol that sends only text.
pub(super) fn check_untyped(attribute: &MappedAttribute) -> Result<(), String> {
    if attribute.claim_type.is_some() {
        return Err(format!(
            "only OpenID Connect claims have a type; remove it from {}",
            attribute.name
        ));
    }
    Ok(())
}

/// Whether `name` fits `pattern`, in which `*` stands for any text. Case matters, as it does for the
/// application that compares the name afterwards.
pub(crate) fn matches_pattern(pattern: &str, name: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let between = name.strip_prefix(first).and_then(|name| name.strip_suffix(last));
    between.is_some_and(|between| {
        middle.split('*').try_fold(between, |left, part| Some(left.split_once(part)?.1)).is_some()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mapping_is_read_as_it_is_written() {
        for (text, name, value) in [
            ("urn:a?b=c=mail", "urn:a?b=c", UserAttribute::Mail),
            ("dept=attribute:department", "dept", UserAttribute::Attribute("department".into())),
            ("ou=fixed:ou=staff,o=mail", "ou", UserAttribute::Fixed("ou=staff,o=mail".into())),
        ] {
            let read: MappedAttribute = text.parse().unwrap();
            assert_eq!(read, MappedAttribute { name: name.into(), value, claim_type: None });
            assert_eq!(read.to_string(), text);
        }
    }

    #[test]
    fn a_star_stands_for_any_text_and_nothing_else_does() {
        for (pattern, name, fits) in [
            ("k8s-*", "k8s-admins", true),
            ("k8s-*", "K8s-admins", false),
            ("k8s-*", "old-k8s-admins", false),
            ("*-admins", "k8s-admins", true),
            ("a*b*c", "a-c-b", false),
            ("a*b*c", "abc", true),
            ("ab*ba", "aba", false),
            ("staff", "staff2", false),
        ] {
            assert_eq!(matches_pattern(pattern, name), fits, "{pattern} {name}");
        }
    }
}
