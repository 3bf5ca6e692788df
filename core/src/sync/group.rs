//! The groups of a SCIM client. Each user's [`ScimRecord`](super::ScimRecord) says which of them
//! the user is in. Each of them feeds one [`Group`]: the one that it has created, or
//! one that an administrator has meant it for.

use std::sync::Arc;

use crate::group::{Group, GroupOrigin};
use crate::id::{GroupId, ObjectId, SourceId};
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// A group of a SCIM client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScimGroup {
    /// Its name, unique in its source whatever the case.
    pub name: Arc<str>,
    /// The client's own id for it. May be empty.
    pub external_id: Arc<str>,
    /// When it was added.
    pub created: Timestamp,
    /// When it was last changed.
    pub modified: Timestamp,
    /// The group that its members are in. `None`: the source's limits do not allow it, or groups have no
    /// records yet.
    pub feeds: Option<GroupId>,
}

impl ScimGroup {
    /// This group, which `source` knows as `object`, as the origin of a group.
    pub fn origin(&self, source: SourceId, object: ObjectId) -> GroupOrigin {
        let (name, dn) = (self.name.clone(), Arc::default());
        GroupOrigin { source, object, name, dn, is_missing: false }
    }

    pub(super) fn corrected(&self, shift: Shift) -> Self {
        let (created, modified) = (shift.moment(self.created), shift.moment(self.modified));
        Self { created, modified, ..self.clone() }
    }
}

impl State {
    /// The SCIM group with this id.
    pub fn scim_group(&self, source: SourceId, id: ObjectId) -> Option<&Arc<ScimGroup>> {
        self.sources.records.get(&source)?.groups.get(&id)
    }

    /// The SCIM groups of a source, by id.
    pub fn scim_groups(
        &self,
        source: SourceId,
    ) -> impl Iterator<Item = (ObjectId, &Arc<ScimGroup>)> {
        let groups = self.sources.records.get(&source).into_iter().flat_map(|it| it.groups.iter());
        groups.map(|(&id, group)| (id, group))
    }

    /// The SCIM group with this name, in any case.
    pub fn scim_group_by_name(
        &self,
        source: SourceId,
        name: &str,
    ) -> Option<(ObjectId, &Arc<ScimGroup>)> {
        self.scim_groups(source).find(|(_, group)| lowercase(&group.name).eq(lowercase(name)))
    }

    /// The SCIM groups that feed the group `id`.
    pub fn scim_feeders(&self, id: GroupId) -> impl Iterator<Item = (SourceId, ObjectId)> {
        self.sources().flat_map(move |(source, _)| {
            let feeders =
                self.scim_groups(source).filter(move |(_, group)| group.feeds == Some(id));
            feeders.map(move |(object, _)| (source, object))
        })
    }

    pub(crate) fn set_scim_feed(
        &mut self,
        source: SourceId,
        object: ObjectId,
        feeds: Option<GroupId>,
    ) {
        let group = self.sources.record_mut(source).and_then(|it| it.groups.get_mut(&object));
        group.into_iter().for_each(|group| Arc::make_mut(group).feeds = feeds);
    }

    /// Gives a new SCIM group its group, or has that group follow its name, in the entry `index`.
    pub(crate) fn settle_scim_group(&mut self, index: u64, source: SourceId, object: ObjectId) {
        let Some(sent) = self.scim_group(source, object).filter(|_| self.rules().has_groups) else {
            return;
        };
        let origin = sent.origin(source, object);
        if sent.feeds.is_some() {
            if let Some((id, _)) = self.group_by_origin(source, object) {
                self.follow_origin(index, id, origin);
            }
            return;
        }
        let Some(limits) = self.source(source).map(|source| &source.limits) else { return };
        let Some(name) = limits.group_for(&sent.name) else { return };
        let is_guarded = self.rules().guards_group_policies && self.guards_name(source, &name);
        // An administrator has listed the name for this source, or has used it before it had members.
        let is_meant = |group: &Group| match &group.origin {
            Some(origin) => limits.groups.is_some() && !origin.is_missing,
            None => limits.groups.is_some() || (self.is_placeholder(group) && !is_guarded),
        };
        match self.group_by_name(&name).filter(|(_, group)| is_meant(group)) {
            Some((id, _)) => self.feed(id, origin),
            None => {
                let id = self.create_group(self.free_group_name(source, &name), Some(origin));
                self.set_scim_feed(source, object, Some(id));
            }
        }
    }

    /// Whether a SCIM group of `source` that is called `name` would weaken a policy by taking over the local
    /// group of that name. That needs an approval: a link, or the name in the source's allowed groups.
    pub fn guards_name(&self, source: SourceId, name: &str) -> bool {
        self.source(source).is_some_and(|source| source.limits.groups.is_none())
            && self.group_by_name(name).is_some_and(|(_, group)| self.is_placeholder(group))
            && self.group_relaxes_policy(name)
    }

    /// Whether `group` is local, and has neither members nor roles.
    fn is_placeholder(&self, group: &Group) -> bool {
        group.origin.is_none()
            && group.grants.is_empty()
            && self.members_of(&group.name).next().is_none()
    }

    /// Before a SCIM group is renamed, parts it from a group that the source's limits no longer allow.
    /// Otherwise the client could regain that group by giving its own an allowed name.
    pub(crate) fn release_forbidden_group(&mut self, source: SourceId, object: ObjectId) {
        let both = self.source(source).zip(self.scim_group(source, object));
        if both.is_none_or(|(source, sent)| self.group_fed_by(source, sent).is_some()) {
            return;
        }
        self.set_scim_feed(source, object, None);
        if let Some((id, _)) = self.group_by_origin(source, object) {
            self.groups.change(id, |group| group.origin = None);
        }
    }

    /// Has each SCIM group feed the group of its name, as it did before groups had records.
    pub(crate) fn adopt_scim_groups(&mut self) {
        let before = self.clone();
        for (source, _) in before.sources() {
            for (object, sent) in before.scim_groups(source) {
                let id = self.register_group(&sent.name);
                self.feed(id, sent.origin(source, object));
            }
        }
    }

    /// Has a SCIM group feed the group `id`. It is that group's origin only if nobody else is a member.
    fn feed(&mut self, id: GroupId, origin: GroupOrigin) {
        self.set_scim_feed(origin.source, origin.object, Some(id));
        let is_alone = self.group(id).is_some_and(|group| {
            let members = self.scim_members(origin.source, origin.object);
            let own = members.filter(|(_, user)| user.enabled && user.is_in(&group.name)).count();
            group.origin.is_none() && u32::try_from(own) == Ok(group.members)
        });
        if is_alone {
            self.groups.change(id, |group| group.origin = Some(origin));
        }
    }
}

fn lowercase(text: &str) -> impl Iterator<Item = char> {
    text.chars().flat_map(char::to_lowercase)
}
