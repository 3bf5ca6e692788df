//! Gives a run or a preview the reports about the people of a source, batch by batch.
//!
//! While the caller works on one batch, the next is read and described. Nothing else is read ahead,
//! so memory goes by batch, and a run that gives way to logins slows its reader down, too.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt, future};
use watchword_admin_kit::Result;
use watchword_base::clock;
use watchword_cluster::{Cluster, off_thread};
use watchword_core::Refusal;
use watchword_core::directory::Directory;
use watchword_core::group::GroupOrigin;
use watchword_core::id::{DirectoryId, ObjectId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{Presence, SourcePerson, SyncSource};
use watchword_core::user::{User, UserEntry};
use watchword_directory::{
    DirectoryPerson, LinkedEntry, Nesting, PickedGroups, ReadRequest, ReadStep, ReadSummary,
    ReportedMemberships,
};

use super::batch::ENTRY_PEOPLE_MAX;
use super::describe::{describe, describe_group};
use super::reader::PeopleReader;
use super::{SyncError, Synchroniser};
use crate::scim::person::stored_person;

/// How many steps are read and described at the same time.
const STEPS_AT_ONCE: usize = 2;

/// One read of a source.
pub(super) struct Feed {
    cluster: Cluster,
    people_reader: Arc<dyn PeopleReader>,
    id: SourceId,
    source: Arc<SyncSource>,
    /// `None`: it is a SCIM source.
    directory: Option<(DirectoryId, Arc<Directory>)>,
    cursor: Option<Arc<[u8]>>,
    allows_syncrepl: bool,
    /// People to read even if their entries have not changed.
    again: Vec<ObjectId>,
    linked: Box<dyn Fn() -> Vec<LinkedEntry> + Send + Sync>,
    groups: PickedGroups,
}

/// What a feed yields.
pub(super) enum FeedStep {
    /// The mirrored groups that were renamed or moved, are missing, or are back. It comes before the
    /// people, and again after a failover.
    Groups(Vec<GroupOrigin>),
    /// Reports. A later one may replace an earlier one about the same person.
    People(Vec<SourcePerson>),
    /// The read is complete. Only a directory has a summary.
    End(Option<ReadSummary>),
}

impl Feed {
    /// Prepares a read from `cursor` on, or of everybody. `source` may be a draft.
    pub(super) fn new(
        sync: &Synchroniser,
        state: &State,
        id: SourceId,
        source: &Arc<SyncSource>,
        cursor: Option<Arc<[u8]>>,
        allows_syncrepl: bool,
    ) -> Result<Self> {
        let directory = match source.directory() {
            Some(it) => {
                Some((it.id, state.directory(it.id).ok_or(Refusal::DirectoryUnknown)?.clone()))
            }
            None => None,
        };
        // A problem can end, and an entry can become visible again, without any change of the entry.
        let waiting = state.waiting_leavers(id).filter_map(object_of);
        let again = state.source_problems(id).map(|(object, _)| object).chain(waiting).collect();
        let cluster = sync.replica.cluster.clone();
        Ok(Self {
            cluster: cluster.clone(),
            people_reader: sync.people_reader.clone(),
            id,
            source: source.clone(),
            directory,
            cursor,
            allows_syncrepl,
            again,
            groups: picked_groups(&cluster, state, id),
            linked: Box::new(move || linked_entries(&cluster, id)),
        })
    }

    /// Starts to read.
    pub(super) fn steps(&self) -> BoxStream<'_, Result<FeedStep, SyncError>> {
        let Some((id, directory)) = &self.directory else { return self.stored_steps() };
        let request = ReadRequest {
            cursor: self.cursor.as_deref(),
            again: self.again.clone(),
            linked: &*self.linked,
            groups: &self.groups,
            now: clock::now(),
            allows_syncrepl: self.allows_syncrepl,
        };
        let steps = self.people_reader.people((*id, &**directory), &self.source, request);
        let steps = steps.map(move |step| {
            let (source, cluster) = (self.source.clone(), self.cluster.clone());
            async move {
                let step = step?;
                let work = move || described(&cluster.state(), &source, step);
                Ok::<_, SyncError>(off_thread(work).await?)
            }
        });
        let has_news = |step: &FeedStep| {
            future::ready(!matches!(step, FeedStep::Groups(groups) if groups.is_empty()))
        };
        steps.buffered(STEPS_AT_ONCE).try_filter(has_news).boxed()
    }

    /// A SCIM client cannot be asked. Its people are read from what it has sent.
    fn stored_steps(&self) -> BoxStream<'_, Result<FeedStep, SyncError>> {
        let objects = match self.cursor {
            Some(_) => self.again.clone(),
            None => self.cluster.state().linked_users(self.id).filter_map(object_of).collect(),
        };
        let batches = stream::iter(objects).chunks(ENTRY_PEOPLE_MAX).then(move |objects| {
            let (state, id, source) = (self.cluster.state(), self.id, self.source.clone());
            off_thread(move || {
                let users = objects.into_iter().filter_map(|object| state.linked_user(id, object));
                let links = users.filter_map(|(_, user)| user.link.as_deref());
                let people = links.filter_map(|link| stored_person(&state, id, &source, link));
                FeedStep::People(people.collect())
            })
        });
        batches.err_into::<SyncError>().chain(stream::iter([Ok(FeedStep::End(None))])).boxed()
    }
}

