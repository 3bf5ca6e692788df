//! In the end the record has every decision once, and marks those that the deputy made alone.
//!
//! The operation `read` has the record as rows `[try, accepted, marked]`. Each `verify` is the command
//! `audit verify` at one node, with the value `{"error": null}` if it has passed.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::verdict;
use crate::branch::Period;
use crate::checker::{Anomaly, Finding};
use crate::history::Event;
use crate::operation::{Malformed, Operation};

/// Compares the answers with the last record that was read.
///
/// # Errors
/// When the record or a try has another shape.
pub fn check(events: &[Event], operations: &[Operation<'_>]) -> Result<Finding, Malformed> {
    let done = |f: &'static str| operations.iter().filter(move |one| one.f() == f && one.is_ok());
    let Some((read, _)) = done("read").next_back().zip(done("verify").next()) else {
        return Ok(Finding::unknown("record", "the record was not read".to_owned(), Vec::new()));
    };
    let rows = Vec::<(u64, bool, bool)>::deserialize(read.value());
    let mut record: BTreeMap<u64, Vec<(bool, bool)>> = BTreeMap::new();
    for (number, accepted, marked) in rows.map_err(|_| read.malformed("this is no record"))? {
        record.entry(number).or_default().push((accepted, marked));
    }
    let periods = Period::all(events);
    let (mut anomalies, mut decided, mut alone) = (Vec::new(), 0, 0);
    for one in operations.iter().filter(|one| one.f() == "consume") {
        let number = one.value().get("try").and_then(Value::as_u64);
        let number = number.ok_or_else(|| one.malformed("the try has no number"))?;
        let answer = verdict(one).filter(|it| *it != "challenge").map(|it| it == "accept");
        let at_deputy = periods.iter().any(|cut| cut.deputy == one.node());
        let was_alone = at_deputy && periods.iter().any(|cut| cut.contains(one));
        decided += usize::from(answer.is_some());
        alone += usize::from(answer.is_some() && was_alone);
        let what = match (record.get(&number).map_or(&[][..], Vec::as_slice), answer) {
            ([_, _, ..], _) => "is in the record more than once",
            ([], Some(_)) => "was answered, but is not in the record",
            ([(accepted, _)], Some(answer)) if *accepted != answer => "has the other verdict there",
            ([(_, false)], _) if was_alone => "was decided alone, but is not marked",
            ([(_, true)], _) if !at_deputy => "is marked, but did not go to the deputy",
            _ => continue,
        };
        anomalies.push(Anomaly::of(one.key(), format!("try {number} {what}"), &[*one]));
    }
    let mut verified = 0;
    for one in done("verify") {
        match one.value().get("error").and_then(Value::as_str) {
            None => verified += 1,
            Some(error) => {
                let what = format!("`audit verify` fails at {}: {error}", one.node());
                anomalies.push(Anomaly::of("", what, &[*one]));
            }
        }
    }
    let summary = format!(
        "{decided} decisions were answered, {alone} of them by the deputy during cuts; {} are missing \
         or wrong in the record; `audit verify` passes at {verified} nodes",
        anomalies.len() + verified - done("verify").count()
    );
    Ok(Finding::conclude("record", alone, summary, anomalies).figure("alone", alone))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::branch::Cut;
    use crate::checker::Validity::{self, Invalid, Valid};
    use crate::sample::Sample;

    /// In a cut the deputy accepts try 1, the head office refuses try 2, and try 3 gets no answer.
    fn validity(record: &[(u64, bool, bool)], error: Option<&str>) -> Validity {
        let mut sample = Sample::new();
        sample.cut(Cut::Plain, Value::Array(Vec::new()), |sample| {
            let tries = [("n3", "accept"), ("n1", "reject"), ("n3", "")];
            assert_eq!(sample.race("alone/passcode/u/1", &tries), [1, 2, 3]);
        });
        sample.done("read", "alone/record", json!(record));
        sample.done("verify", "alone/record", json!({ "error": error }));
        check(&sample.events, &sample.operations()).expect("well-formed").validity
    }

    #[test]
    fn each_decision_is_there_once_with_its_verdict_and_its_mark() {
        let (first, second, third) = ((1, true, true), (2, false, false), (3, false, true));
        assert_eq!(validity(&[first, second], None), Valid);
        assert_eq!(validity(&[first, second, third], None), Valid);
        for wrong in [
            &[second][..],
            &[first, first, second],
            &[first, second, third, third],
            &[(1, false, true), second],
            &[(1, true, false), second],
            &[first, (2, false, true)],
        ] {
            assert_eq!(validity(wrong, None), Invalid, "{wrong:?}");
        }
    }

    #[test]
    fn the_record_must_pass_its_own_check() {
        assert_eq!(validity(&[(1, true, true), (2, false, false)], Some("altered")), Invalid);
    }
}
