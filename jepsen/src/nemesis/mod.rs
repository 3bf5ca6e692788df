//! The nemeses cause the faults: one file per fault, and the schedule that mixes them.
//!
//! Every fault must have evidence of its effect: counters, states, or answers of the nodes. The
//! command alone proves nothing. A fault repairs in [`Nemesis::stop`] what it has broken. In
//! reading order:
//!
//! * [`system`]: what a nemesis needs of the cluster under test.
//! * [`field`]: where faults act, which hosts they may hit, and how long they wait for evidence.
//! * [`schedule`]: many faults, one after the other and at the same time.
//! * the faults: network, processes, power, clocks, disks, membership, sites.

mod branch;
mod churn;
mod clock;
mod damage;
mod disk_error;
mod disk_full;
pub mod field;
mod kill;
mod kill_in_turn;
mod link;
mod partition;
mod pause;
mod power;
mod rolling;
pub mod schedule;
mod sites_in_turn;
mod snapshot;
pub mod system;
mod wrong_day;

use anyhow::Result;
use serde::Serialize;
use serde_json::{Value, json};

pub use field::Field;
pub use schedule::{Action, Schedule};
pub use system::System;

use crate::branch::{ALL_CUTS, TWO_CUTS};
use crate::rng::Rng;
use crate::site;
use field::Target;

/// The outcome of the start or the stop of a fault.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "outcome", rename_all = "lowercase")]
pub enum Outcome {
    /// It had an effect.
    Acted {
        /// The evidence. `acted` counts in the fault's own unit, and is above 0.
        evidence: Value,
    },
    /// It succeeded, but is no evidence of a fault: it was the end of a fault, or its preparation.
    Done {
        /// The details.
        evidence: Value,
    },
    /// Nothing happened: there was no host to hit, or nothing to end.
    Skipped {
        /// The reason.
        why: String,
    },
    /// It may have had an effect, but there is no evidence.
    Indeterminate {
        /// The reason.
        why: String,
    },
}

impl Outcome {
    /// Makes the outcome of a fault with `acted` effects and further evidence. It is indeterminate
    /// if `acted` is 0.
    pub fn of(acted: u64, mut evidence: Value) -> Self {
        if acted == 0 {
            return Self::Indeterminate { why: format!("no effect was seen: {evidence}") };
        }
        if let Value::Object(fields) = &mut evidence {
            fields.insert("acted".to_owned(), json!(acted));
        }
        Self::Acted { evidence }
    }

    /// Makes the outcome of a step that succeeded, but proves no fault.
    pub fn done(evidence: Value) -> Self {
        Self::Done { evidence }
    }

    /// Makes the outcome of a step that did nothing.
    pub fn skipped(why: impl Into<String>) -> Self {
        Self::Skipped { why: why.into() }
    }
}

/// A fault that can begin and end.
pub trait Nemesis: Send {
    /// Its name on the command line and in histories.
    fn name(&self) -> &'static str;

    /// Begins the fault.
    ///
    /// # Errors
    /// When the laboratory or the cluster's administration fails. [`stop`](Self::stop) then repairs
    /// what is broken so far.
    fn start(&mut self, field: &Field, rng: &mut Rng) -> Result<Outcome>;

    /// Ends the fault. A second call does nothing. `acted` in the evidence counts the effects since
    /// the start of the fault.
    ///
    /// # Errors
    /// When the laboratory fails, or a node does not come back.
    fn stop(&mut self, field: &Field) -> Result<Outcome>;

    /// Whether it has caused all the faults that it has. Most never have.
    fn is_finished(&self) -> bool {
        false
    }
}

