//! Tries operations on a private copy of the state, so that a series of them can be checked as a whole, and
//! then made in one transaction.
//!
//! Handlers do not know of this: for them, the draft is the state, and it takes their proposals. So only
//! an operation whose every effect is a proposal may be tried.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use watchword_base::clock;
use watchword_core::command::{AppliedRecord, Binding, Transaction};
use watchword_core::history::record::{Event, Record};
use watchword_core::id::RequestId;
use watchword_core::limits::TRANSACTION_PARTS_MAX;
use watchword_core::state::State;
use watchword_core::{Command, Entry, Refusal};

use super::entry_size::{self, COMMAND_BYTES_MAX};
use super::owner::Transition;
use super::read_modify_write::TRIES_MAX;
use crate::error::done;
use crate::{AdminError, Caller, Result};

/// The copy. One request works on it, one operation at a time.
pub struct Draft {
    transaction: RequestId,
    /// The state that it began with.
    base: State,
    progress: Mutex<Progress>,
}

struct Progress {
    state: State,
    /// Stands for the log index of its last entry.
    index: u64,
    changes: Vec<Command>,
    /// The audit records of those changes, encoded.
    audit_records: Vec<Vec<u8>>,
}

/// What a transaction needs besides its changes, if it applies a configuration file.
#[derive(Default)]
pub struct FileRecords {
    pub bindings: Vec<Binding>,
    pub records: Vec<([u8; 16], AppliedRecord)>,
    /// The revision that the configuration must still have.
    pub revision: Option<u64>,
}

/// The parts of a transaction, while they are being filled.
struct Parts {
    empty: Transaction,
    full: Vec<Transaction>,
    last: Transaction,
    bytes: usize,
}

impl Parts {
    /// The part that takes so many more bytes.
    fn with_room_for(&mut self, bytes: usize) -> &mut Transaction {
        if self.bytes > 0 && self.bytes + bytes > COMMAND_BYTES_MAX {
            self.full.push(std::mem::replace(&mut self.last, self.empty.clone()));
            self.bytes = 0;
        }
        self.bytes += bytes;
        &mut self.last
    }

    fn numbered(mut self) -> Result<Vec<Transaction>> {
        if self.bytes > 0 {
            self.full.push(self.last);
        }
        let parts = u32::try_from(self.full.len()).ok().filter(|it| *it <= TRANSACTION_PARTS_MAX);
        let parts = parts.ok_or_else(|| {
            AdminError::invalid(
                "the changes are too large; apply the configuration in several files",
            )
        })?;
        Ok((0..).zip(self.full).map(|(part, it)| Transaction { part, parts, ..it }).collect())
    }
}

/// A draft as it was.
pub struct Savepoint {
    state: State,
    changes: usize,
    audit_records: usize,
}

impl Draft {
    pub fn state(&self) -> State {
        self.progress().state.clone()
    }

    pub fn savepoint(&self) -> Savepoint {
        let progress = self.progress();
        Savepoint {
            state: progress.state.clone(),
            changes: progress.changes.len(),
            audit_records: progress.audit_records.len(),
        }
    }

    /// Undoes all changes since `earlier`.
    pub fn roll_back(&self, earlier: Savepoint) {
        let mut progress = self.progress();
        progress.state = earlier.state;
        progress.changes.truncate(earlier.changes);
        progress.audit_records.truncate(earlier.audit_records);
    }

    /// Keeps only the state, to save memory. Such a draft must not be committed.
    pub fn forget_changes(&self) {
        let mut progress = self.progress();
        progress.changes.clear();
        progress.audit_records.clear();
    }

    /// What the audit log would say of the changes since `earlier`.
    pub fn events_since(&self, earlier: &Savepoint) -> Vec<Event> {
        let mut events = Vec::new();
        for bytes in self.progress().audit_records.iter().skip(earlier.audit_records) {
            if let Ok(Record::Event(event)) = Record::decode(bytes) {
                events.push(*event);
            }
        }
        events
    }

