//! Why one user cannot sign in, and who may ask.

use std::net::IpAddr;

use watchword_api::{self as api, DiagnosisQuery};

use super::{
    NOTHING, PASSWORD, application, assert_tells, codes, diagnose, diagnose_user, note_drop,
    request, send_in_vain,
};
use crate::harness::{
    Accepted, Nas, Outcome as _, Rejected, Scene, days, flow, minutes, text, texts,
};

#[test]
fn latest_sign_in_names_the_cause_and_typos_are_no_outage() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.user("ben").with_password(PASSWORD).await;
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_no_request"]);

        let passcode = jo.passcode(0);
        for (typed, code) in [
            (format!("wrong,{passcode}"), "user_wrong_password"),
            (format!("{PASSWORD},{}", jo.wrong_passcode(0)), "user_wrong_passcode"),
        ] {
            assert_eq!(vpn.login("jo", &typed).await, Rejected);
            assert_eq!(codes(&diagnose_user(&at, "JO").await), [code]);
        }
        assert_tells(&diagnose_user(&at, "jo").await, "watchword method resync ");
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), NOTHING);
        assert_eq!(view.user.expect("the user").sign_ins.len(), 3);

        assert_eq!(vpn.login("ben", PASSWORD).await, Rejected);
        assert_eq!(codes(&diagnose_user(&at, "ben").await), ["user_no_method"]);
        at.groups(&["staff"]).await;
        at.edit_client("vpn", |policy| policy.allowed_groups = texts(&["staff"])).await.done();
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_not_allowed"]);

        let wifi = application(&at, "wifi").await;
        assert_eq!(wifi.login("jo", PASSWORD).await, Accepted);
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_not_allowed"]);

        let view = diagnose(&at).await;
        assert_eq!(
            view.summary,
            "Nothing stands out in the last 15 minutes: 2 sign-ins allowed, 4 failed."
        );
        assert_eq!(
            view.total,
            Some(watchword_api::RequestCounts { allowed: 2, denied: 4, unanswered: 0 })
        );
        assert_eq!(view.reasons.iter().map(|it| it.count).sum::<u64>(), 4);

        at.pass(minutes(17)).await;
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_no_request"]);
    });
}

#[test]
fn closed_account_is_named_without_a_sign_in_and_no_longer_after_its_repair() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        for name in ["jo", "ben", "eve", "max"] {
            at.user(name).with_password(PASSWORD).await;
        }
        at.edit_user("jo", |edit| edit.enabled = Some(false)).await.done();
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), ["user_disabled"]);
        assert_tells(&view, "The user was disabled at ");
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
        at.edit_user("jo", |edit| edit.enabled = Some(true)).await.done();
        assert_eq!(codes(&diagnose_user(&at, "jo").await), NOTHING);

        let body = api::BlockSpec { reason: "lost phone".to_owned(), ..Default::default() };
        at.perform(api::BlockUser { user: "ben".to_owned(), body }).await.done();
        assert_eq!(codes(&diagnose_user(&at, "ben").await), ["user_blocked"]);

        for guess in 0..12 {
            vpn.login("eve", &format!("guess {guess}")).await;
        }
        assert_eq!(codes(&diagnose_user(&at, "eve").await), ["user_locked_out"]);

        at.edit_user("max", |edit| edit.valid_until = text("2027-01-16")).await.done();
        at.pass(days(3)).await;
        assert_eq!(codes(&diagnose_user(&at, "max").await), ["user_expired"]);
    });
}

#[test]
fn unknown_name_gets_its_near_misses() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        at.user("anna.berg@corp.example").with_password(PASSWORD).await;
        let typos = ["ana.berg", "anna.bergg", "anna.breg", "anna_berg", "anna.berg@other.example"];
        for typed in typos {
            let view = diagnose_user(&at, typed).await;
            assert_eq!(codes(&view), ["user_unknown"], "{typed}");
            assert_tells(&view, "Did you mean anna.berg");
        }
        let view = diagnose_user(&at, "<b>zoë").await;
        assert!(!view.user.as_ref().expect("the name").exists);
        assert!(!super::story(&view).contains("Did you mean"));

        assert_eq!(vpn.login("anna.berg@other.example", PASSWORD).await, Rejected);
        let view = diagnose_user(&at, "anna.berg").await;
        assert_eq!(codes(&view), ["user_unknown"]);
        assert_tells(&view, "entered as \"anna.berg@other.example\"");

        for typed in ["ana.berg", "anna.breg", "anna_berg", "corp/anna.berg"] {
            assert_eq!(vpn.login("anna.berg", PASSWORD).await, Accepted);
            assert_eq!(vpn.login("somebody", PASSWORD).await, Rejected);
            assert_eq!(vpn.login("anne.borg", PASSWORD).await, Rejected);
            assert_eq!(codes(&diagnose_user(&at, "anna.berg").await), NOTHING);
            assert_eq!(vpn.login(typed, PASSWORD).await, Rejected);
            assert_tells(&diagnose_user(&at, "anna.berg").await, &format!("\"{typed}\", which"));
        }
    });
}

