//! Groups, and who is in them.
//!
//! A group's name is unique, and everything refers to the group by it: a user's profile, a policy, a
//! role. So a sign-in compares names, and looks nothing up. A rename changes all of these in one entry,
//! and a group that is in use keeps its name even if its source no longer has it. So a name never leads
//! to another group than the one that an administrator chose.
//!
//! Earlier releases had only the names. A name without a record still works, and gets a local one.

mod members;
mod policy_effect;
mod references;
mod roles;

use std::sync::Arc;

pub use policy_effect::is_weaker;
pub use references::GroupUse;

use crate::access::role::Grant;
use crate::id::{GroupId, ObjectId, SourceId, UserId};
use crate::limits::TEXT_BYTES_MAX;
use crate::persistent_map::OrdMap;
use crate::sha256::Sha256;
use crate::state::State;
use crate::sync::RecentDepartures;
use crate::time_correction::Shift;

/// One group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Unique name. Applications get it.
    pub name: Arc<str>,
    /// The group of a source that it mirrors. `None`: it is local.
    pub origin: Option<GroupOrigin>,
    /// The roles that its members have.
    pub grants: Arc<[Grant]>,
    /// How many enabled users are in it.
    pub members: u32,
    /// The members that its source has lately taken out without an approval.
    pub(crate) departures: RecentDepartures,
}

/// A group as its source has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupOrigin {
    /// The source.
    pub source: SourceId,
    /// The source's own id for the group. Nothing else identifies it.
    pub object: ObjectId,
    /// Its name there.
    pub name: Arc<str>,
    /// Its distinguished name. Empty for SCIM.
    pub dn: Arc<str>,
    /// Whether the source no longer has it.
    pub is_missing: bool,
}

/// A group and its id, as look-ups return it.
pub type GroupEntry<'a> = (GroupId, &'a Group);

/// All groups.
#[derive(Clone, Default)]
pub(crate) struct Groups {
    pub(crate) records: OrdMap<GroupId, Arc<Group>>,
    by_name: OrdMap<Arc<str>, GroupId>,
    by_origin: OrdMap<(SourceId, ObjectId), GroupId>,
    /// The members of each group that has any.
    members: OrdMap<GroupId, OrdMap<UserId, ()>>,
}

impl Group {
    /// A group without members or roles.
    pub(crate) fn new(name: Arc<str>, origin: Option<GroupOrigin>) -> Self {
        let departures = RecentDepartures::default();
        Self { name, origin, grants: Arc::default(), members: 0, departures }
    }

    /// The source that it comes from.
    pub fn source(&self) -> Option<SourceId> {
        self.origin.as_ref().map(|origin| origin.source)
    }

    /// Whether its name comes from its source, and not from an administrator.
    fn follows_name(&self) -> bool {
        let rest = self.origin.as_ref().and_then(|origin| self.name.strip_prefix(&*origin.name));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(" ("))
    }
}

impl Groups {
    /// Adds a group, or replaces the one with this id.
    pub(crate) fn insert(&mut self, id: GroupId, group: Group) {
        self.remove(id);
        self.index(id, &group);
        self.records.insert(id, Arc::new(group));
    }

    pub(crate) fn remove(&mut self, id: GroupId) {
        let Some(group) = self.records.remove(&id) else { return };
        self.by_name.remove(&group.name);
        if let Some(origin) = &group.origin {
            self.by_origin.remove(&(origin.source, origin.object));
        }
    }

    /// Changes a group, also its name or its origin.
    pub(crate) fn change(&mut self, id: GroupId, change: impl FnOnce(&mut Group)) {
        if let Some(mut group) = self.records.get(&id).map(|group| Group::clone(group)) {
            change(&mut group);
            self.insert(id, group);
        }
    }

    pub(crate) fn build_indexes(&mut self) {
        self.records.clone().iter().for_each(|(&id, group)| self.index(id, group));
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        for (&id, _) in self.records.clone().iter().filter(|(_, group)| group.origin.is_some()) {
            self.change(id, |group| group.departures.correct_time(shift));
        }
    }

    fn add_member(&mut self, group: GroupId, user: UserId) {
        match self.members.get_mut(&group) {
            Some(members) => _ = members.insert(user, ()),
            None => _ = self.members.insert(group, OrdMap::from_iter([(user, ())])),
        }
    }

    fn remove_member(&mut self, name: &str, user: UserId) {
        let Some(&group) = self.by_name.get(name) else { return };
        let Some(members) = self.members.get_mut(&group) else { return };
        members.remove(&user);
        if members.is_empty() {
            self.members.remove(&group);
        }
    }

    fn index(&mut self, id: GroupId, group: &Group) {
        self.by_name.insert(group.name.clone(), id);
        if let Some(origin) = &group.origin {
            self.by_origin.insert((origin.source, origin.object), id);
        }
    }
}

