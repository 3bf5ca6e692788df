//! A directory is rebuilt, or one entry is created again: the same people have new ids.

use serde_json::json;
use watchword_api::{self as api, AlertKind, PreviewView, RunView, SignIn};

use super::{alerts, counts, run, with_people};
use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Outcome as _, Scene, flow, text};

/// Deletes the entry of person `number`, and creates it again.
fn recreate(at: &Scene, number: u16) {
    at.company().delete(number);
    at.company().put(number + 100, &format!("p{number}@corp"));
}

async fn give_token(at: &Scene, name: &str) {
    let body = api::DeviceSpec::new(api::DeviceKind::Totp);
    at.perform(api::AddToken { user: name.to_owned(), body }).await.done();
}

fn relink() -> api::RunSource {
    let body = serde_json::from_value(json!({ "relink": true })).done();
    api::RunSource { name: "corp".to_owned(), body }
}

async fn preview_relinking(at: &Scene) -> PreviewView {
    let body = serde_json::from_value(json!({ "relink": true })).done();
    at.perform(api::PreviewSource { name: "corp".to_owned(), body }).await.done()
}

async fn run_relinking(at: &Scene) -> RunView {
    at.perform(relink()).await.done().last_run.expect("a run has ended")
}

#[test]
fn after_a_rebuild_the_users_get_their_new_entries_and_keep_their_methods() {
    flow(async |at| {
        with_people(&at, 8).await;
        for number in 0..7 {
            give_token(&at, &format!("p{number}")).await;
        }
        let before = at.view("p0").await;
        (0..7).for_each(|number| recreate(&at, number));
        at.company().delete(7);
        assert_eq!(run(&at).await.left, 8);
        let alert = alerts(&at, AlertKind::Sync).await.concat();
        assert!(alert.starts_with("7 deprovisioned users may have returned"), "{alert}");

        let expected = preview_relinking(&at).await;
        assert_eq!(expected.linked.count, 7);
        assert_eq!(counts(&at).await, [0, 8, 0], "a preview changes nothing");
        assert_eq!(run_relinking(&at).await.linked, 7);
        let after = at.view("p0").await;
        assert_eq!((&after.id, after.devices.len()), (&before.id, 1));
        assert_ne!(after.source.map(|it| it.id), before.source.map(|it| it.id));

        // It was for that run alone.
        at.company().delete(100);
        at.company().put(200, "p0@corp");
        assert_eq!(run(&at).await.linked, 0);
        assert_eq!(run(&at).await.linked, 0);
    });
}

#[test]
fn a_single_entry_that_was_created_again_waits_for_a_decision() {
    flow(async |at| {
        with_people(&at, 3).await;
        give_token(&at, "p0").await;
        (0..2).for_each(|number| recreate(&at, number));
        let ended = run(&at).await;
        assert_eq!(
            (ended.passed_over, ended.left, ended.added),
            (1, 2, 1),
            "p1 has nothing to lose"
        );
        let full = api::RunSpec { full: true, ..api::RunSpec::default() };
        at.perform(api::RunSource { name: "corp".to_owned(), body: full }).await.done();

        // It is another person after all.
        let name = || "corp".to_owned();
        let pairs = at.perform(api::ListLinkCandidates { name: name() }).await.done();
        let candidates = pairs.into_iter().map(|pair| pair.id).collect();
        let body = api::LinkDecisionSpec { candidates, same_user: false };
        let source = at.perform(api::DecideLinks { name: name(), body }).await.done();
        assert_eq!((source.people, source.link_candidates), (3, 0));
        assert!(at.view("p0").await.devices.is_empty());
    });
}

#[test]
fn only_an_owner_relinks_an_administrator() {
    flow(async |at| {
        with_people(&at, 3).await;
        appoint(&at, "p0", "helpdesk").await;
        let passcode = Some(at.user("adam").with_password(PASSWORD).with_hotp().await.passcode(0));
        appoint(&at, "adam", "administrator").await;
        let (username, password) = ("adam".to_owned(), text(PASSWORD));
        let adam = at.sign_in(SignIn { username, password, passcode, ..SignIn::default() }).await;
        give_token(&at, "p1").await;
        (0..2).for_each(|number| recreate(&at, number));
        run(&at).await;
        let ended = at.perform_as(&adam, relink()).await.done().last_run.expect("a run has ended");
        assert_eq!((ended.linked, counts(&at).await[1]), (1, 1));
        assert_eq!(run_relinking(&at).await.linked, 1);
    });
}
