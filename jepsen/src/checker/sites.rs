//! Whichever site fails, logins go on at every full node of the other sites.
//!
//! The history must have every [turn](Turn). A turn in which a site is ahead counts only if the
//! witness has led in it.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::{Anomaly, Finding};
use crate::fault::{self, Window};
use crate::history::Event;
use crate::operation::Operation;
use crate::site::{IN_TURN, Turn};

/// What the nemesis has recorded at the beginning and the end of a turn.
#[derive(Deserialize)]
struct Evidence {
    turn: Turn,
    survivors: Vec<String>,
    entries_ahead: u64,
    /// Whether the survivors applied new entries before the site came back.
    went_on: bool,
    witness_led: u64,
}

/// Checks that after each failure each survivor accepts a new login within `bound_ms`.
pub fn check(events: &[Event], operations: &[Operation<'_>], bound_ms: u64) -> Finding {
    let mut missing = Turn::all();
    let (mut anomalies, mut waits, mut witness_led) = (Vec::new(), Vec::new(), 0_u64);
    for window in fault::windows(events).iter().filter(|window| window.fault == IN_TURN) {
        let Some(evidence) = evidence(window) else { continue };
        let turn = &evidence.turn;
        let mut complain = |what: String| {
            let what = format!("{turn}: {what}");
            anomalies.push(Anomaly { key: None, what, events: Vec::new() });
        };
        if !evidence.went_on {
            complain("the others did not go on until it came back".to_owned());
        }
        let mut longest = 0;
        for node in &evidence.survivors {
            match first_accept_ms(operations, node, window.from) {
                Some(ms) if ms <= bound_ms => longest = longest.max(ms),
                _ => complain(format!("{node} accepted no login within {bound_ms} ms")),
            }
        }
        waits.push(format!("{turn} {longest} ms"));
        let has_led = evidence.entries_ahead > 0 && evidence.witness_led > 0;
        witness_led += u64::from(has_led);
        if has_led || !turn.is_ahead {
            missing.retain(|other| other != turn);
        }
    }
    let summary = format!(
        "{} failures; in {witness_led} the site was ahead and the witness led; logins went on after: {}",
        waits.len(),
        waits.join(", ")
    );
    let finding = if anomalies.is_empty() && !missing.is_empty() {
        let anomaly = |turn: &Turn| {
            let what = format!("this was never seen: {turn}");
            Anomaly { key: None, what, events: Vec::new() }
        };
        Finding::unknown("sites", summary, missing.iter().map(anomaly).collect())
    } else {
        Finding::conclude("sites", waits.len(), summary, anomalies)
    };
    finding.figure("failures", waits.len()).figure("witness_led", witness_led)
}

/// `None` if the turn has not taken place.
fn evidence(window: &Window) -> Option<Evidence> {
    let fields = window.details.iter().filter_map(Value::as_object).flat_map(Map::clone);
    serde_json::from_value(Value::Object(fields.collect())).ok()
}

/// How long after the time `from` `node` first accepted a login that was sent after that time.
fn first_accept_ms(operations: &[Operation<'_>], node: &str, from: u64) -> Option<u64> {
    let is_new_accept = |login: &&Operation<'_>| {
        login.invocation.time >= from
            && login.is_ok()
            && login.node() == node
            && login.accepted().unwrap_or(false)
    };
    let ends = operations.iter().filter(is_new_accept).filter_map(|login| login.completion);
    ends.map(|end| (end.time - from) / 1_000_000).min()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::checker::Validity;
    use crate::sample::Sample;

    /// Checks `turns`, in each of which n1 survives, and `node` answers a login.
    fn validity(turns: &[Turn], node: &str, verdict: &str, end: &Value) -> Validity {
        let mut sample = Sample::new();
        for turn in turns {
            sample.nemesis(IN_TURN, "start", 0);
            let ahead = u64::from(turn.is_ahead);
            sample.events.last_mut().expect("the start").evidence =
                json!({"turn": turn, "survivors": ["n1"], "entries_ahead": ahead});
            sample.done_at(node, "consume", "u1", json!({ "verdict": verdict }));
            sample.nemesis(IN_TURN, "stop", 0);
            sample.events.last_mut().expect("the stop").evidence = end.clone();
        }
        check(&sample.events, &sample.operations(), 1_000).validity
    }

    #[test]
    fn each_survivor_must_accept_logins_while_the_site_is_away() {
        let (all, fine) = (Turn::all(), json!({"went_on": true, "witness_led": 1}));
        assert_eq!(validity(&all, "n1", "accept", &fine), Validity::Valid);
        assert_eq!(validity(&all, "n2", "accept", &fine), Validity::Invalid);
        assert_eq!(validity(&all, "n1", "reject", &fine), Validity::Invalid);
        let stalled = json!({"went_on": false, "witness_led": 1});
        assert_eq!(validity(&all[..1], "n1", "accept", &stalled), Validity::Invalid);
    }

    #[test]
    fn a_run_proves_nothing_without_every_turn_or_if_the_witness_never_led() {
        let (all, fine) = (Turn::all(), json!({"went_on": true, "witness_led": 1}));
        assert_eq!(validity(&all[1..], "n1", "accept", &fine), Validity::Unknown);
        let idle = json!({"went_on": true, "witness_led": 0});
        assert_eq!(validity(&all, "n1", "accept", &idle), Validity::Unknown);
    }
}
