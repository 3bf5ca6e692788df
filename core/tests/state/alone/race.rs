//! Shows each passcode to the cluster and to two deputies, while anything else may happen.
//!
//! The deputies here follow the same rules as the real ones. Their commands and their notes may come
//! late, or twice.

use std::cell::Cell;
use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use watchword_core::alone::{JournalItem, Turn};
use watchword_core::command::{Checkpoint, Recover, RemoveNode};
use watchword_core::node::FOUNDER;

use super::maintenance::restored;
use super::*;

const SITES: [(NodeId, &str); 2] = [(LISBON, "lisbon"), (OSLO, "oslo")];

/// Something that happens. `site` is an index into [`SITES`].
#[derive(Clone, Copy, Debug)]
enum Event {
    Pass {
        ms: u64,
    },
    /// Alice shows a passcode everywhere. Zero is the step before the present one.
    Show {
        ahead: u64,
        is_late: bool,
    },
    Upkeep {
        site: usize,
        stops: bool,
        is_late: bool,
    },
    Cut {
        site: usize,
    },
    Heal {
        site: usize,
    },
    Crash {
        site: usize,
        loses_journal: bool,
    },
    Deliver {
        which: usize,
    },
    Move {
        site: usize,
    },
    Permit {
        site: usize,
        is_allowed: bool,
    },
    Remove {
        site: usize,
    },
    Recover,
    Restore,
}

fn event() -> impl Strategy<Value = Event> {
    let (site, seldom) = (|| 0..SITES.len(), || proptest::bool::weighted(0.15));
    let ms = prop_oneof![40 => 0..MINUTE, 4 => Just(7 * MINUTE), 1 => HOUR - MINUTE..HOUR + MINUTE];
    let rare = prop_oneof![
        6 => (site(), any::<bool>())
            .prop_map(|(site, loses_journal)| Event::Crash { site, loses_journal }),
        6 => site().prop_map(|site| Event::Move { site }),
        6 => (site(), seldom()).prop_map(|(site, no)| Event::Permit { site, is_allowed: !no }),
        1 => site().prop_map(|site| Event::Remove { site }),
        1 => prop_oneof![Just(Event::Recover), Just(Event::Restore)],
    ];
    prop_oneof![
        5 => ms.prop_map(|ms| Event::Pass { ms }),
        8 => (0..4u64, seldom()).prop_map(|(ahead, is_late)| Event::Show { ahead, is_late }),
        6 => (site(), seldom(), seldom())
            .prop_map(|(site, stops, is_late)| Event::Upkeep { site, stops, is_late }),
        3 => site().prop_map(|site| Event::Cut { site }),
        2 => site().prop_map(|site| Event::Heal { site }),
        2 => (0..8usize).prop_map(|which| Event::Deliver { which }),
        2 => rare,
    ]
}

struct Deputy {
    node: NodeId,
    /// Its replica.
    seen: State,
    journal: Vec<JournalEntry>,
    process: Process,
}

/// What a deputy forgets in a crash.
#[derive(Default)]
struct Process {
    holder: u64,
    fork: Option<Replica>,
    noted: Option<u64>,
    entries: u64,
    /// The revisions under which it has proposed a release, and a return.
    released: Option<u64>,
    returned: Option<u64>,
}

impl Deputy {
    fn note(&mut self, step: u64) -> Option<u64> {
        let has_used = |it: &JournalEntry| matches!(it.item, JournalItem::Step { step: used, .. } if used >= step);
        if self.process.fork.is_some() || self.journal.iter().any(has_used) {
            return None;
        }
        self.process.noted = self.process.noted.max(Some(step));
        Some(self.process.holder)
    }

    /// The command that is due.
    fn upkeep(&mut self, now: u64, stops: bool) -> Option<Command> {
        let (deputy, holder) = (self.node, self.process.holder);
        let lease = self.seen.leases().of(deputy).filter(|_| self.process.fork.is_none())?;
        let revision = lease.revision;
        let renewal = |TokenChanges { claim, release }: TokenChanges| {
            Command::from(RenewLease { deputy, revision, holder, claim, release })
        };
        self.journal.retain(|entry| entry.place > lease.handed_in);
        Some(if lease.holder != Some(holder) {
            renewal(TokenChanges::default())
        } else if !self.journal.is_empty() {
            HandIn { deputy, entries: self.journal.clone() }.into()
        } else if stops || lease.terms.is_none() {
            self.process.returned = Some(revision);
            ReturnLease { deputy, revision }.into()
        } else {
            let changes = self.seen.token_changes(deputy, Timestamp(now));
            if !changes.release.is_empty() {
                self.process.released = Some(revision);
            }
            renewal(changes)
        })
    }

    fn go_alone(&mut self, now: u64) {
        let Some(lease) = self.seen.leases().of(self.node) else { return };
        let (process, revision) = (&self.process, Some(lease.revision));
        if lease.holder != Some(process.holder) || process.returned == revision {
            return;
        }
        let seen = Replica { state: self.seen.clone(), log: Vec::new(), now };
        self.process.fork = Some(alone_with(&seen, |it| {
            it.deputy = self.node;
            it.noted.extend(process.noted.map(|step| (TOKEN, step)));
            it.released.extend((process.released == revision).then_some(TOKEN));
            it.journal = self.journal.clone();
        }));
    }

