//! Whose rights a connection has, and what ends it.

use std::time::Duration;

use watchword_api::{self as api, BlockSpec, Deletion, LdapClientChange};
use watchword_auth::AppAnswer;

use super::{JO, PASSWORD, SVC, add_wiki, edit_wiki, looking_up};
use crate::harness::ldap_message::{self as ldap, bind, message, who_am_i};
use crate::harness::*;

#[test]
fn a_bind_that_is_not_accepted_leaves_the_connection_anonymous() {
    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let proxied = ldap::control("2.16.840.1.113730.3.4.18", b"dn:uid=jo");
        let mut connection = at.connect_ldap().await;
        for (request, code) in [
            (bind(JO, PASSWORD), 49),
            (bind(SVC, "wrong"), 49),
            (bind(JO, ""), 53),
            (bind("", PASSWORD), 49),
            (bind("", ""), 0),
            (ldap::sasl_bind("GSSAPI", None), 7),
            (ldap::sasl_bind("PLAIN", None), 14),
            (ldap::sasl_bind("PLAIN", Some(&format!("jo\0svc\0{PASSWORD}"))), 123),
            ([bind(SVC, PASSWORD), proxied].concat(), 123),
        ] {
            assert_eq!(connection.bind(SVC, PASSWORD).await, 0);
            assert_eq!(connection.identity().await.as_deref(), Some(SVC));
            let (answered, text) = connection.ask(&request).await;
            assert_eq!((answered, connection.identity().await), (code, None), "{text}");
        }
        let plain = ldap::sasl_bind("PLAIN", Some(&format!("\0jo\0{}", jo.both(0))));
        assert_eq!(connection.ask(&plain).await.0, 0);
        assert_eq!(connection.identity().await.as_deref(), Some(JO));
        assert_eq!(connection.ask(&plain).await.0, 49, "the passcode is used");
    });
}

#[test]
fn a_request_before_the_answer_to_a_bind_ends_the_connection() {
    flow(async |at| {
        add_wiki(&at).await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        for early in [message(2, &who_am_i()), message(2, &bind(SVC, PASSWORD))] {
            let mut at_once = at.connect_ldap().await;
            at_once.send(&[message(1, &bind(SVC, PASSWORD)), early.clone()].concat()).await;
            at_once.assert_closed(2, "sent a request while a bind").await;

            let mut ringing = at.connect_ldap().await;
            ringing.send(&message(1, &bind(JO, PASSWORD))).await;
            app.wait_for(1).await;
            ringing.send(&early).await;
            ringing.assert_closed(2, "sent a request while a bind").await;
        }
        // Half a request is none the better.
        let mut ringing = at.connect_ldap().await;
        ringing.send(&message(1, &bind(JO, PASSWORD))).await;
        at.wait(Duration::from_millis(200)).await;
        ringing.send(&[0x30]).await;
        at.wait(Duration::from_millis(200)).await;
        app.say(AppAnswer::Approve).await.done();
        ringing.assert_closed(2, "sent a request while a bind").await;
    });
}

#[test]
fn an_application_that_leaves_while_the_phone_rings_leaves_no_rights_behind() {
    flow(async |at| {
        add_wiki(&at).await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let mut leaving = at.connect_ldap().await;
        leaving.send(&message(1, &bind(JO, PASSWORD))).await;
        app.wait_for(1).await;
        leaving.send(&message(2, &[0x42, 0])).await;
        assert!(leaving.receive().await.is_none());
        app.say(AppAnswer::Approve).await.done();
        let mut next = at.connect_ldap().await;
        assert_eq!(next.identity().await, None);
        assert_eq!(next.bind(JO, "a guess").await, 49);
    });
}

