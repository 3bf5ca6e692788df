//! The groups that an administrator has picked, and which of them each person is in.
//!
//! A report always has all of a person's picked groups, because a missing one means that the person
//! has left it. They are found from the person upwards, so the work does not depend on how many
//! groups were picked: by `memberOf` in a domain (`domain`), and by searches elsewhere (`upward`).
//! There a read of many people reads the picked groups with their members instead, once.

mod domain;
mod follow;
mod nested;
mod upward;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures::FutureExt;
use ldap3::SearchEntry;
use watchword_core::group::GroupOrigin;
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

pub(super) use follow::Affected;
pub(super) use nested::NestedGroups;

use super::group::{GroupReading, Membership, Nesting};
use super::member_graph::{MemberGraph, person_keys};
use super::session::{FILTER_TERMS_MAX, ReadSession};
use super::{ReadError, fields};
use crate::ldap::entry_id;
use crate::ldap::person::first_value;
use crate::ldap::server::ANYTHING;
use domain::DomainGraph;

/// For so many people, searches for the groups of each are always quick enough.
const FEW_PEOPLE: usize = 200;

/// The groups of a source that are mirrored.
pub struct PickedGroups {
    /// The groups as they were last reported, by their ids.
    pub origins: BTreeMap<ObjectId, GroupOrigin>,
    /// Their members as they were last reported.
    pub reported: Box<dyn ReportedMemberships>,
    /// How nested groups count, also for the groups of rules.
    pub nesting: Nesting,
}

/// What earlier reads have reported about the members of the picked groups. Leavers are in none.
pub trait ReportedMemberships: Send + Sync {
    /// The picked groups of a person.
    fn groups_of(&self, person: ObjectId) -> BTreeSet<ObjectId>;

    /// The memberships in `groups`, each as the id of the person and that of the group.
    fn members_of(&self, groups: &BTreeSet<ObjectId>) -> BTreeSet<(ObjectId, ObjectId)>;

    /// The distinguished name of a person. `None`: the person is no user, or has left.
    fn name_of(&self, person: ObjectId) -> Option<Arc<str>>;
}

/// What one read knows about the picked groups.
pub(super) struct GroupMirror<'a> {
    picked: &'a PickedGroups,
    preset: DirectoryPreset,
    /// In a domain: the groups above the people so far.
    domain: DomainGraph,
    /// In a domain: the picked groups with the groups in them, once all were read.
    all: Option<Membership>,
    /// Elsewhere: the picked groups whose members were read, and their ids.
    graph: MemberGraph,
    in_graph: BTreeSet<ObjectId>,
    /// Elsewhere: the groups that searches have found for the people who were loaded last.
    searched: HashMap<ObjectId, BTreeSet<ObjectId>>,
    /// The groups that were found inside picked groups.
    nested: NestedGroups,
    /// Whether all picked groups were read.
    is_complete: bool,
}

impl<'a> GroupMirror<'a> {
    pub(super) fn new(picked: &'a PickedGroups, preset: DirectoryPreset) -> Self {
        let (domain, graph, in_graph, searched, nested) = Default::default();
        Self {
            picked,
            preset,
            domain,
            all: None,
            graph,
            in_graph,
            searched,
            nested,
            is_complete: false,
        }
    }

    /// Reads all picked groups with the groups in them, and returns them as they are now.
    pub(super) async fn read_all(
        &mut self,
        session: &mut ReadSession<'_>,
    ) -> Result<Vec<GroupOrigin>, ReadError> {
        let ids: Vec<_> = self.picked.origins.keys().copied().collect();
        let origins = self.origins(session, &ids).await?;
        if self.is_domain() {
            let groups = find(session, &ids, Membership::attributes(self.preset)).await?;
            let all =
                Membership::read(session, groups.into_values().collect(), self.reading()).await?;
            self.nested.add(all.inner_groups());
            self.all = Some(all);
        } else {
            self.read_members(session, ids).boxed().await?;
        }
        self.is_complete = true;
        Ok(origins)
    }

    /// After [`Self::read_all`], says which members of the picked groups are in other domains.
    pub(super) async fn foreign_member_note(
        &self,
        session: &mut ReadSession<'_>,
    ) -> Result<Option<String>, ReadError> {
        let Some(all) = &self.all else { return Ok(None) };
        let foreign = all.foreign_members(session).await?;
        Ok(foreign.first().map(|example| {
            format!(
                "Members of synced groups skipped because they are not accounts of this domain: \
                 {}, such as {example}. Connect each domain as a separate directory, and sync a \
                 group of that domain.",
                foreign.len()
            )
        }))
    }

    /// Reads the members of all picked groups, if that is less work than searches for so many people.
    pub(super) async fn prepare_for(
        &mut self,
        session: &mut ReadSession<'_>,
        people: usize,
    ) -> Result<(), ReadError> {
        if !self.is_domain() && people > self.picked.origins.len().max(FEW_PEOPLE) {
            let ids: Vec<_> = self.picked.origins.keys().copied().collect();
            self.read_members(session, ids).boxed().await?;
            self.is_complete = true;
        }
        Ok(())
    }

