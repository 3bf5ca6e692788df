//! Who belongs to a group.
//!
//! In Active Directory each person's entry lists its groups, so only the nested groups are read,
//! however many members they have. Other servers need not keep such a list. There the members are
//! read: see [`MemberGraph`].

use std::collections::{BTreeMap, BTreeSet};

use futures::FutureExt;
use ldap3::SearchEntry;
use serde::{Deserialize, Serialize};
use watchword_core::id::ObjectId;
use watchword_core::sha256::Sha256;
use watchword_core::sync::DirectoryPreset;

use super::member_graph::MemberGraph;
use super::member_url::MEMBER_URL;
use super::session::ReadSession;
use super::{ReadError, filter};
use crate::ldap::dn::Dn;
use crate::ldap::person::{bytes, first, values};

/// The groups of servers other than Active Directory.
pub(in crate::ldap) const GROUPS: &str = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)\
     (objectClass=groupOfMembers)(objectClass=groupOfURLs)(objectClass=posixGroup)(objectClass=group))";
/// The groups of Active Directory.
pub(super) const DOMAIN_GROUPS: &str = "(objectClass=group)";

/// The bit of `groupType` for a group whose members are all in its own domain (MS-ADTS section
/// 2.2.12).
const GLOBAL_GROUP: i64 = 2;
/// The bit for a group that counts in access tokens. One without it is a distribution group.
const SECURITY_ENABLED: i64 = 0x8000_0000;
/// Holds the stand-ins for members from other forests, and for those such as Authenticated Users.
const FOREIGN_PRINCIPALS: &str = "cn=foreignsecurityprincipals";

/// A group, with the groups in it if they count.
pub(super) enum Membership {
    /// The groups of a domain, by their distinguished names in lower case.
    Groups(BTreeMap<String, DomainGroup>),
    /// Groups that list their members.
    Members(Box<MemberGraph>),
}

/// Which groups pass their members on to a security group of Active Directory that they are in. A
/// distribution group, which no access token has, always gets those of all groups in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Nesting {
    /// Only security groups, as in the domain's `tokenGroups`.
    SecurityGroups,
    /// Also distribution groups.
    AllGroups,
}

/// How a group is read.
#[derive(Clone, Copy)]
pub(super) struct GroupReading {
    /// Whether the members of the groups in it count.
    pub(super) is_nested: bool,
    pub(super) nesting: Nesting,
    /// Whether the server must confirm that a group without visible members has none.
    pub(super) proves_emptiness: bool,
}

/// A group of a domain.
pub(super) struct DomainGroup {
    dn: String,
    id: Option<ObjectId>,
    /// The end of its SID. A person's primary group is named by this, and is not in `memberOf`.
    rid: Option<u32>,
    is_global: bool,
    /// Whether it was found as a member of a group.
    is_inner: bool,
}

impl DomainGroup {
    /// Whether it is the primary group of `person`. Every domain has the same RIDs.
    fn is_primary_of(&self, person: &SearchEntry, rid: u32) -> bool {
        self.rid == Some(rid) && Dn::parse(&self.dn).domain() == Dn::parse(&person.dn).domain()
    }
}

impl Membership {
    /// The attributes to read from a group.
    pub(super) fn attributes(preset: DirectoryPreset) -> &'static [&'static str] {
        match preset {
            DirectoryPreset::ActiveDirectory => &["objectGUID", "objectSid", "groupType"],
            DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => &[
                "entryUUID",
                "ipaUniqueID",
                "objectClass",
                "member",
                "uniqueMember",
                "memberUid",
                "gidNumber",
                MEMBER_URL,
            ],
        }
    }

    /// Reads what belongs to any of `groups`. Groups may contain each other.
    pub(super) async fn read(
        session: &mut ReadSession<'_>,
        groups: Vec<SearchEntry>,
        reading: GroupReading,
    ) -> Result<Self, ReadError> {
        match session.preset() {
            DirectoryPreset::ActiveDirectory => {
                domain_groups(session, groups, reading).await.map(Self::Groups)
            }
            DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => {
                let mut graph = MemberGraph::default();
                graph.add(session, groups, reading).boxed().await?;
                graph.descend(session, reading).boxed().await?;
                Ok(Self::Members(Box::new(graph)))
            }
        }
    }

    /// Whether a person belongs to it.
    pub(super) fn contains(&self, person: &SearchEntry) -> bool {
        match self {
            Self::Groups(groups) => {
                let primary = first(person, "primaryGroupID").and_then(|it| it.parse::<u32>().ok());
                values(person, "memberOf").iter().any(|dn| groups.contains_key(&dn.to_lowercase()))
                    || primary
                        .is_some_and(|rid| groups.values().any(|it| it.is_primary_of(person, rid)))
            }
            Self::Members(graph) => graph.contains(person),
        }
    }

    /// The distinguished names of its members in other domains, which no read of this domain finds.
    pub(super) async fn foreign_members(
        &self,
        session: &mut ReadSession<'_>,
    ) -> Result<BTreeSet<String>, ReadError> {
        let mut foreign = BTreeSet::new();
        let Self::Groups(groups) = self else { return Ok(foreign) };
        for group in groups.values() {
            if !group.is_global
                && let Some(entry) = session.entry(&group.dn, &["member"]).await?
            {
                let (domain, members) = (Dn::parse(&group.dn).domain(), values(&entry, "member"));
                foreign.extend(members.iter().filter(|dn| is_foreign(dn, &domain)).cloned());
            }
        }
        Ok(foreign)
    }

    /// Filters that together find all its members, and few others.
    pub(super) fn terms(&self) -> Vec<String> {
        match self {
            Self::Groups(groups) => {
                let direct = groups.values().map(|group| filter::equal("memberOf", &group.dn));
                let primary = groups.values().filter_map(|group| group.rid);
                direct.chain(primary.map(|rid| format!("(primaryGroupID={rid})"))).collect()
            }
            Self::Members(graph) => graph.terms(),
        }
    }

    /// The groups that are members of one of its groups, by id and distinguished name.
    pub(super) fn inner_groups(&self) -> Vec<(ObjectId, &str)> {
        match self {
            Self::Groups(groups) => {
                let inner = groups.values().filter(|group| group.is_inner);
                inner.filter_map(|group| Some((group.id?, group.dn.as_str()))).collect()
            }
            Self::Members(graph) => graph.inner_groups().collect(),
        }
    }

    /// Whether a change of the entry `id` may concern its members, but not its [digest](Self::digest).
    pub(super) fn depends_on(&self, id: ObjectId) -> bool {
        matches!(self, Self::Groups(groups) if groups.values().any(|group| group.id == Some(id)))
    }

    /// A number that changes with the groups or members that were read.
    pub(super) fn digest(&self) -> u128 {
        match self {
            Self::Groups(groups) => groups.keys().fold(0, |all, dn| all ^ key([dn.as_str()])),
            Self::Members(graph) => graph.digest(),
        }
    }
}

