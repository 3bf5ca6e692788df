//! The scenario of a run: everything that follows from its seed, drawn once before the run begins.
//!
//! Each run has only some of the faults (swarm testing), because one fault may hide what another
//! would show.

use std::fmt;
use std::time::Duration;

use fastrand::Rng;

use crate::environment::distance::{Route, patience};

/// Length of a tick.
pub(crate) const TICK: Duration = Duration::from_millis(2);

/// How far a clock may be wrong while its node keeps working.
pub(crate) const CLOCK_ERROR_SECONDS_MAX: u64 = 3;
/// The round trips between distant hosts, in milliseconds, and the rates, in Mbit/s.
const ROUND_TRIPS_MS: [u64; 6] = [2, 20, 80, 150, 300, 600];
const RATES: [u32; 3] = [2, 10, 100];

/// How long a challenge is valid: long enough for an answer that has to wait for an election.
pub(crate) fn challenge_seconds() -> u64 {
    patience(patience(Duration::from_secs(10))).as_secs()
}

/// Returns one of `choices`.
pub(crate) fn pick<T: Copy>(random: &mut Rng, choices: &[T]) -> T {
    choices[random.usize(..choices.len())]
}

/// A fault of nodes or network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    /// The power of some nodes fails. They lose what they have not synced.
    Crash,
    /// The power of all nodes fails at once.
    CrashAll,
    /// Two groups of nodes cannot reach each other.
    Partition,
    /// Messages from one group to another are lost, but not those in the other direction.
    OneWay,
    /// The leader and the other nodes cannot reach each other.
    IsolateLeader,
    /// Messages between clients and nodes are lost, always or sometimes, or arrive late.
    Clients,
    /// Messages are held back, and arrive later.
    Hold,
    /// A link is slow.
    Slow,
    /// A link loses some messages.
    Loss,
    /// A clock is some seconds wrong.
    Skew,
    /// A clock jumps by minutes.
    Jump,
    /// A node is added, or a node is removed.
    Churn,
    /// A node loses its disk, and a new node replaces it.
    Wipe,
    /// The leader is asked to hand over.
    Transfer,
    /// The power of all nodes fails, and they start again with clocks that are days wrong.
    Astray,
}

impl Fault {
    /// All faults.
    pub(crate) const ALL: [Self; 15] = [
        Self::Crash,
        Self::CrashAll,
        Self::Partition,
        Self::OneWay,
        Self::IsolateLeader,
        Self::Clients,
        Self::Hold,
        Self::Slow,
        Self::Loss,
        Self::Skew,
        Self::Jump,
        Self::Churn,
        Self::Wipe,
        Self::Transfer,
        Self::Astray,
    ];
}

/// A run.
#[derive(Clone, Debug)]
pub(crate) struct Scenario {
    /// The seed from which everything follows.
    pub(crate) seed: u64,
    /// Number of ticks with faults.
    pub(crate) ticks: u64,
    /// Number of nodes at the beginning.
    pub(crate) nodes: usize,
    /// Number of hosts for further nodes.
    pub(crate) spares: usize,
    /// Longest time of a message in a network without faults.
    pub(crate) latency: Duration,
    /// The links between the hosts of the nodes, by the hosts' numbers. Empty if all are close.
    pub(crate) routes: Vec<((usize, usize), Route)>,
    /// How long a disk takes to sync.
    pub(crate) sync: Duration,
    /// Number of entries between two snapshots.
    pub(crate) snapshot_after: u64,
    /// Number of wrong passcodes that lock a user.
    pub(crate) failures_max: u64,
    /// Mean time between two faults.
    pub(crate) pause: Duration,
    /// The faults of this run.
    pub(crate) faults: Vec<Fault>,
}

impl Scenario {
    /// Draws the run of `seed`.
    pub(crate) fn new(seed: u64, ticks: u64) -> Self {
        let mut random = Rng::with_seed(seed ^ 0x7761_7463_6877_6f72);
        // A fault that was added later has a generator of its own, so that old seeds that have
        // found a defect stay the same.
        let usual = Fault::ALL.into_iter().filter(|fault| *fault != Fault::Astray);
        let mut faults: Vec<_> = usual.filter(|_| random.u8(0..100) < 45).collect();
        if faults.is_empty() {
            faults.push(Fault::Crash);
        }
        if Rng::with_seed(seed ^ 0x6461_797a).u8(0..100) < 25 {
            faults.push(Fault::Astray);
        }
        let ms = |random: &mut Rng, choices: &[u64]| {
            Duration::from_millis(random.choice(choices).copied().unwrap_or(1))
        };
        let nearby = Self {
            seed,
            ticks,
            nodes: if random.u8(0..100) < 60 { 3 } else { 5 },
            spares: 3,
            latency: ms(&mut random, &[1, 2, 5, 20, 40]),
            routes: Vec::new(),
            sync: ms(&mut random, &[1, 2, 5, 20, 100]),
            snapshot_after: random.choice([20, 50, 200, 400_000]).unwrap_or(50),
            failures_max: random.u64(2..6),
            pause: ms(&mut random, &[600, 1_200, 2_500]),
            faults,
        };
        nearby.spread(&mut Rng::with_seed(seed ^ 0x6469_7374_616e_6365))
    }

    /// Puts the hosts far apart in a third of the runs. Each link has its own round trip and rate.
    fn spread(mut self, random: &mut Rng) -> Self {
        if random.u8(0..3) != 0 {
            return self;
        }
        // Some runs have only long links, and some no very long one.
        let (shortest, longest) = (random.usize(0..4), random.usize(3..ROUND_TRIPS_MS.len()));
        let hosts = self.nodes + self.spares;
        for ends in (0..hosts).flat_map(|one| (one + 1..hosts).map(move |other| (one, other))) {
            let round_trip =
                Duration::from_millis(ROUND_TRIPS_MS[random.usize(shortest..=longest)]);
            let megabits_per_second = RATES[random.usize(0..RATES.len())];
            self.routes.push((ends, Route { round_trip, megabits_per_second }));
        }
        // No node can catch up if the log is purged faster than a snapshot travels.
        self.snapshot_after = self.snapshot_after.max(100);
        self
    }

    /// The longest round trip between two hosts for the distance alone.
    pub(crate) fn round_trip(&self) -> Duration {
        self.routes.iter().map(|(_, route)| route.round_trip).max().unwrap_or_default()
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "seed {}: {} ticks, {} nodes, round trips up to {:?}, latency up to {:?}, sync {:?}, snapshot after {}, \
             {} failures lock, a fault every {:?} of {:?}",
            self.seed,
            self.ticks,
            self.nodes,
            self.round_trip(),
            self.latency,
            self.sync,
            self.snapshot_after,
            self.failures_max,
            self.pause,
            self.faults
        )
    }
}