    /// Whether it accepts `login` alone.
    fn accepts(&mut self, now: u64, login: LoginClaim) -> bool {
        let Some(fork) = &mut self.process.fork else { return false };
        fork.now = now;
        let is_accepted = outcome(fork, login) == ACCEPTED;
        let revision = lease_of(fork, self.node).revision;
        for item in fork.state.take_journal() {
            self.process.entries += 1;
            let place = JournalPlace { revision, number: self.process.entries };
            self.journal.push(JournalEntry { place, item });
        }
        is_accepted
    }
}

struct Race {
    cluster: Replica,
    backup: Replica,
    deputies: [Deputy; 2],
    /// Commands that are on their way, each with the step that it shows.
    late: Vec<(Command, Option<u64>)>,
    accepted: BTreeSet<u64>,
    accepted_alone: usize,
    requests: u64,
}

impl Race {
    fn new() -> Self {
        let mut cluster = cluster();
        for (node, group) in SITES {
            done(&mut cluster, allow(node, group));
            renew(&mut cluster, node, node * 1_000);
        }
        let deputies = SITES.map(|(node, _)| {
            let process = Process { holder: node * 1_000, ..Process::default() };
            Deputy { node, seen: cluster.state.clone(), journal: Vec::new(), process }
        });
        let (backup, late, accepted) = (cluster.clone(), Vec::new(), BTreeSet::new());
        Self { cluster, backup, deputies, late, accepted, accepted_alone: 0, requests: 1_000 }
    }

    fn happen(&mut self, event: Event) {
        let now = self.cluster.now;
        match event {
            Event::Pass { ms } => {
                self.cluster.now += ms;
                self.commit(Checkpoint.into(), None);
            }
            Event::Show { ahead, is_late } => self.show(self.cluster.step() + ahead - 1, is_late),
            Event::Upkeep { site, stops, is_late } => {
                self.catch_up(site);
                match self.deputies[site].upkeep(now, stops) {
                    Some(command) if is_late => self.late.push((command, None)),
                    Some(command) => self.commit(command, None),
                    None => {}
                }
                // Sometimes it does not learn the fate of its command.
                if !stops {
                    self.catch_up(site);
                }
            }
            Event::Cut { site } => self.deputies[site].go_alone(now),
            Event::Heal { site } => self.deputies[site].process.fork = None,
            Event::Crash { site, loses_journal } => {
                let deputy = &mut self.deputies[site];
                let holder = deputy.process.holder + 1;
                deputy.process = Process { holder, ..Process::default() };
                deputy.journal.retain(|_| !loses_journal);
            }
            Event::Deliver { which } => {
                if let Some((command, step)) = self.late.iter().rev().nth(which).cloned() {
                    self.commit(command, step);
                }
            }
            Event::Move { site } => self.commit(move_alice(SITES[site].1), None),
            Event::Permit { site, is_allowed } => {
                let (node, group) = SITES[site];
                let change = if is_allowed { allow(node, group) } else { forbid(node) };
                self.commit(change.into(), None);
            }
            Event::Remove { site } => self.commit(RemoveNode { node: SITES[site].0 }.into(), None),
            Event::Recover => self.commit(Recover { node: FOUNDER }.into(), None),
            Event::Restore => {
                self.cluster = restored(&self.backup, now);
                self.commit(Checkpoint.into(), None);
            }
        }
    }

    fn is_member(&self, site: usize) -> bool {
        self.cluster.state.nodes().present().any(|(node, _)| node == SITES[site].0)
    }

    fn catch_up(&mut self, site: usize) {
        if self.is_member(site) {
            self.deputies[site].seen = self.cluster.state.clone();
        }
    }

    fn show(&mut self, step: u64, is_late: bool) {
        let now = self.cluster.now;
        self.requests += 1;
        let request = request_id(self.requests);
        let login = LoginClaim { request, ..claim(&self.cluster, passcode(2, step)) };
        for site in 0..SITES.len() {
            if self.deputies[site].accepts(now, login.clone()) {
                self.accepted_alone += 1;
                self.count(step);
            }
        }
        let note = match self.cluster.state.turn(TOKEN, step, Timestamp(now)) {
            Turn::NeedsNote { deputy, .. } => {
                self.deputies.iter_mut().find(|it| it.node == deputy).and_then(|it| it.note(step))
            }
            Turn::Ours | Turn::NotOurs => None,
        };
        let command = Command::from(LoginClaim { note, ..login });
        match is_late {
            true => self.late.push((command, Some(step))),
            false => self.commit(command, Some(step)),
        }
    }

    fn commit(&mut self, command: Command, step: Option<u64>) {
        if let (Applied::Concluded(decision), Some(step)) = (self.cluster.apply(command), step)
            && Some(decision.verdict) == ACCEPTED
            && !decision.repeated
        {
            self.count(step);
        }
    }

    fn count(&mut self, step: u64) {
        assert!(self.accepted.insert(step), "step {step} is accepted twice");
    }
}

#[test]
fn no_step_is_accepted_twice_in_any_race_of_forks_and_the_cluster() {
    let (in_all, by_deputies) = (Cell::new(0), Cell::new(0));
    let raced = TestRunner::deterministic().run(&vec(event(), 0..160), |events| {
        let mut race = Race::new();
        events.into_iter().for_each(|event| race.happen(event));
        in_all.set(in_all.get() + race.accepted.len());
        by_deputies.set(by_deputies.get() + race.accepted_alone);
        Ok(())
    });
    raced.expect("each step has one decider");
    let (in_all, by_deputies) = (in_all.get(), by_deputies.get());
    assert!(by_deputies > 100 && in_all > by_deputies + 100, "{by_deputies} of {in_all} alone");
}
