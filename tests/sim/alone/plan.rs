//! What follows from the seed of a run with a site that is alone, drawn once before the run begins.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use fastrand::Rng;
use watchword_core::node::VotePolicy;

use crate::cluster_setup::Placement;
use crate::environment::net::LATENCY_MIN;
use crate::scenario::{Scenario, pick};

/// The host of the founder. It is no deputy, and is never cut off.
pub(super) const FOUNDER: usize = 0;
/// The host of the deputy that is cut off in every run.
pub(super) const DEPUTY: usize = 1;
/// The host of the third node, if there is one.
const THIRD: usize = 2;

/// The users with a token, and those with the app.
pub(super) const TOKEN_USERS: Range<usize> = 0..6;
pub(super) const APP_USERS: Range<usize> = 6..8;
/// The users of the second deputy's site, if there is one.
const SECOND_SITE_USERS: [usize; 3] = [4, 5, 7];
/// The user who may change site.
pub(super) const MOVER: usize = 0;

const HOUR_MS: i64 = 60 * 60 * 1000;

/// The nodes of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// One voter, and a deputy without a vote.
    OneBranch,
    /// One voter, and two deputies without a vote.
    TwoBranches,
    /// Two voters at one site, and a deputy that votes.
    TwoSites,
    /// Three sites with a voter each. Two of them are deputies.
    ThreeSites,
}

/// What becomes of the messages between a site that is cut off and the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Messages {
    /// All are lost.
    Lost,
    /// They arrive when the cut ends.
    Held,
    /// Those to the site are lost.
    LostInwards,
    /// Those from the site are lost.
    LostOutwards,
}

/// When [`MOVER`] leaves the deputy's site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// Shortly before the cut.
    BeforeCut,
    /// When the deputy can no longer hear of it.
    DuringCut,
}

/// Something that goes wrong besides the cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mishap {
    /// The node on this host is killed, and starts again.
    Kill(usize),
    /// The power of this host fails, and comes back.
    PowerCut(usize),
    /// The deputy starts again without its journal.
    LostJournal,
    /// The deputy cannot write its journal until the cut ends.
    FullJournal,
    /// The clock of this host is so many milliseconds ahead until after the cut.
    WrongClock(usize, i64),
    /// All clocks and tokens leap to the end of the lease.
    EndOfLease,
    /// For some seconds the deputy gets no answers.
    LostAnswers,
}

/// A run with a site that is alone.
#[derive(Clone)]
pub(crate) struct Plan {
    /// The network and the disks.
    pub(super) scenario: Scenario,
    pub(super) shape: Shape,
    /// The hosts of the deputies.
    pub(super) deputies: Vec<usize>,
    /// The hosts of those that are cut off, each from all others.
    pub(super) cut_off: Vec<usize>,
    /// Whether the deputy gets the lead before the cut.
    pub(super) deputy_leads: bool,
    pub(super) messages: Messages,
    /// Whether the link comes and goes at both ends of the cut.
    pub(super) flaps: bool,
    /// The setting `clock.error_seconds_max`.
    pub(super) clock_error_seconds_max: u64,
    pub(super) moves: Option<Move>,
    /// What happens before the deputy has noticed the cut.
    pub(super) early: Option<Mishap>,
    /// What happens after both sides have accepted logins, in order.
    pub(super) late: Vec<Mishap>,
    /// What happens when the deputy begins to hand in its journal.
    pub(super) at_hand_in: Option<Mishap>,
}

