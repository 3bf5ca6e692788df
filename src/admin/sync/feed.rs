//! Gives a run or a preview the reports about the people of a source, batch by batch.
//!
//! While the caller works on one batch, the next is read and described. Nothing else is read ahead,
//! so memory goes by batch, and a run that gives way to logins slows its reader down, too.

use std::sync::Arc;

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use watchword_base::clock;
use watchword_cluster::{Cluster, off_thread};
use watchword_core::Refusal;
use watchword_core::directory::Directory;
use watchword_core::id::{DirectoryId, ObjectId, SourceId};
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::sync::{Presence, SourcePerson, SyncSource};
use watchword_core::user::UserEntry;
use watchword_directory::{DirectoryPerson, LinkedEntry, ReadRequest, ReadStep, ReadSummary};

use super::batch::ENTRY_PEOPLE_MAX;
use super::{PeopleReader, SyncError, Synchroniser, describe};
use crate::AdminError;
use crate::scim::stored_person;

/// How many steps are read and described at the same time.
const STEPS_AT_ONCE: usize = 2;

/// One read of a source.
pub(super) struct Feed {
    cluster: Cluster,
    people_reader: Arc<dyn PeopleReader>,
    id: SourceId,
    source: Arc<SyncSource>,
    settings: Settings,
    /// `None`: it is a SCIM source.
    directory: Option<(DirectoryId, Arc<Directory>)>,
    cursor: Option<Arc<[u8]>>,
    allows_syncrepl: bool,
    /// People to read even if their entries have not changed.
    again: Vec<ObjectId>,
    linked: Box<dyn Fn() -> Vec<LinkedEntry> + Send + Sync>,
}

/// What a feed yields.
pub(super) enum FeedStep {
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
    ) -> Result<Self, AdminError> {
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
            settings: state.settings().clone(),
            directory,
            cursor,
            allows_syncrepl,
            again,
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
            now: clock::now(),
            allows_syncrepl: self.allows_syncrepl,
        };
        let steps = self.people_reader.people((*id, &**directory), &self.source, request);
        let steps = steps.map(move |step| {
            let (source, settings) = (self.source.clone(), self.settings.clone());
            async move {
                let step = step?;
                Ok::<_, SyncError>(off_thread(move || described(&source, &settings, step)).await?)
            }
        });
        steps.buffered(STEPS_AT_ONCE).boxed()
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
pub(super) fn report(
    source: &SyncSource,
    settings: &Settings,
    entry: &DirectoryPerson,
) -> SourcePerson {
    match entry.rule {
        Some(_) => describe(source, settings, entry),
        None => SourcePerson::new(entry.id, Presence::Gone),
    }
}

fn described(source: &SyncSource, settings: &Settings, step: ReadStep) -> FeedStep {
    let gone = |object| SourcePerson::new(object, Presence::Gone);
    match step {
        ReadStep::People(entries) => {
            FeedStep::People(entries.iter().map(|entry| report(source, settings, entry)).collect())
        }
        ReadStep::Gone(objects) => FeedStep::People(objects.into_iter().map(gone).collect()),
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
