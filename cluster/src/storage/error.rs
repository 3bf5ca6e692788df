//! Why a store cannot be created or opened, in words for the operator who must rebuild the node.

use std::io;
use std::path::PathBuf;

use crate::raft_types::NodeId;

/// Why a store cannot be created or opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Nothing was created here yet.
    #[error("no store found in {}", .0.display())]
    Missing(PathBuf),
    /// Something was created here already.
    #[error("a store already exists in {}", .0.display())]
    Exists(PathBuf),
    /// Another process, or another part of this one, has it open.
    #[error("the store in {} is in use by another process; stop the node or command that is using it", .0.display())]
    InUse(PathBuf),
    /// It is another node's.
    #[error("the store belongs to node {found}, not to node {expected}")]
    WrongNode {
        /// The owner of the store.
        found: NodeId,
        /// The node that has opened it.
        expected: NodeId,
    },
    /// A member told this node that it was removed.
    #[error(
        "this node was removed from the cluster; empty its data directory to join again; to \
         review its data and the lost changes first, run: watchword serve --read-only"
    )]
    Removed,
    /// The cluster has lost entries that this node has committed.
    #[error(
        "this node stopped because the cluster has lost changes that it committed; rebuild it \
         with `watchword replace`; to review the lost changes first, run: watchword serve \
         --read-only"
    )]
    Diverged,
    /// It should be opened only to be read, but the node still belongs to its cluster.
    #[error(
        "--read-only applies only to a node that was removed from its cluster; start this node \
         without it"
    )]
    NotRemoved,
    /// A member remembers more than the store holds.
    #[error("{0}")]
    Outdated(String),
    /// A record is not what was written.
    #[error(
        "the store is damaged: {record}: {detail}; do not start this node; rebuild the node \
         from the other members with `watchword replace`"
    )]
    Damaged {
        /// The name of the record.
        record: String,
        /// The problem.
        detail: String,
    },
    /// Entries are missing.
    #[error(
        "the log has a gap: expected entry {expected}, found {found}; do not start this node; \
         rebuild the node from the other members with `watchword replace`"
    )]
    Gap {
        /// Index of the first missing entry.
        expected: u64,
        /// The content that is there instead.
        found: String,
    },
    /// The store is older than what this node has promised.
    #[error(
        "the store was rolled back: its {record} is {found}, but {promised} was acknowledged; \
         do not start this node; rebuild the node from the other members with `watchword \
         replace`"
    )]
    RolledBack {
        /// The name of the record.
        record: &'static str,
        /// The content of the store.
        found: String,
        /// The content of the sidecar.
        promised: String,
    },
    /// The file system or the database failed.
    #[error("cannot open the store in {}", dir.display())]
    Io {
        /// The directory of the store.
        dir: PathBuf,
        /// The error.
        source: io::Error,
    },
    /// The replication could not be started on what was read.
    #[error("cannot start Raft: {0}")]
    Raft(String),
    /// The timing contradicts itself.
    #[error("invalid Raft timing: {0}")]
    Timing(String),
}

/// The error for a record that is damaged.
pub(super) fn damaged(record: &str, detail: impl ToString) -> OpenError {
    OpenError::Damaged { record: record.to_owned(), detail: detail.to_string() }
}
