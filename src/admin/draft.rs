//! Tries operations on a private copy of the state, so that a series of them can be checked as a whole, and
//! then made in one transaction.
//!
//! Handlers do not know of this: for them, the draft is the state, and it takes their proposals. So only
//! an operation whose every effect is a proposal may be tried.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use watchword_base::clock;
use watchword_core::command::{Binding, Transaction};
use watchword_core::id::RequestId;
use watchword_core::limits::TRANSACTION_PARTS_MAX;
use watchword_core::state::State;
use watchword_core::{Command, Entry, Refusal};

use crate::access::owner::Transition;
use crate::entry_size::{self, COMMAND_BYTES_MAX};
use crate::read_modify_write::TRIES_MAX;
use crate::{Admin, AdminError, done};

/// The copy. One request works on it, one operation at a time.
pub(crate) struct Draft {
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
}

/// A draft as it was.
pub(crate) struct Savepoint {
    state: State,
    changes: usize,
}

impl Draft {
    pub(crate) fn state(&self) -> State {
        self.progress().state.clone()
    }

    pub(crate) fn savepoint(&self) -> Savepoint {
        let progress = self.progress();
        Savepoint { state: progress.state.clone(), changes: progress.changes.len() }
    }

    /// Undoes all changes since `earlier`.
    pub(crate) fn roll_back(&self, earlier: Savepoint) {
        let mut progress = self.progress();
        progress.state = earlier.state;
        progress.changes.truncate(earlier.changes);
    }

    /// Its changes and `bindings` as a transaction, in parts that fit into log entries.
    fn parts(&self, bindings: &[Binding]) -> Result<Vec<Transaction>, AdminError> {
        let mut contents: Vec<(Vec<Command>, Vec<Binding>)> = Vec::new();
        let mut room = 0;
        let changes = std::mem::take(&mut self.progress().changes).into_iter().map(|change| {
            let change = self.without_draft_version(change);
            (entry_size::of(&change), Some(change), None)
        });
        let bindings = bindings.iter().map(|binding| (size_of::<Binding>(), None, Some(*binding)));
        for (bytes, change, binding) in changes.chain(bindings) {
            if bytes > room {
                contents.push(Default::default());
                room = COMMAND_BYTES_MAX;
            }
            room = room.saturating_sub(bytes);
            if let Some((changes, bindings)) = contents.last_mut() {
                changes.extend(change);
                bindings.extend(binding);
            }
        }
        let parts = u32::try_from(contents.len()).ok().filter(|it| *it <= TRANSACTION_PARTS_MAX);
        let parts = parts.ok_or_else(|| {
            AdminError::invalid(
                "the changes are too large; apply the configuration in several files",
            )
        })?;
        let id = self.transaction;
        let base = self.base.transaction_count();
        let part =
            |(part, (changes, bindings))| Transaction { id, base, part, parts, changes, bindings };
        Ok((0..).zip(contents).map(part).collect())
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

impl Admin {
    /// The same caller, whose changes go to a new draft of `state`.
    pub(crate) fn with_draft(&self, state: State) -> Result<(Self, Arc<Draft>), AdminError> {
        let index = *self.cluster.changes().borrow();
        // A repeated request is recognised by the id of its transaction.
        let transaction = self.context.next_change()?;
        let progress = Mutex::new(Progress { state: state.clone(), index, changes: Vec::new() });
        let draft = Arc::new(Draft { transaction, base: state, progress });
        let context = self.context.for_draft();
        let mut admin = Self { draft: Some(draft.clone()), context, ..self.clone() };
        // Sign-ins must not get the connections of a directory that is only a draft.
        let directories = Arc::new(self.reach.directories.for_draft());
        Arc::make_mut(&mut admin.parts).reach.directories = directories;
        Ok((admin, draft))
    }

    /// Makes all changes of `work`, or none. Before the feature level has transactions, it tries
    /// them all first.
    pub(crate) async fn all_or_nothing<'a>(
        &self,
        work: impl Fn(Self) -> BoxFuture<'a, Result<(), AdminError>> + Send + Sync,
    ) -> Result<(), AdminError> {
        let mut tries = 1;
        loop {
            let state = self.state().await?;
            let has_transactions = state.rules().has_transactions;
            if has_transactions && self.context.is_repeated(&state) {
                break;
            }
            let (admin, draft) = self.with_draft(state)?;
            work(admin).await?;
            if !has_transactions {
                return work(self.clone()).await;
            }
            match self.commit(&draft, &[]).await {
                Err(AdminError::Conflict(_)) if tries < TRIES_MAX => tries += 1,
                committed => break committed?,
            }
        }
        self.context.count();
        Ok(())
    }

    /// Makes the checks of a proposal, and applies it to `draft`.
    pub(crate) async fn propose_to_draft(
        &self,
        draft: &Draft,
        command: Command,
    ) -> Result<(), AdminError> {
        let (before, index) = (draft.state(), draft.progress().index);
        let command =
            self.context.sign_for(&before, index, entry_size::fitting(&before, command)?)?;
        let (mut after, entry) = (before.clone(), Entry { time: clock::now(), command });
        done(after.rehearse(draft.transaction, index + 1, &entry))?;
        drop(after.take_records());
        let change = Transition { before, after };
        self.check_owner_remains(&entry.command, &change).await?;
        let mut progress = draft.progress();
        progress.state = change.after;
        progress.index = index + 1;
        progress.changes.push(entry.command);
        Ok(())
    }

    /// Makes all changes of `draft` in the cluster, or none, and records `bindings` with them.
    pub(crate) async fn commit(
        &self,
        draft: &Draft,
        bindings: &[Binding],
    ) -> Result<(), AdminError> {
        for part in draft.parts(bindings)? {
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
