//! What follows from the reports, without a network.

use super::comparison::median;
use super::*;
use crate::options::Timing;
use crate::time::clock_sync::RecordedTime;

/// Greatest error of a clock here.
const LIMIT: i64 = 10_000;
const RECORDED: RecordedTime = RecordedTime { limit_ms: LIMIT, latest: None, can_go_back: true };
const START: u64 = 1_800_000_000_000;

#[test]
fn the_median_is_moved_neither_by_one_clock_nor_by_half_of_them() {
    let found = |values: &[i64]| median(values.to_vec(), LIMIT);
    assert_eq!(found(&[]), None);
    assert_eq!(found(&[7]), Some(7));
    assert_eq!(found(&[0, 300_000, 1]), Some(1));
    assert_eq!(found(&[0, -300_000, -300_001]), Some(-300_000));
    assert_eq!(found(&[0, 1_000]), Some(500));
    assert_eq!(found(&[0, 300_000, -300_000]), None, "one clock decides nothing");
    assert_eq!(found(&[0, 1, 2, 300_000, -300_000]), Some(1));
    assert_eq!(found(&[0, 300_000]), None);
    assert_eq!(found(&[0, 1, 300_000, 300_001]), None);
    assert_eq!(found(&[i64::MIN, i64::MAX]), None);
}

fn report(digest: u8) -> HealthReport {
    HealthReport {
        version: String::new(),
        instance: 1,
        stands: true,
        role: Role::Follower,
        term: 1,
        applied: 9,
        clock: Timestamp(0),
        checkpoints: vec![(9, [digest; 32])],
    }
}

/// Node 1's health poll at checkpoint 9, and what sets its clock. Node 1 has digest 1. `others`
/// gives the other nodes, how far their clocks are ahead of node 1's, and their digests.
fn survey(others: &[(NodeId, i64, u8)]) -> (HealthPoll, Arc<AtomicU64>) {
    let shown = Arc::new(AtomicU64::new(START));
    let clock = shown.clone();
    let clock = Arc::new(move || Timestamp(clock.load(Ordering::Relaxed)));
    let survey = HealthPoll::new(clock, Arc::default(), Timeouts::new(Timing::default()));
    survey.checkpoints.latest.lock().expect("sound").push_back((9, [1; 32]));
    for &(id, offset, digest) in others {
        let distance = survey.time.distance(Timestamp(START)) + offset;
        survey.note(id, distance, report(digest), ReportExtension::default());
    }
    (survey, shown)
}

#[tokio::test(start_paused = true)]
async fn a_process_is_taken_for_ended_that_alone_is_silent_for_a_while() {
    let (survey, _) = survey(&[(2, 0, 1)]);
    assert!(survey.may_run(7), "nobody has been listened for yet");
    tokio::time::advance(ACQUAINTANCE).await;
    assert!(survey.may_run(1) && !survey.may_run(7));
    let miss = |rounds, hears_third| {
        for _ in 0..rounds {
            let begun = TypeConfig::now();
            if hears_third {
                let third = HealthReport { instance: 3, ..report(1) };
                survey.note(3, 0, third, ReportExtension::default());
            }
            survey.note_missing(begun, &[2, 3], true);
        }
        survey.may_run(1)
    };
    assert!(miss(9, false), "nobody answers: it may be this node that is cut off");
    assert!(miss(MISSED_MAX - 1, true) && !miss(1, true));
    assert!(survey.may_run(3));
}

#[tokio::test(start_paused = true)]
async fn a_node_alone_with_its_state_knows_it() {
    let found = |others: &[(NodeId, i64, u8)], voters: &[NodeId]| {
        let (survey, _) = survey(others);
        assert!(survey.conclude(voters, true, RECORDED));
        assert_eq!(survey.equal_at().is_some(), survey.differs_at().is_none());
        (survey.differs_at(), survey.is_alone_at())
    };
    assert_eq!(found(&[(2, 0, 1), (3, 0, 1)], &[2, 3]), (None, None));
    assert_eq!(found(&[(2, 0, 1), (3, 0, 7)], &[2, 3]), (Some(9), None), "another is alone");
    assert_eq!(found(&[(2, 0, 7), (3, 0, 7)], &[2, 3]), (Some(9), Some(9)));
    assert_eq!(found(&[(2, 0, 7), (3, 0, 8)], &[2, 3]), (Some(9), None), "nobody knows who");
    assert_eq!(found(&[(2, 0, 7)], &[2]), (Some(9), None), "one against one");
}

#[tokio::test(start_paused = true)]
async fn a_clock_that_steps_is_noticed_before_anybody_is_asked() {
    let (survey, shown) = survey(&[(2, 0, 1), (3, 0, 1)]);
    assert!(survey.time().is_err(), "nobody has told it the time");
    assert!(survey.conclude(&[2, 3], true, RECORDED));
    tokio::time::advance(Duration::from_secs(2)).await;
    let shows = |ms: u64| {
        shown.store(ms, Ordering::Relaxed);
        survey.time()
    };
    assert_eq!(shows(START + 2_000), Ok(Timestamp(START + 2_000)), "it has gone on");
    assert!(shows(START + 12_000).is_ok() && shows(START - 8_000).is_ok());
    for wrong in [START + 302_000, START - 298_000] {
        assert!(shows(wrong).is_err());
        // Reports from before the jump do not make it right either.
        assert!(survey.conclude(&[2, 3], true, RECORDED));
        assert!(shows(wrong).is_err());
    }
}

#[tokio::test(start_paused = true)]
async fn of_two_clocks_the_one_that_was_right_goes_on() {
    let (survey, shown) = survey(&[(2, 0, 1), (3, 0, 1)]);
    assert!(survey.conclude(&[2, 3], true, RECORDED));
    tokio::time::advance(FRESH).await;
    shown.store(START + 5_000, Ordering::Relaxed);
    let ahead = survey.time.distance(Timestamp(START)) + 305_000;
    survey.note(2, ahead, report(1), ReportExtension::default());
    assert!(survey.conclude(&[2, 3], true, RECORDED));
    assert!(survey.time().is_ok(), "node 3 is gone, and node 2 wrong or right");
}

#[tokio::test(start_paused = true)]
async fn a_clock_is_judged_by_a_quorum_only() {
    let (survey, _) = survey(&[(2, -60_000, 1)]);
    assert!(!survey.conclude(&[2, 3, 4], true, RECORDED));
    assert!(!survey.time.has_agreed_time());
    let behind = survey.time.distance(Timestamp(START)) - 60_010;
    survey.note(3, behind, report(1), ReportExtension::default());
    assert!(survey.conclude(&[2, 3], true, RECORDED));
    assert_eq!(survey.time.error_ms(), Some(60_000));
    let reason = survey.time().expect_err("it is ahead");
    assert!(reason.contains("60 s ahead"), "{reason}");
}
