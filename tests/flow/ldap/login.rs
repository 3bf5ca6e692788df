//! A bind is a login like any other, without a challenge.

use std::time::Duration;

use super::{JO, PASSWORD};
use crate::harness::*;

#[test]
fn a_bind_needs_a_passcode_that_nobody_has_shown_over_ldap_or_radius() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (wiki, vpn) =
            (at.ldap_application("wiki", "10.0.0.1", |_| {}).await, at.client("vpn").await);
        assert!(!wiki.binds(JO, PASSWORD).await);
        assert_eq!(at.last_reason().await, "no passcode given");
        for (counter, name) in (0..).zip([JO, "UID=Jo, ou=People,dc=watchword", "jo", "CORP\\jo"]) {
            assert_eq!(wiki.bind(name, &jo.both(counter)).await, BindAnswer::Bound(JO.to_owned()));
            assert!(!wiki.at(1).binds(name, &jo.both(counter)).await, "{name}");
        }
        assert_eq!(vpn.login("jo", &jo.both(3)).await, Rejected);
        assert_eq!(vpn.login("jo", &jo.both(4)).await, Accepted);
        assert!(!wiki.binds(JO, &jo.both(4)).await);
        for other in ["uid=jo,ou=admins,dc=watchword", "cn=x\\jo", "uid=jo"] {
            assert!(!wiki.binds(other, &jo.both(5)).await, "{other}");
        }
        let (typed, nodes) = (jo.both(5), [0, 1, 2].map(|node| wiki.at(node)));
        let raced = futures::future::join_all(nodes.iter().map(|it| it.binds(JO, &typed))).await;
        assert_eq!(raced.iter().filter(|is_bound| **is_bound).count(), 1);
    });
}

#[test]
fn a_passcode_of_a_bind_stays_used_after_a_rename_a_rekey_and_a_restore() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let wiki = at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        assert!(wiki.binds(JO, &jo.both(0)).await);
        at.edit_user("jo", |it| it.username = text("mo")).await.done();
        assert!(!wiki.binds(JO, &jo.both(1)).await);
        at.rekey().await;
        assert!(!wiki.binds("mo", &jo.both(0)).await);
        let backup = at.backup().await;
        assert!(wiki.binds("mo", &jo.both(1)).await);
        at.restore(backup).await;
        assert!(!wiki.binds("mo", &jo.both(1)).await);
    });
}

#[test]
fn all_refusals_look_the_same_unless_the_application_may_know_the_reason() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let wiki = at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        let wrong = wiki.bind(JO, "a guess").await;
        assert!(matches!(wrong, BindAnswer::Refused(_)), "{wrong:?}");
        let bad_passcode = format!("{PASSWORD},{}", jo.wrong_passcode(0));
        for (name, typed) in
            [(JO, PASSWORD), (JO, bad_passcode.as_str()), ("mo", PASSWORD), ("cn=x", "y")]
        {
            assert_eq!(wiki.bind(name, typed).await, wrong, "{name}, {typed}");
        }
        let told = at.ldap_application("git", "10.0.0.2", |it| it.tell_reasons = Some(true)).await;
        let BindAnswer::Refused(bytes) = told.bind(JO, PASSWORD).await else {
            panic!("not refused")
        };
        let said = String::from_utf8_lossy(&bytes);
        assert!(said.contains("append a comma and the passcode"), "{said}");
    });
}

#[test]
fn wrong_passwords_in_binds_lock_the_user_everywhere() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (wiki, vpn) =
            (at.ldap_application("wiki", "10.0.0.1", |_| {}).await, at.client("vpn").await);
        for guess in 0..20 {
            assert!(!wiki.binds(JO, &format!("guess {guess}")).await);
        }
        assert!(!wiki.binds(JO, &jo.both(0)).await);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "locked after failed passwords");
    });
}

#[test]
#[ignore = "slow"]
fn a_user_without_a_method_gets_one_mail_after_the_grace_and_only_with_the_password() {
    flow_of_three(async |at| {
        let mails = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        at.user("jo").with_password(PASSWORD).await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        let wiki = at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        at.edit_client("wiki", |it| it.exempt = text("unenrolled:2100-01-01")).await.done();
        assert!(wiki.binds(JO, PASSWORD).await);
        at.edit_client("wiki", |it| it.exempt = text("none")).await.done();
        assert!(!wiki.binds(JO, "a guess").await);
        at.wait(Duration::from_secs(2)).await;
        assert_eq!(mails.recipients(), [""; 0]);
        for node in [0, 1, 2, 0] {
            assert!(!wiki.at(node).binds(JO, PASSWORD).await);
        }
        at.wait(Duration::from_secs(2)).await;
        assert_eq!(mails.recipients(), ["jo@example.org"]);
    });
}

#[test]
fn a_node_that_is_cut_off_decides_no_bind() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.user("svc").with_password(PASSWORD).await;
        let wiki =
            at.ldap_application("wiki", "10.0.0.1", |it| it.lookup_accounts = texts(&["svc"]));
        let alone = (at.leader().number() + 1) % 3;
        let wiki = wiki.await.at(alone);
        at.node(alone).fall_silent();
        let typed = jo.both(0);
        let answers = tokio::join!(wiki.bind(JO, &typed), wiki.bind("svc", PASSWORD));
        let is_undecided =
            matches!(answers, (BindAnswer::Unavailable(_), BindAnswer::Unavailable(_)));
        assert!(is_undecided, "{answers:?}");
    });
}
