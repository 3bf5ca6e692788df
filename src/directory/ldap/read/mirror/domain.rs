//! The groups above an entry of Active Directory, where each entry lists its groups in `memberOf`.
//!
//! A read fetches each group once, many in one search, and never its members.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;

use crate::ldap::dn::Dn;
use crate::ldap::person::{bytes, first, values};
use crate::ldap::read::group::{DOMAIN_GROUPS, Nesting, is_distribution};
use crate::ldap::read::session::ReadSession;
use crate::ldap::read::{ReadError, filter};

const MEMBER_OF: &str = "memberOf";
const ATTRIBUTES: &[&str] = &["objectGUID", "objectSid", "groupType", MEMBER_OF];

/// The groups that were fetched so far.
#[derive(Default)]
pub(super) struct DomainGraph {
    /// By their distinguished names in lower case.
    groups: HashMap<String, GroupNode>,
    /// These names by SID. `None`: the account cannot see the group.
    by_sid: HashMap<Vec<u8>, Option<String>>,
}

/// The default stands for a group that is hidden, or in another domain.
#[derive(Default)]
struct GroupNode {
    id: Option<ObjectId>,
    is_distribution: bool,
    /// The names of the groups that it is in, in lower case.
    parents: Vec<String>,
}

impl DomainGraph {
    /// Fetches the groups above `entries`, level by level. Groups may contain each other.
    pub(super) async fn climb(
        &mut self,
        session: &mut ReadSession<'_>,
        entries: &[&SearchEntry],
    ) -> Result<(), ReadError> {
        let mut terms = Vec::new();
        for sid in entries.iter().filter_map(|entry| primary_group(entry)) {
            if let Entry::Vacant(sid) = self.by_sid.entry(sid) {
                let escaped: String =
                    sid.key().iter().map(|byte| format!("\\{byte:02x}")).collect();
                terms.push(format!("(objectSid={escaped})"));
                sid.insert(None);
            }
        }
        let context = session.context.clone();
        let mut unknown = self.unknown_parents(entries.iter().copied());
        while !terms.is_empty() || !unknown.is_empty() {
            terms.extend(unknown.keys().map(|dn| filter::equal("distinguishedName", dn)));
            let level = session.any_of(&context, DOMAIN_GROUPS, &terms, ATTRIBUTES).await?;
            for group in &level {
                self.insert(session.id(group), group);
            }
            for (dn, member) in &unknown {
                if !self.has(dn) {
                    confirm_hidden(session, dn, member).await?;
                    self.groups.insert(dn.to_lowercase(), GroupNode::default());
                }
            }
            terms.clear();
            unknown = self.unknown_parents(level.iter());
        }
        Ok(())
    }

    /// The ids of the groups that `entry` is in, at any depth, after a climb from it.
    pub(super) fn groups_above(&self, entry: &SearchEntry, nesting: Nesting) -> BTreeSet<ObjectId> {
        let mut groups = self.reachable(entry, |_| true);
        if nesting == Nesting::SecurityGroups && groups.iter().any(|it| it.is_distribution) {
            groups.retain(|group| group.is_distribution);
            groups.extend(self.reachable(entry, |group| !group.is_distribution));
        }
        groups.iter().filter_map(|group| group.id).collect()
    }

    /// The groups above `entry` to which a chain of groups leads that each `counts`.
    fn reachable(&self, entry: &SearchEntry, counts: fn(&GroupNode) -> bool) -> Vec<&GroupNode> {
        let direct = parents(entry);
        let primary = primary_group(entry).and_then(|sid| self.by_sid.get(&sid)?.as_ref());
        let mut unvisited: Vec<&String> = direct.iter().chain(primary).collect();
        let mut visited = HashSet::new();
        let mut found = Vec::new();
        while let Some(dn) = unvisited.pop() {
            if visited.insert(dn)
                && let Some(group) = self.groups.get(dn)
                && counts(group)
            {
                found.push(group);
                unvisited.extend(&group.parents);
            }
        }
        found
    }

