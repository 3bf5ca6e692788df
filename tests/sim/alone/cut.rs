//! The cut from beginning to end, the logins that race meanwhile, and what must happen.

use std::time::Duration;

use anyhow::ensure;
use watchword_auth::JournalStorage;
use watchword_cluster::Role;
use watchword_radius::packet::Code;

use super::plan::{APP_USERS, DEPUTY, FOUNDER, MOVER, Messages, Move, TOKEN_USERS};
use super::{Run, TICK};
use crate::fault::link::{Direction, LinkFault, between, towards};
use crate::history::PasscodeEntry;
use crate::scenario::pick;

/// The time in which a deputy must begin to decide alone.
const ALONE_WITHIN: Duration = Duration::from_secs(10);
/// Pause between two races while the run waits for something.
const RACE_PAUSE: Duration = Duration::from_millis(1_500);
/// Time for a login that no fault holds up.
const LOGIN: Duration = Duration::from_millis(500);
/// How often a link that flaps goes and comes, at each end of the cut.
const FLAPS: usize = 2;

impl Run<'_> {
    /// Cuts the links while logins are under way, and waits until the deputies have noticed that.
    pub(super) fn begin_cut(&mut self) -> anyhow::Result<()> {
        if self.plan.deputy_leads {
            self.move_lead()?;
        }
        if self.plan.moves == Some(Move::BeforeCut) {
            self.move_user();
            self.pass_up_to(6_000)?;
        }
        self.flap()?;
        // These are approved only when there are two sides.
        for person in APP_USERS {
            self.office.ask(person, self.random.usize(self.plan.hosts()));
        }
        // The cut finds each of these logins at another stage.
        for person in TOKEN_USERS.rev() {
            let step = self.office.new_step(person, true);
            self.office.send(person, step, [self.random.usize(self.plan.hosts())]);
            self.pass(TICK)?;
        }
        self.pass_up_to(200)?;
        self.count_cut();
        self.cut()?;
        let since = self.driver.now;
        if self.plan.moves == Some(Move::DuringCut) {
            self.move_user();
        }
        if let Some(mishap) = self.plan.early {
            self.pass_up_to(4_000)?;
            self.suffer(mishap)?;
        }
        let deputies = self.in_peace(&self.plan.cut_off);
        let are_alone = |run: &Self| deputies.iter().all(|host| run.is_alone(*host));
        self.repeat_until("the deputies are alone", 2 * RACE_PAUSE, Self::race, are_alone)?;
        let took = self.driver.now - since;
        ensure!(took <= ALONE_WITHIN, "a deputy is alone only {took:?} after the cut");
        if !deputies.contains(&DEPUTY) {
            // It may go alone or not.
            self.pass_up_to(10_000)?;
        }
        Ok(())
    }

    /// Both sides must accept logins. Then more goes wrong.
    pub(super) fn stay_cut(&mut self) -> anyhow::Result<()> {
        self.replay(&self.plan.cut_off);
        APP_USERS.for_each(|person| self.office.approve(person));
        self.pass(LOGIN)?;
        let sides = self.in_peace(&[vec![FOUNDER], self.plan.cut_off.clone()].concat());
        self.expect_logins(&sides)?;
        if sides.len() > self.plan.cut_off.len() {
            self.count("cuts-in-peace");
        }
        self.race_many()?;
        for &mishap in &self.plan.late {
            self.suffer(mishap)?;
            self.race_many()?;
        }
        Ok(())
    }

    /// Mends the links, and waits until the cluster has the journals. Then nothing that was accepted
    /// may count again, and logins must go on.
    pub(super) fn end_cut(&mut self) -> anyhow::Result<()> {
        self.mend()?;
        self.race();
        self.pass_up_to(1_000)?;
        self.flap()?;
        self.end_mishaps();
        // The link is back, but the deputy is still alone.
        let is_back = |run: &Self| !run.is_alone(DEPUTY);
        self.repeat_until("the deputy is not alone", RACE_PAUSE, Self::race, is_back)?;
        let host = self.random.usize(self.plan.hosts());
        self.replay(&[host]);
        if let Some(mishap) = self.plan.at_hand_in {
            if self.status(DEPUTY).is_some_and(|status| status.waiting_logins > 0) {
                self.count("hand-ins-disturbed");
            }
            self.pass_up_to(100)?;
            self.suffer(mishap)?;
        }
        self.until("the journals are handed in", Self::is_healed)?;
        self.replay(&[FOUNDER]);
        self.pass(LOGIN)?;
        self.expect_passcodes()?;
        self.until("all nodes have the same entries and records", |run| {
            run.is_healed() && run.driver.is_level()
        })
    }

    /// Whether all nodes are ready, and each deputy holds its lease and has nothing to hand in.
    fn is_healed(&self) -> bool {
        let is_back = |&host: &usize| {
            let holder = self.lease(host).and_then(|lease| lease.holder);
            self.status(host).is_some_and(|it| it.alone.is_none() && it.waiting_logins == 0)
                && holder.is_some_and(|holder| !self.dead_holders.contains(&holder))
                && self.driver.hosts[host].journal.read().is_ok_and(|bytes| bytes.is_empty())
        };
        self.driver.hosts.iter().all(|host| host.is_ready.get())
            && self.plan.deputies.iter().all(is_back)
    }

    /// Returns those of `hosts` that no early mishap keeps from accepting logins.
    fn in_peace(&self, hosts: &[usize]) -> Vec<usize> {
        let is_stopped = |host| self.plan.early.is_some_and(|mishap| mishap.stops(host));
        hosts.iter().copied().filter(|host| !is_stopped(*host)).collect()
    }

    /// Sends a new passcode of some user to all nodes. Most are odd, because both sides can decide
    /// those.
    fn race(&mut self) {
        let person = self.random.usize(TOKEN_USERS);
        let step = self.office.new_step(person, self.random.u8(0..3) != 0);
        self.office.send(person, step, self.plan.hosts());
    }

    /// Sends a new passcode of about half of the users to all nodes, and waits for the answers. The
    /// user who moves is always among them.
    fn race_many(&mut self) -> anyhow::Result<()> {
        for person in TOKEN_USERS {
            if (person == MOVER && self.plan.moves.is_some()) || self.random.bool() {
                let step = self.office.new_step(person, self.random.u8(0..3) != 0);
                self.office.send(person, step, self.plan.hosts());
            }
        }
        self.pass(LOGIN)
    }

    /// Sends passcodes that were accepted to `hosts`.
    fn replay(&self, hosts: &[usize]) {
        for person in TOKEN_USERS {
            for step in self.office.accepted_steps(person) {
                self.office.send(person, step, hosts.iter().copied());
            }
        }
    }

    /// Waits until each of `hosts` has accepted a new passcode and a new approval.
    fn expect_logins(&mut self, hosts: &[usize]) -> anyhow::Result<()> {
        let since = self.office.tries().len();
        let mut are_asked = false;
        let log_in = |run: &mut Self| {
            if are_asked {
                APP_USERS.for_each(|person| run.office.approve(person));
            } else {
                hosts.iter().for_each(|host| run.log_in_at(*host, since));
            }
            are_asked = !are_asked;
        };
        let accepts = |run: &Self, host| {
            run.has_accepted(host, since, true) && run.has_accepted(host, since, false)
        };
        self.repeat_until("both sides accept logins", LOGIN, log_in, |run| {
            hosts.iter().all(|host| accepts(run, *host))
        })
    }

    /// Begins the kinds of login that `host` has not accepted since the request `since`. One node
    /// of each side gets the passcode.
    fn log_in_at(&mut self, host: usize, since: usize) {
        let is_served = |person: &usize| {
            *person != MOVER && (host == FOUNDER || self.plan.deputy_of(*person) == host)
        };
        let [with_token, with_app] =
            [TOKEN_USERS, APP_USERS].map(|users| users.filter(is_served).collect::<Vec<_>>());
        if !self.has_accepted(host, since, false) {
            let person = pick(&mut self.random, &with_token);
            let step = self.office.new_step(person, host != FOUNDER);
            self.office.send(person, step, self.plan.cut_off.iter().copied().chain([FOUNDER]));
        }
        if !self.has_accepted(host, since, true) {
            self.office.ask(pick(&mut self.random, &with_app), host);
        }
    }

    /// Waits until the deputy has accepted a new passcode with the cluster.
    fn expect_passcodes(&mut self) -> anyhow::Result<()> {
        let since = self.office.tries().len();
        let log_in = |run: &mut Self| {
            let person = run.random.usize(TOKEN_USERS);
            // After a restart of the deputy, the odd steps are nobody's for some minutes.
            run.office.send(person, run.office.new_step(person, false), [DEPUTY]);
        };
        self.repeat_until("logins go on", 2 * LOGIN, log_in, |run| {
            run.has_accepted(DEPUTY, since, false)
        })
    }

    /// Whether `host` has accepted an approval, or else a passcode, from the request `since` on.
    fn has_accepted(&self, host: usize, since: usize, by_approval: bool) -> bool {
        let (history, tries) = (self.driver.history.borrow(), self.office.tries());
        history.logins.iter().zip(tries.iter()).skip(since).any(|(login, tried)| {
            (tried.host, tried.reply) == (host, Some(Code::AccessAccept))
                && (login.typed == PasscodeEntry::Nothing) == by_approval
        })
    }

    /// Lets the link go and come for some seconds each, if the plan says so.
    fn flap(&mut self) -> anyhow::Result<()> {
        let flaps = if self.plan.flaps { FLAPS } else { 0 };
        for _ in 0..flaps {
            self.cut()?;
            self.pass_up_to(3_000)?;
            self.race();
            self.pass_up_to(300)?;
            self.mend()?;
            self.race();
            self.pass_up_to(2_000)?;
        }
        Ok(())
    }

    fn cut(&mut self) -> anyhow::Result<()> {
        let (ways, fault) = self.faulty_links(&self.plan.cut_off, self.plan.messages);
        self.links.link_fault(&mut self.driver.sim, &ways, fault);
        self.driver.tell("the links are cut")
    }

    fn mend(&mut self) -> anyhow::Result<()> {
        let (ways, fault) = self.faulty_links(&self.plan.cut_off, self.plan.messages);
        self.links.mend(&mut self.driver.sim, &ways, fault);
        self.driver.tell("the links are back")
    }

    /// Returns the links that cut each of `hosts` off from all others, and their fault.
    pub(super) fn faulty_links(
        &self,
        hosts: &[usize],
        messages: Messages,
    ) -> (Vec<Direction>, LinkFault) {
        let name = |host: usize| self.driver.hosts[host].name.clone();
        let ways = hosts.iter().flat_map(|&host| {
            let site = [name(host)];
            let others: Vec<_> = self.plan.hosts().filter(|it| *it != host).map(name).collect();
            match messages {
                Messages::Lost | Messages::Held => between(&site, &others),
                Messages::LostInwards => towards(&others, &site),
                Messages::LostOutwards => towards(&site, &others),
            }
        });
        (ways.collect(), if messages == Messages::Held { LinkFault::Held } else { LinkFault::Cut })
    }

    fn count_cut(&mut self) {
        let is_one_way =
            matches!(self.plan.messages, Messages::LostInwards | Messages::LostOutwards);
        let facts = [
            ("deputy-led", self.leader() == Some(DEPUTY)),
            ("two-sites-cut-off", self.plan.cut_off.len() > 1),
            ("one-way-cuts", is_one_way),
            ("flapping-links", self.plan.flaps),
        ];
        facts.into_iter().filter(|(_, is_so)| *is_so).for_each(|(name, _)| self.count(name));
    }

    fn leader(&self) -> Option<usize> {
        let leaders = self.driver.nodes.iter().filter(|seen| seen.role == Role::Leader);
        leaders.max_by_key(|seen| seen.ballot).map(|seen| seen.host)
    }

    fn move_lead(&mut self) -> anyhow::Result<()> {
        let hand_over = |run: &mut Self| {
            let (Some(leader), heir) = (run.leader(), run.driver.hosts[DEPUTY].node()) else {
                return;
            };
            // If it fails, the next try follows.
            run.driver.hosts[leader].spawn(async move |at| drop(at.cluster.transfer(heir).await));
        };
        let leads = |run: &Self| run.leader() == Some(DEPUTY);
        self.repeat_until("the deputy leads", RACE_PAUSE, hand_over, leads)?;
        self.pass(LOGIN)
    }
}
