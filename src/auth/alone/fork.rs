//! Applies commands to a deputy's fork, in place of the log.
//!
//! One writer applies all commands that wait, and flushes their journal entries as one group. Only
//! then does it show the new state and answer. So nobody learns of a decision that a crash could undo.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use tokio::sync::{mpsc, oneshot, watch};
use watchword_cluster::{Cluster, ProposeError};
use watchword_core::alone::JournalItem;
use watchword_core::state::State;
use watchword_core::{Applied, Command, Entry};

/// Commands that may wait for the writer.
const QUEUED_MAX: usize = 16_384;
/// Commands in one group.
const GROUP_MAX: usize = 512;

type Answer = oneshot::Sender<Result<Applied, ProposeError>>;

/// The fork, as logins see it.
pub(crate) struct Fork {
    shown: RwLock<State>,
    changes: watch::Receiver<u64>,
    queue: mpsc::Sender<Proposal>,
    obstacle: Mutex<Option<String>>,
}

pub(super) struct Proposal {
    command: Command,
    answer: Answer,
}

/// The only one who changes the fork. When it is dropped, the fork decides nothing more.
pub(super) struct ForkWriter {
    fork: Arc<Fork>,
    state: State,
    /// The number of the last command, in place of a log index.
    index: u64,
    changes: watch::Sender<u64>,
    queue: mpsc::Receiver<Proposal>,
    unanswered: Vec<(Answer, Applied)>,
}

impl Fork {
    pub(crate) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        look(&self.shown.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        let mut changes = self.changes.clone();
        changes.mark_unchanged();
        changes
    }

    /// Why it can decide nothing now.
    pub(crate) fn obstacle(&self) -> Option<String> {
        match self.queue.is_closed() {
            true => Some("the site is no longer in offline mode".to_owned()),
            false => self.lock_obstacle().clone(),
        }
    }

    pub(crate) async fn propose(&self, command: Command) -> Result<Applied, ProposeError> {
        if !command.works_alone() {
            let reason = "the site is in offline mode and cannot make changes".to_owned();
            return Err(ProposeError::Unfit { reason });
        }
        let (answer, applied) = oneshot::channel();
        self.queue.try_send(Proposal { command, answer }).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => ProposeError::Overloaded,
            mpsc::error::TrySendError::Closed(_) => ProposeError::NoLeader,
        })?;
        applied.await.map_err(|_| ProposeError::OutcomeUnknown)?
    }

    fn lock_obstacle(&self) -> MutexGuard<'_, Option<String>> {
        self.obstacle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ForkWriter {
    /// Begins to decide on `state`, which was forked at the log index `index`.
    pub(super) fn new(state: State, index: u64) -> Self {
        let (changes, seen) = watch::channel(index);
        let (sender, queue) = mpsc::channel(QUEUED_MAX);
        let shown = RwLock::new(state.clone());
        let fork =
            Arc::new(Fork { shown, changes: seen, queue: sender, obstacle: Mutex::default() });
        Self { fork, state, index, changes, queue, unanswered: Vec::new() }
    }

    pub(super) fn fork(&self) -> Arc<Fork> {
        self.fork.clone()
    }

    /// Waits for commands. If this is cancelled, none is lost.
    pub(super) async fn next_group(&mut self) -> Vec<Proposal> {
        let mut group = Vec::new();
        self.queue.recv_many(&mut group, GROUP_MAX).await;
        group
    }

    /// Applies `group` by the clock of `replica`. Returns what the journal must have before
    /// [`ForkWriter::publish`].
    pub(super) fn apply(&mut self, group: Vec<Proposal>, replica: &Cluster) -> Vec<JournalItem> {
        let time = replica.offline_time().map_err(|reason| ProposeError::Unfit { reason });
        for Proposal { command, answer } in group {
            match &time {
                Ok(time) => {
                    self.index += 1;
                    let applied = self.state.apply(self.index, &Entry { time: *time, command });
                    self.unanswered.push((answer, applied));
                }
                // The request may have given up.
                Err(error) => drop(answer.send(Err(error.clone()))),
            }
        }
        self.state.take_journal()
    }

    /// Shows and answers what was applied.
    pub(super) fn publish(&mut self) {
        let state = self.state.clone();
        *self.fork.shown.write().unwrap_or_else(PoisonError::into_inner) = state;
        self.changes.send_replace(self.index);
        for (answer, applied) in self.unanswered.drain(..) {
            drop(answer.send(Ok(applied)));
        }
    }

    /// Keeps logins from being examined, or lets them be again.
    pub(super) fn set_obstacle(&self, obstacle: Option<String>) {
        *self.fork.lock_obstacle() = obstacle;
    }
}
