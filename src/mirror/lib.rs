//! `watchword mirror`: keeps a copy of the encrypted backups on a host that the cluster cannot write to.
//!
//! The mirror has no key, and trusts the nodes with nothing: an intruder may control them. Whatever they
//! send, it only adds files and appends to journals (`store.rs`), within a quota, and deletes only by
//! its own clock (`expiry.rs`).
//!
//! It copies from one node at a time, over two connections: one follows the journal (`follow.rs`), and
//! the other copies everything else (`catch_up.rs`), so that a large file delays no change.

mod catch_up;
mod expiry;
mod follow;
mod source;
mod store;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::error::Error;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio::sync::Notify;
use watchword_api::{JournalQuery, Transport};
use watchword_base::error_chain::chain;

pub use source::Source;
pub use store::Store;

/// Pause before the next node is tried. It is short, because changes are not copied meanwhile.
const FAILOVER_PAUSE: Duration = Duration::from_millis(500);

/// Why the mirror cannot start, or cannot copy something.
#[derive(Debug, thiserror::Error)]
pub enum MirrorError {
    /// A file operation on this host has failed.
    #[error("cannot {action} {path}")]
    Access {
        /// The operation.
        action: &'static str,
        /// Its file or directory.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// Two mirrors would append the same bytes twice.
    #[error("another mirror is already using {0}")]
    InUse(PathBuf),
    /// The mirror would delete those files when they are old.
    #[error("{0} contains backups that no mirror has copied; specify an empty directory")]
    NotAMirror(PathBuf),
    /// The copies have reached their quota.
    #[error(
        "the mirror has reached its limit of {megabytes} MB or {files} files; raise --max-gb, or \
         lower --keep-days"
    )]
    Quota {
        /// The limit of their size.
        megabytes: u64,
        /// The limit of their number.
        files: u64,
    },
    /// Other programs on this host need the rest of the disk.
    #[error("only {0} MB of disk space is free")]
    DiskFull(u64),
    /// The node has refused a request, or has not answered.
    #[error("{0}")]
    Call(String),
    /// The node has sent something that a healthy node does not send.
    #[error("the node sent {0}")]
    Unexpected(String),
    /// Another node may have a better journal.
    #[error("the node's backup journal is behind, or backups are off")]
    Behind,
}

type Result<T, E = MirrorError> = std::result::Result<T, E>;

/// A directory, and the nodes from which it is filled.
pub struct Mirror<T> {
    /// The directory.
    pub store: Arc<Store>,
    /// The nodes, in the order in which they are tried. There must be one at least.
    pub sources: Vec<Source<T>>,
    /// How long a copy is kept.
    pub keep: Duration,
}

/// What the two connections to one node share.
struct Session<'a, T> {
    mirror: &'a Mirror<T>,
    source: &'a Source<T>,
    /// Whether the store has all that a restore needs before the current journal.
    has_history: AtomicBool,
    /// Signals that the node has begun another journal, and so may have other new files.
    new_journal: Notify,
}

impl<T: Transport<Error: Error + 'static> + Sync> Mirror<T> {
    /// Copies until the future is dropped. No error ends it: each is logged, and the next node is tried.
    pub async fn run(&self) {
        let mut logged = vec![String::new(); self.sources.len()];
        loop {
            for (source, logged) in self.sources.iter().zip(&mut logged) {
                let session = Session {
                    mirror: self,
                    source,
                    has_history: AtomicBool::new(false),
                    new_journal: Notify::new(),
                };
                let started = tokio::time::Instant::now();
                let Err(error) = session.run().await;
                let error = chain(&error);
                // A node that stays down would otherwise fill the log.
                if *logged != error || started.elapsed() > Duration::from_secs(60) {
                    tracing::warn!(url = source.url, error, "cannot copy the backups; will retry");
                }
                *logged = error;
                tokio::time::sleep(FAILOVER_PAUSE).await;
            }
        }
    }
}

impl<T: Transport<Error: Error + 'static> + Sync> Session<'_, T> {
    async fn run(&self) -> Result<Infallible> {
        // Only a node that answers is asked for its files.
        let end = self.source.journal_end(JournalQuery::default()).await?;
        if end.is_behind && self.has_alternative() {
            // It may still have the last changes of a cluster that has lost its quorum.
            follow::copy_to_end(self, &end).await?;
            return Err(MirrorError::Behind);
        }
        tokio::select! {
            result = follow::run(self, end) => result,
            result = catch_up::run(self) => result,
        }
    }

    fn has_alternative(&self) -> bool {
        self.mirror.sources.len() > 1
    }

    /// Runs `work` on a thread that may block.
    async fn with_store<R: Send + 'static>(
        &self,
        work: impl FnOnce(&Store) -> Result<R> + Send + 'static,
    ) -> Result<R> {
        let store = self.mirror.store.clone();
        let done = tokio::task::spawn_blocking(move || work(&store)).await;
        done.map_err(|error| store::failed("update", self.mirror.store.path())(error.into()))?
    }
}
