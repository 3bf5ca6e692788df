//! Runs: which of their entries count, and what their ends leave behind.

use watchword_core::Refusal;
use watchword_core::command::{EditDirectory, RequestRun};
use watchword_core::limits::SOURCE_PROBLEMS_MAX;
use watchword_core::sync::SourceStatus;

use super::*;
use crate::change::refuses;

fn status(replica: &Replica) -> SourceStatus {
    replica.state.source_status(CORP).expect("a source").clone()
}

fn request(is_full: bool) -> Command {
    RequestRun {
        source: CORP,
        is_full,
        linking: None,
        relinking: watchword_core::sync::Linking::Off,
    }
    .into()
}

#[test]
fn a_late_batch_of_a_deposed_leader_changes_nothing() {
    let mut replica = with_people(crowd(1..=2));
    let old = replica.ticket(CORP);
    replica.outcomes(replica.batch(CORP, old, crowd([3])));
    let late = Command::from(replica.batch(CORP, old, gone([1])));
    let new = replica.ticket(CORP);

    // If it comes first, the new leader may have compared people with an older state.
    let mut overtaken = replica.clone();
    overtaken.apply(late.clone());
    refuses(&mut overtaken, end_run(CORP, new, None), Refusal::RunSuperseded);

    replica.outcomes(replica.batch(CORP, new, crowd([4])));
    refuses(&mut replica, late.clone(), Refusal::RunSuperseded);
    refuses(&mut replica, end_run(CORP, old, None), Refusal::RunSuperseded);
    assert_eq!(replica.apply(end_run(CORP, new, None)), Applied::Done);
    refuses(&mut replica, late, Refusal::RunSuperseded);
}

#[test]
fn a_late_report_from_a_sign_in_does_not_bring_a_leaver_back() {
    let mut replica = with_people(crowd([1]));
    let revision = replica.linked(1).1.link.map(|link| link.revision);
    let fetched = SourcePerson { if_revision: revision, ..person(1, "p1") };
    let fence = BatchFence::Revision(status(&replica).revision);
    let late = SyncPeople { fence, ..replica.batch(CORP, replica.ticket(CORP), vec![fetched]) };
    replica.run(gone([1]));
    assert_eq!(replica.outcomes(late.clone())[0].problem, Some(PersonProblem::ChangedMeanwhile));
    assert_eq!((replica.enabled_count(), replica.problems(CORP)), (0, vec![]));
    replica.edit_source(|source| source.interval_seconds = 60);
    refuses(&mut replica, late.into(), Refusal::ChangedMeanwhile);
}

#[test]
fn a_change_that_can_affect_people_ends_the_run_and_asks_for_a_full_one() {
    let mut replica = with_sources();
    replica.edit_source(|source| source.country = "DE".into());
    assert!(!status(&replica).is_run_wanted(), "the first run waits for a request");
    replica.change(&root(), request(false));
    replica.run(crowd([1]));
    for (change, is_full) in [
        (replica.edited(CORP, |source| source.interval_seconds = 60), false),
        (replica.edited(CORP, |source| source.rules = [].into()), true),
        (EditDirectory(put_directory(1, "corp")).into(), true),
        (request(true), true),
    ] {
        let mut replica = replica.clone();
        let batch = replica.batch(CORP, replica.ticket(CORP), gone([1]));
        replica.change(&root(), change);
        refuses(&mut replica, batch.into(), Refusal::RunSuperseded);
        let status = status(&replica);
        assert_eq!((status.cursor.is_none(), status.is_run_wanted()), (is_full, is_full));
    }
}

#[test]
fn a_run_serves_only_the_requests_before_its_start() {
    let mut replica = with_sources();
    let earlier = replica.ticket(CORP);
    replica.change(&root(), request(false));
    assert_eq!(replica.apply(end_run(CORP, earlier, None)), Applied::Done);
    assert!(status(&replica).is_run_wanted());
    replica.run(Vec::new());
    assert!(!status(&replica).is_run_wanted());
}

#[test]
fn a_failed_run_keeps_the_cursor_and_is_recorded() {
    let mut replica = with_sources();
    for _ in 0..2 {
        replica.apply(end_run(CORP, replica.ticket(CORP), Some(&"é".repeat(5_000))));
        replica.now += 60_000;
    }
    let failing = status(&replica);
    assert_eq!((failing.cursor, failing.failures), (None, 2));
    assert_eq!(failing.failing_since, Some(Timestamp(START)));
    let record = replica.take_events().pop().expect("a record");
    assert_eq!((record.action.as_str(), record.about.as_str()), ("source.run", "corp"));
    assert_eq!(record.changes[0].after.as_deref(), Some("failed"));
    replica.run(Vec::new());
    let healed = status(&replica);
    assert_eq!((healed.cursor, healed.failing_since), (Some(run_cursor()), None));
}

#[test]
fn people_who_did_not_fit_into_the_list_are_found_by_a_full_run_once_there_is_room() {
    let most = u16::try_from(SOURCE_PROBLEMS_MAX).expect("small");
    let unreadable = |n| SourcePerson::new(object(n), Presence::Unreadable);
    let mut replica = with_people((1..=most).map(unreadable).collect());
    replica.run(vec![unreadable(most + 1)]);
    assert_eq!(replica.problems(CORP).len(), SOURCE_PROBLEMS_MAX);
    assert!(status(&replica).has_unlisted_problems && status(&replica).cursor.is_some());
    replica.run(crowd([1]));
    assert_eq!(status(&replica).cursor, None);
}
