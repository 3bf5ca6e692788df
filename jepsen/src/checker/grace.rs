//! A refresh may be repeated for a grace period, but the chain of tokens never forks.
//!
//! As in [`super::once`], refusing breaks no rule. So the run is *unknown* unless enough repeats were
//! accepted, and a late one was refused. The nodes' clocks must be right.

use std::collections::BTreeSet;

use serde_json::Value;

use super::consume::overlapping;
use super::{Anomaly, Finding, Validity};
use crate::operation::{Malformed, Operation, by_key};

/// Checks the operations `consume`, which show a refresh token, and `advance`, which show its successor.
/// The value of an `ok` one is `{"verdict": "accept", "successor": …}` or `{"verdict": "reject"}`. A
/// repeat is late if it begins more than `grace_ms` after the first accept has returned.
///
/// # Errors
/// When a verdict is neither, or an accept names no successor.
pub fn check(
    operations: &[Operation<'_>],
    grace_ms: u64,
    races_min: usize,
) -> Result<Finding, Malformed> {
    let keys = by_key(operations, &["consume", "advance"]);
    let mut anomalies = Vec::new();
    let (mut attempts, mut races, mut late) = (0, 0, 0);
    for (key, operations) in &keys {
        let (mut accepted, mut refused, mut advanced) = (Vec::new(), Vec::new(), Vec::new());
        for &operation in operations.iter().filter(|one| one.is_ok()) {
            let is_advance = operation.f() == "advance";
            if operation.accepted()? {
                if is_advance { advanced.push(operation) } else { accepted.push(operation) }
            } else if !is_advance {
                refused.push(operation);
            }
        }
        let first = accepted.iter().filter_map(|one| Some(one.completion?.time)).min();
        let grace_end = first.map(|time| time.saturating_add(grace_ms.saturating_mul(1_000_000)));
        let is_late = |one: &Operation<'_>| grace_end.is_some_and(|end| one.invocation.time > end);
        let is_overtaken =
            |one: &Operation<'_>| advanced.iter().any(|next| next.returned() < one.called());
        let successors = accepted.iter().map(successor).collect::<Result<BTreeSet<_>, _>>()?;
        let rules = [
            (successors.len() > 1, "the chain has forked: the token has several successors"),
            (accepted.iter().any(is_late), "accepted after the grace period"),
            (accepted.iter().any(is_overtaken), "accepted after its successor was used"),
        ];
        for (_, what) in rules.into_iter().filter(|(is_broken, _)| *is_broken) {
            anomalies.push(Anomaly::of(key, what.to_owned(), operations));
        }
        attempts += operations.len();
        races += usize::from(overlapping(&accepted) > 0);
        late += usize::from(refused.iter().any(is_late));
    }
    let summary = format!(
        "{} keys, {attempts} attempts; {races} races had several winners, {late} tokens were \
         refused after the grace period",
        keys.len()
    );
    let mut finding = Finding::conclude("grace", attempts, summary, anomalies);
    if finding.validity == Validity::Valid && (races < races_min || late == 0) {
        let summary = format!("{}, but {races_min} and 1 are needed", finding.summary);
        finding = Finding::unknown("grace", summary, Vec::new());
    }
    Ok(finding.figure("keys", keys.len()).figure("races", races).figure("late", late))
}

fn successor<'a>(accepted: &Operation<'a>) -> Result<&'a str, Malformed> {
    let named = accepted.value().get("successor").and_then(Value::as_str);
    named.ok_or_else(|| accepted.malformed("an accept names no successor"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::sample::Sample;

    const GRACE_MS: u64 = 1_000;

    fn accept(successor: &str) -> Value {
        json!({ "verdict": "accept", "successor": successor })
    }

    fn reject() -> Value {
        json!({ "verdict": "reject" })
    }

    /// Two requests race, and get these answers.
    fn raced(answers: [Value; 2]) -> Sample {
        let mut sample = Sample::new();
        let begun = answers.map(|answer| (sample.invoke("consume", "token", Value::Null), answer));
        for (invocation, answer) in begun {
            sample.ok(invocation, answer);
        }
        sample
    }

    /// The verdict, if one more request comes after the grace period and gets this answer.
    fn with_late(mut sample: Sample, answer: Value) -> Validity {
        let before = sample.events.len();
        sample.done("consume", "token", answer);
        for event in &mut sample.events[before..] {
            event.time += GRACE_MS * 1_000_000;
        }
        validity(&sample)
    }

    fn validity(sample: &Sample) -> Validity {
        check(&sample.operations(), GRACE_MS, 1).expect("well-formed").validity
    }

    #[test]
    fn all_winners_must_get_the_same_successor() {
        assert_eq!(with_late(raced([accept("a"), accept("a")]), reject()), Validity::Valid);
        assert_eq!(with_late(raced([accept("a"), accept("b")]), reject()), Validity::Invalid);
    }

    #[test]
    fn a_repeat_after_the_grace_period_is_found_even_with_the_same_successor() {
        assert_eq!(with_late(raced([accept("a"), accept("a")]), accept("a")), Validity::Invalid);
    }

    #[test]
    fn the_use_of_the_successor_ends_the_grace_period() {
        for (answer, expected) in [(reject(), Validity::Valid), (accept("a"), Validity::Invalid)] {
            let mut sample = raced([accept("a"), accept("a")]);
            sample.done("advance", "token", accept("b"));
            sample.done("consume", "token", answer);
            assert_eq!(with_late(sample, reject()), expected);
        }
    }

    #[test]
    fn a_run_without_an_accepted_repeat_or_without_a_late_one_proves_nothing() {
        assert_eq!(with_late(raced([accept("a"), reject()]), reject()), Validity::Unknown);
        assert_eq!(validity(&raced([accept("a"), accept("a")])), Validity::Unknown);
    }
}
