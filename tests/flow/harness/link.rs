//! The links between the nodes, and what a test does at a node that has none.

use std::sync::Arc;

use watchword_auth::{DeputyStatus, MemoryJournal};
use watchword_core::node::NodeId;
use watchword_core::{Applied, Command, Entry, State};
use watchword_keys::Keyring;
use watchword_sim::environment::host::Handles;

use super::scene::Scene;

impl Scene {
    /// Loses all messages between this node and the others. Clients still reach it, and
    /// [`settle`](Self::settle) no longer waits for it.
    pub(crate) fn cut_off(&self) {
        self.break_links(|own, other| turmoil::partition(own, other));
    }

    /// The same, but only for the messages that this node sends.
    pub(crate) fn cut_outwards(&self) {
        self.break_links(|own, other| turmoil::partition_oneway(own, other));
    }

    /// The same, but only for the messages to this node.
    pub(crate) fn cut_inwards(&self) {
        self.break_links(|own, other| turmoil::partition_oneway(other, own));
    }

    /// The same, but the messages are not lost: they arrive when the node reconnects.
    pub(crate) fn hold_messages(&self) {
        self.break_links(|own, other| turmoil::hold(own, other));
    }

    fn break_links(&self, break_link: impl Fn(&str, &str)) {
        self.world.cut_off.borrow_mut().insert(self.at);
        for other in self.world.hosts.iter().filter(|other| other.number != self.at) {
            break_link(&self.host().name, &other.name);
        }
    }

    /// Repairs the links to all nodes that are not cut off themselves.
    pub(crate) fn reconnect(&self) {
        let mut cut_off = self.world.cut_off.borrow_mut();
        for other in self.world.hosts.iter().filter(|other| !cut_off.contains(&other.number)) {
            if other.number != self.at {
                turmoil::repair(self.host().name.as_str(), other.name.as_str());
                turmoil::release(self.host().name.as_str(), other.name.as_str());
            }
        }
        cut_off.remove(&self.at);
    }

    /// Loses all messages between this node and one other.
    pub(crate) fn cut_link_to(&self, other: &Self) {
        turmoil::partition(self.host().name.as_str(), other.host().name.as_str());
    }

    /// Repairs the link to a node of the same site, although both are cut off.
    pub(crate) fn keep_link_to(&self, neighbour: &Self) {
        turmoil::repair(self.host().name.as_str(), neighbour.host().name.as_str());
    }

    /// The id of this node.
    pub(crate) fn node_id(&self) -> NodeId {
        self.host().node().expect("a node belongs here")
    }

    /// Looks at this node's replica, however old it is.
    pub(crate) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.handles().cluster.look(look)
    }

    /// What this node does as a deputy.
    pub(crate) fn deputy_status(&self) -> DeputyStatus {
        self.handles().logins.deputy.deputy_status()
    }

    /// The disk of this node's journal.
    pub(crate) fn journal(&self) -> Arc<MemoryJournal> {
        self.host().journal.clone()
    }

    /// What this node's log has got since the last call. Bytes that are no text are replaced.
    pub(crate) fn news_of_log(&self) -> String {
        let entries = self.host().disk.borrow().take_changed().unwrap_or_default();
        let bytes: Vec<u8> = entries.into_iter().flat_map(|entry| entry.content).collect();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// The commands that this node's log has got since the last call, with their indexes.
    pub(crate) fn take_entries(&self) -> Vec<(u64, Entry)> {
        let entries = self.host().disk.borrow().take_changed().unwrap_or_default();
        let commands = entries.into_iter().filter(|entry| entry.is_command);
        commands.map(|it| (it.index, Entry::decode(&it.content).expect("an entry"))).collect()
    }

    /// This node's data keys.
    pub(crate) fn keys(&self) -> Arc<Keyring> {
        self.handles().keys
    }

    /// Proposes a command that must be carried out.
    pub(crate) async fn carry_out(&self, command: impl Into<Command>) {
        self.propose(command).await;
        self.settle().await;
    }

    /// The same, but does not wait for the other nodes.
    pub(crate) async fn propose(&self, command: impl Into<Command>) {
        let command = command.into();
        let proposed = self.host().run(async move |node| node.cluster.propose(command).await);
        assert_eq!(proposed.await.expect("the node runs").expect("it is applied"), Applied::Done);
    }

    pub(super) fn handles(&self) -> Handles {
        self.host().running.borrow().clone().expect("the node runs")
    }
}
