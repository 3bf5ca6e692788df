//! The names of attributes in filters, paths and queries, such as `name.givenName` (RFC 7644 section 3.10).

use serde_json::Value;

use crate::schema::{Attribute, ResourceType};
use crate::value::{Object, items};

/// An attribute, after the complex attributes that contain it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AttributePath {
    pub(crate) parents: Vec<&'static Attribute>,
    pub(crate) attribute: &'static Attribute,
}

impl AttributePath {
    pub(crate) fn of(attribute: &'static Attribute) -> Self {
        Self { parents: Vec::new(), attribute }
    }

    /// `None`: a resource of this type has no such attribute.
    pub(crate) fn parse(text: &str, kind: &ResourceType) -> Option<Self> {
        for extension in kind.extensions() {
            match strip_prefix(text, extension.name) {
                Some("") => return Some(Self::of(extension)),
                Some(rest) => return Self::of(extension).descend(rest.strip_prefix([':', '.'])?),
                None => {}
            }
        }
        let text = without_schema(text, kind);
        let (first, rest) = text.split_once('.').map_or((text, None), |(a, b)| (a, Some(b)));
        match (kind.attribute(first), rest) {
            (Some(attribute), None) => Some(Self::of(attribute)),
            (Some(attribute), Some(rest)) => Self::of(attribute).descend(rest),
            // Entra ID names `manager` without its extension.
            (None, _) => kind.extensions().find_map(|one| Self::of(one).descend(text)),
        }
    }

    /// The path of a sub-attribute. `names` are separated by dots.
    pub(crate) fn descend(self, names: &str) -> Option<Self> {
        names.split('.').try_fold(self, |Self { mut parents, attribute }, name| {
            parents.push(attribute);
            Some(Self { parents, attribute: attribute.sub_attribute(name)? })
        })
    }

    /// The attributes from the outermost to this one.
    pub(crate) fn steps(&self) -> impl Iterator<Item = &'static Attribute> {
        self.parents.iter().copied().chain([self.attribute])
    }

    /// Whether it leads to or into the outermost attribute with this name.
    pub(crate) fn starts_with(&self, name: &str) -> bool {
        self.steps().next().is_some_and(|first| first.name == name)
    }

    /// Its values in `object`. Each item of a list is one value.
    pub(crate) fn values<'a>(&self, object: &'a Object) -> Vec<&'a Value> {
        let mut objects = vec![object];
        let mut values = Vec::new();
        for step in self.steps() {
            values =
                objects.into_iter().filter_map(|one| one.get(step.name)).flat_map(items).collect();
            objects = values.iter().copied().filter_map(Value::as_object).collect();
        }
        values
    }
}

/// Whether `text` names an attribute that exists, but that the nodes do not keep: one of the standard, or
/// one of an extension that a customer has defined.
pub(crate) fn is_dropped(text: &str, kind: &ResourceType) -> bool {
    let text = without_schema(text, kind);
    let first = text.split(['.', '[']).next().unwrap_or_default();
    let is_own_extension = kind.extensions().any(|one| strip_prefix(text, one.name).is_some());
    (strip_prefix(text, "urn:").is_some() && !is_own_extension)
        || kind.dropped.iter().any(|name| name.eq_ignore_ascii_case(first))
}

fn without_schema<'a>(text: &'a str, kind: &ResourceType) -> &'a str {
    strip_prefix(text, kind.schema).and_then(|rest| rest.strip_prefix(':')).unwrap_or(text)
}

/// What follows `prefix`, which may be in any case.
fn strip_prefix<'a>(text: &'a str, prefix: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(prefix.len())?;
    start.eq_ignore_ascii_case(prefix).then_some(rest)
}

#[cfg(test)]
mod tests {
    use watchword_api::{SCIM_ENTERPRISE_PATHS, SCIM_USER_PATHS};

    use super::*;
    use crate::schema::USER;

    #[test]
    fn all_that_a_source_can_pick_is_kept_under_that_very_name() {
        for text in SCIM_USER_PATHS.iter().chain(SCIM_ENTERPRISE_PATHS) {
            let path = AttributePath::parse(text, &USER).expect(text);
            let steps: Vec<_> = path.steps().filter(|step| !step.is_extension()).collect();
            assert_eq!(steps.iter().map(|step| step.name).collect::<Vec<_>>().join("."), *text);
            assert!(steps.iter().all(|step| !step.is_read_only), "{text}");
        }
    }
}
