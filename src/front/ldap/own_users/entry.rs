//! The entries that the front makes up, and whether a filter matches them.

use watchword_auth::own_directory::{self, BASE};
use watchword_base::ber::BerReader;
use watchword_core::State;
use watchword_core::user::UserEntry;

use crate::message::{Filter, Search, oid, response};

/// The attributes that hold a user's name. Applications made for Active Directory use the last two.
const NAME_ATTRIBUTES: [&str; 4] = ["uid", "cn", "sAMAccountName", "userPrincipalName"];
/// The attributes that hold a user's DN.
const DN_ATTRIBUTES: [&str; 2] = ["entryDN", "distinguishedName"];
/// A user's other attributes.
const OTHER_ATTRIBUTES: [&str; 6] =
    ["objectClass", "objectCategory", "entryUUID", "displayName", "mail", "memberOf"];
const USER_CLASSES: [&str; 5] = ["top", "person", "organizationalPerson", "inetOrgPerson", "user"];

/// What a filter's test of an attribute says about the users that it can match.
pub(super) enum Key {
    /// It names one.
    Name,
    /// It names one's entry.
    Dn,
    /// It names a mail address.
    Mail,
    /// Any user may have the value.
    Common,
    /// No user has the value.
    Absent,
}

impl Key {
    /// The key of `attribute`, with a `value` if the filter tests for one.
    pub(super) fn of(attribute: &[u8], value: Option<&[u8]>) -> Self {
        let is_among = |names: &[&str], name: &[u8]| names.iter().any(|it| is_named(it, name));
        let is_other_class = is_named("objectClass", attribute)
            && value.is_some_and(|class| !is_among(&USER_CLASSES, class));
        match attribute {
            _ if is_among(&NAME_ATTRIBUTES, attribute) => Self::Name,
            _ if is_among(&DN_ATTRIBUTES, attribute) => Self::Dn,
            _ if is_named("mail", attribute) => Self::Mail,
            _ if is_among(&OTHER_ATTRIBUTES, attribute) && !is_other_class => Self::Common,
            _ => Self::Absent,
        }
    }
}

/// An entry.
pub(super) struct Entry<'a> {
    dn: String,
    /// Each has at least one value.
    attributes: Vec<(&'static str, Vec<String>)>,
    /// The user, whose other names match, too.
    user: Option<(&'a State, UserEntry<'a>)>,
}

impl<'a> Entry<'a> {
    /// The root DSE (RFC 4512 section 5.1).
    pub(super) fn root(offers_tls: bool) -> Self {
        let extensions = [oid::WHO_AM_I].into_iter().chain(offers_tls.then_some(oid::START_TLS));
        let attributes = vec![
            ("objectClass", values(["top"])),
            ("namingContexts", values([BASE])),
            ("defaultNamingContext", values([BASE])),
            ("supportedLDAPVersion", values(["3"])),
            ("supportedControl", values([oid::PAGED_RESULTS])),
            ("supportedExtension", values(extensions)),
            ("supportedSASLMechanisms", values(["PLAIN"])),
            ("vendorName", values(["Watchword"])),
        ];
        Self { dn: String::new(), attributes, user: None }
    }

    /// An entry that holds others. Applications read it to test their settings.
    pub(super) fn container(dn: &str) -> Self {
        let class = if dn == BASE { "domain" } else { "organizationalUnit" };
        let attributes = vec![("objectClass", values(["top", class]))];
        Self { dn: dn.to_owned(), attributes, user: None }
    }

