//! What follows from the seed of a run with sites, drawn once before the run begins.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use fastrand::Rng;

use crate::environment::distance::Route;
use crate::scenario::{Fault, Scenario, pick};

/// The numbers of full nodes at the two sites. If they differ, one node is left to step in.
const SHAPES: [[usize; 2]; 6] = [[1, 1], [1, 1], [2, 2], [2, 2], [2, 1], [3, 2]];
/// The round trips between two sites, in milliseconds, and the rates, in Mbit/s.
const ROUND_TRIPS_MS: [u64; 5] = [2, 20, 40, 80, 150];
const RATES: [u32; 3] = [2, 10, 100];
/// The faults of [`Episode::Disorder`].
const FAULTS: [Fault; 10] = [
    Fault::Crash,
    Fault::CrashAll,
    Fault::Partition,
    Fault::OneWay,
    Fault::IsolateLeader,
    Fault::Hold,
    Fault::Slow,
    Fault::Loss,
    Fault::Skew,
    Fault::Transfer,
];

/// A site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Site {
    /// It has full nodes, among them the founder.
    Frankfurt,
    /// It has as many full nodes as Frankfurt, or one fewer.
    Berlin,
    /// It has the witness.
    Dublin,
    /// It has a learner that can only connect outwards.
    Branch,
}

/// How a site fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// Its hosts lose their power.
    Lost,
    /// Its nodes run, and clients reach them, but the other sites do not.
    CutOff,
}

/// Why one site misses what the other commits with the witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lag {
    /// It has failed, and comes back at the moment at which the other site fails.
    Away(Failure),
    /// The link between the two sites is cut. Both still reach the witness.
    Split,
}

/// Something that happens to the cluster. Afterwards everything is repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Episode {
    /// A site fails, and the others must go on.
    Fail(Site, Failure),
    /// A site fails right after it has committed entries with the witness alone.
    FailAhead {
        site: Site,
        failure: Failure,
        lag: Lag,
        /// Whether the witness has only a snapshot of those entries left.
        needs_snapshot: bool,
    },
    /// The data key is replaced, and the nodes delete the old one.
    Rekey,
    /// An administrator takes a vote, or gives one.
    ChangeVote,
    /// A voter stays dead, and a learner steps in. Then the other site is lost, too.
    StepIn,
    /// Faults hit any nodes and links for some seconds.
    Disorder,
    /// Disks or a processor become slow.
    Slow(Strain),
}

/// What becomes slow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strain {
    /// The disks of all nodes. Then the leader dies.
    AllDisks,
    /// The leader's disk.
    LeaderDisk,
    /// The leader's processor.
    LeaderProcessor,
}

/// A run with two sites and a witness.
#[derive(Clone)]
pub(crate) struct Plan {
    /// The network, the disks, and the faults of [`Episode::Disorder`].
    pub(super) scenario: Scenario,
    /// The numbers of full nodes in Frankfurt and Berlin.
    pub(super) shape: [usize; 2],
    /// The site of each host.
    pub(super) sites: Vec<Site>,
    /// The sites whose nodes can only connect outwards.
    pub(super) outbound_only: Vec<Site>,
    /// By how many milliseconds the witness's clock is ahead.
    pub(super) witness_skew_ms: i64,
    /// What happens, in order.
    pub(super) episodes: Vec<Episode>,
}