    fn has(&self, dn: &str) -> bool {
        self.groups.contains_key(&dn.to_lowercase())
    }

    fn insert(&mut self, id: Option<ObjectId>, group: &SearchEntry) {
        let dn = group.dn.to_lowercase();
        self.by_sid.extend(bytes(group, "objectSid").map(|sid| (sid, Some(dn.clone()))));
        self.groups.insert(
            dn,
            GroupNode { id, is_distribution: is_distribution(group), parents: parents(group) },
        );
    }

    /// The groups of `entries` that were not fetched yet, each with the name of one of its members.
    fn unknown_parents<'e>(
        &self,
        entries: impl Iterator<Item = &'e SearchEntry>,
    ) -> BTreeMap<String, String> {
        let mut unknown = BTreeMap::new();
        for entry in entries {
            for dn in values(entry, MEMBER_OF) {
                if !self.has(dn) {
                    unknown.insert(dn.clone(), entry.dn.clone());
                }
            }
        }
        unknown
    }
}

/// Fails if a search has missed the group `dn` for another reason than that it is out of reach. It may
/// have been renamed since its `member` was read, and its members must not lose it for that.
async fn confirm_hidden(
    session: &mut ReadSession<'_>,
    dn: &str,
    member: &str,
) -> Result<(), ReadError> {
    if Dn::parse(dn).domain() != Dn::parse(member).domain() {
        return Ok(());
    }
    let entry = session.entry(member, &[MEMBER_OF]).await?;
    if entry.is_some_and(|entry| values(&entry, MEMBER_OF).iter().any(|it| it == dn)) {
        Ok(())
    } else {
        Err(session.incomplete(format!("the groups of {member}")))
    }
}

fn parents(entry: &SearchEntry) -> Vec<String> {
    values(entry, MEMBER_OF).iter().map(|dn| dn.to_lowercase()).collect()
}

/// The SID of a person's primary group, which `memberOf` leaves out. It differs from the person's own
/// only in the last number (MS-DTYP section 2.4.2.2).
fn primary_group(person: &SearchEntry) -> Option<Vec<u8>> {
    let rid: u32 = first(person, "primaryGroupID")?.parse().ok()?;
    let mut sid = bytes(person, "objectSid")?;
    *sid.last_chunk_mut::<4>()? = rid.to_le_bytes();
    Some(sid)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(dn: &str, rid: u32, groups: &[&str]) -> SearchEntry {
        let groups: Vec<_> = groups.iter().map(|&dn| dn.to_owned()).collect();
        let sid = [[1, 5, 0, 0xff], rid.to_le_bytes()].concat();
        SearchEntry {
            dn: dn.to_owned(),
            attrs: [(MEMBER_OF.to_owned(), groups)].into(),
            bin_attrs: [("objectSid".to_owned(), vec![sid])].into(),
        }
    }

    #[test]
    fn the_primary_group_leads_into_a_cycle() {
        let mut graph = DomainGraph::default();
        graph.insert(Some(ObjectId([1; 16])), &entry("CN=Users", 513, &["CN=A"]));
        graph.insert(Some(ObjectId([2; 16])), &entry("CN=A", 1_000, &["CN=B"]));
        graph.insert(Some(ObjectId([3; 16])), &entry("CN=B", 1_001, &["cn=a"]));
        graph.insert(Some(ObjectId([4; 16])), &entry("CN=C", 1_002, &[]));
        let mut person = entry("CN=Jo", 2_000, &["CN=Hidden"]);
        assert!(graph.groups_above(&person, Nesting::SecurityGroups).is_empty());
        person.attrs.insert("primaryGroupID".to_owned(), vec!["513".to_owned()]);
        let groups: Vec<_> =
            graph.groups_above(&person, Nesting::SecurityGroups).iter().map(|id| id.0[0]).collect();
        assert_eq!(groups, [1, 2, 3]);
    }
}
