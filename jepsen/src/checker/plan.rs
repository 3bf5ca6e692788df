//! Which checkers apply to a run, on which keys and with which bounds.
//!
//! The options of a run contain the plan, so that anybody can check the history again in the same
//! way.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// All checks of a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The checks, in the order of the report.
    pub checks: Vec<Check>,
}

/// One checker for a part of the keys. Workloads that run at the same time have different prefixes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Check {
    /// The prefix of the keys. If it is empty, the check is for all keys, and for operations
    /// without a key.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub keys: String,
    /// The checker.
    #[serde(flatten)]
    pub checker: Checker,
}

impl Check {
    /// `checker` on the keys that begin with `keys`.
    pub fn new(keys: &str, checker: Checker) -> Self {
        Self { keys: keys.to_owned(), checker }
    }
}

/// A checker with its parameters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "checker", rename_all = "lowercase")]
pub enum Checker {
    /// [`super::answers`].
    Answers,
    /// [`super::register`].
    Register,
    /// [`super::consume`].
    Consume {
        /// How often a key may be accepted.
        #[serde(default = "one")]
        budget: u64,
    },
    /// [`super::once`].
    Once {
        /// How many races must have had a winner.
        races_min: usize,
    },
    /// [`super::grace`].
    Grace {
        /// For how many milliseconds a refresh may be repeated.
        grace_ms: u64,
        /// How many races must have had several winners.
        races_min: usize,
    },
    /// [`super::counter`].
    Counter,
    /// [`super::lockout`].
    Lockout {
        /// Number of wrong passcodes that a node examines before it locks a user.
        limit: u64,
    },
    /// [`super::gate`].
    Gate,
    /// [`super::verdicts`].
    Verdicts,
    /// [`super::login`].
    Login,
    /// [`super::burst`].
    Burst,
    /// [`super::program`].
    Program,
    /// [`super::append`].
    Append,
    /// [`super::durability`].
    Durability {
        /// Nodes that must all have been read at the end.
        #[serde(default)]
        nodes: BTreeSet<String>,
    },
    /// [`super::change`].
    Change {
        /// Nodes that must all have been read at the end.
        #[serde(default)]
        nodes: BTreeSet<String>,
    },
    /// [`super::session`].
    Session,
    /// [`super::availability`].
    Availability {
        /// Longest time from a heal to the next `ok`, in milliseconds. `None`: only figures, no
        /// bound.
        #[serde(default)]
        bound_ms: Option<u64>,
    },
    /// [`super::progress`].
    Progress {
        /// The longest wait of a login, in milliseconds.
        bound_ms: u64,
    },
    /// [`super::sites`].
    Sites {
        /// The longest time from the failure of a site to the next accept, in milliseconds.
        bound_ms: u64,
    },
    /// [`super::alone::race`].
    Race {
        /// How many tries must have raced.
        racing_min: usize,
    },
    /// [`super::alone::cuts`].
    Cuts,
    /// [`super::alone::record`].
    Record,
    /// [`super::digest`].
    Digest,
    /// [`super::loss`].
    Loss,
    /// [`super::slowdown`].
    Slowdown,
    /// [`super::refusal`].
    Refusal,
    /// [`super::coverage`].
    Coverage {
        /// Faults that must all have had an effect.
        required: BTreeSet<String>,
    },
    /// [`super::logs`].
    Logs {
        /// Files, or directories of files.
        paths: Vec<PathBuf>,
        /// Errors that some faults explain.
        #[serde(default)]
        excuses: Vec<Excuse>,
    },
}

