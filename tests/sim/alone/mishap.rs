//! What goes wrong besides the cut, and the user who changes site.

use std::time::Duration;

use tokio::time::sleep;
use watchword_api::{self as api, UserEdit};

use super::Run;
use super::plan::{DEPUTY, FOUNDER, MOVER, Messages, Mishap};
use crate::environment::entropy;

/// The leap to the end of a lease of an hour. It is less than the error that the nodes allow.
const LEAP: Duration = Duration::from_secs(59 * 60 + 30);
/// For how long the deputy gets no answers: longer than it waits for one, and too short for a cut.
const SILENCE: Duration = Duration::from_secs(3);
/// The pause before an administrator repeats a command that has failed.
const RETRY: Duration = Duration::from_millis(500);

impl Run<'_> {
    /// Lets `mishap` happen. A node that it stops runs again afterwards.
    pub(super) fn suffer(&mut self, mishap: Mishap) -> anyhow::Result<()> {
        self.driver.tell(&format!("{mishap:?}"))?;
        let hosts = self.driver.hosts.clone();
        match mishap {
            Mishap::Kill(host) => {
                hosts[host].kill();
                self.restart(host)?;
                self.count("kills");
            }
            Mishap::PowerCut(host) => {
                hosts[host].lose_power(&mut self.random);
                self.restart(host)?;
                self.count("power-cuts");
            }
            Mishap::LostJournal => {
                hosts[DEPUTY].lose_power(&mut self.random);
                hosts[DEPUTY].journal.lose();
                self.lost_before = self.office.tries().len();
                self.restart(DEPUTY)?;
                self.count("lost-journals");
            }
            Mishap::FullJournal => {
                hosts[DEPUTY].journal.set_full(true);
                self.count("full-journals");
            }
            Mishap::WrongClock(host, ms) => {
                entropy::add_skew(host, ms);
                self.skews.push((host, ms));
                self.count("wrong-clocks");
            }
            Mishap::EndOfLease => {
                self.driver.now += LEAP;
                self.driver.tick()?;
                self.office.skip_past_steps();
                self.count("ended-leases");
            }
            Mishap::LostAnswers => {
                let (ways, fault) = self.faulty_links(&[DEPUTY], Messages::LostInwards);
                self.links.link_fault(&mut self.driver.sim, &ways, fault);
                self.pass(SILENCE)?;
                self.links.mend(&mut self.driver.sim, &ways, fault);
            }
        }
        Ok(())
    }

    /// Ends the software of `host`, and starts it again a little later.
    fn restart(&mut self, host: usize) -> anyhow::Result<()> {
        // The observations are from before the mishap.
        let holder = self.lease(host).and_then(|lease| lease.holder);
        self.dead_holders.extend(holder);
        let name = self.driver.hosts[host].name.clone();
        self.driver.sim.crash(name.as_str());
        self.pass_up_to(1_000)?;
        self.driver.sim.bounce(name.as_str());
        self.until("the node runs again", |run| run.status(host).is_some())
    }

    /// Sets all clocks right, and makes room for the journal.
    pub(super) fn end_mishaps(&mut self) {
        self.skews.drain(..).for_each(|(host, ms)| entropy::add_skew(host, -ms));
        self.driver.hosts[DEPUTY].journal.set_full(false);
    }

    /// Has an administrator put a user into the group of another site.
    pub(super) fn move_user(&mut self) {
        let user = self.driver.history.borrow().people[MOVER].name.clone();
        let group = self.plan.destination();
        self.driver.hosts[FOUNDER].spawn(async move |node| {
            loop {
                let body = UserEdit { groups: Some(vec![group.to_owned()]), ..UserEdit::default() };
                match node.admin.call(api::EditUser { user: user.clone(), body }).await {
                    Ok(_) => return,
                    // The deputy may have been the leader.
                    Err(_) => sleep(RETRY).await,
                }
            }
        });
    }

    /// Counts the move, if it has happened.
    pub(super) fn count_move(&mut self) {
        let name = self.driver.history.borrow().people[MOVER].name.clone();
        let user = self.driver.nodes.first().and_then(|seen| seen.state.named(&name));
        let is_new = |group: &str| group == self.plan.destination();
        if user.is_some_and(|(_, user)| user.profile.groups.iter().any(|group| is_new(group))) {
            self.count("moves");
        }
    }
}
