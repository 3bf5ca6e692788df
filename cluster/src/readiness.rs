//! Whether this node can have decisions committed, and why not.
//!
//! This is the only check. Health checks, status, alerts and the choice of a leader all read its
//! result from [`Status`].

use std::sync::atomic::Ordering;

use crate::Cluster;
use crate::status::{Role, Status};
use crate::transfer::progress::{DataKind, DataTransfer};

/// Why a node is not ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotReady {
    /// For code.
    pub cause: NotReadyCause,
    /// For people, with the next step if there is one.
    pub reason: String,
}

/// What keeps a node from being ready. Each cause has an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotReadyCause {
    /// Its store has failed, it was removed, or it has shut down.
    Stopped,
    /// An administrator has taken it out of service.
    Drained,
    /// It has joined, but no member has connected to it.
    Joining,
    /// Its state is too old.
    CatchingUp,
    /// Its state differs from that of the majority.
    Inconsistent,
    /// Another process runs as this node.
    Duplicate,
    /// Its clock is not confirmed by the other nodes, or by the log.
    Clock,
    /// It is in contact with neither a leader nor a quorum.
    NoQuorum,
    /// It hears the leader, but cannot connect to it.
    LeaderUnreachable,
    /// A witness leads, which decides nothing.
    WitnessLeads,
}

impl NotReadyCause {
    fn because(self, reason: impl Into<String>) -> NotReady {
        NotReady { cause: self, reason: reason.into() }
    }
}

impl Cluster {
    /// Returns the first reason why a node with this `status` can commit nothing.
    pub(crate) fn not_ready(&self, status: &Status) -> Option<NotReady> {
        use NotReadyCause::{CatchingUp, Drained, Joining, Stopped, WitnessLeads};
        if let Some(fault) = &status.fault {
            return Some(Stopped.because(fault));
        }
        if status.role == Role::Stopped {
            return Some(Stopped.because("replication has stopped"));
        }
        if status.drained {
            return Some(Drained.because("out of service (drained)"));
        }
        if status.voters.is_empty() {
            return Some(match awaited(status) {
                Some(_) => CatchingUp.because(with_progress(status, "the node is catching up")),
                None => Joining.because(
                    "no cluster node has connected to this node yet; run `watchword members` on \
                     another node for details",
                ),
            });
        }
        if let Some(reason) = &status.unfit {
            return Some(self.unfit_because(status, reason));
        }
        let Some(leader) = status.leader else { return Some(self.no_quorum(status, "no leader")) };
        if status.witnesses.contains(&leader) {
            let reason = "the witness is acting as leader until a full node catches up";
            return Some(WitnessLeads.because(with_progress(status, reason)));
        }
        if !status.in_contact {
            let reason = if leader == status.node_id {
                "the other voters are not responding"
            } else {
                "the leader is not responding"
            };
            return Some(self.no_quorum(status, reason));
        }
        if let Some(reason) = &status.lagging {
            return Some(CatchingUp.because(with_progress(status, reason)));
        }
        // This node may hear a leader that it cannot reach, as when the recorded address is wrong.
        (!status.up.contains(&leader)).then(|| {
            let voter = status.voters.iter().find(|voter| voter.id == leader);
            let address = voter.map_or("its address", |voter| &*voter.address);
            let reason = format!("the leader (node {leader}) is unreachable at {address}");
            NotReadyCause::LeaderUnreachable.because(reason)
        })
    }

    /// Finds the cause of the `reason` that [`Cluster::unfit`] gives.
    fn unfit_because(&self, status: &Status, reason: &str) -> NotReady {
        let poll = &self.inner.survey;
        if poll.is_alone_at().is_some() {
            NotReadyCause::Inconsistent.because(reason)
        } else if poll.has_duplicate.load(Ordering::Relaxed) {
            NotReadyCause::Duplicate.because(reason)
        } else if poll.has_heard_quorum() || poll.time.has_agreed_time() {
            NotReadyCause::Clock.because(reason)
        } else {
            // Nobody has confirmed the time, but only because nobody has answered.
            self.no_quorum(status, "waiting for a quorum since the node started")
        }
    }

    /// Adds to `reason` why connections fail: to a voter that is down, and from another member.
    fn no_quorum(&self, status: &Status, reason: &str) -> NotReady {
        let down = status.voters.iter().filter(|voter| !status.up.contains(&voter.id));
        let outbound = down.filter_map(|voter| {
            let error = self.inner.network.connection_error(voter.id)?;
            Some(format!("cannot connect to node {} at {error}", voter.id))
        });
        let inbound = (status.unreached.iter())
            .map(|(by, error)| format!("node {by} cannot reach this node at {error}"));
        let parts: Vec<_> =
            [reason.to_owned()].into_iter().chain(inbound).chain(outbound).collect();
        NotReadyCause::NoQuorum.because(parts.join("; "))
    }
}

/// The transfer that this node must wait for. It works without the archive.
fn awaited(status: &Status) -> Option<&DataTransfer> {
    let mut transfers = status.transfers.iter();
    transfers.find(|one| one.to == status.node_id && one.kind != DataKind::Archive)
}

/// Adds to `reason` how far that transfer is. So other members show it too.
fn with_progress(status: &Status, reason: &str) -> String {
    awaited(status).map_or_else(|| reason.to_owned(), |transfer| format!("{reason}; {transfer}"))
}
