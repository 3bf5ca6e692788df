//! The cluster under test, as a nemesis sees it.
//!
//! Hosts have the same numbers as in the laboratory, from 0, and each runs at most one node. The
//! implementation of this trait manages the processes; a nemesis signals them only by the id that
//! it gets here.

use std::path::PathBuf;

use anyhow::Result;

use crate::site::Site;

/// What an administrator can ask the cluster, and do to it.
pub trait System: Sync {
    /// Returns the leader, if there is one.
    fn leader(&self) -> Option<usize>;

    /// Returns the hosts whose nodes vote, according to the cluster.
    ///
    /// # Errors
    /// When no node answers.
    fn members(&self) -> Result<Vec<usize>>;

    /// Returns the sites. Empty if the cluster has none.
    fn sites(&self) -> &[Site];

    /// Returns how often the witness on `host` has won an election.
    ///
    /// # Errors
    /// When its logs cannot be read.
    fn times_led_as_witness(&self, host: usize) -> Result<u64>;

    /// Whether the node decides logins alone, as a deputy. `None` if it does not answer.
    fn is_alone(&self, host: usize) -> Option<bool>;

    /// Returns the process id of the node on `host`, if it runs.
    fn pid(&self, host: usize) -> Option<u32>;

    /// Whether the node has ended by itself, or its store has failed; then this kills it. Only a
    /// fault that explains such an end calls this: otherwise the end is a defect.
    ///
    /// # Errors
    /// When it cannot be killed.
    fn take_end(&self, host: usize) -> Result<bool>;

    /// Whether the node can commit.
    fn is_ready(&self, host: usize) -> bool;

    /// Returns the index of the last entry that the node has applied, if it answers.
    fn applied(&self, host: usize) -> Option<u64>;

    /// Returns the index of the last entry in the node's log, if it answers.
    fn last_log(&self, host: usize) -> Option<u64>;

    /// Returns by how many seconds the node's clock is wrong, as the cluster itself measures it.
    /// Positive means ahead.
    fn clock_offset(&self, host: usize) -> Option<f64>;

    /// Returns the node's message about its clock, if it decides nothing because of its clock.
    fn clock_problem(&self, host: usize) -> Option<String>;

    /// Returns how many entries a node must miss before it needs a snapshot to catch up.
    fn snapshot_lag(&self) -> u64;

    /// Returns the directory with the node's store, on its host's disk.
    ///
    /// # Errors
    /// When there is no such host.
    fn store(&self, host: usize) -> Result<PathBuf>;

    /// Kills the node's process (SIGKILL) and reaps it. Does nothing if none runs.
    ///
    /// # Errors
    /// When it does not end.
    fn kill(&self, host: usize) -> Result<()>;

    /// Starts the node, and waits until its socket answers, not until it is ready. If it runs
    /// already, this only ends a drain.
    ///
    /// # Errors
    /// When it ends by itself, with its last message.
    fn start(&self, host: usize) -> Result<()>;

    /// Stops the node in an orderly way (SIGTERM), and waits for its end. Does nothing if none
    /// runs.
    ///
    /// # Errors
    /// When it does not end.
    fn stop(&self, host: usize) -> Result<()>;

    /// Starts a node with a damaged store, and expects it to refuse. Returns its message, or `None`
    /// if it serves.
    ///
    /// # Errors
    /// When it neither ends nor serves.
    fn start_refused(&self, host: usize) -> Result<Option<String>>;

    /// Drains the node, so that it can be stopped without an interruption for clients.
    ///
    /// # Errors
    /// When the node refuses.
    fn drain(&self, host: usize) -> Result<()>;

    /// Makes the node on `host` the leader, and waits until it is.
    ///
    /// # Errors
    /// When it does not.
    fn transfer(&self, host: usize) -> Result<()>;

    /// Removes the member on `host` and stops its process. A majority of the others must be ready.
    ///
    /// # Errors
    /// When the cluster refuses.
    fn remove(&self, host: usize) -> Result<()>;

    /// Has a new node join from a host whose node was removed, with an empty directory, and waits
    /// until it votes.
    ///
    /// # Errors
    /// When the cluster refuses, or the node is not made a voter.
    fn add(&self, host: usize) -> Result<()>;

    /// Replaces the node on a host whose data is lost: kills it, wipes its directory, has the
    /// cluster replace it, lets the new node join, and waits until it votes.
    ///
    /// # Errors
    /// When the cluster refuses, or the node is not made a voter.
    fn replace(&self, host: usize) -> Result<()>;
}
