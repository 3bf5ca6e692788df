//! What may happen to a deputy during a cut. In doubt it is silent.

use watchword_api as api;
use watchword_auth::AppAnswer;
use watchword_core::login::attempt::Verdict;

use crate::alone::*;
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, days, minutes};

fn holder(it: &Branch) -> Option<u64> {
    it.head.look(|state| state.leases().of(it.deputy.node_id())?.holder)
}

/// Lets the deputy accept a passcode alone, and then lose its power. Returns the step.
async fn accept_and_die(it: &Branch) -> u64 {
    it.cut().await;
    let step = it.odd().await;
    assert_eq!(it.at_branch(step).await, Some(Accepted));
    it.deputy.kill().await;
    step
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_leads_goes_on_like_any_other() {
    flow_with_deputy(async |it| {
        it.deputy.lead().await;
        it.cut().await;
        it.head.settle().await;
        let (even, odd) = (it.even().await, it.odd().await);
        assert_eq!(it.at_branch(odd).await, Some(Accepted));
        assert_eq!(it.at_head(odd).await, Asked);
        assert_eq!(it.at_head(even).await, Accepted);
        it.heal().await;
        assert_eq!(it.at_head(odd).await, Rejected);
        assert_eq!(handed_in(&it.head).len(), 1);
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_with_a_full_disk_answers_nothing_until_it_can_write() {
    flow_with_deputy(async |it| {
        it.cut().await;
        it.deputy.journal().set_full(true);
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, None);
        for typed in [PASSWORD, "a guess"] {
            assert_eq!(quick_login(&it.branch_vpn, "alice", typed).await, None, "{typed}");
        }
        it.deputy.journal().set_full(false);
        until("it writes again", || it.deputy.deputy_status().obstacle.is_none()).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));

        // What it could not write still reaches the cluster.
        it.deputy.journal().set_full(true);
        let unanswered = it.odd().await;
        assert_eq!(it.at_branch(unanswered).await, None);
        it.heal().await;
        assert_eq!(it.at_head(unanswered).await, Rejected);
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_restarts_during_the_cut_resumes_and_hands_its_journal_in_later() {
    flow_with_deputy(async |it| {
        let step = accept_and_die(&it).await;
        it.deputy.power_on().await;
        it.head.wait(seconds(10)).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
        it.step.set(step + WINDOW + 1);
        let later = it.odd().await;
        assert_eq!(it.at_branch(later).await, Some(Accepted));

        let before = holder(&it);
        it.heal().await;
        until("the new process has the lease", || holder(&it) != before).await;
        let accepted = || {
            handed_in(&it.head)
                .iter()
                .filter(|it| matches!(it.verdict, Verdict::Accepted(_)))
                .count()
        };
        until("both are reconciled", || accepted() == 2).await;
        assert_eq!(it.at_head(later).await, Rejected);
    });
}

#[test]
#[ignore = "slow"]
fn a_passcode_stays_used_although_the_deputy_has_lost_its_journal() {
    flow_with_deputy(async |it| {
        let (before, step) = (holder(&it), accept_and_die(&it).await);
        it.deputy.journal().lose();
        it.deputy.reconnect();
        it.deputy.power_on().await;
        assert_eq!(it.at_head(step).await, Asked);
        until("the new process has the lease", || holder(&it) != before).await;
        assert_eq!(it.at_head(step).await, Asked);
        it.head.wait(seconds(1)).await;
        it.cut().await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
        assert_eq!(it.at_head(it.even().await).await, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn a_resumed_deputy_without_its_journal_skips_what_was_valid_at_its_start() {
    flow_with_deputy(async |it| {
        let step = accept_and_die(&it).await;
        it.deputy.journal().lose();
        it.deputy.power_on().await;
        until_alone(&it.deputy).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
    });
}

#[test]
#[ignore = "slow"]
fn a_resumed_deputy_keeps_its_notes_with_a_clock_that_is_behind() {
    flow_with_deputy(async |it| {
        let step = it.odd().await;
        assert_eq!(it.at_head(step).await, Accepted);
        // Its replica has not stored that this was committed.
        it.deputy.cut_off();
        it.deputy.kill().await;
        it.deputy.put_back(minutes(2));
        it.deputy.power_on().await;
        it.head.wait(minutes(2)).await;
        until_alone(&it.deputy).await;
        assert_eq!(it.at_branch(step).await, Some(Rejected));
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_with_its_clock_in_2000_waits_until_it_is_corrected() {
    flow_with_deputy(async |it| {
        accept_and_die(&it).await;
        it.deputy.put_back(days(27 * 365));
        it.deputy.power_on().await;
        it.head.wait(seconds(10)).await;
        let refused = it.deputy.perform_on_host(api::ResumeLease {}).await.refused();
        assert!(refused.contains("in the past; correct it"), "{refused}");
        it.deputy.put_ahead(days(27 * 365));
        until_alone(&it.deputy).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_disk_from_days_ago_needs_one_confirmation_and_its_lease_does_not_grow() {
    flow_with_deputy(async |it| {
        allow(&it.head, &it.deputy, Terms { hours: 168, ..terms(&[]) }).await;
        it.head.wait(seconds(5)).await;
        accept_and_die(&it).await;
        let end = it.head.look(|state| state.leases().of(3).expect("a lease").until);
        it.deputy.put_ahead(days(5));
        for needs_confirmation in [true, false] {
            it.deputy.power_on().await;
            it.head.wait(seconds(10)).await;
            let obstacle = it.deputy.deputy_status().obstacle.unwrap_or_default();
            assert_eq!(obstacle.contains("may be an old copy"), needs_confirmation, "{obstacle}");
            let confirmed = it.deputy.perform_on_host(api::ResumeLease {}).await;
            assert_eq!(confirmed.is_ok(), needs_confirmation);
            until_alone(&it.deputy).await;
            assert!(it.deputy.deputy_status().alone.expect("offline").until <= end);
            it.deputy.kill().await;
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_may_have_given_its_lease_back_is_silent() {
    flow_with_deputy(async |it| {
        // With a wrong clock it hears everything, and none of its proposals succeeds.
        let (node, off) = (it.deputy.node_id(), minutes(5));
        it.deputy.put_ahead(off);
        for terms in [None, Some(terms(&[]))] {
            it.head.propose(SetDeputy { node, terms }).await;
            it.head.wait(seconds(3)).await;
        }
        assert!(lease_of(&it.deputy).is_some_and(|lease| lease.terms.is_some()));
        it.deputy.cut_off();
        it.head.wait(seconds(3)).await;
        it.deputy.put_back(off);
        it.head.wait(seconds(12)).await;
        assert_eq!(it.at_branch(it.odd().await).await, None);
    });
}

#[test]
#[ignore = "slow"]
fn a_lease_that_ends_lets_no_waiting_login_in_and_its_passcodes_stay_used() {
    flow_with_deputy(async |it| {
        let (head, neighbour) = (&it.head, it.head.node(1));
        head.edit_client("vpn", |it| it.timeout_ms = Some(120_000)).await.done();
        head.set("app.seconds", "120").await;
        head.user("jo").with_password(PASSWORD).await;
        let bo = head.user("bo").with_password(PASSWORD).with_totp().await;
        let app = it.deputy.app("jo").await;
        until_leased(&it.deputy).await;
        // The next renewal follows the steady clock, so less than a minute is left.
        head.pass(minutes(59) + seconds(5)).await;
        head.lead().await;
        it.cut().await;
        let step = it.odd().await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        let waits = it.branch_vpn.send(&Question::login("jo", PASSWORD));
        let push = app.wait_for(1).await.remove(0);

        until("the lease has ended", || it.deputy.deputy_status().alone.is_none()).await;
        assert!(app.try_answer(push, AppAnswer::Approve.into()).await.is_none_or(|it| it.is_err()));
        assert_eq!(it.branch_vpn.receive_within(seconds(1), &waits).await, None);
        it.odd().await;
        let later = bo.both(it.odd().await);
        assert_eq!(quick_login(&it.branch_vpn, "bo", &later).await, None);
        assert_eq!(it.head_vpn.login("bo", &later).await, Accepted);

        // It gives notes again, but does not reach the leader with its journal.
        it.deputy.keep_link_to(&neighbour);
        let mut code = Asked;
        for _ in 0..20 {
            if code == Asked {
                head.wait(seconds(1)).await;
                code = it.head_vpn.at(1).login("alice", &it.alice.both(step)).await;
            }
        }
        assert_eq!((code, handed_in(head).len()), (Rejected, 0));
    });
}