    /// A user's entry.
    pub(super) fn user(state: &'a State, (id, user): UserEntry<'a>) -> Self {
        let (name, dn) = (state.application_name(id), own_directory::user_dn(state, id));
        let mut uuid = id.to_string();
        for at in [8, 13, 18, 23] {
            uuid.insert(at, '-');
        }
        let groups = user.profile.groups.iter().map(|group| own_directory::group_dn(group));
        let others = [
            values(USER_CLASSES),
            values(["person"]),
            vec![uuid],
            values([&*user.profile.full_name]),
            values([&*user.profile.mail]),
            groups.collect(),
        ];
        let names = NAME_ATTRIBUTES.map(|attribute| (attribute, values([name.as_str()])));
        let dns = DN_ATTRIBUTES.map(|attribute| (attribute, vec![dn.clone()]));
        let attributes =
            names.into_iter().chain(dns).chain(OTHER_ATTRIBUTES.into_iter().zip(others));
        let attributes = attributes.filter(|(_, values)| !values.is_empty()).collect();
        Self { dn, attributes, user: Some((state, (id, user))) }
    }

    /// The response that returns it to `search`, with the attributes that this asks for.
    pub(super) fn response(&self, id: u32, search: &Search<'_>) -> Vec<u8> {
        let wants_all = search.attributes().next().is_none()
            || search.attributes().any(|name| matches!(name, b"*" | b"+"));
        let wanted = self.attributes.iter().filter(|(attribute, _)| {
            wants_all || search.attributes().any(|name| is_named(attribute, name))
        });
        let wanted = wanted.map(|(attribute, values)| {
            (*attribute, if search.is_types_only { &[][..] } else { &values[..] })
        });
        response::entry(id, &self.dn, wanted)
    }

    /// Whether `filter` matches. Case never matters, and no attribute has an order.
    pub(super) fn matches(&self, filter: Filter<'_>) -> bool {
        match filter {
            Filter::And(mut parts) => parts.all(|part| self.matches(part)),
            Filter::Or(mut parts) => parts.any(|part| self.matches(part)),
            Filter::Not(mut part) => !part.any(|part| self.matches(part)),
            // Groups are not nested, so Active Directory's rule for nested ones needs no more.
            Filter::Equal(attribute, value)
            | Filter::Extensible { attribute: Some(attribute), value, .. } => {
                self.has(attribute, value)
            }
            Filter::Substrings(attribute, parts) => {
                self.values(attribute).iter().any(|value| has_parts(&value.to_lowercase(), parts))
            }
            Filter::Present(attribute) => !self.values(attribute).is_empty(),
            Filter::Ordering(_) | Filter::Extensible { attribute: None, .. } => false,
        }
    }

    /// Whether `attribute` has this value.
    pub(super) fn has(&self, attribute: &[u8], value: &[u8]) -> bool {
        let (value, mut values) = (String::from_utf8_lossy(value), self.values(attribute).iter());
        match (Key::of(attribute, None), self.user) {
            (Key::Name, Some((state, (id, _)))) => state.named_by_application(&value) == Some(id),
            (key, _) if matches!(key, Key::Dn) || is_named("memberOf", attribute) => {
                values.any(|own| own_directory::is_same_dn(own, &value))
            }
            _ => values.any(|own| own.to_lowercase() == value.to_lowercase()),
        }
    }

    fn values(&self, attribute: &[u8]) -> &[String] {
        let found = self.attributes.iter().find(|(name, _)| is_named(name, attribute));
        found.map_or(&[], |(_, values)| values)
    }
}

/// Whether `spelt` is the name of this attribute or class.
pub(super) fn is_named(name: &str, spelt: &[u8]) -> bool {
    name.as_bytes().eq_ignore_ascii_case(spelt)
}

fn values<'a>(values: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    values.into_iter().filter(|value| !value.is_empty()).map(str::to_owned).collect()
}

/// Whether `value`, which is in lower case, has the `parts` of a filter for substrings.
fn has_parts(mut value: &str, parts: BerReader<'_>) -> bool {
    let found = parts.each(|parts| {
        let (place, part) = parts.any()?;
        let part = String::from_utf8_lossy(part).to_lowercase();
        value = match place {
            Filter::INITIAL => value.strip_prefix(&part)?,
            Filter::ANY => value.split_once(&part)?.1,
            _ => value.strip_suffix(&part)?,
        };
        Some(())
    });
    found.is_some()
}
