//! Slow disks and slow nodes. They delay the cluster, but must not stop it.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, ensure};
use watchword_core::command::Checkpoint;

use super::Run;
use super::plan::{Site, Strain};

/// How long a slow disk takes for a write, and a slow processor for an entry.
const SLOW_SYNC: Duration = Duration::from_secs(2);
const SLOW_ENTRY: Duration = Duration::from_millis(60);
/// How many changes each node makes on slow disks. Some of them wait behind another write.
const CHANGES: usize = 3;

impl Run<'_> {
    /// Slows disks or a processor down, until [`Run::end_strain`].
    pub(super) fn strain(&mut self, strain: Strain) -> anyhow::Result<()> {
        self.until("a full node leads", |run| run.leader().is_some())?;
        let leader = self.leader().context("a full node leads")?.host;
        let host = &self.driver.hosts[leader];
        match strain {
            Strain::AllDisks => self.slow_down_all_disks()?,
            Strain::LeaderDisk => {
                host.disk.borrow().set_sync_delay(SLOW_SYNC);
                self.expect_hand_over(leader)?;
            }
            Strain::LeaderProcessor => {
                host.set_entry_time(SLOW_ENTRY);
                self.expect_hand_over(leader)?;
            }
        }
        self.count(&format!("slow-{strain:?}"));
        Ok(())
    }

    /// Gives all hosts their usual speed.
    pub(super) fn end_strain(&self) {
        for host in self.driver.hosts.iter() {
            host.disk.borrow().set_sync_delay(self.plan.scenario.sync);
            host.set_entry_time(Duration::ZERO);
        }
    }

    /// Every node must get its changes applied, also after the leader's death.
    fn slow_down_all_disks(&mut self) -> anyhow::Result<()> {
        for host in self.driver.hosts.iter() {
            host.disk.borrow().set_sync_delay(SLOW_SYNC);
        }
        let mut hosts = self.plan.hosts_without(&[Site::Dublin]);
        for _ in 0..CHANGES {
            self.expect_changes(&hosts)?;
        }
        self.until("a full node leads", |run| run.leader().is_some())?;
        let dead = self.leader().context("a full node leads")?.host;
        self.nemesis.cut_power(&mut self.driver.sim, self.driver.now, &[dead]);
        hosts.retain(|host| *host != dead);
        self.until("another node leads", |run| run.leader().is_some_and(|it| it.host != dead))?;
        self.until("the others are ready", |run| {
            hosts.iter().all(|host| run.driver.hosts[*host].is_ready.get())
        })?;
        self.expect_changes(&hosts)
    }

    /// The node on each of the `hosts` proposes a change, and must not have to repeat it.
    fn expect_changes(&mut self, hosts: &[usize]) -> anyhow::Result<()> {
        let results = Rc::new(RefCell::new(Vec::new()));
        for &host in hosts {
            let results = results.clone();
            let begun = self.driver.hosts[host].spawn(async move |node| {
                let result = node.cluster.propose(Checkpoint.into()).await;
                results.borrow_mut().push(result);
            });
            begun.context("the node runs")?;
        }
        self.until("the changes are answered", |_| results.borrow().len() == hosts.len())?;
        let results = results.take();
        ensure!(results.iter().all(Result::is_ok), "slow disks make progress: {results:?}");
        Ok(())
    }

    fn expect_hand_over(&mut self, slow: usize) -> anyhow::Result<()> {
        self.until("a faster node leads", |run| run.leader().is_some_and(|it| it.host != slow))?;
        self.expect_logins(&self.plan.hosts_without(&[Site::Dublin]))
    }
}
