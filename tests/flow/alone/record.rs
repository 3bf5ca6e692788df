//! What the cluster knows after a cut: guesses, frauds, and who has got in.

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, Deletion};
use watchword_auth::AppAnswer;
use watchword_core::login::attempt::Reason;
use watchword_sim::environment::host::Handles;

use crate::alone::*;
use crate::harness::{Accepted, Outcome as _, Rejected, minutes, text};

#[test]
#[ignore = "slow"]
fn a_deputy_allows_five_guesses_and_the_cluster_counts_them_afterwards() {
    flow_with_deputy(async |it| {
        it.head.set("fraud.block_days", "1").await;
        let bo = it.head.user("bo").with_password(PASSWORD).with_totp().await;
        it.head.user("jo").with_password(PASSWORD).await;
        let app = it.deputy.app("jo").await;
        until_leased(&it.deputy).await;
        it.cut().await;
        let (step, wrong) = (it.odd().await, it.alice.both(7));
        for (user, guesses) in [("alice", 5), ("bo", 4)] {
            for guess in 0..guesses {
                assert_eq!(it.branch_vpn.login(user, &it.alice.both(guess)).await, Rejected);
            }
        }
        assert_eq!(it.at_branch(step).await, Some(Rejected));
        assert_eq!(it.at_branch(step + 1).await, Some(Rejected), "no prompt says it is right");
        assert_eq!(it.branch_vpn.login("bo", &bo.both(step)).await, Accepted);
        for user in ["alice", "bo"] {
            assert_eq!(it.head_vpn.login(user, &wrong).await, Rejected);
        }
        let sent = it.branch_vpn.send(&Question::login("jo", PASSWORD));
        app.say(AppAnswer::Fraud).await.done();
        assert_eq!(it.branch_vpn.receive(&sent).await.code, Rejected);

        it.heal().await;
        assert_eq!(it.head.view("alice").await.passcode_failures, 6);
        assert_eq!(it.head.view("bo").await.passcode_failures, 1, "only that at the cluster");
        assert_eq!(it.head_vpn.login("jo", PASSWORD).await, Rejected);
        assert_eq!(it.head.last_reason().await, "user blocked");

        // Another cut brings no new share.
        it.cut().await;
        assert_eq!(it.branch_vpn.login("alice", &it.alice.both(8)).await, Rejected);
        assert_eq!(it.at_branch(step).await, Some(Rejected));
    });
}

#[test]
#[ignore = "slow"]
fn syslog_gets_a_login_that_was_decided_alone_with_its_mark_and_its_real_time() {
    flow_with_deputy(async |it| {
        let server = it.head.syslog_server().await;
        for node in it.head.nodes() {
            node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Syslog)))).await;
        }
        it.cut().await;
        assert_eq!(it.at_head(it.even().await).await, Accepted);
        assert_eq!(it.at_branch(it.odd().await).await, Some(Accepted));
        it.heal().await;

        let marked = || server.logins().into_iter().find(|(_, it)| !it["alone"].is_null());
        until("the marked login arrives", || marked().is_some()).await;
        let (header, login) = marked().expect("it has arrived");
        assert_eq!(login["alone"]["site"], "Lisbon");
        assert_eq!(login["gateway"]["address"], it.branch_vpn.address());
        let time = login["time"].as_str().expect("a time");
        let handed_in = login["alone"]["handed_in"].as_str().expect("a time");
        assert!(header.contains(time) && time < handed_in, "{header}: {login}");
        assert!(server.logins()[0].1["alone"].is_null(), "the cluster has decided this one");
    });
}

#[test]
#[ignore = "slow"]
fn the_record_is_whole_after_a_rekey_a_rename_an_erasure_and_a_dismissal() {
    flow_with_deputy(async |it| {
        let head = &it.head;
        let erased = head.user("erased").with_password(PASSWORD).with_totp().await;
        let dismissed = head.user("dismissed").with_password(PASSWORD).with_totp().await;
        until_leased(&it.deputy).await;
        head.run(Handles::rekey).await.done();
        it.cut().await;
        head.run(Handles::rekey).await.refused();
        head.edit_user("alice", |it| it.username = text("alison")).await.done();
        head.edit_user("dismissed", |it| it.enabled = Some(false)).await.done();
        let (user, query) = ("erased".to_owned(), Deletion { erase: true });
        head.perform(api::DeleteUser { user, query }).await.done();
        let step = it.odd().await;
        let typed = it.alice.both(step);
        for (name, user) in [("alice", &it.alice), ("erased", &erased), ("dismissed", &dismissed)] {
            assert_eq!(it.branch_vpn.login(name, &user.both(step)).await, Accepted, "{name}");
        }

        head.news_of_log();
        it.heal().await;
        let log = head.news_of_log();
        assert!(log.contains("dismissed") && !log.contains("erased"), "{log:?}");
        let logins = handed_in(head);
        let seen = logins.iter().map(|login| {
            (login.username.as_str(), login.alone.as_ref().and_then(|it| it.objection))
        });
        let (unknown, disabled) = (Some(Reason::UserUnknown), Some(Reason::UserDisabled));
        let expected = [("alice", None), ("", unknown), ("dismissed", disabled)];
        assert_eq!(seen.collect::<Vec<_>>(), expected);
        assert_eq!(it.head_vpn.login("alison", &typed).await, Rejected);
        assert_eq!(head.last_reason().await, "passcode used already");

        head.pass(minutes(1)).await;
        for node in head.nodes() {
            assert_eq!(handed_in(&node), logins);
            let found = node.perform(api::VerifyHistory {}).await.done();
            // The state of simulated nodes does not have their real keys.
            let is_whole = found.flaws.iter().all(|flaw| flaw.contains("the signature of node"));
            assert!(is_whole && found.missing == 0 && found.unproved == 0, "{found:?}");
        }
    });
}