impl State {
    /// The group with this id.
    pub fn group(&self, id: GroupId) -> Option<&Group> {
        self.groups.records.get(&id).map(Arc::as_ref)
    }

    /// The group with this name.
    pub fn group_by_name(&self, name: &str) -> Option<GroupEntry<'_>> {
        self.group_entry(*self.groups.by_name.get(name)?)
    }

    /// The group that mirrors a group of a source.
    pub fn group_by_origin(&self, source: SourceId, object: ObjectId) -> Option<GroupEntry<'_>> {
        self.group_entry(*self.groups.by_origin.get(&(source, object))?)
    }

    /// All groups, by name.
    pub fn groups(&self) -> impl Iterator<Item = GroupEntry<'_>> {
        self.groups.by_name.iter().filter_map(|(_, &id)| self.group_entry(id))
    }

    /// Number of groups.
    pub fn group_count(&self) -> usize {
        self.groups.records.len()
    }

    /// The groups that come from a source, in the order of the source's ids.
    pub fn groups_of_source(&self, source: SourceId) -> impl Iterator<Item = GroupEntry<'_>> {
        let first = (source, ObjectId([0; 16]));
        let all = self.groups.by_origin.range(first..);
        all.take_while(move |((of, _), _)| *of == source)
            .filter_map(|(_, &id)| self.group_entry(id))
    }

    /// Whether `group` comes from a directory. Then only the directory adds members.
    pub fn is_directory_group(&self, group: &Group) -> bool {
        group.source().and_then(|id| self.source(id)).is_some_and(|it| it.directory().is_some())
    }

    /// `name`, or if another group has that, a name that also says which source the group comes from.
    pub fn free_group_name(&self, source: SourceId, name: &Arc<str>) -> Arc<str> {
        let source = self.source_name(source);
        let source = start_of(&source, TEXT_BYTES_MAX / 4);
        let (mut free, mut number) = (name.clone(), 1);
        while self.group_by_name(&free).is_some() {
            let suffix =
                if number == 1 { format!(" ({source})") } else { format!(" ({source} {number})") };
            free = format!("{}{suffix}", start_of(name, TEXT_BYTES_MAX - suffix.len())).into();
            number += 1;
        }
        free
    }

    /// Adds a group that no command has given an id. Its name must be free.
    pub(crate) fn create_group(&mut self, name: Arc<str>, origin: Option<GroupOrigin>) -> GroupId {
        // A transaction is planned before its time is known.
        let seed = self.transactions.running.map(|transaction| transaction.0);
        let mut id = GroupId(seed.unwrap_or(u128::from(self.time.0).to_be_bytes()));
        loop {
            let hash = Sha256::new().chain_update(id.0).chain_update(name.as_bytes()).finalize();
            id.0.iter_mut().zip(hash).for_each(|(byte, hashed)| *byte = hashed);
            if self.group(id).is_none() {
                self.groups.insert(id, Group::new(name, origin));
                return id;
            }
        }
    }

    /// The group with this name. It is a new local one if there was none.
    pub(crate) fn register_group(&mut self, name: &Arc<str>) -> GroupId {
        match self.groups.by_name.get(name) {
            Some(&id) => id,
            None => self.create_group(name.clone(), None),
        }
    }

    /// Takes over what the source now says about the group `id`, in the entry `index`.
    pub(crate) fn follow_origin(&mut self, index: u64, id: GroupId, origin: GroupOrigin) {
        let Some(group) = self.group(id) else { return };
        let is_renamed = group.origin.as_ref().is_some_and(|old| old.name != origin.name);
        let limits = self.source(origin.source).map(|source| &source.limits);
        let allowed = limits.and_then(|limits| limits.group_for(&origin.name));
        let name = allowed.filter(|name| is_renamed && group.follows_name() && *name != group.name);
        if let Some(name) = name {
            self.rename_group(index, id, &self.free_group_name(origin.source, &name));
        }
        self.groups.change(id, |group| group.origin = Some(origin));
    }

    /// Gives a record to each group that earlier releases knew only by its name.
    pub(crate) fn record_all_groups(&mut self) {
        for (&id, user) in self.users.clone().iter() {
            self.count_memberships(id, None, Some(user));
        }
        self.register_named_groups();
        self.adopt_scim_groups();
    }

    fn group_entry(&self, id: GroupId) -> Option<GroupEntry<'_>> {
        Some((id, self.group(id)?))
    }
}

/// At most `bytes` of `text`.
fn start_of(text: &str, bytes: usize) -> &str {
    let mut starts = (0..=bytes.min(text.len())).rev().filter_map(|end| text.get(..end));
    starts.next().unwrap_or(text)
}
