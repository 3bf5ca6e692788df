//! What happens to the healed cluster between a request and its repetition.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, bail};
use fastrand::Rng;
use tokio::time::sleep;
use watchword_api as api;
use watchword_cluster::Cluster;
use watchword_core::command::Checkpoint;

use super::request::RENAMED_GUEST;
use super::{PAUSE, Shop};
use crate::archive_check;
use crate::environment::host::{Handles, Host};
use crate::fault::membership_changes::HostAction;

/// How many of a hundred seeds have each interlude.
const PERCENT: u8 = 25;
/// How far the clocks jump at once. A node distrusts a jump of more than a day.
const LEAP_MAX: Duration = Duration::from_secs(23 * 60 * 60);
/// How often the program looks whether the nodes are ready, before it fails.
const LOOKS_MAX: usize = 600;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Interlude {
    /// Two minutes pass: longer than a decision is repeated over RADIUS.
    Minutes,
    /// The data key is replaced, and the nodes start again without the earlier one.
    Rekey,
    /// A person whom some answers show is erased.
    Erasure,
    /// All nodes are lost, and one is restored from a backup.
    Restore,
    /// Two days pass.
    Days,
}

impl Interlude {
    /// Some of them, in any order. After days each request is a new one, so they come last.
    pub(super) fn draw(random: &mut Rng) -> Vec<Self> {
        let mut all = vec![Self::Minutes, Self::Rekey, Self::Erasure, Self::Restore];
        random.shuffle(&mut all);
        all.push(Self::Days);
        all.retain(|_| random.u8(0..100) < PERCENT);
        all
    }
}

impl Shop {
    pub(super) async fn play(&self, interlude: Interlude) -> anyhow::Result<()> {
        match interlude {
            Interlude::Minutes => self.pass(Duration::from_secs(120)).await,
            Interlude::Days => {
                self.pass(LEAP_MAX).await?;
                self.pass(LEAP_MAX).await
            }
            Interlude::Rekey => self.rekey().await,
            Interlude::Erasure => self.erase().await,
            Interlude::Restore => self.restore().await,
        }
    }

    /// Checks the archive of each node, when all have caught up.
    pub(super) async fn check_archives(&self) -> anyhow::Result<()> {
        self.settle().await?;
        self.clusters().iter().try_for_each(archive_check::check)
    }

    async fn pass(&self, time: Duration) -> anyhow::Result<()> {
        self.leap.set(time);
        sleep(PAUSE).await;
        // An entry with the new time, from which the nodes judge the next jump.
        let stamp =
            |node: Handles| async move { Ok(node.cluster.propose(Checkpoint.into()).await?) };
        self.at_any_node(stamp).await?;
        self.settle().await
    }

    async fn rekey(&self) -> anyhow::Result<()> {
        let host = self.any_host().context("a node runs")?;
        host.run(Handles::rekey).await.context("the node runs")??;
        for host in self.running() {
            host.run(Handles::retire_keys).await.context("the node runs")??;
        }
        self.order(self.running(), HostAction::Restart).await;
        self.settle().await
    }

    async fn erase(&self) -> anyhow::Result<()> {
        let erase = |node: Handles| async move {
            let (user, query) = (RENAMED_GUEST.to_owned(), api::Deletion { erase: true });
            node.admin.call(api::DeleteUser { user, query }).await
        };
        self.at_any_node(erase).await?;
        self.history.borrow_mut().is_guest_erased = true;
        Ok(())
    }

    async fn restore(&self) -> anyhow::Result<()> {
        let host = self.any_host().context("a node runs")?;
        let backup = host.run(Handles::backup).await.context("the node runs")??;
        self.order(self.running(), HostAction::Stop).await;
        self.setup.restore(&host, backup).await?;
        self.order(vec![host], HostAction::Start).await;
        self.settle().await
    }

    /// Has the run do something to these hosts, between two ticks.
    async fn order(&self, hosts: Vec<Rc<Host>>, action: fn(usize) -> HostAction) {
        let actions = hosts.iter().map(|host| action(host.number));
        self.membership_work.host_actions.borrow_mut().extend(actions);
        sleep(PAUSE).await;
    }

    /// Waits until all nodes are ready, have applied the same entries, and have all records.
    async fn settle(&self) -> anyhow::Result<()> {
        for _ in 0..LOOKS_MAX {
            let (all, members) =
                (self.clusters(), self.hosts.iter().filter_map(|host| host.node()));
            let latest = all.iter().map(|one| one.status().applied).max().flatten();
            let is_settled =
                |one: &Cluster| one.status().applied == latest && one.missing_history() == 0;
            // Readiness depends on a host's own steady clock, so only the host can tell.
            let are_ready = self.running().iter().all(|host| host.is_ready.get());
            if all.len() == members.count() && are_ready && all.iter().all(is_settled) {
                return Ok(());
            }
            sleep(PAUSE).await;
        }
        let mut reasons = Vec::new();
        for host in self.running() {
            reasons.push(host.run(|node| async move { node.cluster.status().unready() }).await);
        }
        bail!("the nodes do not settle: {reasons:?}")
    }

    fn clusters(&self) -> Vec<Cluster> {
        let cluster = |host: &Rc<Host>| Some(host.running.borrow().as_ref()?.cluster.clone());
        self.hosts.iter().filter_map(cluster).collect()
    }
}
