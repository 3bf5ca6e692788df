//! Where people come from: directories that are synchronised, and SCIM clients.
//!
//! A [`SyncSource`] is what an administrator has chosen, and a [`SourceStatus`] is how far its runs
//! have got. A user who comes from a source has a [`SourceLink`]. The source owns that user's names,
//! mail address and the groups that it gives, and decides whether the user is there. Methods belong to the person.
//!
//! Nodes report each person as a [`SourcePerson`]. [`State::forecast`] says what the report would
//! change, and [`SyncPeople`](crate::command::SyncPeople) changes it by the same plan.

mod brake;
mod candidate;
mod group;
mod held_policy;
mod identity;
mod index;
mod limits;
mod link;
mod membership;
mod names;
mod password;
mod person;
pub(crate) mod phones;
pub(crate) mod plan;
mod preset;
pub(crate) mod problems;
mod relink;
mod source;
mod status;

use std::sync::Arc;

pub use candidate::{LinkCandidate, LinkDecision};
pub use group::ScimGroup;
pub use limits::SourceLimits;
pub use link::{InvitationState, ScimRecord, SourceLink, Standing};
pub(crate) use membership::RecentDepartures;
pub use membership::{Departure, MembershipChange, Turnover, Turnovers};
pub use person::{Forecast, PersonOutcome, PersonProblem, Presence, SourcePerson, SyncEffect};
pub use preset::{AttributeMap, DirectoryPreset};
pub use problems::ListedProblem;
pub use source::{
    DirectorySource, Linking, SourceKind, SourceObject, SyncRule, SyncSource, SyncedAttribute,
};
pub use status::{RunCounts, RunReport, RunTicket, SourceStatus};

use crate::id::{ClientId, DirectoryId, ObjectId, SourceId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use index::LinkIndex;

/// Everything that the state keeps about one source.
#[derive(Clone)]
pub(crate) struct SourceRecord {
    pub(crate) source: Arc<SyncSource>,
    pub(crate) status: SourceStatus,
    pub(crate) problems: OrdMap<ObjectId, Arc<ListedProblem>>,
    pub(crate) groups: OrdMap<ObjectId, Arc<ScimGroup>>,
    pub(crate) candidates: OrdMap<UserId, Arc<LinkCandidate>>,
}

impl SourceRecord {
    /// Notes a change of the source or of its groups, in the entry `index`.
    pub(crate) fn note_change(&mut self, index: u64, needs_full_run: bool) {
        self.status.note_change(index, needs_full_run);
        if needs_full_run && self.source.directory().is_none() {
            // A SCIM source has no first run to wait for.
            self.status.runs_requested = self.status.runs_requested.max(1);
        }
    }

    /// Ends the run that is under way, and asks for one that reads everybody.
    pub(crate) fn request_full_run(&mut self) {
        self.status.note_write(None);
        self.status.cursor = None;
        self.status.runs_requested += 1;
    }
}

/// All sources, and the indexes of their users.
#[derive(Clone, Default)]
pub(crate) struct Sources {
    pub(crate) records: OrdMap<SourceId, Arc<SourceRecord>>,
    /// Derived from the users' links.
    pub(crate) indexes: OrdMap<SourceId, LinkIndex>,
}

impl Sources {
    pub(crate) fn record_mut(&mut self, id: SourceId) -> Option<&mut SourceRecord> {
        self.records.get_mut(&id).map(Arc::make_mut)
    }

    /// Corrects the times of runs and groups.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        for (&id, old) in self.records.clone().iter() {
            let Some(record) = self.record_mut(id) else { continue };
            record.status.correct_time(shift);
            let groups =
                old.groups.iter().map(|(&id, group)| (id, Arc::new(group.corrected(shift))));
            record.groups = groups.collect();
        }
    }
}

impl State {
    /// The source with this id.
    pub fn source(&self, id: SourceId) -> Option<&Arc<SyncSource>> {
        self.sources.records.get(&id).map(|record| &record.source)
    }

    /// How far the runs of a source have got.
    pub fn source_status(&self, id: SourceId) -> Option<&SourceStatus> {
        self.sources.records.get(&id).map(|record| &record.status)
    }

    /// All sources, by id.
    pub fn sources(&self) -> impl Iterator<Item = (SourceId, &Arc<SyncSource>)> {
        self.sources.records.iter().map(|(&id, record)| (id, &record.source))
    }

    /// The source with this name.
    pub fn source_by_name(&self, name: &str) -> Option<(SourceId, &Arc<SyncSource>)> {
        self.sources().find(|(_, source)| *source.name == *name)
    }

    /// The SCIM source whose keys belong to this client.
    pub fn source_of_client(&self, client: ClientId) -> Option<(SourceId, &Arc<SyncSource>)> {
        self.sources().find(|(_, source)| source.kind == SourceKind::Scim { client })
    }

    /// The sources that read this directory.
    pub fn sources_of_directory(
        &self,
        directory: DirectoryId,
    ) -> impl Iterator<Item = (SourceId, &Arc<SyncSource>)> {
        self.sources()
            .filter(move |(_, source)| source.directory().is_some_and(|it| it.id == directory))
    }

    /// Notes that the users of all sources are as they were at `saved`, and asks for a run of each
    /// directory.
    pub(crate) fn doubt_sources(&mut self, saved: Timestamp) {
        let ids = self.sources().map(|(id, _)| id).filter(|&id| self.linked_count(id) > 0);
        for id in ids.collect::<Vec<_>>() {
            let Some(record) = self.sources.record_mut(id) else { continue };
            record.status.restored_from.get_or_insert(saved);
            record.status.runs_requested += u64::from(record.source.directory().is_some());
        }
    }

    /// Asks for a full run of each source that has users, so that new rules reach them.
    pub(crate) fn read_sources_again(&mut self) {
        let ids = self.sources().map(|(id, _)| id).filter(|&id| self.linked_count(id) > 0);
        for id in ids.collect::<Vec<_>>() {
            if let Some(record) = self.sources.record_mut(id) {
                record.request_full_run();
            }
        }
    }

    /// The name of a source. Empty if there is none.
    pub fn source_name(&self, id: SourceId) -> Arc<str> {
        self.source(id).map(|source| source.name.clone()).unwrap_or_default()
    }
}
