//! From a history to a verdict.
//!
//! A checker reads only events, so that a stored history can be checked again. The result is
//! *valid*, *invalid* with the events that show it, or *unknown* if the history cannot decide: a
//! run whose faults had no effect has not passed.
//!
//! Each checker is one file and a pure function of the operations; only [`logs`] reads other files.
//! The [`Plan`] of a run says which checkers apply, on which keys and with which bounds. No checker
//! knows how the cluster works; each one only knows what the product promises its users.

pub mod alone;
pub mod answers;
pub mod append;
pub mod availability;
pub mod burst;
pub mod change;
pub mod consume;
pub mod counter;
pub mod coverage;
pub mod digest;
pub mod durability;
pub mod gate;
pub mod grace;
pub mod lockout;
pub mod login;
pub mod logs;
pub mod loss;
pub mod once;
mod plan;
pub mod program;
pub mod progress;
pub mod refusal;
pub mod register;
pub mod session;
pub mod sites;
pub mod slowdown;
pub mod verdicts;

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub use plan::{Check, Checker, Excuse, Plan};

use crate::history::Event;
use crate::operation::{self, Malformed, Operation};

/// The name of a finding about the history as a whole.
pub(crate) const HISTORY: &str = "history";

/// Greatest number of anomalies in a finding. If everything is broken, a longer list does not help.
const ANOMALIES_MAX: usize = 100;

/// Greatest number of events in the text of an anomaly.
const EVENTS_SHOWN: usize = 8;

/// What a checker found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Validity {
    /// Nothing is wrong.
    Valid,
    /// The history cannot decide.
    Unknown,
    /// Something is wrong.
    Invalid,
}

impl Validity {
    /// The exit status of `jepsen`.
    pub fn exit_status(self) -> u8 {
        match self {
            Self::Valid => 0,
            Self::Invalid => 1,
            Self::Unknown => 3,
        }
    }

    /// The word for reports.
    pub fn word(self) -> &'static str {
        match self {
            Self::Valid => "valid",
            Self::Unknown => "unknown",
            Self::Invalid => "invalid",
        }
    }
}

/// Something that must not happen, but has.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Anomaly {
    /// The key that it is about.
    pub key: Option<String>,
    /// What is wrong, in a sentence.
    pub what: String,
    /// Indexes of the events that show it.
    pub events: Vec<u64>,
}

impl Anomaly {
    /// Something wrong with `key`, as these operations show.
    pub(crate) fn of(key: &str, what: String, operations: &[Operation<'_>]) -> Self {
        let mut events: Vec<u64> = operations.iter().flat_map(Operation::events).collect();
        events.sort_unstable();
        events.dedup();
        Self { key: (!key.is_empty()).then(|| key.to_owned()), what, events }
    }
}

/// The result of one checker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// Name of the checker.
    pub checker: String,
    /// The verdict.
    pub validity: Validity,
    /// The result in a sentence with figures.
    pub summary: String,
    /// Why the verdict is not *valid*.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub anomalies: Vec<Anomaly>,
    /// Counts, by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub figures: Map<String, Value>,
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(key) = &self.key {
            write!(f, "{key}: ")?;
        }
        f.write_str(&self.what)?;
        if self.events.is_empty() {
            return Ok(());
        }
        let shown: Vec<String> =
            self.events.iter().take(EVENTS_SHOWN).map(u64::to_string).collect();
        let more = if self.events.len() > EVENTS_SHOWN { ", …" } else { "" };
        write!(f, " (events {}{more})", shown.join(", "))
    }
}

impl Finding {
    /// Invalid with anomalies, valid without. *Unknown* if there was nothing to check, because that
    /// proves nothing.
    pub(crate) fn conclude(
        checker: &str,
        checked: usize,
        summary: String,
        anomalies: Vec<Anomaly>,
    ) -> Self {
        let validity = match (anomalies.len(), checked) {
            (0, 0) => Validity::Unknown,
            (0, _) => Validity::Valid,
            _ => Validity::Invalid,
        };
        let summary = match validity {
            Validity::Unknown => format!("nothing to check: {summary}"),
            Validity::Valid | Validity::Invalid => summary,
        };
        Self::new(checker, validity, summary, anomalies)
    }

    /// A finding that the history cannot decide.
    pub(crate) fn unknown(checker: &str, summary: String, anomalies: Vec<Anomaly>) -> Self {
        Self::new(checker, Validity::Unknown, summary, anomalies)
    }

