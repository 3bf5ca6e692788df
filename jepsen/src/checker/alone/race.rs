//! Both sides together accept a passcode or an approval at most once.
//!
//! A try *races* if it has got an answer, and the other side had a try of the same key at the same time.
//! The run is *unknown* unless there were enough of these.

use super::{is_accepted, is_approval};
use crate::branch::Period;
use crate::checker::consume::accepted_too_often;
use crate::checker::{Finding, Validity};
use crate::history::Event;
use crate::operation::{Operation, by_key};

/// Checks that no key is accepted twice, and that at least `racing_min` tries have raced.
pub fn check(events: &[Event], operations: &[Operation<'_>], racing_min: usize) -> Finding {
    let periods = Period::all(events);
    let at_deputy = |one: &Operation<'_>| periods.iter().any(|cut| cut.deputy == one.node());
    let mut anomalies = Vec::new();
    let (mut racing, mut accepted) = (Vec::new(), Vec::new());
    for (key, tries) in by_key(operations, &["consume"]) {
        let races = |one: &&Operation<'_>| {
            one.is_ok()
                && tries.iter().any(|other| {
                    at_deputy(one) != at_deputy(other)
                        && one.called() < other.ended()
                        && other.called() < one.ended()
                })
        };
        racing.extend(tries.iter().filter(races).copied());
        let mut accepts: Vec<_> = tries.iter().copied().filter(is_accepted).collect();
        if accepts.len() > 1 {
            anomalies.push(accepted_too_often(key, &mut accepts, 1));
        }
        accepted.extend(accepts);
    }
    let in_cuts = racing.iter().filter(|one| periods.iter().any(|cut| cut.contains(one))).count();
    let approvals = accepted.iter().filter(|one| is_approval(one)).count();
    let summary = format!(
        "{} racing tries were answered, {in_cuts} of them during cuts; {} passcodes and {approvals} \
         approvals were accepted, {} of them twice",
        racing.len(),
        accepted.len() - approvals,
        anomalies.len()
    );
    let mut finding = Finding::conclude("race", accepted.len(), summary, anomalies);
    if finding.validity == Validity::Valid && racing.len() < racing_min {
        let summary = format!("{}; but {racing_min} racing tries are needed", finding.summary);
        finding = Finding::unknown("race", summary, Vec::new());
    }
    finding
        .figure("racing", racing.len())
        .figure("racing_in_cuts", in_cuts)
        .figure("accepts", accepted.len())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::branch::Cut;
    use crate::sample::Sample;

    /// The verdict on races of one key during a cut, if two racing tries are needed.
    fn validity(races: &[&[(&str, &str)]]) -> Validity {
        let mut sample = Sample::new();
        sample.cut(Cut::Plain, Value::Array(Vec::new()), |sample| {
            races.iter().for_each(|tries| drop(sample.race("alone/passcode/u/1", tries)));
        });
        check(&sample.events, &sample.operations(), 2).validity
    }

    #[test]
    fn a_second_accept_is_found_in_the_same_race_and_in_a_later_one() {
        let won = [("n3", "accept"), ("n1", "challenge")];
        assert_eq!(validity(&[&won]), Validity::Valid);
        assert_eq!(validity(&[&[("n3", "accept"), ("n1", "accept")]]), Validity::Invalid);
        assert_eq!(validity(&[&won, &[("n2", "accept")]]), Validity::Invalid);
    }

    #[test]
    fn only_answered_tries_that_overlap_one_of_the_other_side_count() {
        assert_eq!(validity(&[&[("n1", "accept"), ("n2", "reject")]]), Validity::Unknown);
        assert_eq!(validity(&[&[("n1", "accept")], &[("n3", "reject")]]), Validity::Unknown);
        assert_eq!(validity(&[&[("n1", "accept"), ("n3", "")]]), Validity::Unknown);
    }
}