impl Plan {
    /// Draws the run of `seed`.
    pub(crate) fn new(seed: u64) -> Self {
        use Messages::{Held, Lost, LostInwards, LostOutwards};
        use Shape::{OneBranch, ThreeSites, TwoBranches, TwoSites};
        let random = &mut Rng::with_seed(seed ^ 0x61_6c6f_6e65);
        // The smallest cluster is the fastest.
        let shape = pick(random, &[OneBranch, OneBranch, TwoBranches, TwoSites, ThreeSites]);
        let deputies = match shape {
            OneBranch | TwoSites => vec![DEPUTY],
            TwoBranches | ThreeSites => vec![DEPUTY, THIRD],
        };
        let are_both_cut_off = shape == TwoBranches && percent(random, 60);
        let early = percent(random, 20).then(|| mishap(random));
        let mut late: Vec<_> = (0..pick(random, &[0, 1, 1, 2])).map(|_| mishap(random)).collect();
        // The nodes take a leap for a wrong clock, unless they allow an error of its size.
        let allows_an_hour = percent(random, 30);
        if allows_an_hour && percent(random, 60) {
            late.insert(0, Mishap::EndOfLease);
        }
        let at_hand_in = [Mishap::PowerCut(DEPUTY), Mishap::PowerCut(FOUNDER), Mishap::LostAnswers];
        Self {
            scenario: Scenario {
                seed,
                ticks: 0,
                nodes: if shape == OneBranch { 2 } else { 3 },
                spares: 0,
                latency: LATENCY_MIN,
                routes: Vec::new(),
                sync: Duration::from_millis(pick(random, &[1, 20, 60])),
                snapshot_after: pick(random, &[32, 400_000, 400_000, 400_000, 400_000]),
                failures_max: 0,
                pause: Duration::ZERO,
                faults: Vec::new(),
            },
            shape,
            cut_off: if are_both_cut_off { deputies.clone() } else { vec![DEPUTY] },
            deputies,
            deputy_leads: matches!(shape, TwoSites | ThreeSites) && random.bool(),
            messages: pick(random, &[Lost, Lost, Held, LostInwards, LostOutwards]),
            flaps: percent(random, 15),
            clock_error_seconds_max: if allows_an_hour { 3_600 } else { 10 },
            moves: percent(random, 35).then(|| pick(random, &[Move::BeforeCut, Move::DuringCut])),
            early,
            late,
            at_hand_in: percent(random, 25).then(|| pick(random, &at_hand_in)),
        }
    }

    /// Returns all hosts.
    pub(super) fn hosts(&self) -> Range<usize> {
        0..self.scenario.nodes
    }

    /// Returns the site of `host`. The users of a site are in the group of the same name.
    pub(super) fn site(&self, host: usize) -> &'static str {
        match host {
            DEPUTY => "Berlin",
            THIRD if self.deputies.contains(&THIRD) => "Dublin",
            _ => "Frankfurt",
        }
    }

    pub(super) fn placement(&self, host: usize) -> Placement {
        let votes = host == FOUNDER || matches!(self.shape, Shape::TwoSites | Shape::ThreeSites);
        let vote = if votes { VotePolicy::Always } else { VotePolicy::Never };
        Placement { vote, ..Placement::at(self.site(host)) }
    }

    /// Returns the host of the deputy to whose site `person` belongs at the beginning.
    pub(super) fn deputy_of(&self, person: usize) -> usize {
        let is_second = self.deputies.contains(&THIRD) && SECOND_SITE_USERS.contains(&person);
        if is_second { THIRD } else { DEPUTY }
    }

    /// Returns the site to which [`MOVER`] goes: that of the second deputy, if there is one.
    pub(super) fn destination(&self) -> &'static str {
        self.site(THIRD)
    }
}

impl Mishap {
    /// Whether the node on `host` may then be unable to accept logins until the cut ends.
    pub(super) fn stops(self, host: usize) -> bool {
        match self {
            // A deputy that restarts during the cut may need a confirmation.
            Self::Kill(hit) | Self::PowerCut(hit) => hit == host && host != FOUNDER,
            Self::WrongClock(hit, _) => hit == host,
            Self::LostJournal | Self::FullJournal => host == DEPUTY,
            Self::EndOfLease => host != FOUNDER,
            Self::LostAnswers => false,
        }
    }
}

fn percent(random: &mut Rng, share: u8) -> bool {
    random.u8(0..100) < share
}

fn mishap(random: &mut Rng) -> Mishap {
    let host = pick(random, &[DEPUTY, DEPUTY, FOUNDER]);
    let error_ms = pick(random, &[8_000, 120_000, 3 * HOUR_MS]) * pick(random, &[1, -1]);
    let mishaps = [
        Mishap::Kill(host),
        Mishap::PowerCut(host),
        Mishap::LostJournal,
        Mishap::FullJournal,
        Mishap::WrongClock(host, error_ms),
    ];
    pick(random, &mishaps)
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Scenario { seed, sync, snapshot_after, .. } = self.scenario;
        let Self { shape, cut_off, messages, flaps, deputy_leads, moves, early, late, .. } = self;
        write!(
            f,
            "seed {seed}: {shape:?}, sync {sync:?}, snapshot after {snapshot_after}, clocks may be \
             {} s wrong, hosts {cut_off:?} are cut off, messages {messages:?}, flaps {flaps}, the \
             deputy leads {deputy_leads}, move {moves:?}, early {early:?}, late {late:?}, at the \
             hand-in {:?}",
            self.clock_error_seconds_max, self.at_hand_in
        )
    }
}
