//! Who belongs to the group of a rule.
//!
//! In Active Directory each person's entry lists its groups, so only the nested groups are read,
//! however many members they have. Other servers need not keep such a list. There the members are
//! read, and kept as 16 bytes each.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;
use watchword_core::sha256::Sha256;
use watchword_core::sync::DirectoryPreset;

use super::session::{FILTER_TERMS_MAX, NO_ATTRIBUTES, PagedSearch, ReadSession};
use super::{ReadError, filter};
use crate::ldap::dn::Dn;
use crate::ldap::person::{bytes, first, values};

/// The groups of servers other than Active Directory.
pub(in crate::ldap) const GROUPS: &str = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)\
     (objectClass=groupOfMembers)(objectClass=posixGroup)(objectClass=group))";

/// The bit of `groupType` for a group whose members are all in its own domain (MS-ADTS section
/// 2.2.12).
const GLOBAL_GROUP: i64 = 2;
/// Holds the stand-ins for members from other forests, and for those such as Authenticated Users.
const FOREIGN_PRINCIPALS: &str = "cn=foreignsecurityprincipals";

/// A group, with the groups in it if they count.
pub(super) enum Membership {
    /// The groups of a domain, by their distinguished names in lower case.
    Groups(BTreeMap<String, DomainGroup>),
    /// The keys of all members.
    Members(HashSet<u128>),
}

