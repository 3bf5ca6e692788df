//! All nodes are lost, the cluster is restored on the spare host, and the old nodes return.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, ensure};
use watchword_core::time::Timestamp;
use watchword_radius::packet::Code;

use super::setup::LOOK_AHEAD;
use super::{Run, until};
use crate::backup::{BackupFolder, RestoreReport};
use crate::environment::entropy;
use crate::environment::host::{Host, Identity};
use crate::history::{ChangeRequest, Class, End, Event, PasscodeEntry};

/// Enough for the requests that are under way.
const ANSWER_TIME: Duration = Duration::from_millis(500);
/// How long the users send used passcodes again.
const REPLAYING: Duration = Duration::from_secs(3);
/// Number of logins that show that logins go on.
const ACCEPTS: usize = 8;

impl Run {
    /// Returns a summary.
    pub(super) fn lose_and_restore(&mut self) -> anyhow::Result<String> {
        let stopped_at = Timestamp(entropy::true_time_ms());
        let identities = self.lose_nodes();
        let folders = self.surviving_folders();
        let compared = self.live.compare(&folders, &self.key)?.len();
        ensure!(compared > 0, "no live state was compared with the journal");
        let outage = Duration::from_millis(self.random.u64(100..4_000));
        self.pass_unwatched(outage)?;

        let report = self.restore(folders, stopped_at)?;
        let has_hole = report.index < report.highest_index;
        ensure!(report.gap.is_long() == has_hole, "the gap has the wrong length: {report:?}");
        let lost = self.committed().saturating_sub(report.index);
        self.excuse_lost_changes(report.index);
        self.replay_passcodes()?;
        self.expect_logins().context("after the restore")?;
        self.bring_back(identities)?;
        self.expect_logins().context("beside the old nodes")?;

        self.count("compared-states", compared as u64);
        self.count("lost-entries", lost);
        self.count(if has_hole { "long-gaps" } else { "short-gaps" }, 1);
        let lost_ms = stopped_at.ms_since(report.gap.last_known);
        Ok(format!("{compared} states compared, {lost} entries and {lost_ms} ms lost"))
    }

    fn old_hosts(&self) -> &[Rc<Host>] {
        &self.driver.hosts[..self.folders.len()]
    }

    /// Cuts the power of all nodes. Their identities go, too, so that no client asks them.
    fn lose_nodes(&mut self) -> Vec<Option<Rc<Identity>>> {
        let all: Vec<_> = (0..self.folders.len()).collect();
        self.nemesis.cut_power(&mut self.driver.sim, self.driver.now, &all);
        self.old_hosts().iter().map(|host| host.identity.take()).collect()
    }

    fn surviving_folders(&mut self) -> Vec<BackupFolder> {
        let mut folders: Vec<_> = self.folders.iter().map(|it| it.files.clone()).collect();
        self.random.shuffle(&mut folders);
        folders.truncate(self.random.usize(1..=folders.len()));
        self.count("lost-folders", (self.folders.len() - folders.len()) as u64);
        folders
    }

    /// Restores on the spare host, and waits until its node is ready.
    fn restore(
        &mut self,
        folders: Vec<BackupFolder>,
        stopped_at: Timestamp,
    ) -> anyhow::Result<RestoreReport> {
        let spare = self.driver.hosts.last().context("there is a spare host")?.clone();
        let result = Rc::new(RefCell::new(None));
        let noted = result.clone();
        let setup = self.driver.setup.clone();
        let host = spare.clone();
        let key = self.key.clone();
        self.driver.sim.client("restore", async move {
            let report = setup.restore_from_folders(&host, &folders, &key, Some(stopped_at)).await;
            noted.replace(Some(report));
            Ok(())
        });
        until(&mut self.driver, "the restore has ended", |_| result.borrow().is_some())?;
        let report = result.take().context("it has a result")??;
        self.driver.sim.bounce(spare.name.as_str());
        Ok(report)
    }

    /// Allows logins of the users who were shut out by a change that was acknowledged after the entry `index`
    /// had been applied. Nothing else is excused.
    fn excuse_lost_changes(&mut self, index: u64) {
        let first_lost = self.events_before.range(index + 1..).map(|(_, events)| *events).min();
        let mut history = self.driver.history.borrow_mut();
        let mut excused = BTreeSet::new();
        let mut kept = BTreeSet::new();
        for change in &history.changes {
            let is_lost = first_lost.is_some() && change.ended_at >= first_lost;
            match (&change.wish, change.ended) {
                (ChangeRequest::Shut(person), Some(End::Done(_))) if is_lost => {
                    excused.insert(*person);
                }
                (ChangeRequest::Shut(person), Some(End::Done(_))) => {
                    kept.insert(*person);
                }
                (ChangeRequest::Open(person), _) => {
                    kept.remove(person);
                }
                _ => {}
            }
        }
        for &person in &excused {
            history.invoke(ChangeRequest::Open(person), 0);
        }
        drop(history);
        self.count("lost-shutouts", excused.len() as u64);
        self.count("kept-shutouts", kept.len() as u64);
    }

    /// Has each user with an HOTP token go on from the last passcode that was accepted. Then the users press
    /// the buttons until their tokens are past the passcodes that the restore has skipped.
    fn replay_passcodes(&mut self) -> anyhow::Result<()> {
        self.flags.is_over.set(true);
        let spare = self.driver.hosts.last().context("there is a spare host")?.clone();
        until(&mut self.driver, "the restored node is ready", |_| spare.is_ready.get())?;
        self.flags.is_over.set(false);
        let mut history = self.driver.history.borrow_mut();
        let unused: Vec<_> = history.people.iter().map(|person| person.next).collect();
        let mut last_accepted = BTreeMap::new();
        for event in &history.events {
            if let Event::Replied(login, Code::AccessAccept) = *event
                && let PasscodeEntry::Right(counter) = history.logins[login].typed
            {
                last_accepted.insert(history.logins[login].person, counter);
            }
        }
        for (person, counter) in last_accepted {
            if history.people[person].class != Class::Clocked {
                history.people[person].next = counter;
            }
        }
        drop(history);
        self.pass_unwatched(REPLAYING)?;
        for (person, unused) in self.driver.history.borrow_mut().people.iter_mut().zip(unused) {
            person.next = unused + 1 + LOOK_AHEAD;
        }
        Ok(())
    }

    /// Starts the old nodes, which must stop. Until then they are a second cluster, so the clients pause.
    fn bring_back(&mut self, identities: Vec<Option<Rc<Identity>>>) -> anyhow::Result<()> {
        self.flags.is_over.set(true);
        self.pass_unwatched(ANSWER_TIME)?;
        let old = self.old_hosts().to_vec();
        for (host, identity) in old.iter().zip(identities) {
            host.identity.replace(identity);
        }
        self.nemesis.heal(&mut self.driver.sim);
        until(&mut self.driver, "the old nodes have stopped", |_| {
            old.iter().all(|host| host.cluster().is_some_and(|node| node.is_left_behind()))
        })?;
        self.flags.focus.replace(vec![old.len()]);
        self.flags.is_over.set(false);
        Ok(())
    }

    fn expect_logins(&mut self) -> anyhow::Result<()> {
        let since = self.driver.history.borrow().events.len();
        until(&mut self.driver, "logins go on", |driver| driver.accepted_since(since) >= ACCEPTS)
    }

    /// Lets `time` pass without a look at the old folders.
    fn pass_unwatched(&mut self, time: Duration) -> anyhow::Result<()> {
        let end = self.driver.now + time;
        while self.driver.now < end {
            self.driver.tick()?;
        }
        Ok(())
    }
}
