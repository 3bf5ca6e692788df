//! Finds out whose picked groups have changed, from the ids of the entries that have.
//!
//! Only the picked groups at or above a changed group are read, and compared with the memberships that
//! were last reported, so the work depends on the size of those groups alone. DirSync needs not even that, because it names who has joined or left.

use std::collections::{BTreeMap, BTreeSet};

use futures::FutureExt;
use ldap3::SearchEntry;
use watchword_core::group::GroupOrigin;
use watchword_core::id::ObjectId;

use super::{GroupMirror, NestedGroups, find, upward};
use crate::ldap::entry_id;
use crate::ldap::read::ReadError;
use crate::ldap::read::changes::ChangeSet;
use crate::ldap::read::cursor::ServerPosition;
use crate::ldap::read::group::{Membership, Nesting};
use crate::ldap::read::member_graph::{dn_key, member_attribute, person_keys};
use crate::ldap::read::session::ReadSession;

/// Memberships, each as the id of the person and that of the group.
type Memberships = BTreeSet<(ObjectId, ObjectId)>;

/// What some changes mean for the picked groups.
pub(in crate::ldap::read) struct GroupNews {
    /// The picked groups that were looked at, as they are now.
    pub(in crate::ldap::read) groups: Vec<GroupOrigin>,
    pub(in crate::ldap::read) affected: Affected,
}

/// Whose picked groups have changed, besides those of the people among the changes.
pub(in crate::ldap::read) enum Affected {
    People(BTreeSet<ObjectId>),
    /// Only a roll call can tell.
    Unknown,
}