/// Returns the groups of `level`, and the groups in them level by level.
async fn domain_groups(
    session: &mut ReadSession<'_>,
    mut level: Vec<SearchEntry>,
    reading: GroupReading,
) -> Result<BTreeMap<String, DomainGroup>, ReadError> {
    let skips_distribution =
        reading.nesting == Nesting::SecurityGroups && !level.iter().any(is_distribution);
    let (context, attributes) = (session.context.clone(), Membership::attributes(session.preset()));
    let (mut groups, mut is_inner) = (BTreeMap::new(), false);
    while !level.is_empty() {
        let mut inside = Vec::new();
        for entry in level {
            let sid = bytes(&entry, "objectSid");
            let rid = sid.and_then(|sid| sid.last_chunk().copied()).map(u32::from_le_bytes);
            let is_global = group_type(&entry).is_some_and(|kind| kind & GLOBAL_GROUP != 0);
            let group = DomainGroup {
                id: session.id(&entry),
                rid,
                is_global,
                is_inner,
                dn: entry.dn.clone(),
            };
            if groups.insert(entry.dn.to_lowercase(), group).is_none() && reading.is_nested {
                inside.push(filter::equal("memberOf", &entry.dn));
            }
        }
        level = session.any_of(&context, DOMAIN_GROUPS, &inside, attributes).await?;
        level.retain(|group| !(skips_distribution && is_distribution(group)));
        is_inner = true;
    }
    Ok(groups)
}

/// Whether a group of a domain is known to be a distribution group.
pub(super) fn is_distribution(group: &SearchEntry) -> bool {
    group_type(group).is_some_and(|kind| kind & SECURITY_ENABLED == 0)
}

fn group_type(group: &SearchEntry) -> Option<i64> {
    first(group, "groupType")?.parse().ok()
}

fn is_foreign(member: &str, domain: &str) -> bool {
    let member = Dn::parse(member);
    member.domain() != domain || member.parts().get(1).is_some_and(|it| it == FOREIGN_PRINCIPALS)
}

/// A short stand-in for some texts. Nobody can choose a name with the key of another.
pub(super) fn key<'a>(parts: impl IntoIterator<Item = &'a str>) -> u128 {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update(part);
        // No text has this byte.
        hash.update([0xff]);
    }
    hash.finalize().iter().take(16).fold(0, |all, byte| all << 8 | u128::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_group_has_only_the_users_of_its_own_domain() {
        let dn = "CN=Domain Users,CN=Users,DC=corp,DC=test".to_owned();
        let group = DomainGroup {
            dn: dn.clone(),
            id: None,
            rid: Some(513),
            is_global: true,
            is_inner: false,
        };
        let users = Membership::Groups([(dn.to_lowercase(), group)].into());
        for (dn, expected) in
            [("CN=Jo,DC=corp,DC=test", true), ("CN=Jo,DC=child,DC=corp,DC=test", false)]
        {
            let attrs = [("primaryGroupID".to_owned(), vec!["513".to_owned()])].into();
            let person = SearchEntry { dn: dn.to_owned(), attrs, bin_attrs: [].into() };
            assert_eq!(users.contains(&person), expected, "{dn}");
        }
    }

    #[test]
    fn members_of_child_domains_and_other_forests_are_foreign() {
        for (member, expected) in [
            ("CN=Jo,OU=Staff,DC=Corp,DC=test", false),
            ("CN=Jo,DC=child,DC=corp,DC=test", true),
            ("CN=S-1-5-21-1-2-3-1104,CN=ForeignSecurityPrincipals,DC=corp,DC=test", true),
        ] {
            assert_eq!(is_foreign(member, "corp.test"), expected, "{member}");
        }
    }
}
