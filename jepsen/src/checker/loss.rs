//! What a restore loses, in seconds before the power cut.
//!
//! After each restore, the run reads the numbers of all sign-ins and changes that the cluster has.
//! An acknowledged one that is missing is lost, and must be younger than its bound. That includes
//! one that an earlier restore had kept. Afterwards every user must be able to sign in: a cluster
//! that denies everybody would pass the check for reused passcodes, too.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Anomaly, Finding};
use crate::history::{Event, NEMESIS};
use crate::operation::{Malformed, Operation};

/// The fault. The evidence of its start has the `source`.
pub const POWER_LOSS: &str = "power-loss";
/// A sign-in under load, with a `number` and a `verdict`.
pub const SIGN_IN: &str = "sign-in";
/// The first sign-in of a user after a restore, with a `verdict`.
pub const NEXT_SIGN_IN: &str = "next-sign-in";
/// An administrator's change, with a `number`.
pub const CHANGE: &str = "change";
/// A read of the numbers of all sign-ins.
pub const SIGN_INS_READ: &str = "read-sign-ins";
/// A read of the numbers of all changes.
pub const CHANGES_READ: &str = "read-changes";

/// What a cluster is restored from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The backup folder of one node.
    Folder,
    /// The mirror.
    Mirror,
}

/// One promise of the product.
struct Bound {
    name: &'static str,
    source: Source,
    write: &'static str,
    read: &'static str,
    seconds: u64,
}

const BOUNDS: [Bound; 4] = [
    Bound::new("sign-ins from a folder", Source::Folder, SIGN_IN, SIGN_INS_READ, 2),
    Bound::new("changes from a folder", Source::Folder, CHANGE, CHANGES_READ, 1),
    Bound::new("sign-ins from the mirror", Source::Mirror, SIGN_IN, SIGN_INS_READ, 3),
    Bound::new("changes from the mirror", Source::Mirror, CHANGE, CHANGES_READ, 3),
];

impl Bound {
    const fn new(
        name: &'static str,
        source: Source,
        write: &'static str,
        read: &'static str,
        seconds: u64,
    ) -> Self {
        Self { name, source, write, read, seconds }
    }
}

/// What the restores from one source have lost of one kind of operation.
#[derive(Default)]
struct Measured {
    restores: usize,
    lost: usize,
    oldest: Duration,
    anomalies: Vec<Anomaly>,
}

