//! Binds that wait for the app.

use std::time::Duration;

use futures::future::join_all;
use watchword_auth::AppAnswer;

use super::{JO, PASSWORD};
use crate::harness::*;

#[test]
#[ignore = "slow"]
fn binds_at_three_nodes_ask_once_and_each_needs_the_password() {
    flow_of_three(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let wiki = at.ldap_application("wiki", "10.0.0.1", |it| it.burst_ms = Some(5_000)).await;
        for (said, is_bound) in [(AppAnswer::Approve, true), (AppAnswer::Decline, false)] {
            let nodes = [0, 1, 2, 0, 1].map(|node| wiki.at(node));
            let answering = async {
                at.wait(Duration::from_secs(1)).await;
                assert_eq!(app.logins().await.len(), 1);
                app.say(said).await.done();
            };
            let binding = join_all(nodes.iter().map(|node| node.binds(JO, PASSWORD)));
            assert_eq!(tokio::join!(binding, answering).0, [is_bound; 5]);
            assert!(!wiki.binds(JO, "a guess").await);
            assert_eq!(wiki.at(2).binds("jo", PASSWORD).await, is_bound);
            at.wait(Duration::from_secs(5)).await;
        }
        let shared = "approved together with another bind";
        assert_eq!((at.count(shared).await, at.count("declined by the user").await), (5, 6));
    });
}

#[test]
fn a_bind_that_nobody_answers_in_time_is_refused_and_the_next_gets_the_late_approval() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let (app, wiki) =
            (at.app("jo").await, at.ldap_application("wiki", "10.0.0.1", |_| {}).await);
        at.edit_client("wiki", |it| it.timeout_ms = Some(2_000)).await.done();
        assert!(!wiki.binds(JO, PASSWORD).await);
        at.wait(Duration::from_secs(1)).await;
        app.say(AppAnswer::Approve).await.done();
        assert!(wiki.binds(JO, PASSWORD).await);
    });
}

#[test]
fn password_alone_does_not_sign_in_right_after_an_approval() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let wiki = at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        for (said, is_bound) in [(AppAnswer::Approve, true), (AppAnswer::Decline, false)] {
            let (result, answered) = tokio::join!(wiki.binds(JO, PASSWORD), app.say(said));
            assert!(result == is_bound && answered.is_ok());
        }
    });
}

#[test]
fn a_user_who_takes_over_a_name_does_not_get_its_approval() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        at.user("mo").with_password(PASSWORD).await;
        let (jos_app, mos_app) = (at.app("jo").await, at.app("mo").await);
        let wiki = at.ldap_application("wiki", "10.0.0.1", |it| it.burst_ms = Some(60_000)).await;
        let (is_bound, said) =
            tokio::join!(wiki.binds("jo", PASSWORD), jos_app.say(AppAnswer::Approve));
        assert!(is_bound && said.is_ok());
        at.edit_user("jo", |it| it.username = text("jo.old")).await.done();
        at.edit_user("mo", |it| it.username = text("jo")).await.done();
        let (is_bound, said) =
            tokio::join!(wiki.binds("jo", PASSWORD), mos_app.say(AppAnswer::Decline));
        assert!(!is_bound && said.is_ok());
    });
}

#[test]
fn a_node_that_has_not_heard_of_a_new_app_does_not_refuse_the_bind() {
    flow_of_three(async |at| {
        at.lead().await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (wiki, behind) = (at.ldap_application("wiki", "10.0.0.1", |_| {}).await, at.node(2));
        behind.fall_silent();
        let approving = async { at.app("jo").await.say(AppAnswer::Approve).await.done() };
        let binding = async {
            at.wait(Duration::from_millis(150)).await;
            assert!(wiki.at(2).binds(JO, PASSWORD).await, "the node asks for a passcode");
        };
        let healing = async {
            at.wait(Duration::from_millis(250)).await;
            behind.speak_again();
        };
        tokio::join!(approving, binding, healing);
    });
}

#[test]
fn passcode_is_repeated_only_if_allowed_from_the_same_address_and_within_the_window() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let strict = at.ldap_application("strict", "10.0.0.9", |_| {}).await.from("10.0.0.9");
        assert!(strict.binds(JO, &jo.both(0)).await);
        assert!(!strict.binds(JO, &jo.both(0)).await);

        let sharing = |it: &mut watchword_api::LdapClientChange| it.burst_passcodes = Some(true);
        let git = at.ldap_application("git", "10.0.1.0/24", sharing).await;
        let mail = at.ldap_application("mail", "10.0.2.1", sharing).await;
        let git = git.from("10.0.1.1");
        let typed = jo.both(1);
        let nodes = [0, 1, 2].map(|node| git.at(node));
        assert_eq!(join_all(nodes.iter().map(|node| node.binds(JO, &typed))).await, [true; 3]);
        for (application, typed) in [
            (&git, PASSWORD.to_owned()),
            (&git, format!("a guess,{}", jo.passcode(1))),
            (&git, jo.both(0)),
            (&git.from("10.0.1.2"), typed.clone()),
            (&mail.from("10.0.1.1"), typed.clone()),
        ] {
            assert!(!application.binds(JO, &typed).await, "{typed}");
        }
        at.wait(Duration::from_secs(2)).await;
        assert!(git.at(2).binds(JO, &typed).await);
        at.wait(Duration::from_secs(3)).await;
        assert!(!git.binds(JO, &typed).await, "a repeat does not extend the window");
        assert_eq!(at.view("jo").await.passcode_failures, 0);

        assert!(git.binds(JO, &jo.both(2)).await);
        let stale = format!("{PASSWORD},{}", jo.wrong_passcode(3));
        for _ in 0..14 {
            assert!(!git.binds(JO, &stale).await);
        }
        assert!(git.binds(JO, &jo.both(2)).await, "an identical wrong passcode counts once");
        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        at.edit_user("jo", |it| it.enabled = Some(true)).await.done();
        assert!(!git.binds(JO, &jo.both(2)).await, "disabling the user ends the burst");
    });
}
