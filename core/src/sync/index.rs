//! Finds the users of a source without a scan. Everything here is derived from their links.

use std::sync::Arc;

use super::{SourceLink, Standing};
use crate::id::{GroupId, ObjectId, SourceId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::UserEntry;

/// The lowest id, from which a range begins.
pub(super) const FIRST_USER: UserId = UserId([0; 16]);

/// The users of one source.
#[derive(Clone, Default)]
pub(crate) struct LinkIndex {
    people: OrdMap<ObjectId, UserId>,
    /// Leavers who wait for an approval, by the number of their hold.
    pub(super) waiting: OrdMap<(u64, UserId), ()>,
    /// Leavers who are disabled, by the time at which they left.
    pub(super) left: OrdMap<(Timestamp, UserId), ()>,
    /// Those of them who left without an approval.
    pub(super) counted: OrdMap<(Timestamp, UserId), ()>,
    /// Memberships that wait for an approval, by the number of their hold.
    pub(super) departures: OrdMap<(u64, UserId, GroupId), ()>,
    /// Departures from groups with a stricter policy that were not held.
    pub(super) recent_departures: OrdMap<(GroupId, Timestamp, UserId), ()>,
    invitations: OrdMap<UserId, ()>,
    external_ids: OrdMap<(Arc<str>, UserId), ()>,
    members: OrdMap<(ObjectId, UserId), ()>,
}

impl LinkIndex {
    /// Adds the keys of a link, or removes them.
    fn mark(&mut self, user: UserId, link: &SourceLink, is_in: bool) {
        put(&mut self.people, link.object, user, is_in);
        match link.standing {
            Standing::Present if link.invitation.is_pending() => {
                put(&mut self.invitations, user, (), is_in);
            }
            Standing::Present => {}
            Standing::Waiting { hold, .. } => put(&mut self.waiting, (hold, user), (), is_in),
            Standing::Left { since, is_counted } => {
                put(&mut self.left, (since, user), (), is_in);
                put(&mut self.counted, (since, user), (), is_in && is_counted);
            }
        }
        for departure in link.departures.iter() {
            put(&mut self.departures, (departure.hold, user, departure.group), (), is_in);
        }
        for &(group, time) in link.recent_departures.iter() {
            put(&mut self.recent_departures, (group, time, user), (), is_in);
        }
        let Some(scim) = &link.scim else { return };
        if !scim.external_id.is_empty() {
            put(&mut self.external_ids, (scim.external_id.clone(), user), (), is_in);
        }
        scim.groups.iter().for_each(|&group| put(&mut self.members, (group, user), (), is_in));
    }
}

fn put<K: Ord + Clone, V: Clone>(map: &mut OrdMap<K, V>, key: K, value: V, is_in: bool) {
    match is_in {
        true => drop(map.insert(key, value)),
        false => drop(map.remove(&key)),
    }
}

impl State {
    /// The user whom a source knows by this id.
    pub fn linked_user(&self, source: SourceId, object: ObjectId) -> Option<UserEntry<'_>> {
        self.entry(*self.sources.indexes.get(&source)?.people.get(&object)?)
    }

    /// The users of a source with its leavers, in the order of the source's ids.
    pub fn linked_users(&self, source: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
        let people = self.link_index(source).flat_map(|index| index.people.iter());
        people.filter_map(|(_, &id)| self.entry(id))
    }

    /// How many users a source has, with its leavers.
    pub fn linked_count(&self, source: SourceId) -> usize {
        self.sources.indexes.get(&source).map_or(0, |index| index.people.len())
    }

    /// The users of a source whose invitation is due, or not known to be mailed.
    pub fn invitations_due(&self, source: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
        let due = self.link_index(source).flat_map(|index| index.invitations.iter());
        due.filter_map(|(&id, ())| self.entry(id))
    }

    /// The users of a SCIM source that have this external id.
    pub fn users_by_external_id(&self, source: SourceId, external_id: &str) -> Vec<UserEntry<'_>> {
        let first = (Arc::<str>::from(external_id), FIRST_USER);
        let all = self.link_index(source).flat_map(|it| it.external_ids.range(first.clone()..));
        let all = all.take_while(|((id, _), ())| **id == *external_id);
        all.filter_map(|(&(_, id), ())| self.entry(id)).collect()
    }

    /// The members of a SCIM group.
    pub fn scim_members(
        &self,
        source: SourceId,
        group: ObjectId,
    ) -> impl Iterator<Item = UserEntry<'_>> {
        self.link_index(source)
            .flat_map(move |index| index.members.range((group, FIRST_USER)..))
            .take_while(move |((of, _), ())| *of == group)
            .filter_map(|(&(_, id), ())| self.entry(id))
    }

    /// The user whom any source knows by this id.
    pub fn user_of_any_source(&self, object: ObjectId) -> Option<UserEntry<'_>> {
        self.sources().find_map(|(source, _)| self.linked_user(source, object))
    }

    /// The same, but `source` is asked first.
    pub(super) fn user_of_object(
        &self,
        source: SourceId,
        object: ObjectId,
    ) -> Option<UserEntry<'_>> {
        self.linked_user(source, object).or_else(|| self.user_of_any_source(object))
    }

    /// Replaces the link of a user. Every change of a link passes here.
    pub(crate) fn set_link(&mut self, id: UserId, link: Option<SourceLink>) {
        self.follow_outage_link(id, link.as_ref());
        let Some(user) = self.user_mut(id) else { return };
        let link = link.map(Arc::new);
        if let Some(old) = std::mem::replace(&mut user.link, link.clone()) {
            self.index_link(id, &old, false);
        }
        if let Some(link) = link {
            self.index_link(id, &link, true);
        }
    }

    /// Changes the link of a user who has one.
    pub(crate) fn change_link(&mut self, id: UserId, change: impl FnOnce(&mut SourceLink)) {
        if let Some(mut link) = self.link(id).cloned() {
            change(&mut link);
            self.set_link(id, Some(link));
        }
    }

    /// The link of a user.
    pub fn link(&self, id: UserId) -> Option<&SourceLink> {
        self.user(id)?.link.as_deref()
    }

    /// Adds a link to the indexes, or removes it.
    pub(crate) fn index_link(&mut self, id: UserId, link: &SourceLink, is_in: bool) {
        if !self.sources.indexes.contains_key(&link.source) {
            self.sources.indexes.insert(link.source, LinkIndex::default());
        }
        if let Some(index) = self.sources.indexes.get_mut(&link.source) {
            index.mark(id, link, is_in);
        }
    }

    pub(super) fn link_index(&self, source: SourceId) -> impl Iterator<Item = &LinkIndex> {
        self.sources.indexes.get(&source).into_iter()
    }

    pub(crate) fn entry(&self, id: UserId) -> Option<UserEntry<'_>> {
        Some((id, self.user(id)?))
    }
}
