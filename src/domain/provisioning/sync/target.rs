//! Where a run makes its changes.

use std::sync::{Mutex, PoisonError};

use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Replica, Result};
use watchword_base::clock;
use watchword_cluster::off_thread;
use watchword_core::{Applied, Command, Entry, State};

/// The cluster for a real run, or a copy of its state for a preview.
pub(super) enum Target<'a> {
    Cluster(&'a Replica),
    Copy(Box<Mutex<State>>),
}

impl Target<'_> {
    pub(super) fn copy(state: State) -> Self {
        Self::Copy(Box::new(Mutex::new(state)))
    }

    pub(super) fn state(&self) -> State {
        match self {
            Self::Cluster(replica) => replica.cluster.state(),
            Self::Copy(state) => state.lock().unwrap_or_else(PoisonError::into_inner).clone(),
        }
    }

    /// Applies a command that changes nothing more if it is applied twice.
    pub(super) async fn apply(&self, command: Command) -> Result<Applied> {
        let shared = match self {
            Self::Cluster(replica) => {
                return replica
                    .until_known(true, || replica.cluster.propose(command.clone()))
                    .await;
            }
            Self::Copy(shared) => shared,
        };
        let mut state = self.state();
        let applied = off_thread(move || {
            let applied = state.apply(u64::MAX, &Entry { time: clock::now(), command });
            drop(state.take_records());
            (state, applied)
        });
        let (state, applied) = applied.await.map_err(|_| AdminError::UnexpectedResult)?;
        *shared.lock().unwrap_or_else(PoisonError::into_inner) = state;
        Ok(applied)
    }

    /// The same for a command without a result.
    pub(super) async fn change(&self, command: impl Into<Command>) -> Result<()> {
        done(self.apply(command.into()).await?)
    }
}
