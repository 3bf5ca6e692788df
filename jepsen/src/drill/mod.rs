//! Disaster drills: runs that follow an operator's procedure, and not a schedule of faults.
//!
//! A workload expects that nothing is lost, and that the members stay. A restore breaks both, so a
//! drill has clients of its own. It shares the laboratory, the history and the checkers.

mod copied_directory;
mod frozen_share;
mod load;
mod power_loss;
mod rehearsal;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::checker::{Check, Checker, Finding, Validity};
use crate::history::{Event, Kind, NEMESIS};
use crate::lab::Lab;
use crate::workload::Stage;

/// A disaster, and the way back from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Drill {
    /// All nodes lose their power under load. Only one backup folder or the mirror survives.
    PowerLoss,
    /// Every write to the backup folders hangs.
    FrozenShare,
    /// An old copy of a single node's data directory is put back.
    CopiedDirectory,
    /// A restore is rehearsed beside the running cluster.
    Rehearsal,
}

/// Everything that a drill needs.
pub struct Setting<'a> {
    /// The cluster, which is not set up yet, and the history.
    pub stage: Stage<'a>,
    /// The laboratory.
    pub lab: &'a Lab,
    /// A directory outside all hosts.
    pub work: &'a Path,
    /// How long the load, or the rehearsal, lasts.
    pub duration: Duration,
    /// How often the power is cut.
    pub rounds: u32,
    /// Gets a line from time to time.
    pub progress: &'a (dyn Fn(&str) + Sync),
}

impl Drill {
    /// How many hosts it needs beside those of the nodes.
    pub fn spare_hosts(self) -> usize {
        usize::from(self == Self::Rehearsal)
    }

    /// The checks of its history.
    pub fn checks(self) -> Vec<Check> {
        let passcodes = Check::new(load::USERS, Checker::Counter);
        match self {
            Self::PowerLoss => vec![passcodes, Check::new("", Checker::Loss)],
            Self::FrozenShare => vec![passcodes, Check::new(load::USERS, Checker::Slowdown)],
            Self::CopiedDirectory | Self::Rehearsal => vec![passcodes],
        }
    }

    /// Sets up the cluster and runs the drill. What the history cannot show goes to `findings`.
    ///
    /// # Errors
    /// When the harness fails, or a step of the procedure does.
    pub fn perform(self, setting: &Setting<'_>, findings: &mut Vec<Finding>) -> Result<()> {
        match self {
            Self::PowerLoss => power_loss::perform(setting, findings),
            Self::FrozenShare => frozen_share::perform(setting, findings),
            Self::CopiedDirectory => copied_directory::perform(setting, findings),
            Self::Rehearsal => rehearsal::perform(setting, findings),
        }
    }
}

impl Setting<'_> {
    /// Records the `"start"` or `"stop"` of a fault.
    fn record_fault(&self, fault: &str, stage: &str, evidence: Value) {
        let event = Event::new(NEMESIS, Kind::Info, fault);
        self.stage.recorder.record(Event { value: json!({ "stage": stage }), evidence, ..event });
    }

    /// The codes of the active alerts, as the first node sees them.
    fn alerts(&self) -> Result<BTreeSet<String>> {
        let alerts = self.stage.db.admin(0)?.without_timeout().json(&["alert", "list"])?;
        let alerts = alerts.as_array().context("the alerts are no list")?;
        let codes = alerts.iter().filter_map(|alert| alert.get("code")?.as_str());
        Ok(codes.map(str::to_owned).collect())
    }
}

/// A valid finding with the summary of `result`, or an invalid one with its error.
fn finding(name: &str, result: Result<String>) -> Finding {
    match result {
        Ok(summary) => Finding::harness(name, Validity::Valid, summary),
        Err(error) => Finding::harness(name, Validity::Invalid, format!("{error:#}")),
    }
}