#[test]
fn a_request_may_be_long_only_after_a_bind() {
    flow(async |at| {
        add_wiki(&at).await;
        let long = ldap::compare(SVC, "mail", &"x".repeat(70_000));
        assert_eq!(looking_up(&at).await.ask(&long).await.0, 5);
        let mut unbound = at.connect_ldap().await;
        unbound.send(&message(1, &long)[..20]).await;
        unbound.assert_closed(2, "exceeds 65536 bytes").await;

        let deep = (0..200).fold(ldap::present("cn"), |inner, _| ldap::not(&inner));
        let mut bound = looking_up(&at).await;
        bound.send(&message(2, &ldap::search("", 0, &deep, &[]))).await;
        bound.assert_closed(2, "nested too deeply").await;
    });
}

#[test]
fn new_application_refuses_every_password_without_tls() {
    flow(async |at| {
        at.user("svc").with_password(PASSWORD).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let address = LdapConnection::address();
        let wiki = at.ldap_application("wiki", &address, |it| {
            it.lookup_accounts = texts(&["svc"]);
            it.require_tls = None;
        });
        wiki.await;
        let mut clear = at.connect_ldap().await;
        for (name, typed) in [(JO, &*jo.both(0)), (JO, "a guess"), (SVC, PASSWORD)] {
            assert_eq!(clear.bind(name, typed).await, 13, "{name}");
        }
        assert!(at.attempts().await.is_empty(), "no password was checked");
    });
}

#[test]
fn a_connection_ends_when_its_client_loses_a_right() {
    flow(async |at| {
        add_wiki(&at).await;
        let mut bound = looking_up(&at).await;
        edit_wiki(&at, LdapClientChange { burst_ms: Some(0), ..Default::default() }).await;
        at.wait(Duration::from_secs(2)).await;
        assert_eq!(bound.identity().await.as_deref(), Some(SVC));
        edit_wiki(&at, LdapClientChange { lookup_accounts: texts(&[]), ..Default::default() })
            .await;
        bound.assert_closed(52, "modified or removed").await;

        edit_wiki(&at, LdapClientChange { require_tls: Some(true), ..Default::default() }).await;
        let mut clear = at.connect_ldap().await;
        assert_eq!(clear.bind(SVC, PASSWORD).await, 13);
        assert_eq!(clear.ask(&ldap::start_tls()).await.0, 2, "this node has no certificate");
        at.perform(api::RemoveApplication { name: "wiki".to_owned() }).await.done();
        clear.assert_closed(52, "modified or removed").await;
    });
}

#[test]
fn a_connection_ends_when_its_user_is_blocked_disabled_or_deleted() {
    async fn assert_shut_out(mut connection: LdapConnection) {
        connection.send(&message(9, &who_am_i())).await;
        connection.assert_closed(52, "blocked, disabled or deleted").await;
    }

    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (mut own, mut pooled) = (at.connect_ldap().await, at.connect_ldap().await);
        assert_eq!(own.bind(JO, &jo.both(0)).await, 0);
        assert_eq!(pooled.bind(JO, &jo.both(1)).await, 0);

        // A stranger's guesses must not throw her out.
        let mut guessing = at.connect_ldap().await;
        for guess in 0..12 {
            assert_eq!(guessing.bind(JO, &format!("guess {guess}")).await, 49);
        }
        let reason = at.last_reason().await;
        assert!(reason.contains("locked"), "{reason}");
        assert_eq!(own.identity().await.as_deref(), Some(JO));

        let body = BlockSpec { reason: "lost token".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        assert_shut_out(own).await;
        assert_eq!(pooled.bind(SVC, PASSWORD).await, 0, "the next account may still bind");
        assert_eq!(pooled.identity().await.as_deref(), Some(SVC));

        let other = looking_up(&at).await;
        at.edit_user("svc", |it| it.enabled = Some(false)).await.done();
        assert_shut_out(pooled).await;
        let deletion = api::DeleteUser { user: "svc".to_owned(), query: Deletion::default() };
        at.perform(deletion).await.done();
        at.user("svc").with_password(PASSWORD).await;
        assert_shut_out(other).await;
    });
}