impl Plan {
    /// Draws the run of `seed`.
    pub(crate) fn new(seed: u64) -> Self {
        let random = &mut Rng::with_seed(seed ^ 0x73_6974_6573);
        let shape = pick(random, &SHAPES);
        let branches = usize::from(random.u8(0..100) < 25);
        let mut sites = vec![Site::Frankfurt; shape[0]];
        sites.extend(vec![Site::Berlin; shape[1]]);
        sites.extend(vec![Site::Branch; branches]);
        sites.push(Site::Dublin);
        let scenario = Scenario {
            seed,
            ticks: 0,
            nodes: sites.len(),
            spares: 0,
            latency: Duration::from_millis(pick(random, &[1, 5, 20])),
            routes: routes(&sites, random),
            sync: Duration::from_millis(pick(random, &[1, 5, 20])),
            snapshot_after: pick(random, &[24, 32, 64]),
            failures_max: 5,
            pause: Duration::from_millis(600),
            faults: FAULTS.to_vec(),
        };
        let hour_ms = 60 * 60 * 1000;
        let witness_skew_ms = pick(random, &[0, 0, 0, hour_ms, -hour_ms, 1_000 * hour_ms]);
        let mut outbound_only = vec![Site::Branch; branches];
        outbound_only.extend((random.u8(0..100) < 15).then_some(Site::Dublin));
        let mut episodes = episodes(shape, random);
        // Last, so that seeds which have found a defect begin as they did.
        let strains = [Strain::AllDisks, Strain::LeaderDisk, Strain::LeaderProcessor];
        episodes.push(Episode::Slow(pick(random, &strains)));
        Self { scenario, shape, sites, outbound_only, witness_skew_ms, episodes }
    }

    /// Returns the hosts of a site.
    pub(super) fn hosts(&self, site: Site) -> Vec<usize> {
        (0..self.sites.len()).filter(|host| self.sites[*host] == site).collect()
    }

    /// Returns the hosts of all sites but these.
    pub(super) fn hosts_without(&self, sites: &[Site]) -> Vec<usize> {
        (0..self.sites.len()).filter(|host| !sites.contains(&self.sites[*host])).collect()
    }
}

impl Site {
    /// The other site with voters that are full nodes.
    pub(super) fn other(self) -> Self {
        if self == Self::Frankfurt { Self::Berlin } else { Self::Frankfurt }
    }
}

/// Draws one route for each pair of sites, and lays it between all their hosts.
fn routes(sites: &[Site], random: &mut Rng) -> Vec<((usize, usize), Route)> {
    let mut drawn = BTreeMap::new();
    let mut draw = || Route {
        round_trip: Duration::from_millis(pick(random, &ROUND_TRIPS_MS)),
        megabits_per_second: pick(random, &RATES),
    };
    let pairs = (0..sites.len()).flat_map(|one| (0..one).map(move |other| (other, one)));
    let apart = pairs.filter(|(one, other)| sites[*one] != sites[*other]);
    let lay = |(one, other): (usize, usize)| {
        ((one, other), *drawn.entry((sites[one], sites[other])).or_insert_with(&mut draw))
    };
    apart.map(lay).collect()
}

/// Each site fails, and each site with full nodes also while it is ahead.
fn episodes(shape: [usize; 2], random: &mut Rng) -> Vec<Episode> {
    let failure = |random: &mut Rng| pick(random, &[Failure::Lost, Failure::CutOff]);
    let mut episodes = vec![Episode::Rekey, Episode::Fail(Site::Dublin, failure(random))];
    for site in [Site::Frankfurt, Site::Berlin] {
        let away = Lag::Away(failure(random));
        episodes.push(Episode::Fail(site, failure(random)));
        episodes.push(Episode::FailAhead {
            site,
            failure: failure(random),
            lag: pick(random, &[away, away, Lag::Split]),
            needs_snapshot: random.bool(),
        });
    }
    episodes.push(pick(random, &[Episode::ChangeVote, Episode::Disorder]));
    episodes.extend((shape[0] > shape[1]).then_some(Episode::StepIn));
    random.shuffle(&mut episodes);
    episodes
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Scenario { seed, latency, sync, snapshot_after, .. } = self.scenario;
        write!(
            f,
            "seed {seed}: {:?}, behind NAT {:?}, round trips up to {:?}, latency up to {latency:?}, sync {sync:?}, \
             snapshot after {snapshot_after}, the witness's clock {} ms ahead, {:?}",
            self.sites,
            self.outbound_only,
            self.scenario.round_trip(),
            self.witness_skew_ms,
            self.episodes
        )
    }
}