    /// Reads what [`Self::groups_of`] must know about these people.
    pub(super) async fn load(
        &mut self,
        session: &mut ReadSession<'_>,
        people: &[(ObjectId, &SearchEntry)],
    ) -> Result<(), ReadError> {
        if self.picked.origins.is_empty() || people.is_empty() {
            return Ok(());
        }
        if self.is_domain() {
            let entries: Vec<_> = people.iter().map(|(_, entry)| *entry).collect();
            return self.domain.climb(session, &entries).await;
        }
        if self.is_complete {
            return Ok(());
        }
        self.searched = upward::groups_of_people(session, people).await?;
        // A search also finds nothing where it may not look, so only the group can confirm a loss.
        let mut lost = BTreeSet::new();
        for (person, groups) in &self.searched {
            lost.extend(self.picked.reported.groups_of(*person).difference(groups).copied());
        }
        self.read_members(session, lost.into_iter().collect()).boxed().await
    }

    /// The picked groups of one of the people who were loaded last, in the order of their ids.
    pub(super) fn groups_of(&self, id: ObjectId, person: &SearchEntry) -> Vec<ObjectId> {
        if self.picked.origins.is_empty() {
            return Vec::new();
        }
        let groups = if fields::is_restricted(person, self.preset) {
            // The domain hides this person's groups, which does not mean that there are none.
            self.picked.reported.groups_of(id)
        } else if self.is_domain() {
            self.domain.groups_above(person, self.picked.nesting)
        } else {
            let mut groups = self.graph.groups_above(person_keys(person));
            groups.extend(self.searched.get(&id).into_iter().flatten());
            groups
        };
        groups.into_iter().filter(|group| self.picked.origins.contains_key(group)).collect()
    }

    /// Whether these groups differ from those that were last reported.
    pub(super) fn has_changed(&self, id: ObjectId, person: &SearchEntry) -> bool {
        !self.groups_of(id, person).into_iter().eq(self.picked.reported.groups_of(id))
    }

    /// The nested groups that the next read must know, if this one began with `earlier`.
    pub(super) fn remembered(&self, earlier: NestedGroups) -> NestedGroups {
        if self.is_complete { self.nested.clone() } else { earlier.merged(&self.nested) }
    }

    fn reading(&self) -> GroupReading {
        GroupReading { is_nested: true, nesting: self.picked.nesting, proves_emptiness: true }
    }

    fn is_domain(&self) -> bool {
        self.preset == DirectoryPreset::ActiveDirectory
    }

    /// The picked groups with these ids, as they are now. A missing one keeps its last name.
    async fn origins(
        &self,
        session: &mut ReadSession<'_>,
        ids: &[ObjectId],
    ) -> Result<Vec<GroupOrigin>, ReadError> {
        let found = find(session, ids, &[entry_id::attribute(self.preset)]).await?;
        let known = ids.iter().filter_map(|id| self.picked.origins.get(id));
        let origins = known.map(|known| match found.get(&known.object) {
            Some(entry) => GroupOrigin {
                name: first_value(&entry.dn).map_or_else(|| known.name.clone(), Arc::from),
                dn: entry.dn.as_str().into(),
                is_missing: false,
                ..known.clone()
            },
            None => GroupOrigin { is_missing: true, ..known.clone() },
        });
        Ok(origins.collect())
    }

    /// Adds picked groups to the graph, with all their members. Not for a domain.
    async fn read_members(
        &mut self,
        session: &mut ReadSession<'_>,
        mut ids: Vec<ObjectId>,
    ) -> Result<(), ReadError> {
        ids.retain(|id| self.in_graph.insert(*id));
        // A few at a time, because their entries are much larger than what the graph keeps of them.
        for ids in ids.chunks(FILTER_TERMS_MAX) {
            let groups = find(session, ids, Membership::attributes(self.preset)).await?;
            self.graph.add(session, groups.into_values().collect(), self.reading()).await?;
        }
        self.graph.descend(session, self.reading()).await?;
        self.nested.add(self.graph.inner_groups());
        Ok(())
    }
}

/// Reads the entries with these ids. `attributes` must include the id. The server has confirmed that
/// the others do not exist.
async fn find(
    session: &mut ReadSession<'_>,
    ids: &[ObjectId],
    attributes: &[&str],
) -> Result<BTreeMap<ObjectId, SearchEntry>, ReadError> {
    let (context, preset) = (session.context.clone(), session.preset());
    let mut missing: BTreeSet<ObjectId> = ids.iter().copied().collect();
    let mut found = BTreeMap::new();
    // An answer with some entries may have broken off. Only an empty one proves an absence.
    loop {
        let terms: Vec<_> = missing.iter().map(|id| entry_id::filter(*id, preset)).collect();
        let entries = session.any_of(&context, ANYTHING, &terms, attributes).await?;
        if entries.is_empty() {
            return Ok(found);
        }
        for entry in entries {
            let id = session.id(&entry).ok_or_else(|| session.incomplete("ids"))?;
            missing.remove(&id);
            found.insert(id, entry);
        }
        if missing.len() == terms.len() {
            return Err(session.incomplete("groups"));
        }
    }
}
