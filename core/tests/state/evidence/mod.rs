//! Logs that nobody can lose early, reverting a misuse, and restoring a deleted user.

mod intruder;
mod restore;
mod retention;
mod revert;
mod totals;

use std::collections::BTreeMap;

use watchword_core::access::actor::Actor;
use watchword_core::history::record::Record;
use watchword_core::revert::review::{Finding, Review, Suspect};
use watchword_core::time::Timestamp;

use crate::common::*;

/// The administrator who is user `n`.
fn administrator(n: u8) -> Actor {
    Actor::Administrator { user: user_id(n), through: "".into() }
}

impl Replica {
    /// Reviews all changes of user `n`, in the name of `reviewer`.
    fn review(&self, n: u8, reviewer: &Actor) -> BTreeMap<u64, Finding> {
        let suspect = Suspect::Named { name: "mallory".into(), user: Some(user_id(n)) };
        let mut review = Review::new(suspect, Timestamp(0)..Timestamp(u64::MAX));
        for record in self.state.clone().take_records() {
            review.see(
                &self.state,
                record.number,
                Record::decode(&record.bytes).expect("a record"),
            );
        }
        review.finish(&self.state, reviewer, |_| true)
    }

    /// Makes each revert that the review has found possible.
    fn revert(&mut self, findings: &BTreeMap<u64, Finding>, reviewer: &Actor) {
        let plans = findings.values().rev().filter_map(|finding| finding.revert.as_ref());
        for plan in plans.filter(|plan| plan.outcome.is_ok()) {
            self.change(reviewer, plan.command.clone());
        }
    }
}
