//! The Raft log and its snapshots: how they are laid out, written and made durable.

pub(crate) mod backlog;
pub(crate) mod block;
pub(crate) mod catch_panic;
pub(crate) mod checksum;
pub(crate) mod dump;
pub(crate) mod encoded_command;
pub(crate) mod group_commit;
pub(crate) mod medium;
pub(crate) mod memory_disk;
pub(crate) mod payload;
pub(crate) mod raft_log;
pub(crate) mod sidecar;
pub(crate) mod snapshot;
pub(crate) mod snapshot_schedule;
pub(crate) mod tail;
pub(crate) mod write_hook;