impl Checker {
    /// Whether the clients alone can make enough operations for it, while the faults last. The others
    /// also need the final reads or certain faults, or can take long on a whole history.
    pub(super) fn needs_only_client_load(&self) -> bool {
        match self {
            Self::Once { .. }
            | Self::Grace { .. }
            | Self::Counter
            | Self::Lockout { .. }
            | Self::Gate
            | Self::Verdicts
            | Self::Login
            | Self::Burst
            | Self::Session => true,
            Self::Answers
            | Self::Register
            | Self::Consume { .. }
            | Self::Program
            | Self::Append
            | Self::Durability { .. }
            | Self::Change { .. }
            | Self::Availability { .. }
            | Self::Progress { .. }
            | Self::Sites { .. }
            | Self::Race { .. }
            | Self::Cuts
            | Self::Record
            | Self::Digest
            | Self::Loss
            | Self::Slowdown
            | Self::Refusal
            | Self::Coverage { .. }
            | Self::Logs { .. } => false,
        }
    }
}

/// Errors that the logs of a node may contain if one of these faults has hit it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excuse {
    /// The faults.
    pub faults: Vec<String>,
    /// Parts of the lines.
    pub parts: Vec<String>,
}

impl Excuse {
    /// Makes an excuse from words.
    pub fn new(faults: &[&str], parts: &[&str]) -> Self {
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        Self { faults: owned(faults), parts: owned(parts) }
    }
}

fn one() -> u64 {
    1
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.checker {
            Checker::Answers => "answers",
            Checker::Register => "register",
            Checker::Consume { .. } => "consume",
            Checker::Once { .. } => "once",
            Checker::Grace { .. } => "grace",
            Checker::Counter => "counter",
            Checker::Lockout { .. } => "lockout",
            Checker::Gate => "gate",
            Checker::Verdicts => "verdicts",
            Checker::Login => "login",
            Checker::Burst => "burst",
            Checker::Program => "program",
            Checker::Append => "append",
            Checker::Durability { .. } => "durability",
            Checker::Change { .. } => "change",
            Checker::Session => "session",
            Checker::Availability { .. } => "availability",
            Checker::Progress { .. } => "progress",
            Checker::Sites { .. } => "sites",
            Checker::Race { .. } => "race",
            Checker::Cuts => "cuts",
            Checker::Record => "record",
            Checker::Digest => "digest",
            Checker::Loss => "loss",
            Checker::Slowdown => "slowdown",
            Checker::Refusal => "refusal",
            Checker::Coverage { .. } => "coverage",
            Checker::Logs { .. } => "logs",
        };
        f.write_str(name)?;
        if self.keys.is_empty() { Ok(()) } else { write!(f, " {}", self.keys) }
    }
}

impl Plan {
    /// The same plan with relative paths resolved against `dir`, the directory of the run.
    #[must_use]
    pub fn within(mut self, dir: &Path) -> Self {
        for check in &mut self.checks {
            if let Checker::Logs { paths, .. } = &mut check.checker {
                *paths = paths.iter().map(|path| dir.join(path)).collect();
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_plan_is_read_as_it_was_written() {
        let paths = vec![PathBuf::from("nodes")];
        let plan = Plan {
            checks: vec![
                Check::new("name/", Checker::Register),
                Check::new("bypass/", Checker::Consume { budget: 3 }),
                Check::new("", Checker::Coverage { required: BTreeSet::from(["kill".to_owned()]) }),
                Check::new("", Checker::Logs { paths, excuses: Vec::new() }),
            ],
        };
        let text = serde_json::to_value(&plan).expect("JSON");
        assert_eq!(text["checks"][0], json!({"keys": "name/", "checker": "register"}));
        assert_eq!(serde_json::from_value::<Plan>(text).expect("a plan"), plan);
        let Checker::Logs { paths, .. } = &plan.within(Path::new("run")).checks[3].checker else {
            panic!("the logs");
        };
        assert_eq!(paths, &[PathBuf::from("run/nodes")]);
    }

    #[test]
    fn a_misspelt_checker_is_refused() {
        let text = json!({"checks": [{"checker": "regsiter"}]});
        assert!(serde_json::from_value::<Plan>(text).is_err());
    }
}
