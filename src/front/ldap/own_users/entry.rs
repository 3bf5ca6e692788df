//! The entries that the front makes up. A value is computed only when somebody asks for it, because
//! a group can have many members.

use std::collections::BTreeSet;

use watchword_auth::own_directory::{BASE, GROUPS, PEOPLE, group_dn, is_same_dn, user_dn};
use watchword_core::group::GroupEntry;
use watchword_core::id::{GroupId, ObjectId, UserId};
use watchword_core::user::UserEntry;
use watchword_core::user::attribute::{GIVEN_NAME, SURNAME};

use super::View;
use super::attribute::Attribute::{self, *};
use crate::message::{Search, oid, response};

const SUBSCHEMA: &str = "cn=Subschema";

pub(super) const USER: Kind = Kind {
    classes: &["top", "person", "organizationalPerson", "inetOrgPerson", "user"],
    posix_class: Some("posixAccount"),
    ancestors: &["ou=people", BASE],
    // Applications made for Active Directory look for the name in the third and fourth.
    attributes: &[
        Uid,
        Cn,
        SamAccountName,
        UserPrincipalName,
        EntryDn,
        DistinguishedName,
        ObjectClass,
        ObjectCategory,
        EntryUuid,
        DisplayName,
        GivenName,
        Sn,
        Mail,
        MemberOf,
        UserAccountControl,
        NsAccountLock,
    ],
};
pub(super) const GROUP: Kind = Kind {
    classes: &["top", "groupOfNames", "groupOfUniqueNames", "group"],
    posix_class: Some("posixGroup"),
    ancestors: &["ou=groups", BASE],
    attributes: &[
        Cn,
        SamAccountName,
        EntryDn,
        DistinguishedName,
        ObjectClass,
        ObjectCategory,
        EntryUuid,
        Member,
        UniqueMember,
        MemberUid,
    ],
};
const ROOT: Kind = Kind {
    classes: &["top"],
    posix_class: None,
    ancestors: &[],
    attributes: &[
        ObjectClass,
        NamingContexts,
        DefaultNamingContext,
        SubschemaSubentry,
        SupportedLdapVersion,
        SupportedControl,
        SupportedExtension,
        SupportedSaslMechanisms,
        VendorName,
    ],
};
/// It has no definitions. A library that finds some, such as Python's ldap3, refuses each search
/// that mentions anything else, and applications ask for many attributes that no entry here has.
const SCHEMA: Kind = Kind {
    classes: &["top", "subschema"],
    posix_class: None,
    ancestors: &[],
    attributes: &[ObjectClass, Cn],
};
const DOMAIN: Kind = Kind {
    classes: &["top", "domain"],
    posix_class: None,
    ancestors: &[],
    attributes: &[ObjectClass, Dc],
};
const UNIT: Kind = Kind {
    classes: &["top", "organizationalUnit"],
    posix_class: None,
    ancestors: &[BASE],
    attributes: &[ObjectClass, Ou],
};

/// An entry.
#[derive(Clone, Copy)]
pub(super) enum Entry<'a> {
    Fixed(FixedEntry),
    User(UserEntry<'a>),
    Group(GroupEntry<'a>),
}

/// An entry that is always there, and that anybody may read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FixedEntry {
    /// The root DSE (RFC 4512 section 5.1).
    Root,
    /// RFC 4512 section 4.2.
    Subschema,
    Base,
    People,
    Groups,
}

/// Identifies an entry. Searches return entries in this order, which no rename changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EntryId {
    Fixed(FixedEntry),
    User(UserId),
    Group(GroupId),
}

/// What similar entries have in common.
pub(super) struct Kind {
    classes: &'static [&'static str],
    /// The class of RFC 2307, which many default filters name. The entry has no Unix ids all the same:
    /// invented ones could own somebody else's files.
    posix_class: Option<&'static str>,
    /// The parts of the DN after the first, folded.
    pub(super) ancestors: &'static [&'static str],
    pub(super) attributes: &'static [Attribute],
}

/// What a search wants to know of each entry (RFC 4511 section 4.5.1.8).
pub(super) struct Projection {
    attributes: BTreeSet<Attribute>,
    is_types_only: bool,
}

type Values<'a> = Box<dyn Iterator<Item = String> + 'a>;

impl<'a> Entry<'a> {
    pub(super) fn id(self) -> EntryId {
        match self {
            Self::Fixed(fixed) => EntryId::Fixed(fixed),
            Self::User((id, _)) => EntryId::User(id),
            Self::Group((id, _)) => EntryId::Group(id),
        }
    }