    /// Its changes and `file` as a transaction, in parts that fit into log entries.
    fn parts(&self, file: FileRecords) -> Result<Vec<Transaction>> {
        let empty = Transaction {
            id: self.transaction,
            base: self.base.transaction_count(),
            part: 0,
            parts: 0,
            changes: Vec::new(),
            bindings: Vec::new(),
            records: Vec::new(),
            revision: file.revision,
        };
        let mut parts = Parts { last: empty.clone(), empty, full: Vec::new(), bytes: 0 };
        let changes = std::mem::take(&mut self.progress().changes);
        for change in changes {
            let change = self.without_draft_version(change);
            parts.with_room_for(entry_size::of(&change)).changes.push(change);
        }
        for binding in file.bindings {
            parts.with_room_for(size_of::<Binding>()).bindings.push(binding);
        }
        for entry in file.records {
            let (_, AppliedRecord { values, versions }) = &entry;
            // Each digest is written with its length.
            let digests = (values.len() + versions.len()) * (size_of::<[u8; 8]>() + 1);
            parts.with_room_for(size_of_val(&entry) + digests).records.push(entry);
        }
        parts.numbered()
    }

    /// A change may depend on the version of a record. One that an earlier change has made exists only here.
    fn without_draft_version(&self, mut command: Command) -> Command {
        if let Command::Change(change) = &mut command
            && let Command::IfUnchanged(guarded) = &*change.command
            && guarded.seen != guarded.seen.anew(&self.base)
        {
            change.command = guarded.command.clone();
        }
        command
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Caller {
    /// The same caller, whose changes go to a new draft of `state`.
    pub fn with_draft(&self, state: State) -> Result<(Self, Arc<Draft>)> {
        let index = *self.cluster.changes().borrow();
        // A repeated request is recognised by the id of its transaction.
        let transaction = self.context.next_change()?;
        let progress = Mutex::new(Progress {
            state: state.clone(),
            index,
            changes: Vec::new(),
            audit_records: Vec::new(),
        });
        let draft = Arc::new(Draft { transaction, base: state, progress });
        let context = self.context.for_draft();
        let mut caller = Self { draft: Some(draft.clone()), context, ..self.clone() };
        // Sign-ins must not get the connections of a directory that is only a draft.
        let directories = Arc::new(self.reach.directories.for_draft());
        Arc::make_mut(&mut caller.parts).reach.directories = directories;
        Ok((caller, draft))
    }

    /// Makes all changes of `work`, or none.
    pub async fn all_or_nothing<'a>(
        &self,
        work: impl Fn(Self) -> BoxFuture<'a, Result<()>> + Send + Sync,
    ) -> Result<()> {
        let mut tries = 1;
        loop {
            let state = self.state().await?;
            if self.context.is_repeated(&state) {
                break;
            }
            let (caller, draft) = self.with_draft(state)?;
            work(caller).await?;
            match self.commit(&draft, FileRecords::default()).await {
                Err(AdminError::Conflict(_)) if tries < TRIES_MAX => tries += 1,
                committed => break committed?,
            }
        }
        self.context.count();
        Ok(())
    }

    /// Makes the checks of a proposal, and applies it to `draft`.
    pub(crate) async fn propose_to_draft(&self, draft: &Draft, command: Command) -> Result<()> {
        let (before, index) = (draft.state(), draft.progress().index);
        let command =
            self.context.sign_for(&before, index, entry_size::fitting(&before, command)?)?;
        let (mut after, entry) = (before.clone(), Entry { time: clock::now(), command });
        done(after.rehearse(draft.transaction, index + 1, &entry))?;
        let audit_records = after.take_records();
        let change = Transition { before, after };
        self.check_owner_remains(&entry.command, &change).await?;
        let mut progress = draft.progress();
        progress.state = change.after;
        progress.index = index + 1;
        progress.changes.push(entry.command);
        progress.audit_records.extend(audit_records.into_iter().map(|record| record.bytes));
        Ok(())
    }

    /// Makes all changes of `draft` in the cluster, or none, and records `file` with them.
    pub async fn commit(&self, draft: &Draft, file: FileRecords) -> Result<()> {
        for part in draft.parts(file)? {
            let command = Command::from(part);
            match done(self.until_known(true, || self.cluster.propose(command.clone())).await?) {
                Err(AdminError::Refused(Refusal::ChangedMeanwhile)) => {
                    let reason = "another change was applied at the same time, so this one was not; \
                                  review the plan, and apply it again";
                    return Err(AdminError::Conflict(reason.to_owned()));
                }
                proposed => proposed?,
            }
        }
        Ok(())
    }
}
