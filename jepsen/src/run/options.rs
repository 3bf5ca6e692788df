//! The options that define a run. They are fixed before it begins.
//!
//! Options follow from a suite and a seed. The run stores them first of all, so that a run that
//! broke off can be repeated, and its history can be checked again with the same plan.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::checker::Plan;
use crate::drill::Drill;
use crate::lab::Route;
use crate::suite::SHIPPED;

/// The name of their file in the directory of a run.
const FILE: &str = "options.json";

/// The options of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Options {
    /// The suite that it belongs to.
    pub suite: String,
    /// Its name in the suite.
    pub name: String,
    /// The seed for everything random.
    pub seed: u64,
    /// The time of its beginning, such as `20260131T235959`.
    pub begun: String,
    /// The program under test.
    pub watchword: PathBuf,
    /// Number of nodes.
    pub nodes: usize,
    /// The numbers of full nodes at two sites. Empty if the run has no sites, and no witness.
    #[serde(default)]
    pub sites: Vec<usize>,
    /// Seconds with faults.
    pub seconds: u64,
    /// A disaster drill, in place of workloads and faults.
    #[serde(default)]
    pub drill: Option<Drill>,
    /// How often the drill `power-loss` restores the cluster.
    #[serde(default)]
    pub rounds: u32,
    /// The workloads, all at the same time.
    pub workloads: Vec<String>,
    /// The faults, each at its own pace.
    pub nemeses: Vec<String>,
    /// The shortest and the longest time between two steps of one nemesis, in seconds.
    pub pace: (f64, f64),
    /// Seconds after the end of the faults until the cluster must be healthy.
    pub heal_seconds: u64,
    /// The distances between the hosts. Empty if the run is not about distance.
    #[serde(default)]
    pub routes: Vec<Route>,
    /// Whether the nodes take snapshots often although there are routes.
    #[serde(default)]
    pub hurried: bool,
    /// How many tries of the workload `alone` must have raced.
    #[serde(default)]
    pub racing_min: usize,
    /// The checks of its history.
    pub plan: Plan,
}

impl Options {
    /// Reads the options of the run that is stored in `dir`.
    ///
    /// # Errors
    /// When there are none.
    pub fn read(dir: &Path) -> Result<Self> {
        let path = dir.join(FILE);
        let text = fs::read(&path).with_context(|| path.display().to_string())?;
        serde_json::from_slice(&text).with_context(|| path.display().to_string())
    }

    /// Stores the options in `dir`, and creates that directory.
    ///
    /// # Errors
    /// When a file cannot be written, or `dir` has a run already.
    pub fn write(&self, dir: &Path) -> Result<()> {
        fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
        let file =
            fs::File::create_new(dir.join(FILE)).with_context(|| dir.display().to_string())?;
        Ok(serde_json::to_writer_pretty(file, self)?)
    }

    /// Returns the number of nodes that are no witness.
    pub fn full_nodes(&self) -> usize {
        self.nodes - usize::from(!self.sites.is_empty())
    }

    /// Returns the command that repeats the run.
    pub fn reproduce(&self) -> String {
        let Self { suite, name, seed, watchword, .. } = self;
        if !SHIPPED.iter().any(|(shipped, _)| shipped == suite) {
            return "jepsen replay, with the directory that holds this".to_owned();
        }
        let watchword = watchword.display();
        format!("jepsen run {suite} --only {name} --exactly {seed} --watchword {watchword}")
    }
}
