//! Adds, removes and replaces nodes, one at a time, as an administrator would.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use tokio::time::sleep;
use watchword_api as api;
use watchword_core::node::NodeId;

use crate::cluster_setup::{ClusterSetup, admit};
use crate::environment::host::Host;

/// How often a step is tried before the next task has its turn.
const TRIES: usize = 40;
const PAUSE: Duration = Duration::from_millis(150);

/// A task.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Task {
    /// Add a new node on this host.
    Add(usize),
    /// Remove the node on this host for ever.
    Remove(usize),
    /// Replace a lost node by a new one on this host, whose disk is empty.
    Replace(usize, NodeId),
}

/// What only the driver of the simulation can do.
#[derive(Clone, Copy, Debug)]
pub(crate) enum HostAction {
    /// Start the host.
    Start(usize),
    /// Cut the power of the host, and start it again.
    Restart(usize),
    /// Stop the host, which no longer has a node.
    Stop(usize),
}

/// The changes of membership that are still to be made.
#[derive(Default)]
pub(crate) struct MembershipWork {
    /// The tasks that are left.
    pub(crate) tasks: RefCell<VecDeque<Task>>,
    /// Whether a task is under way.
    pub(crate) is_busy: Cell<bool>,
    /// What the driver of the simulation must do next.
    pub(crate) host_actions: RefCell<Vec<HostAction>>,
    /// How many nodes were added and removed.
    pub(crate) done: Cell<(u64, u64)>,
}

impl MembershipWork {
    /// Whether no task is left.
    pub(crate) fn is_clear(&self) -> bool {
        self.tasks.borrow().is_empty() && !self.is_busy.get()
    }
}

/// Does one task after the other.
pub(crate) async fn work(
    membership_work: &MembershipWork,
    setup: &ClusterSetup,
    hosts: &[Rc<Host>],
    seed: u64,
) -> turmoil::Result {
    let mut random = fastrand::Rng::with_seed(seed);
    loop {
        let task = membership_work.tasks.borrow_mut().pop_front();
        let Some(task) = task else {
            sleep(PAUSE).await;
            continue;
        };
        membership_work.is_busy.set(true);
        let left = match task {
            Task::Add(host) => !add(membership_work, setup, hosts, host).await?,
            Task::Remove(host) => match hosts[host].node() {
                Some(node) if remove(membership_work, hosts, node).await => {
                    // Nobody shuts the machine down at once: until then the removed node still
                    // runs, but may not answer.
                    sleep(Duration::from_millis(random.u64(0..2_000))).await;
                    membership_work.host_actions.borrow_mut().push(HostAction::Stop(host));
                    false
                }
                // The node stays: it runs.
                _ => false,
            },
            Task::Replace(host, old) => {
                // A node that is lost for good still counts for the quorum until it is removed.
                let is_out = remove(membership_work, hosts, old).await;
                if is_out {
                    membership_work.tasks.borrow_mut().push_back(Task::Add(host));
                }
                !is_out
            }
        };
        if left {
            membership_work.tasks.borrow_mut().push_back(task);
        }
        membership_work.is_busy.set(false);
    }
}

/// Adds a node; returns whether that has succeeded.
async fn add(
    membership_work: &MembershipWork,
    setup: &ClusterSetup,
    hosts: &[Rc<Host>],
    number: usize,
) -> turmoil::Result<bool> {
    let host = &hosts[number];
    for attempt in 0..TRIES {
        let at = running(hosts, attempt).filter(|at| at.number != number);
        if let Some(at) = at
            && let Some(node) = admit(at, host, host.starts.get()).await?
        {
            setup.appoint(host, node)?;
            membership_work.host_actions.borrow_mut().push(HostAction::Start(number));
            let (added, removed) = membership_work.done.get();
            membership_work.done.set((added + 1, removed));
            return Ok(true);
        }
        sleep(PAUSE).await;
    }
    Ok(false)
}

/// Removes a node; returns whether that has succeeded and the node counts for no quorum any more.
async fn remove(membership_work: &MembershipWork, hosts: &[Rc<Host>], node: NodeId) -> bool {
    for attempt in 0..TRIES {
        let at = running(hosts, attempt).filter(|at| at.node() != Some(node));
        if let Some(at) = at {
            // Try again also after an attempt whose outcome is unknown.
            let removed = at
                .run(async move |handles| handles.admin.call(api::RemoveMember { id: node }).await)
                .await;
            if matches!(removed, Some(Ok(removed)) if removed.left) {
                let (added, removed) = membership_work.done.get();
                membership_work.done.set((added, removed + 1));
                return true;
            }
        }
        sleep(PAUSE).await;
    }
    false
}

/// Returns one of the hosts with a running node.
fn running(hosts: &[Rc<Host>], attempt: usize) -> Option<&Rc<Host>> {
    let running: Vec<_> = hosts.iter().filter(|host| host.running.borrow().is_some()).collect();
    running.get(attempt % running.len().max(1)).copied()
}
