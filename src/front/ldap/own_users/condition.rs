//! What a filter asks of an entry. Names in it are looked up once, not for each entry.
//!
//! Case never matters, and no attribute has an order. A test of an unknown attribute is false, not
//! undefined: filters for Active Directory negate one to leave out disabled accounts.

use watchword_auth::own_directory::{fold, group_in, is_spelling_of, name_in};
use watchword_core::State;
use watchword_core::id::{GroupId, UserId};
use watchword_core::user::UserEntry;

use super::View;
use super::attribute::Attribute;
use super::entry::Entry;
use crate::Refusal;
use crate::message::Filter;

/// How many terms a filter may have. Applications that look for nested groups send one for each
/// group of a user.
const TERMS_MAX: usize = 10_000;

/// Active Directory's matching rules for flags (MS-ADTS section 3.1.1.3.4.4).
const BIT_AND: &[u8] = b"1.2.840.113556.1.4.803";
const BIT_OR: &[u8] = b"1.2.840.113556.1.4.804";

/// A filter. Its texts are [folded](fold).
pub(super) enum Condition {
    And(Vec<Self>),
    Or(Vec<Self>),
    Not(Box<Self>),
    Never,
    /// The entry is this user's.
    User(UserId),
    /// The entry is this group's.
    Group(GroupId),
    /// The entry is that of a group with this name.
    GroupNamed(String),
    /// The entry is that of a group with this member.
    HasMember(UserId),
    /// The entry is that of a member of a group with this name.
    MemberOf(String),
    Class(String),
    /// The DN of the entry's parent has this part.
    Below(String),
    AllBits(Attribute, u64),
    AnyBit(Attribute, u64),
    Equal(Attribute, String),
    Substrings(Attribute, Vec<Substring>),
    Present(Attribute),
}

/// A part of a value, in lower case.
pub(super) enum Substring {
    Initial(String),
    Any(String),
    Final(String),
}

impl Condition {
    pub(super) fn of(state: &State, filter: Filter<'_>) -> Result<Self, Refusal> {
        if terms(filter) > TERMS_MAX {
            return Err(Refusal::FilterTooLarge);
        }
        Ok(Self::resolve(state, filter))
    }

    fn resolve(state: &State, filter: Filter<'_>) -> Self {
        let resolve = |part| Self::resolve(state, part);
        match filter {
            Filter::And(parts) => Self::And(parts.map(resolve).collect()),
            Filter::Or(parts) => Self::Or(parts.map(resolve).collect()),
            Filter::Not(mut part) => Self::Not(Box::new(part.next().map_or(Self::Never, resolve))),
            Filter::Equal(attribute, value) => Self::equal(state, attribute, value),
            Filter::Extensible { rule, attribute: Some(attribute), value, includes_dn } => {
                let own = match rule {
                    Some(BIT_AND) => Self::bits(Self::AllBits, attribute, value),
                    Some(BIT_OR) => Self::bits(Self::AnyBit, attribute, value),
                    // Groups are not nested, so Active Directory's rule for nested ones needs no more.
                    _ => Self::equal(state, attribute, value),
                };
                if !includes_dn {
                    return own;
                }
                let [attribute, value] =
                    [attribute, value].map(|text| fold(&String::from_utf8_lossy(text)));
                Self::Or(vec![own, Self::Below(format!("{attribute}={value}"))])
            }
            Filter::Substrings(attribute, mut parts) => {
                let parts = std::iter::from_fn(|| parts.any()).map(Substring::new).collect();
                Attribute::named(attribute).map_or(Self::Never, |it| Self::Substrings(it, parts))
            }
            Filter::Present(attribute) => {
                Attribute::named(attribute).map_or(Self::Never, Self::Present)
            }
            Filter::Ordering(_) | Filter::Extensible { attribute: None, .. } => Self::Never,
        }
    }

    fn bits(test: fn(Attribute, u64) -> Self, attribute: &[u8], mask: &[u8]) -> Self {
        let mask = String::from_utf8_lossy(mask).trim().parse().ok();
        Attribute::named(attribute).zip(mask).map_or(Self::Never, |(it, mask)| test(it, mask))
    }

    /// The condition that `attribute` has this value. Each of a user's names equals the username.
    pub(super) fn equal(state: &State, attribute: &[u8], value: &[u8]) -> Self {
        use Attribute::*;
        let Some(attribute) = Attribute::named(attribute) else { return Self::Never };
        let value = &*String::from_utf8_lossy(value);
        let by_name = || state.named_by_application(value);
        let by_dn = || state.named_by_application(&name_in(value)?);
        let condition = match attribute {
            Uid | UserPrincipalName => by_name().map(Self::User),
            Cn | SamAccountName => {
                let user = by_name().map_or(Self::Never, Self::User);
                Some(Self::Or(vec![user, Self::GroupNamed(fold(value))]))
            }
            EntryDn | DistinguishedName => {
                by_dn().map(Self::User).or_else(|| group_in(value).map(Self::GroupNamed))
            }
            EntryUuid => {
                let id = value.replace('-', "").parse::<UserId>().ok();
                id.map(|id| Self::Or(vec![Self::User(id), Self::Group(GroupId(id.0))]))
            }
            Member | UniqueMember => by_dn().map(Self::HasMember),
            MemberUid => by_name().map(Self::HasMember),
            MemberOf => group_in(value).map(Self::MemberOf),
            ObjectClass => Some(Self::Class(fold(value))),
            ObjectCategory => {
                Some(fold(value)).filter(|it| it == "person" || it == "group").map(Self::Class)
            }
            _ => Some(Self::Equal(attribute, fold(value))),
        };
        condition.unwrap_or(Self::Never)
    }

