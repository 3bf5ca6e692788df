//! Observes the nodes after each tick.

use std::collections::BTreeSet;
use std::rc::Rc;

use watchword_cluster::{InspectedEntry, MemoryDisk, NodeId, Role};
use watchword_core::State;

use crate::environment::host::Host;

/// A term and a node: a vote, or a leader.
pub(crate) type Ballot = (u64, NodeId);

/// A node as it was after a tick.
pub(crate) struct NodeObservation {
    /// The number of its host.
    pub(crate) host: usize,
    /// Its id.
    pub(crate) node: NodeId,
    /// Whether it is a witness.
    pub(crate) is_witness: bool,
    /// How often it was started.
    pub(crate) start: u64,
    /// Its role.
    pub(crate) role: Role,
    /// Its term and its id: the ballot under which it leads, if it leads.
    pub(crate) ballot: Ballot,
    /// The last entry that it has applied.
    pub(crate) applied: u64,
    /// Whether its applied index has changed since the last tick.
    pub(crate) has_applied: bool,
    /// The votes that have become durable since the last tick.
    pub(crate) votes: Vec<Ballot>,
    /// The sets of voters, as the node knows them. A decision needs a majority of each set.
    pub(crate) configurations: Vec<BTreeSet<NodeId>>,
    /// The index of the last purged entry, and of the last entry.
    pub(crate) bounds: (u64, u64),
    /// The entries of its log from the first one that has changed.
    pub(crate) changed: Option<Vec<InspectedEntry>>,
    /// Its state.
    pub(crate) state: State,
    /// Its disk.
    pub(crate) disk: MemoryDisk,
}

/// Observes the nodes, tick after tick.
pub(crate) struct Observer {
    hosts: Rc<Vec<Rc<Host>>>,
    applied: Vec<(u64, u64)>,
}

impl Observer {
    /// Makes an observer of these hosts.
    pub(crate) fn new(hosts: Rc<Vec<Rc<Host>>>) -> Self {
        let applied = vec![(0, 0); hosts.len()];
        Self { hosts, applied }
    }

    /// Returns every running node.
    pub(crate) fn look(&mut self) -> Vec<NodeObservation> {
        let hosts = self.hosts.clone();
        hosts.iter().filter_map(|host| self.look_at(host)).collect()
    }

    fn look_at(&mut self, host: &Host) -> Option<NodeObservation> {
        let cluster = host.cluster()?;
        let status = cluster.status();
        let disk = host.disk.borrow();
        // The index in the status is openraft's, and lags while the state machine waits for the disk.
        let (applied, state) = (*cluster.changes().borrow(), cluster.state());
        let before = &mut self.applied[host.number];
        let now = (host.starts.get(), applied);
        let has_applied = std::mem::replace(before, now) != now;
        Some(NodeObservation {
            host: host.number,
            node: status.node_id,
            is_witness: host.is_witness(),
            start: host.starts.get(),
            role: status.role,
            ballot: (status.term, status.node_id),
            applied,
            has_applied,
            votes: disk.take_votes(),
            configurations: status.configurations,
            bounds: disk.bounds(),
            changed: disk.take_changed(),
            state,
            disk: disk.clone(),
        })
    }
}
