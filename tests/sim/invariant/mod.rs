//! The invariants: what must be true after every tick. Each has a file of its own.

use std::collections::BTreeMap;

use watchword_radius::packet::Code;

use crate::history::{Event, History, Login};
use crate::observe::{Ballot, NodeObservation};

mod decision_stays;
mod login;
mod raft;
mod right_day;
mod same_answer;
mod whole_run;

/// A moment at which the invariants are checked.
pub(crate) struct Moment<'a> {
    /// The running full nodes.
    pub(crate) nodes: &'a [NodeObservation],
    /// The running witnesses.
    pub(crate) witnesses: &'a [NodeObservation],
    /// The logins and changes so far.
    pub(crate) history: &'a History,
    /// The place of the first event since the last check.
    pub(crate) news: usize,
    /// The number of events when a node last changed to a new data key.
    pub(crate) rekeyed: usize,
}

impl Moment<'_> {
    /// Returns all running nodes, witnesses included. Raft's guarantees are about them all.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeObservation> {
        self.nodes.iter().chain(self.witnesses)
    }

    /// Returns the events since the last check, with their places.
    pub(crate) fn events(&self) -> impl Iterator<Item = (usize, Event)> {
        self.history.events.iter().copied().enumerate().skip(self.news)
    }

    /// Returns the numbers of the logins that were accepted since the last check.
    pub(crate) fn accepted(&self) -> impl Iterator<Item = usize> {
        self.events().filter_map(|(_, event)| match event {
            Event::Replied(login, Code::AccessAccept) => Some(login),
            _ => None,
        })
    }

    /// Whether `login` repeats a request from before a new data key. The nodes recognise a login by
    /// a digest under that key, so they may take this one for another login, and refuse it.
    pub(crate) fn repeats_across_rekey(&self, login: &Login) -> bool {
        login.repeats.is_some_and(|before| self.history.logins[before].sent < self.rekeyed)
    }

    /// Returns the node that has applied the most entries.
    pub(crate) fn furthest(&self) -> Option<&NodeObservation> {
        self.nodes.iter().max_by_key(|seen| seen.applied)
    }
}

/// The logs of the hosts, as far as they were seen: the leader of each entry, by index.
#[derive(Default)]
struct Logs(BTreeMap<usize, BTreeMap<u64, Ballot>>);

impl Logs {
    /// Applies the latest changes of a host's log, and returns the log. It does not contain entries
    /// that a snapshot covers: the node may have had others there that were never committed.
    fn follow(&mut self, seen: &NodeObservation) -> &BTreeMap<u64, Ballot> {
        let log = self.0.entry(seen.host).or_default();
        if let Some(changed) = &seen.changed {
            let from = changed.first().map_or(seen.bounds.1 + 1, |entry| entry.index);
            log.split_off(&from);
            log.extend(changed.iter().map(|entry| (entry.index, entry.leader)));
        }
        while log.first_key_value().is_some_and(|(index, _)| *index <= seen.bounds.0) {
            log.pop_first();
        }
        log
    }
}

/// Something that must be true.
pub(crate) trait Invariant {
    /// Its name.
    fn name(&self) -> &'static str;

    /// Checks whether it is true.
    ///
    /// # Errors
    /// What has happened that must not happen.
    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String>;

    /// Checks once more at the end, when nothing is under way and every node has applied
    /// everything.
    ///
    /// # Errors
    /// As [`Invariant::check`].
    fn finish(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        self.check(moment)
    }
}

/// Returns all invariants, for a cluster that locks a user after `failures_max` failures.
pub(crate) fn all(failures_max: u64) -> Vec<Box<dyn Invariant>> {
    let mut all: Vec<Box<dyn Invariant>> = vec![
        Box::new(raft::election_safety::ElectionSafety::default()),
        Box::new(raft::log_matching::LogMatching::default()),
        Box::new(raft::leader_completeness::LeaderCompleteness::default()),
        Box::new(raft::digest_equality::DigestEquality::default()),
        Box::new(raft::monotonic_applied::MonotonicApplied::default()),
        Box::new(login::passcode_once::PasscodeOnce::default()),
        Box::new(login::both_factors::BothFactors),
        Box::new(login::one_verdict::OneVerdict::default()),
        Box::new(login::same_login::SameLogin::default()),
        Box::new(login::recorded_once::RecordedOnce::default()),
        Box::new(login::lockout_bound::LockoutBound::new(failures_max)),
        Box::new(login::shut_out::ShutOut::default()),
        Box::new(login::bypass_once::BypassOnce::default()),
        Box::new(login::approved_once::ApprovedOnce::default()),
        Box::new(login::reached_once::ReachedOnce::default()),
        Box::new(login::burst_asks_once::BurstAsksOnce::default()),
        Box::new(login::challenge_in_time::ChallengeInTime::default()),
        Box::new(raft::acknowledged::Acknowledged::default()),
        Box::new(login::no_false_refusal::NoFalseRefusal),
        Box::new(login::shown_once::ShownOnce),
        Box::new(right_day::RightDay),
        Box::new(whole_run::WholeRun),
        Box::new(raft::witness_reads_nothing::WitnessReadsNothing::default()),
        Box::new(raft::witness_writes_nothing::WitnessWritesNothing::default()),
    ];
    all.extend(of_programs());
    all
}

/// Returns the invariants that also hold while a deputy decides alone. Those of Raft are left to the
/// other runs.
pub(crate) fn of_deputies() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::new(raft::digest_equality::DigestEquality::default()),
        Box::new(login::passcode_once::PasscodeOnce::default()),
        Box::new(login::approved_once::ApprovedOnce::default()),
        Box::new(login::both_factors::BothFactors),
    ]
}

/// Returns the invariants that also hold across a restore from the journal.
pub(crate) fn of_restores() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::new(raft::digest_equality::DigestEquality::default()),
        Box::new(login::passcode_once::PasscodeOnce::default()),
        Box::new(login::shut_out::ShutOut::default()),
        Box::new(login::both_factors::BothFactors),
    ]
}

/// Returns the invariants about what programs are told. These also hold across a restore.
pub(crate) fn of_programs() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::new(decision_stays::DecisionStays::default()),
        Box::new(same_answer::SameAnswer::default()),
    ]
}
