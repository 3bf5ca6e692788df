//! What a deputy leaves to the cluster: whatever can be used up there, and the cluster's challenges.

use watchword_api::{EarlySignature, PasskeyResult};
use watchword_auth::AppAnswer;
use watchword_core::client::PORTAL;
use watchword_core::login::attempt::Asker;
use watchword_core::user::device::Contact;

use super::*;
use crate::harness::passkey::{PAGE, sign};
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, text};
use crate::portal::passkey::{SYNCED, enrol};
use crate::portal::passkey_first::send;

#[test]
#[ignore = "slow"]
fn a_challenge_is_answered_only_on_the_side_that_has_made_it() {
    flow_with_deputy(async |it| {
        it.head.edit_client("vpn", |it| it.timeout_ms = Some(120_000)).await.done();
        it.head.user("jo").with_password(PASSWORD).await;
        let app = it.head.app("jo").await;
        let (alice, jo) = (Question::login("alice", PASSWORD), Question::login("jo", PASSWORD));
        let (by_cluster, waits_at_head) = (it.head_vpn.ask(&alice).await, it.head_vpn.send(&jo));
        let push_of_cluster = app.at(2).wait_for(1).await.remove(0);
        it.cut().await;

        let by_deputy = it.branch_vpn.ask(&alice).await;
        let (odd, even) = (it.odd().await, it.even().await);
        for (vpn, step, theirs, own) in [
            (&it.branch_vpn, odd, &by_cluster, &by_deputy),
            (&it.head_vpn, even, &by_deputy, &by_cluster),
        ] {
            let answer = Question::login("alice", &it.alice.passcode(step));
            assert_eq!(vpn.ask(&answer.clone().answering(theirs)).await.code, Rejected);
            assert_eq!(vpn.ask(&answer.answering(own)).await.code, Accepted);
        }

        assert_eq!(app.at(2).logins().await, []);
        let waits_at_branch = it.branch_vpn.send(&jo);
        let push_of_deputy = app.at(2).wait_for(1).await.remove(0);
        assert_ne!(push_of_deputy.challenge, push_of_cluster.challenge);
        app.answer(push_of_deputy.clone(), AppAnswer::Approve.into()).await.refused();
        app.answer(push_of_cluster, AppAnswer::Approve.into()).await.done();
        assert_eq!(it.head_vpn.receive(&waits_at_head).await.code, Accepted);
        app.at(2).answer(push_of_deputy, AppAnswer::Decline.into()).await.done();
        assert_eq!(it.branch_vpn.receive(&waits_at_branch).await.code, Rejected);
    });
}

/// Such a question is stored nowhere, and the counter of a synced passkey is always zero.
#[test]
#[ignore = "slow"]
fn the_question_of_a_sign_in_page_belongs_to_the_side_that_has_asked_it() {
    flow_with_deputy(async |it| {
        enrol(&it.head).await;
        it.cut().await;
        let cluster = it.deputy.run(async |node| node.logins).await;
        let fork = cluster.alone().expect("it is alone");
        for (side, result) in [(fork, PasskeyResult::Expired), (cluster, PasskeyResult::Password)] {
            let first = side.api().first_question(Asker::Client(PORTAL)).expect("random bytes");
            let first = first.expect("passkeys work");
            let answer = sign(&first.asked.challenge, PAGE, SYNCED, 0);
            let signed = EarlySignature { question: first.name, answer };
            assert_eq!(send(&it.head, &signed).await, result);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_request_that_waits_at_the_cluster_goes_on_when_its_copy_is_handed_in() {
    flow_with_deputy(async |it| {
        it.head.edit_client("vpn", |it| it.timeout_ms = Some(120_000)).await.done();
        it.head.set("app.seconds", "120").await;
        it.head.user("jo").with_password(PASSWORD).await;
        let app = it.head.app("jo").await;
        it.cut().await;
        let sent = it.head_vpn.send(&Question::login("jo", PASSWORD));
        let push_of_cluster = app.wait_for(1).await.remove(0);
        it.branch_vpn.send_bytes(&sent.bytes);
        app.at(2).say(AppAnswer::Approve).await.done();
        assert_eq!(it.branch_vpn.receive(&sent).await.code, Accepted);

        it.heal().await;
        assert_eq!(handed_in(&it.head).len(), 1);
        assert_eq!(it.head_vpn.receive_within(seconds(1), &sent).await, None);
        app.answer(push_of_cluster, AppAnswer::Approve.into()).await.done();
        assert_eq!(it.head_vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn counters_recovery_codes_bypasses_and_exemptions_work_only_at_the_cluster() {
    flow_with_deputy(async |it| {
        let head = &it.head;
        head.set("lockout.passcode_failures", "1").await;
        let hotp = head.user("hana").with_password(PASSWORD).with_hotp().await.both(1);
        let recovery = format!("{PASSWORD},{}", head.add_codes("alice", 2).await[0]);
        head.user("ben").with_password(PASSWORD).with_hotp().await;
        head.bypass("ben", Some(600)).await.done();
        head.user("newcomer").with_password(PASSWORD).await;
        head.edit_client("vpn", |it| it.exempt = text("unenrolled:2027-01-17")).await.done();
        it.cut().await;
        for (user, typed, at_branch) in [
            ("hana", hotp.as_str(), Rejected),
            ("alice", recovery.as_str(), Rejected),
            ("ben", PASSWORD, Asked),
            ("newcomer", PASSWORD, Rejected),
        ] {
            assert_eq!(it.branch_vpn.login(user, typed).await, at_branch, "{user}");
            assert_eq!(it.head_vpn.login(user, typed).await, Accepted, "{user}");
        }
        assert_eq!(it.at_branch(it.odd().await).await, Some(Accepted), "that was no failure");
        it.heal().await;
        assert_eq!(head.count("not possible while the site is alone").await, 3);
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_asks_no_security_question_and_for_no_reply_and_exempts_nobody_for_that() {
    flow_with_deputy(async |it| {
        let (head, carrier) = (&it.head, it.head.carrier().await);
        let edit = head.edit_client("vpn", |it| {
            it.second_factor = text("text,questions");
            it.exempt = text("undelivered");
            it.timeout_ms = Some(120_000);
        });
        edit.await.done();
        for name in ["quinn", "rita", "tom"] {
            head.user(name).with_password(PASSWORD).await;
        }
        let answers = [("Your pet?", "Rex I."), ("Your street?", "Elm"), ("2 + 2 = ?", "four")];
        head.add_questions("quinn", &answers).await.done();
        head.add_phone("rita", "+49 30 22730000", Contact::Reply).await;
        head.add_phone("tom", "+49 30 22730001", Contact::Text).await;
        it.cut().await;
        for name in ["quinn", "rita"] {
            let code = quick_login(&it.branch_vpn, name, PASSWORD).await;
            assert!(matches!(code, None | Some(Rejected)), "{name}: {code:?}");
        }
        assert_eq!(carrier.requests().len(), 0);
        assert_eq!(it.head_vpn.login("quinn", PASSWORD).await, Asked);

        // The cut may have taken the provider away, too.
        head.cut(watchword_sim::peer::provider::CARRIER);
        assert_eq!(it.branch_vpn.login("tom", PASSWORD).await, Rejected);
        assert_eq!(it.head_vpn.login("tom", PASSWORD).await, Accepted);
    });
}
