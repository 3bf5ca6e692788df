//! What happens to the cluster, and what it must do then without any help.

use std::time::Duration;

use anyhow::Context;
use watchword_api::{self as api, DryRun, MemberEdit, MemberVote, SettingsEdit};
use watchword_cluster::Role;

use super::plan::{Episode, Failure, Lag, Site};
use super::setup::SLOWDOWN;
use super::{DEADLINE, RETRY, Run};
use crate::fault::link::LinkFault;
use crate::fault::membership_changes::HostAction;
use crate::observe::NodeObservation;
use crate::scenario::pick;

/// How long [`Episode::Disorder`] lasts.
const DISORDER: Duration = Duration::from_secs(4);
/// The setting for how long a voter may stay dead.
const DEAD_VOTER_SECONDS: &str = "cluster.dead_voter_seconds";

impl Run<'_> {
    /// Plays an episode, and leaves its faults in force.
    pub(super) fn play(&mut self, episode: Episode) -> anyhow::Result<()> {
        self.pass_up_to(300)?;
        match episode {
            Episode::Fail(site, failure) => {
                self.perhaps_begin_rekey()?;
                let since = self.fail(site, failure);
                self.expect_logins_without(site, since)?;
                // The nodes may not even have noticed the failure yet.
                self.pass_up_to(2_000)?;
                self.expect_logins(&self.plan.hosts_without(&[site, Site::Dublin]))
            }
            Episode::FailAhead { site, failure, lag, needs_snapshot } => {
                self.perhaps_begin_rekey()?;
                let site = self.get_ahead(site, lag, needs_snapshot)?;
                self.fail_ahead(site, failure)
            }
            Episode::Rekey => self.rekey(),
            Episode::ChangeVote => self.change_vote(),
            Episode::StepIn => self.step_in(),
            Episode::Disorder => self.disorder(),
            Episode::Slow(strain) => self.strain(strain),
        }
    }

    /// Lets a site fail, and returns the time.
    fn fail(&mut self, site: Site, failure: Failure) -> Duration {
        // A link that holds messages back is a cut after which TCP repeats what was lost.
        let fault = pick(&mut self.random, &[LinkFault::Cut, LinkFault::Held]);
        self.take_away(site, failure, fault);
        self.count(match failure {
            Failure::Lost => "sites-lost",
            Failure::CutOff => "sites-cut-off",
        });
        self.driver.now
    }

    fn take_away(&mut self, site: Site, failure: Failure, fault: LinkFault) {
        let (hosts, others) = (self.plan.hosts(site), self.plan.hosts_without(&[site]));
        match failure {
            Failure::Lost => self.nemesis.cut_power(&mut self.driver.sim, self.driver.now, &hosts),
            Failure::CutOff => self.nemesis.separate(&mut self.driver.sim, &hosts, &others, fault),
        }
    }

    /// Logins must go on at all full nodes outside of `site`, which has failed at the time `since`.
    fn expect_logins_without(&mut self, site: Site, since: Duration) -> anyhow::Result<()> {
        self.expect_logins(&self.plan.hosts_without(&[site, Site::Dublin]))?;
        self.longest_stop = self.longest_stop.max(self.driver.now - since);
        Ok(())
    }

    /// Lets `site` and the witness commit logins that the other site misses. Returns the site that
    /// is ahead: the other one, if the lead was on its way there when the sites were split.
    fn get_ahead(&mut self, site: Site, lag: Lag, needs_snapshot: bool) -> anyhow::Result<Site> {
        match lag {
            Lag::Away(failure) => self.take_away(site.other(), failure, LinkFault::Cut),
            Lag::Split => {
                self.move_lead_to(site)?;
                let [one, other] = [site, site.other()].map(|site| self.plan.hosts(site));
                self.nemesis.separate(&mut self.driver.sim, &one, &other, LinkFault::Cut);
            }
        }
        self.flags.focus.replace(self.plan.hosts(site));
        self.flags.slowdown.set(if needs_snapshot { 1 } else { SLOWDOWN });
        let since = self.driver.history.borrow().events.len();
        // A leader puts its snapshots off for minutes if a peer was cut off while it caught up by one.
        let snapshot_deadline = self.driver.now + DEADLINE / 2;
        let ahead = |run: &Self| {
            let needs_snapshot = needs_snapshot && run.driver.now < snapshot_deadline;
            [site, site.other()].into_iter().find(|site| run.is_ahead(*site, needs_snapshot))
        };
        self.until("one site and the witness commit logins alone", |run| {
            ahead(run).is_some() && run.driver.accepted_since(since) > 0
        })?;
        self.flags.slowdown.set(SLOWDOWN);
        ahead(self).context("a site is ahead")
    }

    /// Whether `site` has applied entries that no node of the other site has; and with
    /// `needs_snapshot`, whether the witness has purged some of them.
    fn is_ahead(&self, site: Site, needs_snapshot: bool) -> bool {
        let others = self.plan.hosts(site.other());
        let held = others.iter().map(|host| self.driver.last_index(*host)).max().unwrap_or(0);
        let has_more = |seen: &NodeObservation| {
            // An entry may have been on its way to the other site when the cut began.
            self.plan.sites[seen.host] == site && seen.applied > held + 1
        };
        let has_purged = |seen: &NodeObservation| seen.bounds.0 > held;
        self.driver.nodes.iter().any(has_more)
            && (!needs_snapshot || self.driver.witnesses.iter().any(has_purged))
    }

    /// The site that is ahead fails, and the other comes back. Only the witness can win an election
    /// now: it must ship what it has, and hand over.
    fn fail_ahead(&mut self, site: Site, failure: Failure) -> anyhow::Result<()> {
        self.nemesis.heal(&mut self.driver.sim);
        let since = self.fail(site, failure);
        let installed = self.driver.installed;
        let heirs = self.plan.hosts(site.other());
        self.flags.focus.replace(heirs.clone());
        let leads = |seen: &NodeObservation| seen.role == Role::Leader;
        self.until("the witness leads", |run| run.driver.witnesses.iter().any(leads))?;
        self.count("witness-led");
        if self.random.u8(0..100) < 25 {
            self.pass_up_to(400)?;
            let host = pick(&mut self.random, &[heirs, self.plan.hosts(Site::Dublin)].concat());
            self.driver.membership_work.host_actions.borrow_mut().push(HostAction::Restart(host));
            self.driver.tick()?;
            self.count("restarts-while-witness-led");
        }
        self.expect_logins_without(site, since)?;
        if self.driver.installed > installed {
            self.count("witness-shipped-snapshot");
        }
        Ok(())
    }

    /// Has the leader hand over to a voter at `site`.
    fn move_lead_to(&mut self, site: Site) -> anyhow::Result<()> {
        let mut next_try = self.driver.now;
        self.until("the site leads", |run| {
            let Some(leader) = run.leader() else { return false };
            let is_there = run.plan.sites[leader.host] == site;
            if !is_there && next_try <= run.driver.now {
                next_try = run.driver.now + 4 * RETRY;
                let heir = run.plan.hosts(site).into_iter().find(|host| run.votes(*host));
                let heir = heir.and_then(|host| run.driver.hosts[host].node());
                // If it fails, the next try follows.
                run.driver.hosts[leader.host]
                    .spawn(async move |node| drop(node.cluster.transfer(heir).await));
            }
            is_there
        })
    }

    /// Sometimes begins to replace the data key, so that the next failure interrupts that.
    fn perhaps_begin_rekey(&mut self) -> anyhow::Result<()> {
        if self.random.u8(0..100) >= 15 {
            return Ok(());
        }
        let host = self.any_full_host();
        self.driver.hosts[host].spawn(async move |node| drop(node.rekey().await));
        self.count("rekeys-during-failure");
        self.pass_up_to(1_000)
    }

    fn rekey(&mut self) -> anyhow::Result<()> {
        let host = self.any_full_host();
        self.order("the data key is replaced", host, async |node| Ok(node.rekey().await?))?;
        for host in self.plan.hosts_without(&[Site::Dublin]) {
            self.order("the old keys are deleted", host, async |node| {
                // As `watchword serve` does: after a crash the log must still have their end.
                node.cluster.read().await?;
                node.cluster.snapshot().await?;
                Ok(node.retire_keys().await?)
            })?;
        }
        self.count("rekeys");
        Ok(())
    }

    /// Takes the vote of a voter, or gives one to a learner. Then the cluster decides again.
    fn change_vote(&mut self) -> anyhow::Result<()> {
        let host = pick(&mut self.random, &self.plan.hosts_without(&[Site::Branch]));
        let voted = self.votes(host);
        self.set_vote(host, if voted { MemberVote::Never } else { MemberVote::Always })?;
        if self.random.bool() {
            self.disorder()?;
            self.nemesis.heal(&mut self.driver.sim);
        }
        let has_changed = |run: &Self| run.leader().is_some() && run.votes(host) != voted;
        self.until("the vote is as the administrator wants it", has_changed)?;
        self.expect_logins(&self.plan.hosts_without(&[Site::Dublin]))?;
        self.count(if voted { "votes-taken" } else { "votes-given" });
        self.set_vote(host, MemberVote::Automatic)
    }

    fn set_vote(&mut self, host: usize, vote: MemberVote) -> anyhow::Result<()> {
        let id = self.driver.hosts[host].node().context("the host has a node")?;
        let at = self.any_full_host();
        self.order("the node is edited", at, async move |node| {
            let body = MemberEdit { vote: Some(vote), ..MemberEdit::default() };
            node.admin.call(api::EditMember { id, body }).await?;
            Ok(())
        })
    }

    fn step_in(&mut self) -> anyhow::Result<()> {
        let (voters, learners): (Vec<_>, Vec<_>) =
            self.plan.hosts(Site::Frankfurt).into_iter().partition(|host| self.votes(*host));
        let dead = *voters.first().context("Frankfurt has a voter")?;
        let learner = *learners.first().context("Frankfurt has a learner")?;
        self.set_dead_voter_seconds(learner, Some("2"))?;
        self.nemesis.cut_power(&mut self.driver.sim, self.driver.now, &[dead]);
        self.until("the learner has stepped in", |run| run.votes(learner) && !run.votes(dead))?;
        // In the other episodes no site is away for long enough.
        self.set_dead_voter_seconds(learner, None)?;
        self.fail(Site::Berlin, Failure::Lost);
        let mut left = self.plan.hosts_without(&[Site::Berlin, Site::Dublin]);
        left.retain(|host| *host != dead);
        self.expect_logins(&left)?;
        self.count("learners-stepped-in");
        Ok(())
    }

    fn set_dead_voter_seconds(
        &mut self,
        host: usize,
        seconds: Option<&'static str>,
    ) -> anyhow::Result<()> {
        self.order("the setting is changed", host, async move |node| {
            let changes = [(DEAD_VOTER_SECONDS.to_owned(), seconds.map(str::to_owned))].into();
            let body = SettingsEdit { changes, ..SettingsEdit::default() };
            node.admin.call(api::EditSettings { query: DryRun::default(), body }).await?;
            Ok(())
        })
    }

    fn disorder(&mut self) -> anyhow::Result<()> {
        let end = self.driver.now + DISORDER;
        while self.driver.now < end {
            self.nemesis.act(&mut self.driver.sim, self.driver.now);
            for what in self.nemesis.news.drain(..) {
                self.driver.record(&what)?;
            }
            self.driver.tick()?;
        }
        self.count("disorders");
        Ok(())
    }

    fn any_full_host(&mut self) -> usize {
        pick(&mut self.random, &self.plan.hosts_without(&[Site::Dublin]))
    }
}