    /// A finding of the run itself, about something that the history does not contain.
    pub(crate) fn harness(checker: &str, validity: Validity, summary: String) -> Self {
        let anomalies = match validity {
            Validity::Valid | Validity::Unknown => Vec::new(),
            Validity::Invalid => {
                vec![Anomaly { key: None, what: summary.clone(), events: Vec::new() }]
            }
        };
        Self::new(checker, validity, summary, anomalies)
    }

    fn new(
        checker: &str,
        validity: Validity,
        summary: String,
        mut anomalies: Vec<Anomaly>,
    ) -> Self {
        let count = anomalies.len();
        anomalies.truncate(ANOMALIES_MAX);
        let checker = checker.to_owned();
        let finding = Self { checker, validity, summary, anomalies, figures: Map::new() };
        finding.figure("anomalies", count)
    }

    /// Adds a count.
    #[must_use]
    pub(crate) fn figure(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.figures.insert(name.to_owned(), value.into());
        self
    }
}

/// Runs every checker of `plan`. If the history is malformed, the only finding is *unknown*: the
/// recorder is broken, which says nothing about the cluster.
pub fn check_all(events: &[Event], plan: &Plan) -> Vec<Finding> {
    let operations = match operation::pairs(events) {
        Ok(operations) => operations,
        Err(malformed) => {
            let summary = format!("the history is malformed: {malformed}");
            return vec![Finding::unknown(HISTORY, summary, vec![anomaly(&malformed)])];
        }
    };
    plan.checks.iter().map(|check| run(check, events, &operations)).collect()
}

/// Whether the history of a run that is still going on has too few operations for a checker of
/// `plan`. How many the clients make in a given time depends on the machine.
pub fn needs_more(events: &[Event], plan: &Plan) -> bool {
    // More operations do not repair a malformed history.
    let Ok(operations) = operation::pairs(events) else { return false };
    let mut checks = plan.checks.iter().filter(|check| check.checker.needs_only_client_load());
    checks.any(|check| run(check, events, &operations).validity == Validity::Unknown)
}

/// The worst verdict of all; *unknown* if nothing was checked.
pub fn verdict(findings: &[Finding]) -> Validity {
    findings.iter().map(|finding| finding.validity).max().unwrap_or(Validity::Unknown)
}

fn run(check: &Check, events: &[Event], operations: &[Operation<'_>]) -> Finding {
    let chosen = |operation: &&Operation<'_>| operation.key().starts_with(&check.keys);
    let mut operations: Vec<Operation<'_>> = operations.iter().filter(chosen).copied().collect();
    let mut refused = Vec::new();
    // If one key cannot be checked, the others still are.
    let mut finding = loop {
        match judge(check, events, &operations) {
            Ok(finding) => break finding,
            Err(malformed) => {
                let key = key_at(&operations, &malformed);
                refused.push(anomaly(&malformed));
                operations.retain(|one| Some(one.key()) != key);
                if key.is_none() {
                    break Finding::unknown("", String::new(), Vec::new());
                }
            }
        }
    };
    finding.checker = check.to_string();
    if !refused.is_empty() {
        let first = refused.first().map(ToString::to_string).unwrap_or_default();
        let summary = format!("the history is malformed: {first}; {}", finding.summary);
        let validity = finding.validity.max(Validity::Unknown);
        finding = Finding { validity, summary, ..finding };
        finding.anomalies.extend(refused);
    }
    finding
}

/// The key of the operation that `malformed` is about.
fn key_at<'a>(operations: &[Operation<'a>], malformed: &Malformed) -> Option<&'a str> {
    let index = malformed.line.saturating_sub(1);
    operations.iter().find(|one| one.events().contains(&index)).map(Operation::key)
}

