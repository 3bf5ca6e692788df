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

mod alert;
mod batch;
mod describe;
mod feed;
mod fetch;
mod group_tally;
pub(crate) mod handler;
mod invitation;
mod leader;
pub mod metrics;
mod namesake;
mod outdated_session;
mod pace;
mod phone;
mod preview;
mod reader;
mod run;
mod schedule;
mod target;

use std::sync::Arc;

pub(crate) use alert::alerts_of_sources;
pub use alert::restore_alerts;
pub(crate) use batch::ToCome;
pub(crate) use describe::describe;
pub use reader::{PeopleReader, PeopleStream};
use watchword_core::node::NodeId;
use watchword_delivery::Deliveries;

use crate::AdminError;
use crate::replica::Replica;

/// Reads the sources, and changes their users.
#[derive(Clone)]
pub(crate) struct Synchroniser {
    replica: Replica,
    /// Reads the people of directories.
    pub(crate) people_reader: Arc<dyn PeopleReader>,
    /// They carry the invitations.
    deliveries: Arc<Deliveries>,
}

impl Synchroniser {
    pub(crate) fn new(
        replica: Replica,
        people_reader: Arc<dyn PeopleReader>,
        deliveries: Arc<Deliveries>,
    ) -> Self {
        Self { replica, people_reader, deliveries }
    }

    /// The node for which it acts.
    pub(crate) fn node(&self) -> NodeId {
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
