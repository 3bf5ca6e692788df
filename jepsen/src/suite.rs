//! Suites: runs that belong together. A seed turns them into options.
//!
//! A suite is a TOML file. The shipped suites are part of the program; others are found by their
//! path. Each run has a process and namespaces of its own, so that several can run at the same
//! time, and no run affects the next.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

use crate::drill::Drill;
use crate::lab::Route;
use crate::nemesis;
use crate::rng::Rng;
use crate::workload;

/// The suites that are part of the program.
pub const SHIPPED: [(&str, &str); 11] = [
    ("change", include_str!("../suites/change.toml")),
    ("smoke", include_str!("../suites/smoke.toml")),
    ("ci", include_str!("../suites/ci.toml")),
    ("distance", include_str!("../suites/distance.toml")),
    ("sites", include_str!("../suites/sites.toml")),
    ("alone", include_str!("../suites/alone.toml")),
    ("power", include_str!("../suites/power.toml")),
    ("restore", include_str!("../suites/restore.toml")),
    ("soak", include_str!("../suites/soak.toml")),
    ("release", include_str!("../suites/release.toml")),
    ("control", include_str!("../suites/control.toml")),
];

/// A suite.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Suite {
    /// Its purpose, in a sentence.
    pub about: String,
    /// Its runs.
    #[serde(rename = "run")]
    pub runs: Vec<Run>,
}

/// A run, before the seed has chosen what is left open.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    /// Its name.
    pub name: String,
    /// Number of nodes.
    #[serde(default = "five")]
    pub nodes: usize,
    /// The numbers of full nodes at two sites. With this, the last node is a witness at a third.
    #[serde(default)]
    pub sites: Vec<usize>,
    /// Seconds with faults.
    pub seconds: u64,
    /// A disaster drill, in place of workloads and faults.
    pub drill: Option<Drill>,
    /// How often the drill `power-loss` restores the cluster.
    #[serde(default)]
    pub rounds: u32,
    /// The possible workloads.
    #[serde(default)]
    pub workloads: Vec<String>,
    /// How many of them the seed chooses. Without this, all.
    pub workloads_drawn: Option<usize>,
    /// The possible faults.
    #[serde(default)]
    pub nemeses: Vec<String>,
    /// How many of them the seed chooses. Without this, all.
    pub nemeses_drawn: Option<usize>,
    /// The shortest and the longest time between two steps of one nemesis, in seconds.
    #[serde(default = "pace")]
    pub pace: (f64, f64),
    /// Seconds after the end of the faults until the cluster must be healthy.
    #[serde(default = "heal_seconds")]
    pub heal_seconds: u64,
    /// The round trips between the hosts in milliseconds: n1 to n2, n1 to n3, and so on. A short
    /// list is repeated. With this, the nodes have the default timing.
    #[serde(default)]
    pub round_trips_ms: Vec<u64>,
    /// The rates of the links in Mbit/s, in the same order. Without this, they are unlimited.
    #[serde(default)]
    pub megabits_per_second: Vec<u32>,
    /// Whether the seed chooses the round trip and the rate of each link from these lists.
    #[serde(default)]
    pub links_drawn: bool,
    /// Whether the nodes take snapshots often although the run names round trips.
    #[serde(default)]
    pub hurried: bool,
    /// How many tries of the workload `alone` must have raced. The cuts go on until then.
    #[serde(default)]
    pub racing_min: usize,
}

fn five() -> usize {
    5
}

fn pace() -> (f64, f64) {
    (3.0, 8.0)
}

fn heal_seconds() -> u64 {
    30
}

/// The shortest time between two steps of one nemesis, in seconds.
const PACE_MIN: f64 = 0.1;

impl Suite {
    /// Finds a shipped suite by its name, or a suite in a file by its path.
    ///
    /// # Errors
    /// When there is no such suite, or it contains an unknown name.
    pub fn find(name: &str) -> Result<Self> {
        let shipped: BTreeMap<&str, &str> = SHIPPED.into_iter().collect();
        let text = match shipped.get(name) {
            Some(text) => (*text).to_owned(),
            None if Path::new(name).exists() => {
                fs::read_to_string(name).with_context(|| format!("suite {name}"))?
            }
            None => {
                let names: Vec<&str> = shipped.keys().copied().collect();
                bail!(
                    "there is no suite {name:?}; there are {}, or the path of a file",
                    names.join(", ")
                )
            }
        };
        let suite: Self = toml::from_str(&text).with_context(|| format!("suite {name}"))?;
        ensure!(!suite.runs.is_empty(), "suite {name} has no runs");
        suite.runs.iter().try_for_each(Run::check)?;
        Ok(suite)
    }
}