#[test]
fn request_from_an_unknown_address_is_found_by_its_user_and_is_no_outage() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        at.user("jo").with_password(PASSWORD).await;
        let stranger = Nas::start(&at, "stranger").await.knowing("another secret altogether");
        send_in_vain(&stranger, "jo").await;
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), ["user_requests_dropped"]);
        assert_tells(&view, stranger.address());
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
        send_in_vain(&vpn.knowing("another secret altogether"), "jo").await;
        assert_tells(&diagnose_user(&at, "jo").await, "Enter the application's shared secret");

        assert_eq!(vpn.login("jo", PASSWORD).await, Accepted);
        assert_eq!(codes(&diagnose_user(&at, "jo").await), NOTHING);
    });
}

/// The secret of a session.
async fn help_desk_of(at: &Scene, group: &str) -> String {
    let username = "desk".to_owned();
    let passcode = Some(at.user(&username).with_password(PASSWORD).with_hotp().await.passcode(0));
    at.groups(&[group]).await;
    let body = api::GrantView { role: "helpdesk".to_owned(), groups: vec![group.to_owned()] };
    at.perform(api::AddAdministrator { user: username.clone(), body }).await.done();
    at.sign_in(api::SignIn { username, password: text(PASSWORD), passcode, ..Default::default() })
        .await
}

#[test]
fn help_desk_of_one_group_learns_nothing_about_other_users_or_changes() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.user("ben").with_password(PASSWORD).await;
        let desk = help_desk_of(&at, "sales").await;
        for name in ["jo", "ben", "nobody"] {
            assert_eq!(vpn.login(name, "wrong").await, Rejected);
        }
        at.edit_user("jo", |edit| edit.enabled = Some(false)).await.done();

        let view = at.perform_as(&desk, request(Some("jo"))).await.done();
        assert_eq!(codes(&view), ["user_disabled"]);
        assert!(view.causes[0].change.is_none() && view.changes.is_none());
        assert!(!super::story(&view).contains("was disabled at"));
        assert!(view.gateways.is_empty() && view.nodes.is_empty() && view.dependencies.is_empty());
        assert_eq!(view.total, None);
        assert_eq!(view.reasons.iter().map(|it| it.count).collect::<Vec<_>>(), [1]);

        let existing = at.perform_as(&desk, request(Some("ben"))).await.refused();
        let unknown = at.perform_as(&desk, request(Some("nobody"))).await.refused();
        assert_eq!(existing, unknown);
    });
}

#[test]
fn drops_before_the_period_are_not_counted() {
    flow(async |at| {
        at.user("jo").await;
        let sender = |number: u8| IpAddr::from([192, 0, 2, number]);
        for number in 0..200 {
            note_drop(&at, sender(number), "unknown_client", "").await;
        }
        note_drop(&at, sender(0), "unknown_client", "jo").await;
        at.pass(minutes(5)).await;
        note_drop(&at, sender(0), "unknown_client", "jo").await;
        note_drop(&at, sender(200), "unknown_client", "").await;

        for (period, dropped, unlisted) in [(2, 1, 1), (15, 2, 73)] {
            let query = DiagnosisQuery { user: text("jo"), minutes: Some(period) };
            let view = at.perform_on_host(api::Diagnose { query }).await.done();
            let tally = view.reasons.iter().find(|it| it.code == "unlisted").expect("a full table");
            assert_eq!(tally.count, unlisted);
            assert_eq!(view.user.expect("the user").dropped, dropped);
        }
    });
}

#[test]
fn bad_input_is_refused_and_nothing_is_written() {
    flow(async |at| {
        for minutes in [0, api::DIAGNOSIS_MINUTES_MAX + 1, u32::MAX] {
            let query = DiagnosisQuery { user: None, minutes: Some(minutes) };
            assert!(at.perform(api::Diagnose { query }).await.refused().contains("between 1 and"));
        }
        for name in ["x".repeat(5_000), "jo\u{1b}[2J".to_owned()] {
            assert!(at.perform(request(Some(&name))).await.refused().contains("the username"));
        }
        let entries = at.entries();
        assert!(diagnose_user(&at, "  ").await.user.is_none());
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_unknown"]);
        assert_eq!(at.entries(), entries);
    });
}