impl GroupMirror<'_> {
    /// Follows `changes`. `nested` is what the last read has remembered.
    pub(in crate::ldap::read) async fn follow(
        &mut self,
        session: &mut ReadSession<'_>,
        changes: &ChangeSet,
        nested: &NestedGroups,
    ) -> Result<GroupNews, ReadError> {
        let picked = &self.picked.origins;
        if picked.is_empty() {
            return Ok(GroupNews {
                groups: Vec::new(),
                affected: Affected::People(BTreeSet::new()),
            });
        }
        let mut ids: Vec<_> = changes.ids.iter().copied().collect();
        let mut attributes = vec![entry_id::attribute(self.preset), "objectClass"];
        attributes.extend(self.is_domain().then_some("memberOf"));
        let mut changed = find(session, &ids, &attributes).await?;
        let is_by_timestamp = matches!(changes.position, ServerPosition::Timestamp(_));
        if is_by_timestamp || self.is_nesting_broken(nested, &ids, &changed) {
            let groups = self.read_all(session).boxed().await?;
            return Ok(GroupNews { groups, affected: Affected::Unknown });
        }
        ids.retain(|id| picked.contains_key(id));
        let groups = if changes.may_hide_deletions {
            self.read_all(session).boxed().await?
        } else {
            self.origins(session, &ids).await?
        };
        if changes.may_hide_deletions && nested.may_exceed(&self.nested) {
            return Ok(GroupNews { groups, affected: Affected::Unknown });
        }
        // A run that failed may have reported a group as missing, but not yet its members.
        let mut compared: BTreeSet<_> = groups
            .iter()
            .filter(|it| it.is_missing || picked.get(&it.object).is_some_and(|old| old.is_missing))
            .map(|it| it.object)
            .collect();
        changed.retain(|_, entry| member_attribute(entry).is_some());
        if !changes.names_members || changed.keys().any(|id| changes.members.contains(id)) {
            let above = self.with_groups_above(session, changed).boxed().await?;
            compared.extend(above.into_iter().filter(|id| picked.contains_key(id)));
        }
        let people = self.compare(session, &compared).boxed().await?;
        Ok(GroupNews { groups, affected: Affected::People(people) })
    }

    /// Whether a group inside a picked one was deleted, or renamed where its members lose by that.
    /// `existing` has the entries of those of `ids` that are left.
    fn is_nesting_broken(
        &self,
        nested: &NestedGroups,
        ids: &[ObjectId],
        existing: &BTreeMap<ObjectId, SearchEntry>,
    ) -> bool {
        ids.iter().any(|id| match existing.get(id) {
            Some(entry) => !self.is_domain() && nested.is_renamed(*id, &entry.dn),
            None => nested.may_contain(*id),
        })
    }

    /// The ids of `groups`, and of those above them.
    async fn with_groups_above(
        &mut self,
        session: &mut ReadSession<'_>,
        groups: BTreeMap<ObjectId, SearchEntry>,
    ) -> Result<BTreeSet<ObjectId>, ReadError> {
        if !self.is_domain() {
            return upward::with_groups_above(session, groups.into_values().collect()).await;
        }
        let entries: Vec<_> = groups.values().collect();
        self.domain.climb(session, &entries).await?;
        // A group that has changed its type concerns those above it under either type.
        let above =
            groups.values().flat_map(|group| self.domain.groups_above(group, Nesting::AllGroups));
        Ok(above.chain(groups.keys().copied()).collect())
    }

    /// The users who have joined or left one of the picked `groups` since they were last reported.
    async fn compare(
        &mut self,
        session: &mut ReadSession<'_>,
        groups: &BTreeSet<ObjectId>,
    ) -> Result<BTreeSet<ObjectId>, ReadError> {
        if groups.is_empty() {
            return Ok(BTreeSet::new());
        }
        let ids: Vec<_> = groups.iter().copied().collect();
        let stored = &self.picked.reported;
        let reported = stored.members_of(groups);
        let mut present = if self.is_domain() {
            self.domain_members(session, &ids).await?
        } else {
            self.listed_members(session, ids, &reported).await?
        };
        present.retain(|(it, group)| groups.contains(group) && stored.name_of(*it).is_some());
        Ok(present.symmetric_difference(&reported).map(|(person, _)| *person).collect())
    }

    /// The memberships in the groups `ids` of a domain.
    async fn domain_members(
        &mut self,
        session: &mut ReadSession<'_>,
        ids: &[ObjectId],
    ) -> Result<Memberships, ReadError> {
        let mut all = Memberships::new();
        for (group, entry) in find(session, ids, Membership::attributes(self.preset)).await? {
            let membership = Membership::read(session, vec![entry], self.reading()).await?;
            self.nested.add(membership.inner_groups());
            let members = people_matching(session, &membership.terms(), &[]).await?;
            all.extend(members.iter().filter_map(|it| Some((session.id(it)?, group))));
        }
        Ok(all)
    }

    /// At least the memberships in the groups `ids`, which list their members. The server is only
    /// asked who those members are that were not `reported` before.
    async fn listed_members(
        &mut self,
        session: &mut ReadSession<'_>,
        ids: Vec<ObjectId>,
        reported: &Memberships,
    ) -> Result<Memberships, ReadError> {
        let stored = &self.picked.reported;
        let known: BTreeMap<_, _> = reported
            .iter()
            .filter_map(|&(person, _)| Some((dn_key(&stored.name_of(person)?), person)))
            .collect();
        self.graph.note_people(known.keys().copied());
        self.read_members(session, ids).await?;
        // Nothing remembers a user's `uid` and `gidNumber`, so those of POSIX groups are always asked for.
        let others = people_matching(session, &self.graph.terms(), &["uid", "gidNumber"]).await?;
        let others = others.iter().filter_map(|it| Some((session.id(it)?, person_keys(it))));
        let known = known.into_iter().map(|(key, person)| (person, vec![key]));
        let mut all = Memberships::new();
        for (person, keys) in known.chain(others) {
            all.extend(self.graph.groups_above(keys).into_iter().map(|group| (person, group)));
        }
        Ok(all)
    }
}

/// The people who match one of `terms`, with their ids and these further attributes.
async fn people_matching(
    session: &mut ReadSession<'_>,
    terms: &[String],
    further: &[&str],
) -> Result<Vec<SearchEntry>, ReadError> {
    let (reader, mut attributes) = (session.reader, further.to_vec());
    attributes.push(entry_id::attribute(session.preset()));
    session.any_of(&reader.search.base, &reader.person_filter, terms, &attributes).await
}
