//! Adds a source.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::{ClientPolicy, FirstFactor, Pace, built_in};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{
    AddClient, Apply, ClientFields, Countable, Moment, PutClient, PutSource, Refusal,
};
use crate::limits::SOURCES_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::sync::{SourceKind, SourceRecord, SourceStatus};

/// Adds a source. A SCIM source gets a client of the same name. A directory is not read before the
/// first [`RequestRun`](crate::command::RequestRun).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddSource(pub PutSource);

impl AddSource {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for AddSource {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        put.check(state)?;
        if state.source(put.id).is_some() {
            return Err(Refusal::IdTaken);
        }
        check_count(state.sources.records.len() + 1, SOURCES_MAX, Countable::SyncSources)?;
        if let SourceKind::Scim { client: id } = put.source.kind {
            let client = PutClient {
                id,
                name: put.source.name.clone(),
                policy: ClientPolicy::new(FirstFactor::local()),
                pace: Pace::default(),
                fields: ClientFields::Sdk,
            };
            if built_in(id).is_some() {
                return Err(Refusal::IdTaken);
            }
            AddClient(client).apply(state, at)?;
        }
        let record = SourceRecord {
            source: Arc::new(put.source.clone()),
            status: SourceStatus {
                revision: at.index,
                linking_since: at.now,
                ..SourceStatus::default()
            },
            problems: OrdMap::default(),
            groups: OrdMap::default(),
            candidates: OrdMap::default(),
        };
        state.sources.records.insert(put.id, Arc::new(record));
        state.follow_user_sources(at.index);
        Ok(())
    }
}

impl Audited for AddSource {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        self.0.authorize(state, actor)
    }

    fn action(&self) -> &'static str {
        "source.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.source.name, Target::Source(self.0.id))
    }
}