fn judge(
    check: &Check,
    events: &[Event],
    operations: &[Operation<'_>],
) -> Result<Finding, Malformed> {
    match &check.checker {
        Checker::Answers => Ok(answers::check(operations)),
        Checker::Register => register::check(operations),
        Checker::Consume { budget } => consume::check(operations, *budget),
        Checker::Once { races_min } => once::check(operations, *races_min),
        Checker::Grace { grace_ms, races_min } => grace::check(operations, *grace_ms, *races_min),
        Checker::Counter => counter::check(operations),
        Checker::Lockout { limit } => lockout::check(operations, *limit),
        Checker::Gate => gate::check(operations),
        Checker::Verdicts => verdicts::check(operations),
        Checker::Login => login::check(operations),
        Checker::Burst => burst::check(operations),
        Checker::Program => program::check(operations),
        Checker::Append => append::check(operations),
        Checker::Durability { nodes } => durability::check(operations, nodes),
        Checker::Change { nodes } => change::check(operations, nodes),
        Checker::Session => session::check(operations),
        Checker::Digest => digest::check(operations),
        Checker::Availability { bound_ms } => {
            Ok(availability::check(events, operations, *bound_ms))
        }
        Checker::Progress { bound_ms } => Ok(progress::check(events, operations, *bound_ms)),
        Checker::Sites { bound_ms } => Ok(sites::check(events, operations, *bound_ms)),
        Checker::Race { racing_min } => Ok(alone::race::check(events, operations, *racing_min)),
        Checker::Cuts => Ok(alone::cuts::check(events, operations)),
        Checker::Record => alone::record::check(events, operations),
        Checker::Loss => loss::check(events, operations),
        Checker::Slowdown => slowdown::check(events, operations),
        Checker::Refusal => Ok(refusal::check(events)),
        Checker::Coverage { required } => Ok(coverage::check(events, required)),
        Checker::Logs { paths, excuses } => Ok(logs::check(events, paths, excuses)),
    }
}

fn anomaly(malformed: &Malformed) -> Anomaly {
    let events = vec![malformed.line.saturating_sub(1)];
    Anomaly { key: None, what: malformed.to_string(), events }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::sample::Sample;

    fn plan(checks: Value) -> Plan {
        serde_json::from_value(json!({ "checks": checks })).expect("a plan")
    }

    #[test]
    fn each_checker_sees_its_own_keys_and_the_worst_verdict_counts() {
        let mut sample = Sample::new();
        sample.done("write", "name/u1", 1);
        sample.done("read", "name/u1", 1);
        for _ in 0..2 {
            sample.done("consume", "bypass/u1", json!({"verdict": "accept"}));
        }
        let checks = json!([
            {"checker": "register", "keys": "name/"},
            {"checker": "consume", "keys": "bypass/", "budget": 2},
        ]);
        let findings = check_all(&sample.events, &plan(checks));
        assert_eq!(verdict(&findings), Validity::Valid, "{findings:#?}");
        assert_eq!(findings[1].checker, "consume bypass/");
        let findings = check_all(&sample.events, &plan(json!([{"checker": "consume"}])));
        assert_eq!(verdict(&findings), Validity::Invalid);
    }

    #[test]
    fn what_checked_nothing_has_not_passed() {
        let findings = check_all(&[], &plan(json!([{"checker": "register"}])));
        assert_eq!(verdict(&findings), Validity::Unknown);
        assert_eq!(verdict(&[]), Validity::Unknown);
    }

    #[test]
    fn a_run_needs_more_operations_until_enough_races_had_a_winner() {
        let plan = plan(json!([
            {"checker": "once", "races_min": 2},
            // These two are unknown until the end of any run.
            {"checker": "digest"},
            {"checker": "durability", "nodes": ["n1"]},
        ]));
        let mut sample = Sample::new();
        for key in ["code/1", "code/2"] {
            assert!(needs_more(&sample.events, &plan), "before {key}");
            let winner = sample.invoke("consume", key, Value::Null);
            let loser = sample.invoke("consume", key, Value::Null);
            sample.ok(winner, json!({"verdict": "accept"}));
            sample.ok(loser, json!({"verdict": "reject"}));
        }
        sample.invoke("consume", "code/still-open", Value::Null);
        assert!(!needs_more(&sample.events, &plan));
    }

    #[test]
    fn a_malformed_history_is_unknown_and_names_the_line() {
        let mut sample = Sample::new();
        sample.invoke_as(1, "read", "u1", 0);
        sample.invoke_as(1, "read", "u1", 0);
        let findings = check_all(&sample.events, &plan(json!([{"checker": "register"}])));
        assert_eq!(verdict(&findings), Validity::Unknown);
        assert!(findings[0].summary.contains("line 2"), "{}", findings[0].summary);
    }

    #[test]
    fn a_value_of_the_wrong_shape_is_unknown_and_hides_nothing() {
        let mut sample = Sample::new();
        sample.done("consume", "u1", json!({"verdict": "perhaps"}));
        let plan = plan(json!([{"checker": "consume"}]));
        let findings = check_all(&sample.events, &plan);
        assert_eq!(verdict(&findings), Validity::Unknown);
        assert!(findings[0].summary.contains("line 2"), "{}", findings[0].summary);
        for _ in 0..2 {
            sample.done("consume", "u2", json!({"verdict": "accept"}));
        }
        let findings = check_all(&sample.events, &plan);
        assert_eq!(verdict(&findings), Validity::Invalid);
        assert_eq!(findings[0].anomalies.len(), 2);
    }
}