/// The name of a nemesis, and the function that makes it.
type Entry = (&'static str, fn() -> Box<dyn Nemesis>);

/// Every nemesis.
const ALL: &[Entry] = &[
    ("partition-halves", || Box::new(partition::Partition::new(partition::Shape::Halves))),
    ("partition-ring", || Box::new(partition::Partition::new(partition::Shape::Ring))),
    ("partition-one-way", || Box::new(partition::Partition::new(partition::Shape::OneWay))),
    ("partition-leader", || Box::new(partition::Partition::new(partition::Shape::Leader))),
    ("partition-random", || Box::new(partition::Partition::new(partition::Shape::Random))),
    ("partition-clients", || Box::new(partition::Partition::new(partition::Shape::Clients))),
    ("kill-leader", || Box::new(kill::Kill::new("kill-leader", Target::Leader))),
    ("kill-random", || Box::new(kill::Kill::new("kill-random", Target::One))),
    ("kill-minority", || Box::new(kill::Kill::new("kill-minority", Target::Minority))),
    ("kill-majority", || Box::new(kill::Kill::new("kill-majority", Target::Majority))),
    ("kill-in-turn", || Box::new(kill_in_turn::KillInTurn::default())),
    ("pause-leader", || Box::new(pause::Pause::new("pause-leader", Target::Leader))),
    ("pause-random", || Box::new(pause::Pause::new("pause-random", Target::One))),
    ("pause-minority", || Box::new(pause::Pause::new("pause-minority", Target::Minority))),
    ("pause-majority", || Box::new(pause::Pause::new("pause-majority", Target::Majority))),
    ("power-one", || Box::new(power::PowerCut::new("power-one", Target::One))),
    ("power-leader", || Box::new(power::PowerCut::new("power-leader", Target::Leader))),
    ("power-all", || Box::new(power::PowerCut::new("power-all", Target::All))),
    ("power-in-sync", || Box::new(power::PowerCut::in_sync())),
    ("clock-jump", || Box::new(clock::ClockFault::new(clock::Kind::Jump))),
    ("clock-leap", || Box::new(clock::ClockFault::new(clock::Kind::Leap))),
    ("clock-strobe", || Box::new(clock::ClockFault::new(clock::Kind::Strobe))),
    ("day-one", || Box::new(wrong_day::WrongDay::new("day-one", Target::One))),
    ("day-all", || Box::new(wrong_day::WrongDay::new("day-all", Target::All))),
    ("disk-full", || Box::new(disk_full::DiskFull::default())),
    ("disk-sync-error", || Box::new(disk_error::DiskError::new(disk_error::Kind::Sync))),
    ("disk-write-error", || Box::new(disk_error::DiskError::new(disk_error::Kind::Write))),
    ("disk-slow", || Box::new(disk_error::DiskError::new(disk_error::Kind::Slow))),
    ("kill-in-write", || Box::new(disk_error::DiskError::new(disk_error::Kind::KillInWrite))),
    ("link-delay", || Box::new(link::LinkFault::new(link::Kind::Delay))),
    ("link-jitter", || Box::new(link::LinkFault::new(link::Kind::Jitter))),
    ("link-loss", || Box::new(link::LinkFault::new(link::Kind::Loss))),
    ("link-duplicate", || Box::new(link::LinkFault::new(link::Kind::Duplicate))),
    ("link-reorder", || Box::new(link::LinkFault::new(link::Kind::Reorder))),
    ("link-corrupt", || Box::new(link::LinkFault::new(link::Kind::Corrupt))),
    ("link-rate", || Box::new(link::LinkFault::new(link::Kind::Rate))),
    ("member-remove", || Box::new(churn::Churn::new(churn::Kind::Remove))),
    ("member-replace", || Box::new(churn::Churn::new(churn::Kind::Replace))),
    ("leader-transfer", || Box::new(churn::Churn::new(churn::Kind::Transfer))),
    ("snapshot", || Box::new(snapshot::Snapshot::default())),
    ("damage-flip", || Box::new(damage::Damage::new(damage::Kind::Flip))),
    ("damage-truncate", || Box::new(damage::Damage::new(damage::Kind::Truncate))),
    ("rolling-restart", || Box::new(rolling::Rolling)),
    (site::IN_TURN, || Box::new(sites_in_turn::SitesInTurn::default())),
    (ALL_CUTS, || Box::new(branch::BranchCuts::new(ALL_CUTS))),
    (TWO_CUTS, || Box::new(branch::BranchCuts::new(TWO_CUTS))),
];

/// Returns the names of all nemeses.
pub fn list() -> impl Iterator<Item = &'static str> {
    ALL.iter().map(|(name, _)| *name)
}

/// Makes the nemesis of that name.
pub fn by_name(name: &str) -> Option<Box<dyn Nemesis>> {
    ALL.iter().find(|(known, _)| *known == name).map(|(_, make)| make())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_nemesis_is_found_under_the_name_it_gives_itself() {
        for name in list() {
            assert_eq!(by_name(name).map(|nemesis| nemesis.name()), Some(name));
        }
        assert!(by_name("no-such-fault").is_none());
    }

    #[test]
    fn what_was_not_seen_to_act_has_not_acted() {
        let seen = Outcome::of(3, json!({"host": "n1"}));
        assert_eq!(seen, Outcome::Acted { evidence: json!({"host": "n1", "acted": 3}) });
        assert!(matches!(Outcome::of(0, json!({})), Outcome::Indeterminate { .. }));
    }
}