/// A group of a domain.
pub(super) struct DomainGroup {
    dn: String,
    id: Option<ObjectId>,
    /// The end of its SID. A person's primary group is named by this, and is not in `memberOf`.
    rid: Option<u32>,
    is_global: bool,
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
            DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => {
                &["member", "uniqueMember", "memberUid", "gidNumber"]
            }
        }
    }

    /// Reads what belongs to `group`. Groups may contain each other.
    pub(super) async fn read(
        session: &mut ReadSession<'_>,
        group: SearchEntry,
        is_nested: bool,
    ) -> Result<Self, ReadError> {
        match session.preset() {
            DirectoryPreset::ActiveDirectory => {
                domain_groups(session, group, is_nested).await.map(Self::Groups)
            }
            DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => {
                members(session, group, is_nested).await.map(Self::Members)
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
            Self::Members(members) => {
                members.contains(&dn_key(&person.dn))
                    || posix_keys(person, "uid").any(|key| members.contains(&key))
            }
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

    /// A filter for its members, if the server can select them.
    pub(super) fn filter(&self) -> Option<String> {
        let Self::Groups(groups) = self else { return None };
        let direct = groups.values().map(|group| filter::equal("memberOf", &group.dn));
        let primary = groups.values().filter_map(|group| group.rid);
        let primary = primary.map(|rid| format!("(primaryGroupID={rid})"));
        (2 * groups.len() <= FILTER_TERMS_MAX).then(|| filter::any(direct.chain(primary)))
    }

    /// Whether a change of the entry `id` may concern its members, but not its [digest](Self::digest).
    pub(super) fn depends_on(&self, id: ObjectId) -> bool {
        matches!(self, Self::Groups(groups) if groups.values().any(|group| group.id == Some(id)))
    }

    /// A number that changes with the groups or members that were read.
    pub(super) fn digest(&self) -> u128 {
        match self {
            Self::Groups(groups) => groups.keys().fold(0, |all, dn| all ^ key([dn.as_str()])),
            Self::Members(members) => members.iter().fold(0, |all, key| all ^ key),
        }
    }
}

/// Returns `group`, and the groups in it level by level.
async fn domain_groups(
    session: &mut ReadSession<'_>,
    group: SearchEntry,
    is_nested: bool,
) -> Result<BTreeMap<String, DomainGroup>, ReadError> {
    let (context, attributes) = (session.context.clone(), Membership::attributes(session.preset()));
    let (mut groups, mut level) = (BTreeMap::new(), vec![group]);
    while !level.is_empty() {
        let mut inside = Vec::new();
        for entry in std::mem::take(&mut level) {
            let sid = bytes(&entry, "objectSid");
            let rid = sid.and_then(|sid| sid.last_chunk().copied()).map(u32::from_le_bytes);
            let kind = first(&entry, "groupType").and_then(|it| it.parse::<i64>().ok());
            let is_global = kind.is_some_and(|kind| kind & GLOBAL_GROUP != 0);
            let group =
                DomainGroup { id: session.id(&entry), rid, is_global, dn: entry.dn.clone() };
            if groups.insert(entry.dn.to_lowercase(), group).is_none() && is_nested {
                inside.push(filter::equal("memberOf", &entry.dn));
            }
        }
        for some in inside.chunks(FILTER_TERMS_MAX) {
            let filter = filter::both("(objectClass=group)", &filter::any(some.to_vec()));
            level.extend(session.all(&context, &filter, attributes).await?);
        }
    }
    Ok(groups)
}

fn is_foreign(member: &str, domain: &str) -> bool {
    let member = Dn::parse(member);
    member.domain() != domain || member.parts().get(1).is_some_and(|it| it == FOREIGN_PRINCIPALS)
}

/// Returns the keys of the members of `group`, and of the groups in it.
async fn members(
    session: &mut ReadSession<'_>,
    group: SearchEntry,
    is_nested: bool,
) -> Result<HashSet<u128>, ReadError> {
    // A member's name does not say whether it is a group.
    let mut groups = HashSet::new();
    let mut search = PagedSearch::new(&session.context, GROUPS, NO_ATTRIBUTES);
    while is_nested && let Some(entries) = session.page(&mut search).await? {
        groups.extend(entries.iter().map(|entry| dn_key(&entry.dn)));
    }
    let (mut members, mut unread) = (HashSet::new(), vec![group]);
    while let Some(group) = unread.pop() {
        members.extend(posix_keys(&group, "memberUid"));
        for dn in member_names(&group) {
            let key = dn_key(dn);
            if members.insert(key) && groups.contains(&key) {
                let inner = session.entry(dn, Membership::attributes(session.preset())).await?;
                unread
                    .push(inner.ok_or_else(|| session.incomplete(format!("the members of {dn}")))?);
            }
        }
    }
    Ok(members)
}

/// The keys for what a POSIX group and its members share: the user names in `attribute`, and the
/// number of the primary group (RFC 2307 section 3).
fn posix_keys<'a>(entry: &'a SearchEntry, attribute: &str) -> impl Iterator<Item = u128> + use<'a> {
    let names = values(entry, attribute).iter().map(|name| key(["uid", name.as_str()]));
    names.chain(first(entry, "gidNumber").map(|number| key(["gid", number])))
}

/// The distinguished names of a group's members.
fn member_names(group: &SearchEntry) -> Vec<&str> {
    let unique = values(group, "uniqueMember").iter().map(|value| without_unique_id(value));
    values(group, "member").iter().map(String::as_str).chain(unique).collect()
}

/// A `uniqueMember` may end in bits, such as `#'0101'B` (RFC 4517 section 3.3.21).
fn without_unique_id(member: &str) -> &str {
    match member.strip_suffix("'B").and_then(|rest| rest.rsplit_once("#'")) {
        Some((dn, bits)) if bits.chars().all(|bit| matches!(bit, '0' | '1')) => dn,
        _ => member,
    }
}

/// For these servers, several spaces in a name equal one (RFC 4518 section 2.6.1).
fn dn_key(dn: &str) -> u128 {
    let mut parts = Dn::parse(dn).parts().to_vec();
    for part in parts.iter_mut().filter(|part| part.contains("  ")) {
        *part = part.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    }
    key(parts.iter().map(String::as_str))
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
        let group = DomainGroup { dn: dn.clone(), id: None, rid: Some(513), is_global: true };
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