impl Run {
    fn check(&self) -> Result<()> {
        ensure!(
            self.drill.is_some() == self.workloads.is_empty(),
            "run {:?}: it needs either `workloads` or a `drill`",
            self.name
        );
        for name in &self.workloads {
            let known = workload::NAMES.contains(&name.as_str());
            ensure!(known, "run {:?}: there is no workload {name:?}", self.name);
        }
        for name in &self.nemeses {
            let known = nemesis::list().any(|known| known == name);
            ensure!(known, "run {:?}: there is no nemesis {name:?}", self.name);
        }
        let fit = |one: usize, other: usize| one.min(other) > 0 && one + other + 1 == self.nodes;
        ensure!(
            self.sites.is_empty() || matches!(self.sites[..], [one, other] if fit(one, other)),
            "run {:?}: `sites` are two numbers that leave one of the {} nodes for the witness",
            self.name,
            self.nodes
        );
        let has_branch = self.workloads.iter().any(|name| name == workload::ALONE);
        ensure!(
            !has_branch || (self.sites.is_empty() && self.nodes >= 3 && self.workloads.len() == 1),
            "run {:?}: the workload `alone` needs three nodes or more, no `sites` and no other workload",
            self.name
        );
        let (min, max) = self.pace;
        ensure!(
            PACE_MIN <= min && min <= max,
            "run {:?}: a pace has a shortest and a longest time, of {PACE_MIN} s at least",
            self.name
        );
        Ok(())
    }

    /// Returns the routes between the hosts. Empty if the run names no round trips.
    pub fn routes(&self, seed: u64) -> Vec<Route> {
        let mut rng = Rng::new(seed).fork("routes");
        let pairs = (0..self.nodes).flat_map(|one| (one + 1..self.nodes).map(move |to| (one, to)));
        let route = |(number, ends): (usize, (usize, usize))| {
            let mut place = |count: usize| match self.links_drawn {
                true => rng.below(count.max(1)),
                false => number % count.max(1),
            };
            let round_trip_ms = *self.round_trips_ms.get(place(self.round_trips_ms.len()))?;
            let rate = self.megabits_per_second.get(place(self.megabits_per_second.len()));
            Some(Route {
                ends,
                round_trip_ms,
                rate: rate.map(|rate| rate.saturating_mul(1_000_000)),
            })
        };
        pairs.enumerate().filter_map(route).collect()
    }

    /// Returns the workloads and the nemeses that `seed` chooses.
    pub fn drawn(&self, seed: u64) -> (Vec<String>, Vec<String>) {
        let draw = |names: &[String], count: Option<usize>, what: &str| {
            let mut names = names.to_vec();
            if let Some(count) = count {
                Rng::new(seed).fork(what).shuffle(&mut names);
                names.truncate(count);
                names.sort();
            }
            names
        };
        (
            draw(&self.workloads, self.workloads_drawn, "workloads"),
            draw(&self.nemeses, self.nemeses_drawn, "nemeses"),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shipped_suite_names_only_what_exists() {
        for (name, _) in SHIPPED {
            let suite = Suite::find(name).expect(name);
            assert!(!suite.runs.is_empty(), "{name}");
        }
        assert!(Suite::find("no-such-suite").is_err());
    }

    #[test]
    fn routes_are_laid_in_order_or_drawn() {
        let suite = Suite::find("distance").expect("there");
        let routes = |name: &str, seed| {
            suite.runs.iter().find(|run| run.name == name).expect(name).routes(seed)
        };
        let brief = |route: Route| (route.ends, route.round_trip_ms);
        let sites: Vec<_> = routes("sites", 1).into_iter().map(brief).collect();
        assert_eq!(sites, [((0, 1), 20), ((0, 2), 80), ((1, 2), 150)]);
        assert_eq!(routes("drawn-kill", 1), routes("drawn-kill", 1));
        assert_ne!(routes("drawn-kill", 1), routes("drawn-kill", 2));
        assert!(Suite::find("change").expect("there").runs[0].routes(1).is_empty());
    }

    #[test]
    fn a_seed_draws_the_same_part_and_another_seed_another() {
        let suite = Suite::find("soak").expect("there");
        let run = &suite.runs[0];
        assert_eq!(run.drawn(1), run.drawn(1));
        assert!((2..20).any(|seed| run.drawn(seed) != run.drawn(1)));
    }
}
