//! Both sides accept logins in every cut, and a deputy that has restarted during a cut resumes.
//!
//! Each side must accept a passcode that was sent after the cut began, before the cut ends. No cut is
//! excused.

use super::{is_accepted, is_approval};
use crate::branch::{Cut, Period};
use crate::checker::{Anomaly, Finding};
use crate::history::Event;
use crate::operation::Operation;

/// How soon after its start a deputy must answer, in nanoseconds.
const RESUME: u64 = 30_000_000_000;
/// The same for its first accepted passcode: users wait up to a minute for an odd time step.
const RESUME_PASSCODES: u64 = RESUME + 60_000_000_000;

/// Checks each cut. The run is *unknown* if the nemesis has not made all of its cuts.
pub fn check(events: &[Event], operations: &[Operation<'_>]) -> Finding {
    let periods = Period::all(events);
    let (mut anomalies, mut lines) = (Vec::new(), Vec::new());
    for period in &periods {
        let answered = operations.iter().filter(|one| one.via() != "https" && period.contains(one));
        let (branch, office): (Vec<&Operation<'_>>, _) =
            answered.partition(|one| one.node() == period.deputy);
        let (alone, there) = (Accepts::among(&branch), Accepts::among(&office));
        let mut complain = |what: &str, operations: &[Operation<'_>]| {
            anomalies.push(Anomaly::of("", format!("{}: {what}", period.cut), operations));
        };
        if there.passcodes == 0 {
            complain("the head office accepted no passcode", &[]);
        }
        if alone.passcodes == 0 {
            complain("the deputy accepted no passcode", &[]);
        }
        let starts =
            period.restarts_ms.iter().map(|ms| period.until.saturating_sub(ms * 1_000_000));
        let starts: Vec<u64> = starts.collect();
        let mut delays = String::new();
        for (&start, &end) in starts.iter().zip(starts.iter().skip(1).chain([&period.until])) {
            let first = |counts: fn(&Operation<'_>) -> bool| {
                let own = branch.iter().filter(|one| (start..end).contains(&one.invocation.time));
                own.filter(|one| counts(one))
                    .filter_map(|one| Some(one.completion?.time - start))
                    .min()
            };
            let answer = first(|_| true).filter(|delay| *delay <= RESUME);
            let passcode = first(|one| is_accepted(one) && !is_approval(one));
            if answer.is_none() {
                complain("the deputy did not answer within 30 s of its start", &[]);
            }
            if period.cut == Cut::DeputyPowerRepeated
                && passcode.is_none_or(|it| it > RESUME_PASSCODES)
            {
                complain("the deputy accepted no passcode within 90 s of its start", &[]);
            }
            let seconds = |delay: Option<u64>| {
                delay.map_or("-".to_owned(), |it| (it / 1_000_000_000).to_string())
            };
            delays += &format!(
                ", first answer {} s and passcode {} s after a start",
                seconds(answer),
                seconds(passcode)
            );
        }
        lines.push(format!(
            "{}: {} + {} and {} + {}{delays}",
            period.cut, alone.passcodes, alone.approvals, there.passcodes, there.approvals
        ));
    }
    let summary = format!(
        "{} cuts; passcodes + approvals accepted by the deputy and by the head office: {}",
        periods.len(),
        lines.join("; ")
    );
    let planned = events.iter().map(|event| Cut::of(&event.f)).find(|cuts| !cuts.is_empty());
    let is_missing = |cut: &&Cut| periods.iter().all(|period| period.cut != **cut);
    let never_seen = |cut: &Cut| Anomaly::of("", format!("this was never seen: {cut}"), &[]);
    let missing: Vec<_> =
        planned.unwrap_or_default().iter().filter(is_missing).map(never_seen).collect();
    let finding = match anomalies.is_empty() && !missing.is_empty() {
        true => Finding::unknown("cuts", summary, missing),
        false => Finding::conclude("cuts", periods.len(), summary, anomalies),
    };
    finding.figure("cuts", periods.len())
}

/// What one side has accepted.
struct Accepts {
    passcodes: usize,
    approvals: usize,
}

impl Accepts {
    fn among(answered: &[&Operation<'_>]) -> Self {
        let accepted = || answered.iter().filter(|one| is_accepted(one));
        let approvals = accepted().filter(|one| is_approval(one)).count();
        Self { passcodes: accepted().count() - approvals, approvals }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::checker::Validity::{self, Invalid, Unknown, Valid};
    use crate::sample::Sample;

    const BOTH: [(&str, &str); 2] = [("n3", "passcode"), ("n1", "passcode")];

    /// Adds a cut in which these nodes accept these kinds of keys.
    fn add(sample: &mut Sample, cut: Cut, restarts_ms: Value, accepts: &[(&str, &str)]) {
        sample.cut(cut, restarts_ms, |sample| {
            for (node, kind) in accepts {
                sample.race(&format!("alone/{kind}/u/1"), &[(node, "accept")]);
            }
        });
    }

    /// The verdict on the two planned cuts, and this one.
    fn validity(cut: Cut, restarts_ms: Value, accepts: &[(&str, &str)]) -> Validity {
        let mut sample = Sample::new();
        add(&mut sample, Cut::Plain, json!([]), &BOTH);
        add(&mut sample, Cut::DeputyPower, json!([]), &BOTH);
        add(&mut sample, cut, restarts_ms, accepts);
        check(&sample.events, &sample.operations()).validity
    }

    #[test]
    fn each_side_must_accept_a_passcode_in_each_cut() {
        assert_eq!(validity(Cut::OneWay, json!([]), &BOTH), Valid);
        assert_eq!(validity(Cut::OneWay, json!([]), &BOTH[..1]), Invalid);
        assert_eq!(validity(Cut::OneWay, json!([]), &BOTH[1..]), Invalid);
    }

    #[test]
    fn an_approval_does_not_stand_in_for_a_passcode() {
        let accepts = [("n3", "approval"), ("n1", "passcode")];
        assert_eq!(validity(Cut::InDoubt, json!([]), &accepts), Invalid);
    }

    #[test]
    fn a_deputy_must_resume_after_each_restart() {
        assert_eq!(validity(Cut::DeputyPowerRepeated, json!([1]), &BOTH), Valid);
        assert_eq!(validity(Cut::DeputyPowerRepeated, json!([1, 0]), &BOTH), Invalid);
    }

    #[test]
    fn a_run_without_all_its_cuts_proves_nothing() {
        let mut sample = Sample::new();
        add(&mut sample, Cut::Plain, json!([]), &BOTH);
        assert_eq!(check(&sample.events, &sample.operations()).validity, Unknown);
    }
}