    pub(super) fn kind(self) -> &'static Kind {
        match self {
            Self::Fixed(FixedEntry::Root) => &ROOT,
            Self::Fixed(FixedEntry::Subschema) => &SCHEMA,
            Self::Fixed(FixedEntry::Base) => &DOMAIN,
            Self::Fixed(FixedEntry::People | FixedEntry::Groups) => &UNIT,
            Self::User(_) => &USER,
            Self::Group(_) => &GROUP,
        }
    }

    /// The response that returns it to the search with this message ID.
    pub(super) fn response(self, view: &'a View<'a>, id: u32, wanted: &Projection) -> Vec<u8> {
        let mut attributes = Vec::new();
        let own = self.kind().attributes.iter().copied();
        for attribute in own.filter(|it| wanted.attributes.contains(it)) {
            let mut values = self.values(view, attribute).peekable();
            if values.peek().is_some() {
                let values = if wanted.is_types_only { Vec::new() } else { values.collect() };
                attributes.push((attribute.name(), values));
            }
        }
        let attributes = attributes.iter().map(|(name, values)| (*name, values.as_slice()));
        response::entry(id, &self.dn(view), attributes)
    }

    /// The values of `attribute`. None of them is empty.
    pub(super) fn values(self, view: &'a View<'a>, attribute: Attribute) -> Values<'a> {
        if !self.kind().attributes.contains(&attribute) {
            return texts([]);
        }
        let state = view.state;
        match (self, attribute) {
            (_, ObjectClass) => texts(self.kind().classes(view)),
            (_, EntryDn | DistinguishedName) => one(self.dn(view)),
            (Self::Fixed(fixed), _) => texts(fixed.values(attribute, view)),

            (Self::User((id, _)), Uid | Cn | SamAccountName | UserPrincipalName) => {
                one(state.application_name(id).to_string())
            }
            (Self::User(_), ObjectCategory) => texts(["person"]),
            (Self::User((id, _)), EntryUuid) => one(ObjectId(id.0).to_uuid()),
            (Self::User((_, user)), DisplayName) => texts([&*user.profile.full_name]),
            (Self::User(_), GivenName | Sn) if !view.allows_listing() => texts([]),
            (Self::User((_, user)), GivenName) => texts(user.profile.attributes.values(GIVEN_NAME)),
            (Self::User((_, user)), Sn) => texts(user.profile.attributes.values(SURNAME)),
            (Self::User((_, user)), Mail) => texts([&*user.profile.mail]),
            (Self::User(user), MemberOf) => {
                Box::new(view.groups_of(user).iter().map(|group| group_dn(group)))
            }
            // NORMAL_ACCOUNT, and ACCOUNTDISABLE (MS-ADTS section 2.2.16).
            (Self::User(user), UserAccountControl) => {
                texts([if view.is_disabled(user) { "514" } else { "512" }])
            }
            // As at 389 Directory Server, an enabled user lacks it.
            (Self::User(user), NsAccountLock) => texts(view.is_disabled(user).then_some("TRUE")),

            (Self::Group((_, group)), Cn | SamAccountName) => texts([&*group.name]),
            (Self::Group(_), ObjectCategory) => texts(["group"]),
            (Self::Group((id, _)), EntryUuid) => one(ObjectId(id.0).to_uuid()),
            (Self::Group((_, group)), Member | UniqueMember) => {
                Box::new(view.members(group).map(move |id| user_dn(state, id)))
            }
            (Self::Group((_, group)), MemberUid) => {
                Box::new(view.members(group).map(move |id| state.application_name(id).to_string()))
            }
            (Self::User(_) | Self::Group(_), _) => texts([]),
        }
    }

    fn dn(self, view: &View<'_>) -> String {
        match self {
            Self::Fixed(fixed) => fixed.dn().to_owned(),
            Self::User((id, _)) => user_dn(view.state, id),
            Self::Group((_, group)) => group_dn(&group.name),
        }
    }
}

impl FixedEntry {
    pub(super) const ALL: [Self; 5] =
        [Self::Root, Self::Subschema, Self::Base, Self::People, Self::Groups];

    pub(super) fn at(dn: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|fixed| is_same_dn(fixed.dn(), dn))
    }

    fn dn(self) -> &'static str {
        match self {
            Self::Root => "",
            Self::Subschema => SUBSCHEMA,
            Self::Base => BASE,
            Self::People => PEOPLE,
            Self::Groups => GROUPS,
        }
    }

    fn values<'a>(self, attribute: Attribute, view: &View<'_>) -> Vec<&'a str> {
        match (self, attribute) {
            (Self::Root, NamingContexts | DefaultNamingContext) => vec![BASE],
            (Self::Root, SubschemaSubentry) => vec![SUBSCHEMA],
            (Self::Root, SupportedLdapVersion) => vec!["3"],
            (Self::Root, SupportedControl) => vec![oid::PAGED_RESULTS],
            (Self::Root, SupportedExtension) if view.offers_tls => {
                vec![oid::WHO_AM_I, oid::START_TLS]
            }
            (Self::Root, SupportedExtension) => vec![oid::WHO_AM_I],
            (Self::Root, SupportedSaslMechanisms) => vec!["PLAIN"],
            (Self::Root, VendorName) => vec!["Watchword"],
            (Self::Subschema, Cn) => vec!["Subschema"],
            (Self::Base, Dc) => vec!["watchword"],
            (Self::People, Ou) => vec!["people"],
            (Self::Groups, Ou) => vec!["groups"],
            _ => Vec::new(),
        }
    }
}

impl Kind {
    /// The object classes of such entries. The filters of an application from an earlier release must
    /// keep their results, so it gets no further class.
    fn classes<'a>(&self, view: &View<'_>) -> impl Iterator<Item = &'a str> + use<'a> {
        let posix = if view.allows_listing() { self.posix_class } else { None };
        self.classes.iter().copied().chain(posix).map(|class| -> &'a str { class })
    }

    pub(super) fn is_of_class(&self, view: &View<'_>, class: &str) -> bool {
        self.classes(view).any(|it| it.eq_ignore_ascii_case(class))
    }
}

impl Projection {
    /// No attribute counts as operational, so applications get `memberOf` without naming it.
    pub(super) fn of(search: &Search<'_>) -> Self {
        let wants_all = search.attributes().next().is_none()
            || search.attributes().any(|name| matches!(name, b"*" | b"+"));
        let attributes = if wants_all {
            Attribute::ALL.iter().copied().collect()
        } else {
            search.attributes().filter_map(Attribute::named).collect()
        };
        Self { attributes, is_types_only: search.is_types_only }
    }
}

fn one<'a>(value: String) -> Values<'a> {
    Box::new(std::iter::once(value))
}

fn texts<'a>(texts: impl IntoIterator<Item = &'a str, IntoIter: 'a> + 'a) -> Values<'a> {
    Box::new(texts.into_iter().filter(|text| !text.is_empty()).map(str::to_owned))
}
