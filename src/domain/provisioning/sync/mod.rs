//! Keeps users in step with their sources; see [`watchword_core::sync`] for the rules.
//!
//! ```text
//! directory ── reader ──┐
//!                       ├─ feed ── describe ── compare with the state ── batch ── apply to the cluster,
//! SCIM's stored users ──┘                                                         or to a copy: preview
//! ```
//!
//! Only the leader makes runs, sends invitations and deletes leavers (`leader`). Any node makes a
//! preview, fetches somebody who signs in, and applies what a SCIM client sends. Nothing here is
//! safe merely because only one node does it: `apply` refuses what comes late or twice.

pub mod alert;
pub(crate) mod batch;
pub(crate) mod describe;
mod feed;
mod fetch;
mod group_tally;
pub mod handler;
pub mod invitation;
pub mod leader;
pub mod metrics;
mod namesake;
mod outdated_session;
mod pace;
mod phone;
mod preview;
pub mod reader;
mod run;
mod schedule;
mod target;

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Replica};
use watchword_core::node::NodeId;

use self::reader::PeopleReader;

/// Reads the sources, and changes their users.
#[derive(Clone)]
pub struct Synchroniser {
    replica: Replica,
    /// Reads the people of directories.
    people_reader: Arc<dyn PeopleReader>,
}

impl Synchroniser {
    pub fn new(replica: Replica, people_reader: Arc<dyn PeopleReader>) -> Self {
        Self { replica, people_reader }
    }

    /// The node for which it acts.
    pub fn node(&self) -> NodeId {
        self.replica.node()
    }
}

/// Why a run or a preview has not reached its end.
#[derive(Debug, thiserror::Error)]
enum SyncError {
    /// The directory was not read completely.
    #[error(transparent)]
    Read(#[from] watchword_directory::ReadError),
    /// This node cannot read or change the state.
    #[error(transparent)]
    Admin(#[from] AdminError),
    /// The read has stopped without saying that it is complete.
    #[error("the directory search did not complete")]
    Unfinished,
    /// A defect of this program.
    #[error("internal error while comparing users")]
    Thread(#[from] std::io::Error),
}