/// Checks the reads after each [`POWER_LOSS`].
///
/// # Errors
/// When a value has the wrong shape, or a read follows no power loss.
pub fn check(events: &[Event], operations: &[Operation<'_>]) -> Result<Finding, Malformed> {
    let mut anomalies = Vec::new();
    let mut summaries = Vec::new();
    let mut restores = 0;
    for bound in &BOUNDS {
        let measured = measure(bound, events, operations)?;
        summaries.push(format!(
            "{}: {} lost in {} restores, the oldest {:.2} s before the cut",
            bound.name,
            measured.lost,
            measured.restores,
            measured.oldest.as_secs_f64()
        ));
        restores += measured.restores;
        anomalies.extend(measured.anomalies);
    }
    for next in operations.iter().filter(|one| one.f() == NEXT_SIGN_IN) {
        if !next.is_ok() || !next.accepted()? {
            let what = "the user cannot sign in after the restore".to_owned();
            anomalies.push(Anomaly::of(next.key(), what, &[*next]));
        }
    }
    let sign_ins = acknowledged(operations, SIGN_IN)?.len();
    let changes = acknowledged(operations, CHANGE)?.len();
    let summary = format!("of {sign_ins} sign-ins and {changes} changes; {}", summaries.join("; "));
    Ok(Finding::conclude("loss", restores.min(sign_ins).min(changes), summary, anomalies))
}

fn measure(
    bound: &Bound,
    events: &[Event],
    operations: &[Operation<'_>],
) -> Result<Measured, Malformed> {
    let written = acknowledged(operations, bound.write)?;
    let mut measured = Measured::default();
    let mut lost_earlier = BTreeSet::new();
    for read in operations.iter().filter(|one| one.f() == bound.read && one.is_ok()) {
        let (cut, source) = cut_before(events, read)?;
        let present: BTreeSet<i64> = read.integers()?.into_iter().collect();
        measured.restores += usize::from(source == bound.source);
        for (number, write) in written.iter().filter(|(_, write)| write.called() < read.called()) {
            let is_lost_now = !present.contains(number) && lost_earlier.insert(*number);
            if !is_lost_now || source != bound.source {
                continue;
            }
            let acknowledged_at = write.completion.map_or(cut, |event| event.time);
            let age = Duration::from_nanos(cut.saturating_sub(acknowledged_at));
            measured.lost += 1;
            measured.oldest = measured.oldest.max(age);
            if age > Duration::from_secs(bound.seconds) {
                let what = format!("{} {number} is lost, {age:.2?} before the cut", bound.write);
                measured.anomalies.push(Anomaly::of(write.key(), what, &[*write, *read]));
            }
        }
    }
    Ok(measured)
}

/// The operations `f` that certainly took effect, with their numbers.
fn acknowledged<'a>(
    operations: &[Operation<'a>],
    f: &str,
) -> Result<Vec<(i64, Operation<'a>)>, Malformed> {
    let mut found = Vec::new();
    for one in operations.iter().filter(|one| one.f() == f && one.is_ok()) {
        if f == CHANGE || one.accepted()? {
            let number = one.value().get("number").and_then(Value::as_i64);
            found.push((number.ok_or_else(|| one.malformed("it has no number"))?, *one));
        }
    }
    Ok(found)
}

/// The time and the source of the last power loss before `read`.
fn cut_before(events: &[Event], read: &Operation<'_>) -> Result<(u64, Source), Malformed> {
    let earlier = events.iter().rev().filter(|event| event.index < read.called());
    let mut faults = earlier.filter(|event| event.process == NEMESIS && event.f == POWER_LOSS);
    let cut = faults.find_map(|event| {
        Some((event.time, Source::deserialize(event.evidence.get("source")?).ok()?))
    });
    cut.ok_or_else(|| read.malformed("it follows no power loss"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::checker::Validity;
    use crate::sample::Sample;

    /// Sign-in 1 and change 1 are acknowledged, and nothing else happens for `milliseconds`. Then
    /// comes a restore for each of `restores`, with the sign-ins and the changes that it has.
    fn history(source: Source, milliseconds: u64, restores: &[(&[i64], &[i64])]) -> Sample {
        let mut sample = Sample::new();
        sample.done(SIGN_IN, "jo", json!({"number": 1, "verdict": "accept"}));
        sample.done(CHANGE, "added", json!({"number": 1}));
        let first_cut = sample.events.len();
        for (sign_ins, changes) in restores {
            sample.nemesis(POWER_LOSS, "start", 3);
            sample.events.last_mut().expect("the cut").evidence = json!({ "source": source });
            sample.done(SIGN_INS_READ, "", json!(sign_ins));
            sample.done(CHANGES_READ, "", json!(changes));
        }
        for event in &mut sample.events[first_cut..] {
            event.time += milliseconds * 1_000_000;
        }
        sample
    }

    fn validity(sample: &Sample) -> Validity {
        check(&sample.events, &sample.operations()).expect("well-formed").validity
    }

    #[test]
    fn only_a_loss_beyond_its_bound_is_invalid() {
        let no_sign_in: (&[i64], &[i64]) = (&[], &[1]);
        let no_change: (&[i64], &[i64]) = (&[1], &[]);
        for (source, restored, bound) in [
            (Source::Folder, no_sign_in, 2_000),
            (Source::Folder, no_change, 1_000),
            (Source::Mirror, no_sign_in, 3_000),
            (Source::Mirror, no_change, 3_000),
        ] {
            assert_eq!(validity(&history(source, bound - 1, &[restored])), Validity::Valid);
            assert_eq!(validity(&history(source, bound + 1, &[restored])), Validity::Invalid);
        }
    }

    #[test]
    fn a_later_restore_must_keep_what_an_earlier_one_kept() {
        let kept = history(Source::Folder, 9_000, &[(&[1], &[1]), (&[1], &[1])]);
        assert_eq!(validity(&kept), Validity::Valid);
        let lost = history(Source::Folder, 9_000, &[(&[1], &[1]), (&[], &[1])]);
        assert_eq!(validity(&lost), Validity::Invalid);
    }

    #[test]
    fn a_user_who_is_locked_out_by_the_restore_is_found() {
        let mut sample = history(Source::Folder, 0, &[(&[1], &[1])]);
        sample.done(NEXT_SIGN_IN, "jo", json!({"verdict": "reject"}));
        assert_eq!(validity(&sample), Validity::Invalid);
    }

    #[test]
    fn a_run_without_a_restore_is_unknown() {
        assert_eq!(validity(&history(Source::Folder, 0, &[])), Validity::Unknown);
    }
}
