//! Counts the results of a run: for one lane, or for all lanes together.

use std::time::Instant;

use super::latency::Histogram;
use super::user_pool::Login;

/// What a server said about a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Accepted,
    Refused,
    /// The user must do something more.
    Asked,
}

/// Logins and datagrams, counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counts {
    pub accepts: u64,
    pub rejects: u64,
    pub challenges: u64,
    /// Logins that got no reply to any copy of their request.
    pub unknown: u64,
    /// Those of them that the server rejected as overloaded. RADIUS has no such reply.
    pub overloaded: u64,
    /// Copies of requests.
    pub retransmissions: u64,
}

impl Counts {
    /// Logins that got a verified reply.
    pub(super) fn replies(&self) -> u64 {
        self.accepts + self.rejects + self.challenges
    }

    /// Logins that ended.
    pub(super) fn logins(&self) -> u64 {
        self.replies() + self.unknown
    }

    /// Counts a verified reply.
    pub(super) fn reply(&mut self, verdict: Verdict) {
        match verdict {
            Verdict::Accepted => self.accepts += 1,
            Verdict::Refused => self.rejects += 1,
            Verdict::Asked => self.challenges += 1,
        }
    }

    fn merge(&mut self, other: &Self) {
        self.accepts += other.accepts;
        self.rejects += other.rejects;
        self.challenges += other.challenges;
        self.unknown += other.unknown;
        self.overloaded += other.overloaded;
        self.retransmissions += other.retransmissions;
    }
}

/// All results of a run.
#[derive(Clone, Debug)]
pub(super) struct Totals {
    /// Logins that started before the measurement.
    pub warm_up: Counts,
    /// Logins that started during the measurement.
    pub measured: Counts,
    /// From request to verified reply, retransmissions included; measured logins only.
    pub latency: Histogram,
    /// Verified replies that arrived while the measurement lasted.
    pub replies_in_window: u64,
    /// Packets that are not a valid reply from a server with the shared secret.
    pub wrong: u64,
    /// The reason for the first of them.
    pub first_wrong: Option<&'static str>,
    /// Correct replies that came too late or twice.
    pub extra: u64,
    /// How often the server's host has reported a closed port.
    pub unreachable: u64,
    /// Rejected logins whose passcode equals a recent one of the same user by chance.
    pub rejected_repeats: u64,
    /// The first other login that was rejected.
    pub first_reject: Option<Login>,
    /// Whether the run has stopped because all users had used the current time step.
    pub users_used_up: bool,
    /// When the last measured reply came.
    pub last_reply: Option<Instant>,
    /// When the last login was started.
    pub stopped: Option<Instant>,
}

impl Totals {
    pub(super) fn new() -> Self {
        Self {
            warm_up: Counts::default(),
            measured: Counts::default(),
            latency: Histogram::new(),
            replies_in_window: 0,
            wrong: 0,
            first_wrong: None,
            extra: 0,
            unreachable: 0,
            rejected_repeats: 0,
            first_reject: None,
            users_used_up: false,
            last_reply: None,
            stopped: None,
        }
    }

    /// The counts that a login belongs to.
    pub(super) fn counts(&mut self, is_measured: bool) -> &mut Counts {
        if is_measured { &mut self.measured } else { &mut self.warm_up }
    }

    /// Counts a reply that is wrong, and why.
    pub(super) fn wrong(&mut self, reason: &'static str) {
        self.wrong += 1;
        self.first_wrong.get_or_insert(reason);
    }

    /// Adds what another lane counted.
    pub(super) fn merge(&mut self, other: &Self) {
        self.warm_up.merge(&other.warm_up);
        self.measured.merge(&other.measured);
        self.latency.merge(&other.latency);
        self.replies_in_window += other.replies_in_window;
        self.wrong += other.wrong;
        self.first_wrong = self.first_wrong.or(other.first_wrong);
        self.extra += other.extra;
        self.unreachable += other.unreachable;
        self.rejected_repeats += other.rejected_repeats;
        self.first_reject = self.first_reject.or(other.first_reject);
        self.users_used_up |= other.users_used_up;
        self.last_reply = self.last_reply.max(other.last_reply);
        self.stopped = self.stopped.max(other.stopped);
    }
}