#[test]
fn a_connection_ends_when_its_user_is_signed_out_everywhere() {
    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (mut earlier, mut later) = (at.connect_ldap().await, at.connect_ldap().await);
        assert_eq!(earlier.bind(JO, &jo.both(0)).await, 0);
        at.perform(api::EndSessions { user: "jo".to_owned() }).await.done();
        assert_eq!(later.bind(JO, &jo.both(1)).await, 0);
        assert_eq!(later.identity().await.as_deref(), Some(JO));
        earlier.send(&message(9, &who_am_i())).await;
        earlier.assert_closed(52, "signed out").await;
    });
}

#[test]
fn a_stranger_gets_a_health_check_and_one_refusal_that_names_its_address() {
    flow(async |at| {
        at.user("svc").with_password(PASSWORD).await;
        let mut stranger = at.connect_ldap().await;
        assert_eq!(stranger.bind("", "").await, 0);
        let (code, text) = stranger.ask(&bind(SVC, PASSWORD)).await;
        assert!(code == 50 && text.contains(&LdapConnection::address()), "{code}: {text}");
        assert!(stranger.receive().await.is_none());
        assert!(at.attempts().await.is_empty());
        assert!(at.connect_ldap().await.receive().await.is_none(), "a silent one must go, too");
    });
}

#[test]
fn binds_beyond_the_clients_rate_are_told_to_wait() {
    flow(async |at| {
        add_wiki(&at).await;
        at.edit_client("wiki", |it| it.rate = Some(1)).await.done();
        let mut connection = looking_up(&at).await;
        assert_eq!(connection.bind(SVC, PASSWORD).await, 51);
        at.wait(Duration::from_secs(1)).await;
        assert_eq!(connection.bind(SVC, PASSWORD).await, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_cut_off_fails_its_health_check_and_refuses_nobody() {
    flow_of_three(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.edit_client("wiki", |it| it.timeout_ms = Some(5_000)).await.done();
        at.fall_silent();
        at.wait(Duration::from_secs(3)).await;
        let mut connection = at.connect_ldap().await;
        assert_eq!(connection.bind("", "").await, 52);
        assert_eq!(connection.bind(JO, &jo.both(0)).await, 52);
    });
}

#[test]
fn a_namesake_changes_nobodys_dn() {
    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo@corp.example").with_password(PASSWORD).with_hotp().await;
        at.user("jo@partner.example").await;
        let mut connection = at.connect_ldap().await;
        for (counter, name) in [(0, JO), (1, "jo@corp.example")] {
            assert_eq!(connection.bind(name, &jo.both(counter)).await, 0, "{name}");
            assert_eq!(connection.identity().await.as_deref(), Some(JO));
        }
    });
}

#[test]
fn a_connection_ends_with_the_reason_for_its_bind() {
    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let mut by_passcode = at.connect_ldap().await;
        assert_eq!(by_passcode.bind(JO, &jo.both(0)).await, 0);
        at.bypass("jo", Some(60)).await.done();
        let mut by_bypass = at.connect_ldap().await;
        assert_eq!(by_bypass.bind(JO, PASSWORD).await, 0);
        assert_eq!(by_bypass.identity().await.as_deref(), Some(JO));

        at.pass(minutes(1)).await;
        by_bypass.send(&message(9, &who_am_i())).await;
        by_bypass.assert_closed(52, "lost access").await;
        assert_eq!(by_passcode.identity().await.as_deref(), Some(JO));
    });
}

#[test]
fn idle_connection_closes_when_its_user_is_disabled() {
    flow(async |at| {
        add_wiki(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let mut connection = at.connect_ldap().await;
        assert_eq!(connection.bind(JO, &jo.both(0)).await, 0);

        at.edit_user("jo", |edit| edit.enabled = Some(false)).await.done();
        at.wait(minutes(1)).await;
        connection.assert_closed(52, "lost access").await;
    });
}