/// The report about a person of a directory. Most entries may match no rule, and these need none of
/// their fields.
pub(super) fn report(state: &State, source: &SyncSource, entry: &DirectoryPerson) -> SourcePerson {
    if entry.rule.is_none() {
        return SourcePerson::new(entry.id, Presence::Gone);
    }
    let mut person = describe(source, state.settings(), entry);
    person.password_changed = Some(entry.password_changed);
    person
}

/// The groups that the source `id` mirrors.
pub(super) fn picked_groups(cluster: &Cluster, state: &State, id: SourceId) -> PickedGroups {
    let origins = state.groups_of_source(id).filter_map(|(_, group)| group.origin.clone());
    PickedGroups {
        origins: origins.map(|origin| (origin.object, origin)).collect(),
        reported: Box::new(StoredMemberships { cluster: cluster.clone(), id }),
        nesting: Nesting::SecurityGroups,
    }
}

/// The mirrored memberships of a source's users, as the state has them at the time of each call.
struct StoredMemberships {
    cluster: Cluster,
    id: SourceId,
}

impl ReportedMemberships for StoredMemberships {
    fn groups_of(&self, person: ObjectId) -> BTreeSet<ObjectId> {
        let state = self.cluster.state();
        let user = state.linked_user(self.id, person);
        user.map(|(_, user)| reported_groups(&state, user)).unwrap_or_default()
    }

    fn members_of(&self, groups: &BTreeSet<ObjectId>) -> BTreeSet<(ObjectId, ObjectId)> {
        let state = self.cluster.state();
        let records = groups.iter().filter_map(|object| state.group_by_origin(self.id, *object));
        let mut all = BTreeSet::new();
        for (_, group) in records {
            for (_, user) in state.members_of(&group.name) {
                if let Some(link) = user.link.as_ref().filter(|link| link.source == self.id) {
                    let reported = reported_groups(&state, user);
                    all.extend(reported.intersection(groups).map(|group| (link.object, *group)));
                }
            }
        }
        all
    }

    fn name_of(&self, person: ObjectId) -> Option<Arc<str>> {
        let state = self.cluster.state();
        let (_, user) = state.linked_user(self.id, person)?;
        user.link.as_ref().filter(|link| link.left().is_none()).map(|link| link.dn.clone())
    }
}

fn reported_groups(state: &State, user: &User) -> BTreeSet<ObjectId> {
    if user.is_leaver() {
        return BTreeSet::new();
    }
    state.mirrored_groups(user).map(|(_, object)| object).collect()
}

fn described(state: &State, source: &SyncSource, step: ReadStep) -> FeedStep {
    let gone = |object| SourcePerson::new(object, Presence::Gone);
    match step {
        ReadStep::Groups(groups) => {
            let is_changed = |new: &GroupOrigin| {
                let known = state.group_by_origin(new.source, new.object);
                known.is_some_and(|(_, group)| group.origin.as_ref() != Some(new))
            };
            FeedStep::Groups(groups.into_iter().map(describe_group).filter(is_changed).collect())
        }
        ReadStep::People(entries) => {
            FeedStep::People(entries.iter().map(|entry| report(state, source, entry)).collect())
        }
        ReadStep::Gone(objects) => FeedStep::People(objects.into_iter().map(gone).collect()),
        ReadStep::Vanished(objects) => {
            let presence =
                if state.rules().narrows_at_once { Presence::Vanished } else { Presence::Gone };
            FeedStep::People(
                objects.into_iter().map(|it| SourcePerson::new(it, presence)).collect(),
            )
        }
        ReadStep::End(summary) => FeedStep::End(Some(summary)),
    }
}

fn object_of((_, user): UserEntry<'_>) -> Option<ObjectId> {
    user.link.as_ref().map(|link| link.object)
}

fn linked_entries(cluster: &Cluster, id: SourceId) -> Vec<LinkedEntry> {
    let state = cluster.state();
    let links = state.linked_users(id).filter_map(|(_, user)| user.link.as_deref());
    let entries = links.map(|link| LinkedEntry {
        id: link.object,
        rule: link.rule.map(usize::from),
        is_leaver: link.left().is_some(),
        dn: link.dn.clone(),
    });
    entries.collect()
}
