//! The verdicts of a drill in which node 1 is silent, for the ways in which gateways behave.

use watchword_core::command::{NoteDrillRequests, NoteGateways, StartDrill, StopDrill};
use watchword_core::gateway::DrillVerdict::{self, DidNotFailOver, FailedOver, Inconclusive};
use watchword_core::gateway::{DrillRequest, Handling, SignInKey};
use watchword_core::limits::DRILLS_MAX;
use watchword_core::{Applied, Refusal};

use super::{cluster, done, gateway, restart};
use crate::common::{Replica, START};

const IGNORED: Handling = Handling::Ignored(10_000);
const ANSWERED: Handling = Handling::Answered;

fn start(silenced: &[u64], for_ms: u64) -> StartDrill {
    StartDrill {
        target: "node 1".into(),
        silenced: silenced.into(),
        watched: [1, 2, 3].into(),
        for_ms,
    }
}

/// A report: when it is applied, when its request arrived (both in seconds), the node, the user, and the handling.
type Report = (u64, u64, u64, u64, Handling);

/// The verdict after a minute, and the delayed, failed and interrupted sign-ins.
fn judge(reports: &[Report]) -> (DrillVerdict, [u32; 3]) {
    let mut replica = cluster(|_| {});
    done(&mut replica, start(&[1], 600_000));
    for &(applied, arrived, node, user, handling) in reports {
        replica.now = START + applied * 1000;
        let note = |requests| NoteDrillRequests { drill: 1, node, requests };
        done(&mut replica, note(Vec::new()));
        let age_ms = u32::try_from((applied - arrived) * 1000).expect("fits");
        done(
            &mut replica,
            note(vec![DrillRequest {
                key: SignInKey { gateway: gateway(1), user },
                age_ms,
                handling,
            }]),
        );
        restart(&mut replica);
    }
    replica.now = START + 60_000;
    done(&mut replica, StopDrill { drill: 1 });
    let drill = replica.state.gateways().drills.latest().expect("a drill");
    let result = &replica.state.drill_results(drill)[0];
    (result.verdict, [result.delayed, result.failed, result.interrupted])
}

#[test]
fn late_or_repeated_reports_count_a_sign_in_once() {
    let reports = [
        (1, 1, 1, 7, IGNORED),
        (4, 4, 2, 7, ANSWERED),
        (5, 3, 1, 7, IGNORED),
        (6, 4, 2, 7, ANSWERED),
    ];
    assert_eq!(judge(&reports), (FailedOver(3_000), [1, 0, 0]));
}

#[test]
fn earlier_sign_in_at_another_node_is_no_failover() {
    assert_eq!(
        judge(&[(2, 2, 1, 7, IGNORED), (3, 1, 2, 7, ANSWERED)]),
        (DidNotFailOver, [0, 1, 0])
    );
}

#[test]
fn round_robin_without_retries_does_not_fail_over() {
    let busy = [
        (1, 1, 1, 7, IGNORED),
        (2, 2, 2, 8, ANSWERED),
        (12, 12, 1, 9, IGNORED),
        (13, 13, 2, 10, ANSWERED),
    ];
    assert_eq!(judge(&busy), (DidNotFailOver, [0, 2, 0]));
    let quiet = [(1, 1, 1, 7, IGNORED), (20, 20, 2, 8, ANSWERED), (30, 30, 1, 9, IGNORED)];
    assert_eq!(judge(&quiet), (DidNotFailOver, [0, 2, 0]));
}

#[test]
fn gateway_that_marks_its_server_dead_fails_over_with_its_lost_sign_ins_counted() {
    let reports = [(1, 1, 1, 7, IGNORED), (2, 2, 1, 8, IGNORED), (6, 6, 2, 9, ANSWERED)];
    assert_eq!(judge(&reports), (FailedOver(5_000), [0, 2, 0]));
}

#[test]
fn sign_in_that_still_waits_at_the_end_is_neither_delayed_nor_failed() {
    assert_eq!(judge(&[(55, 55, 1, 7, IGNORED)]), (Inconclusive, [0, 0, 1]));
}

#[test]
fn failed_drill_disproves_an_old_request_at_another_node() {
    let mut replica = cluster(|_| {});
    for node in [1, 2] {
        done(&mut replica, NoteGateways { node, gateways: vec![gateway(1)] });
    }
    done(&mut replica, start(&[1], 600_000));
    let request = DrillRequest {
        key: SignInKey { gateway: gateway(1), user: 7 },
        age_ms: 0,
        handling: IGNORED,
    };
    done(&mut replica, NoteDrillRequests { drill: 1, node: 1, requests: vec![request] });
    replica.now += 60_000;
    assert!(replica.state.is_seen_outside(gateway(1), &[1]));
    done(&mut replica, StopDrill { drill: 1 });
    assert!(!replica.state.is_seen_outside(gateway(1), &[1]));
}

#[test]
fn one_drill_runs_at_a_time_and_the_oldest_results_give_way() {
    let mut replica = cluster(|_| {});
    let refusal = |replica: &mut Replica, command: StartDrill| match replica.apply(command.into()) {
        Applied::Refused(refusal) => refusal,
        other => panic!("{other:?}"),
    };
    assert_eq!(refusal(&mut replica, start(&[1, 2, 3], 60_000)), Refusal::DrillLeavesNoNode);
    assert_eq!(refusal(&mut replica, start(&[1], 0)), Refusal::DrillDuration);
    for number in 1..=DRILLS_MAX as u64 + 5 {
        done(&mut replica, start(&[1], 60_000));
        assert_eq!(refusal(&mut replica, start(&[2], 60_000)), Refusal::DrillRunning(number));
        // No node has recorded its end.
        replica.now += 60_000;
    }
    assert_eq!(
        replica.state.gateways().drills.iter().filter(|it| it.end.is_some()).count(),
        DRILLS_MAX
    );
}

#[test]
fn correction_leaves_no_time_ahead_in_a_running_drill() {
    let mut replica = cluster(|_| {});
    replica.jump_ahead();
    done(&mut replica, start(&[1], 600_000));
    // Gateway 1 has lost its sign-in, 2 has failed over, and 3 still waits.
    let reports = [(1, 1, IGNORED), (1, 2, IGNORED), (2, 2, ANSWERED), (1, 3, IGNORED)];
    for (node, number, handling) in reports {
        replica.now += 4_000;
        let key = SignInKey { gateway: gateway(number), user: 7 };
        let requests = vec![DrillRequest { key, age_ms: 0, handling }];
        done(&mut replica, NoteDrillRequests { drill: 1, node, requests });
    }
    replica.correct_time();
    assert!(!replica.has_time_ahead());
    let drills = &replica.state.gateways().drills;
    let is_overdue = |ms| drills.has_overdue(replica.state.time().plus_ms(ms));
    assert_eq!([9_999, 10_000].map(is_overdue), [false, true]);
}
