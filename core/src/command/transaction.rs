//! Several changes that are made in one entry, all or none. No sign-in sees a state between them.
//!
//! An entry is small, so a large transaction comes in parts. The state only collects them, and the last one
//! makes all changes.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Applied, Apply, Command, Entry, Moment, Refusal};
use crate::id::{ClusterId, RequestId};
use crate::limits::{BINDINGS_MAX, TRANSACTION_MS, TRANSACTION_PARTS_MAX};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;

/// The key of a name in a configuration file, and the id of the record that it stands for. `None` unbinds it.
pub type Binding = ([u8; 16], Option<[u8; 16]>);

/// One part of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The same in all parts. However often they are proposed, the changes are made once.
    pub id: RequestId,
    /// [`State::transaction_count`] when it was planned. Of two that were planned side by side, one wins.
    pub base: u64,
    /// The number of this part, from 0.
    pub part: u32,
    /// How many parts there are.
    pub parts: u32,
    /// The changes, each in its envelope.
    pub changes: Vec<Command>,
    /// New, changed and removed bindings.
    pub bindings: Vec<Binding>,
    /// The records of a configuration file that are new or different, by their keys.
    pub records: Vec<([u8; 16], AppliedRecord)>,
    /// [`State::configuration_revision`] when it was planned, if it must fail after any other change.
    pub revision: Option<u64>,
}

/// A record as a configuration file has left it. Only nodes can make or recognise these digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppliedRecord {
    /// The digests of its values, sorted. Empty if the file has deleted it.
    pub values: Arc<[[u8; 8]]>,
    /// The digests of what the latest files have said about it, the last one first.
    pub versions: Arc<[[u8; 8]]>,
}

/// What the state keeps for transactions.
#[derive(Clone, Default)]
pub(crate) struct Transactions {
    pub(crate) count: u64,
    pub(crate) staged: Option<Arc<StagedTransaction>>,
    pub(crate) bindings: OrdMap<[u8; 16], [u8; 16]>,
    pub(crate) records: OrdMap<[u8; 16], AppliedRecord>,
    pub(crate) revision: u64,
    /// The cluster whose backup this one continues, through any number of restores.
    pub(crate) first_cluster: Option<ClusterId>,
    /// The transaction that is being applied. `None` between two entries.
    pub(crate) running: Option<RequestId>,
}

/// The parts of a transaction so far, as one. Its `part` is that of the latest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StagedTransaction {
    pub(crate) so_far: Transaction,
    pub(crate) until: Timestamp,
}

impl Apply for Transaction {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let staged = state.transactions.staged.as_ref().map(|it| &it.so_far);
        let staged = staged.filter(|staged| staged.id == self.id);
        if state.requests.has(self.id) || staged.is_some_and(|it| it.part >= self.part) {
            return Ok(());
        }
        if self.part >= self.parts || self.parts > TRANSACTION_PARTS_MAX {
            return Err(Refusal::NoChange);
        }
        let expected_part = staged.map_or(0, |it| it.part + 1);
        let is_outdated = self.revision.is_some_and(|it| it != state.transactions.revision);
        if self.base != state.transactions.count || is_outdated || self.part != expected_part {
            return Err(Refusal::ChangedMeanwhile);
        }
        let mut so_far = self.clone();
        if let Some(staged) = staged {
            so_far.changes.splice(..0, staged.changes.iter().cloned());
            so_far.bindings.splice(..0, staged.bindings.iter().copied());
            so_far.records.splice(..0, staged.records.iter().cloned());
        }
        if self.part + 1 < self.parts {
            let until = at.now.plus_ms(TRANSACTION_MS);
            state.transactions.staged = Some(Arc::new(StagedTransaction { so_far, until }));
        } else {
            *state = so_far.committed(state, at)?;
        }
        Ok(())
    }
}

impl Transaction {
    /// `before` with all changes made.
    fn committed(&self, before: &State, at: Moment) -> Result<State, Refusal> {
        let mut state = before.clone();
        let mut subjects = BTreeSet::new();
        state.transactions.running = Some(self.id);
        for command in &self.changes {
            let Command::Change(change) = command else { return Err(Refusal::NoChange) };
            subjects.extend(change.command.audited().and_then(|it| it.subject(&state).user));
            if let Applied::Refused(refusal) = command.apply(&mut state, at) {
                return Err(refusal);
            }
        }
        state.transactions.running = None;
        state.keep_owners_of_replaced_keys(before);
        // The state remembers one request for each entry.
        state.requests = before.requests.clone();
        state.requests.note(self.id, at.index);
        state.end_grants_around_change(at.index, before, subjects);
        let transactions = &mut state.transactions;
        transactions.count += 1;
        transactions.staged = None;
        let bindings = &mut transactions.bindings;
        for (key, id) in &self.bindings {
            bindings.remove(key);
            if let Some(id) = id.filter(|_| bindings.len() < BINDINGS_MAX) {
                bindings.insert(*key, id);
            }
        }
        let records = &mut transactions.records;
        for (key, record) in &self.records {
            records.remove(key);
            if records.len() < BINDINGS_MAX {
                records.insert(*key, record.clone());
            }
        }
        Ok(state)
    }
}

impl State {
    /// How many transactions were committed.
    pub fn transaction_count(&self) -> u64 {
        self.transactions.count
    }

    /// Goes up with each change that may concern a record of a configuration. `None` before feature level 6.
    pub fn configuration_revision(&self) -> Option<u64> {
        self.rules().remembers_applied_files.then_some(self.transactions.revision)
    }

    pub(super) fn note_configuration_change(&mut self) {
        if self.rules().remembers_applied_files {
            self.transactions.revision += 1;
        }
    }

    /// The record with this key, as a configuration file has last left it.
    pub fn applied_record(&self, key: &[u8; 16]) -> Option<&AppliedRecord> {
        self.transactions.records.get(key)
    }

    /// The bindings whose keys begin with `prefix`.
    pub fn bindings<'a>(&'a self, prefix: &'a [u8]) -> impl Iterator<Item = ([u8; 16], [u8; 16])> {
        let mut first = [0; 16];
        first.iter_mut().zip(prefix).for_each(|(byte, given)| *byte = *given);
        let following = self.transactions.bindings.range(first..);
        following.take_while(move |(key, _)| key.starts_with(prefix)).map(|(key, id)| (*key, *id))
    }

    /// The cluster in which the ids of its records were given out. Unlike its own id, a restore keeps this.
    pub fn first_cluster(&self) -> ClusterId {
        self.transactions.first_cluster.unwrap_or_else(|| self.nodes.cluster())
    }

    /// Tries one change of the transaction `id` on a copy of the state. The groups that it creates get the
    /// ids that they will get in the transaction, so later changes can refer to them.
    pub fn rehearse(&mut self, id: RequestId, index: u64, entry: &Entry) -> Applied {
        self.transactions.running = Some(id);
        let applied = self.apply(index, entry);
        self.transactions.running = None;
        applied
    }
}
