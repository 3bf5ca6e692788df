//! Both sides accept time-based passcodes, and none twice.

use tokio::time::Instant;
use watchword_auth::DeputyStatus;

use super::*;
use crate::harness::{Accepted, Asked, Rejected};

#[test]
#[ignore = "slow"]
fn both_sides_take_turns_and_ask_for_the_next_passcode() {
    flow_with_deputy(async |it| {
        // While all is well, nobody notices the turns.
        let before = it.odd().await;
        assert_eq!(it.at_head(before).await, Accepted);

        let cut = Instant::now();
        it.cut().await;
        assert!(cut.elapsed() < seconds(10), "alone after {:?}", cut.elapsed());
        assert_eq!(it.at_branch(before).await, Some(Rejected));

        let (even, odd) = (it.even().await, it.odd().await);
        let next = it.even().await;
        for (vpn, theirs, own) in [(&it.branch_vpn, even, odd), (&it.head_vpn, odd, next)] {
            let asked = vpn.ask(&Question::login("alice", &it.alice.both(theirs))).await;
            assert_eq!(asked.prompt(), "Wait until your passcode changes. Enter your passcode: ");
            let answer =
                |step| Question::login("alice", &it.alice.passcode(step)).answering(&asked);
            assert_eq!(vpn.ask(&answer(theirs)).await.code, Asked, "she has not waited");
            assert_eq!(vpn.ask(&answer(own)).await.code, Accepted);
            assert_eq!(vpn.login("alice", &it.alice.both(own)).await, Rejected);
        }
        assert_eq!(it.head.view("alice").await.passcode_failures, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_site_that_is_not_allowed_to_stays_silent_and_costs_nobody_a_passcode() {
    flow_with_branch(async |it| {
        it.deputy.cut_off();
        let step = it.odd().await;
        assert_eq!(it.branch_vpn.try_login("alice", &it.alice.both(step)).await, None);
        assert_eq!(it.deputy.deputy_status(), DeputyStatus::default());
        assert_eq!(it.at_branch(step).await, None);
        let begun = Instant::now();
        assert_eq!(it.at_head(step).await, Accepted);
        assert!(begun.elapsed() < Duration::from_millis(200), "it has asked nobody for a note");
        assert_eq!(it.head.look(|state| state.leases().iter().count()), 0);
    });
}

#[test]
#[ignore = "slow"]
fn of_one_passcode_that_reaches_all_nodes_at_once_one_is_accepted() {
    flow_with_deputy(async |it| {
        for is_cut in [false, true] {
            if is_cut {
                it.cut().await;
            }
            for step in [it.odd().await, it.even().await] {
                let (typed, nodes) = (it.alice.both(step), [0, 1, 2].map(|n| it.head_vpn.at(n)));
                let tries = nodes.iter().chain(&nodes).map(|vpn| vpn.login("alice", &typed));
                let codes = futures::future::join_all(tries).await;
                let accepted = codes.iter().filter(|code| **code == Accepted).count();
                assert_eq!(accepted, 1, "cut: {is_cut}, step {step}: {codes:?}");
            }
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_passcode_that_has_got_its_note_is_lost_to_the_deputy() {
    flow_with_deputy(async |it| {
        // The deputy cannot know whether its proposal has reached the leader.
        let step = it.odd().await;
        it.deputy.cut_inwards();
        assert_eq!(it.at_branch(step).await, None);
        until_alone(&it.deputy).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
        assert_eq!(it.at_branch(it.odd().await).await, Some(Accepted));
    });
}

#[test]
#[ignore = "slow"]
fn a_bind_cannot_ask_for_the_next_passcode_and_counts_no_failure() {
    flow_with_deputy(async |it| {
        it.head.set("lockout.passcode_failures", "1").await;
        let wiki = it.head.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        it.cut().await;
        let (even, odd) = (it.even().await, it.odd().await);
        let (even, odd) = (it.alice.both(even), it.alice.both(odd));
        assert!(!wiki.at(2).binds("alice", &even).await && !wiki.binds("alice", &odd).await);
        assert!(wiki.at(2).binds("alice", &odd).await && wiki.binds("alice", &even).await);
        assert!(!wiki.at(2).binds("alice", &odd).await);
    });
}