    /// Whether a search returns `entry`. A user who may not use the application shows no groups,
    /// and must not pass a filter that excludes a group for that reason.
    pub(super) fn selects<'a>(&self, view: &'a View<'a>, entry: Entry<'a>) -> bool {
        let has_hidden_groups =
            || matches!(entry, Entry::User(user) if !view.may_use_application(user));
        self.matches(view, entry)
            && (!has_hidden_groups()
                || self.matches(&View { shows_all_groups: true, ..*view }, entry))
    }

    pub(super) fn matches<'a>(&self, view: &'a View<'a>, entry: Entry<'a>) -> bool {
        match self {
            Self::And(parts) => parts.iter().all(|part| part.matches(view, entry)),
            Self::Or(parts) => parts.iter().any(|part| part.matches(view, entry)),
            Self::Not(part) => !part.matches(view, entry),
            Self::Never => false,
            Self::User(id) => matches!(entry, Entry::User((own, _)) if own == *id),
            Self::Group(id) => matches!(entry, Entry::Group((own, _)) if own == *id),
            Self::GroupNamed(name) => {
                matches!(entry, Entry::Group((_, group)) if is_spelling_of(&group.name, name))
            }
            Self::HasMember(id) => {
                let Entry::Group((_, group)) = entry else { return false };
                view.named_user(*id).is_some_and(|user| view.is_member(user, group))
            }
            Self::MemberOf(name) => matches!(entry, Entry::User(user) if is_in(view, user, name)),
            Self::Class(class) => entry.kind().is_of_class(view, class),
            Self::Below(part) => entry.kind().ancestors.contains(&part.as_str()),
            Self::AllBits(attribute, mask) => {
                flags(view, entry, *attribute).is_some_and(|flags| flags & mask == *mask)
            }
            Self::AnyBit(attribute, mask) => {
                flags(view, entry, *attribute).is_some_and(|flags| flags & mask != 0)
            }
            // Folding turns some letters into ASCII, such as the Kelvin sign. Such an address is another one.
            Self::Equal(Attribute::Mail, value) => entry
                .values(view, Attribute::Mail)
                .any(|own| own.is_ascii() == value.is_ascii() && is_spelling_of(&own, value)),
            Self::Equal(attribute, value) => {
                entry.values(view, *attribute).any(|own| is_spelling_of(&own, value))
            }
            Self::Substrings(attribute, parts) => {
                entry.values(view, *attribute).any(|own| has_parts(&own.to_lowercase(), parts))
            }
            Self::Present(attribute) => entry.values(view, *attribute).next().is_some(),
        }
    }
}

impl Substring {
    fn new((tag, text): (u8, &[u8])) -> Self {
        let text = String::from_utf8_lossy(text).to_lowercase();
        match tag {
            Filter::INITIAL => Self::Initial(text),
            Filter::ANY => Self::Any(text),
            _ => Self::Final(text),
        }
    }
}

/// Whether `user` is in a group whose name is `folded`.
pub(super) fn is_in(view: &View<'_>, user: UserEntry<'_>, folded: &str) -> bool {
    view.groups_of(user).iter().any(|group| is_spelling_of(group, folded))
}

fn flags<'a>(view: &'a View<'a>, entry: Entry<'a>, attribute: Attribute) -> Option<u64> {
    entry.values(view, attribute).next()?.parse().ok()
}

fn terms(filter: Filter<'_>) -> usize {
    match filter {
        Filter::And(parts) | Filter::Or(parts) | Filter::Not(parts) => {
            1 + parts.map(terms).sum::<usize>()
        }
        Filter::Substrings(_, mut parts) => 1 + std::iter::from_fn(|| parts.any()).count(),
        Filter::Equal(..)
        | Filter::Ordering(_)
        | Filter::Present(_)
        | Filter::Extensible { .. } => 1,
    }
}

fn has_parts(value: &str, parts: &[Substring]) -> bool {
    let rest = parts.iter().try_fold(value, |rest, part| match part {
        Substring::Initial(text) => rest.strip_prefix(text.as_str()),
        Substring::Any(text) => rest.split_once(text.as_str()).map(|(_, after)| after),
        Substring::Final(text) => rest.strip_suffix(text.as_str()),
    });
    rest.is_some()
}
