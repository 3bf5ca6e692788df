//! Keeps Raft's heartbeats and elections apart from the node's other work.
//!
//! A runtime polls its tasks in turn, so thousands of busy connections delay each step of a heartbeat. And
//! while an entry is applied, every task that reads the state blocks its thread. So Raft, the peer
//! connections and the health poll get a runtime of their own. **Its tasks must not take the state's
//! lock:** they read [`ClusterFacts`](crate::state_machine::ClusterFacts), or move to the main runtime.
//!
//! A witness, a test or a simulation has only one runtime, and nothing here changes anything for it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::Either;
use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tokio::runtime::{EnterGuard, Handle};
use tokio::task::{JoinError, JoinHandle};
use tokio_util::task::AbortOnDropHandle;

use crate::raft_types::{Instant, TypeConfig};

/// How often the main runtime shows that it runs, and the silence after which it counts as stalled.
const PULSE: Duration = Duration::from_secs(1);
const STALLED: Duration = Duration::from_secs(10);

/// The runtimes of a node. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Runtimes(Option<Arc<Separate>>);

struct Separate {
    raft: Handle,
    main: Handle,
    /// When the main runtime last ran a timer.
    pulse: Mutex<Instant>,
}

impl Runtimes {
    /// The caller's runtime is the main one. Without `raft`, it also runs Raft.
    pub(crate) fn new(raft: Option<Handle>) -> Self {
        let Some(raft) = raft else { return Self::default() };
        let pulse = Mutex::new(TypeConfig::now());
        let runtimes = Arc::new(Separate { raft, main: Handle::current(), pulse });
        let watched = Arc::downgrade(&runtimes);
        drop(TypeConfig::spawn(async move {
            loop {
                TypeConfig::sleep(PULSE).await;
                let Some(runtimes) = watched.upgrade() else { return };
                *runtimes.pulse.lock().unwrap_or_else(PoisonError::into_inner) = TypeConfig::now();
            }
        }));
        Self(Some(runtimes))
    }

    /// Whether Raft has a runtime of its own.
    pub(crate) fn are_separate(&self) -> bool {
        self.0.is_some()
    }

    /// Whether the main runtime has run nothing for so long that the node must not lead.
    pub(crate) fn is_main_stalled(&self) -> bool {
        self.0.as_ref().is_some_and(|runtimes| {
            runtimes.pulse.lock().unwrap_or_else(PoisonError::into_inner).elapsed() >= STALLED
        })
    }

    /// Makes the calling thread spawn its tasks on Raft's runtime, until the guard is dropped.
    pub(crate) fn enter_raft(&self) -> Option<EnterGuard<'_>> {
        self.0.as_ref().map(|runtimes| runtimes.raft.enter())
    }

    /// Starts `task` on Raft's runtime.
    pub(crate) fn spawn_on_raft<F>(&self, task: F) -> JoinHandle<F::Output>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        let _entered = self.enter_raft();
        TypeConfig::spawn(task)
    }

    /// Runs `work` on Raft's runtime, and fails if it panics. Dropping the result cancels the work.
    pub(crate) fn on_raft<F>(
        &self,
        work: F,
    ) -> impl Future<Output = Result<F::Output, JoinError>> + use<F>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        run_on(self.0.as_ref().map(|runtimes| &runtimes.raft), work)
    }

    /// The same on the main runtime.
    pub(crate) fn on_main<F>(
        &self,
        work: F,
    ) -> impl Future<Output = Result<F::Output, JoinError>> + use<F>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        run_on(self.0.as_ref().map(|runtimes| &runtimes.main), work)
    }
}

fn run_on<F>(
    runtime: Option<&Handle>,
    work: F,
) -> impl Future<Output = Result<F::Output, JoinError>> + use<F>
where
    F: Future<Output: Send + 'static> + Send + 'static,
{
    match runtime {
        Some(runtime) => Either::Left(AbortOnDropHandle::new(runtime.spawn(work))),
        None => Either::Right(async { Ok(work.await) }),
    }
}
