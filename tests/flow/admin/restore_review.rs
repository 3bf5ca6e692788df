//! After a long gap: what is on hold, how honest users get in, and the review that ends the holds.

use watchword_api::{self as api, AlertCode, ReviewDecision, ReviewerSpec, SignIn};
use watchword_core::command::CloseGap;
use watchword_core::gap::{Gap, GapCause};

use super::owner::appoint;
use crate::harness::{
    Accepted, Outcome as _, Pages, Rejected, Scene, Tab, User, assert_says, flow, minutes, press,
    text, texts,
};

const PASSWORD: &str = "correct-horse";

/// Has the cluster act as if it had lost the last minute, with nobody to say when it stopped.
async fn long_gap(at: &Scene) {
    let last_known = at.look(|state| state.time());
    at.wait(minutes(1)).await;
    let gap = Gap {
        cause: GapCause::Restore,
        last_known,
        stopped_at: None,
        noticed: last_known.plus_ms(60_000),
        doubts: Vec::new(),
        source: "the mirror".into(),
    };
    at.propose(CloseGap { node: at.node_id(), gap }).await;
}

pub(super) async fn user_with_token(at: &Scene, name: &str) -> User {
    at.user(name).with_password(PASSWORD).with_hotp().await
}

/// Signs in with the two passcodes that a token needs after the gap.
pub(super) async fn console(at: &Scene, name: &str, user: &User) -> Tab {
    let mut tab = at.tab(Pages::Console);
    tab.go(tab.to("/sign-in", Some(format!("username={name}&password={PASSWORD}")))).await;
    press(&mut tab, "Continue", &[("answer", &user.passcode(20))]).await;
    assert_says(&tab, "Wait for the next one");
    press(&mut tab, "Continue", &[("answer", &user.passcode(21))]).await;
    tab
}

async fn has_alert(at: &Scene) -> bool {
    let all = at.perform(api::ListAlerts {}).await.done();
    all.iter().any(|alert| alert.code == Some(AlertCode::RestoreNeedsReview))
}

pub(super) fn finish(keep: Option<Vec<String>>, keep_all: bool) -> api::FinishRestoreReview {
    api::FinishRestoreReview { body: ReviewDecision { keep, keep_all, version: None } }
}

#[test]
fn token_that_was_used_far_beyond_its_window_gets_in_with_two_passcodes() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = user_with_token(&at, "jo").await;
        long_gap(&at).await;
        for recorded in [3, 40, 200, 300] {
            assert_eq!(vpn.login("jo", &jo.both(recorded)).await, Rejected);
        }
        assert_eq!(vpn.login("jo", &jo.both(301)).await, Accepted);
        assert_eq!(vpn.login("jo", &jo.both(300)).await, Rejected);
        assert_eq!(vpn.login("jo", &jo.both(305)).await, Accepted);
        let review = at.perform(api::ShowRestoreReview {}).await.done();
        assert_eq!((review.signed_in, &*review.unconfirmed_users[0].username), (1, "jo"));
    });
}

#[test]
fn named_owner_reviews_in_the_console_while_other_roles_and_keys_are_held() {
    flow(async |at| {
        let mara = user_with_token(&at, "mara").await;
        let tom = user_with_token(&at, "tom").await;
        appoint(&at, "mara", "owner").await;
        appoint(&at, "tom", "administrator").await;
        let key = at.shop_key(&["users.see"]).await;
        let list_users = || at.perform_as(&key, api::ListUsers { query: Default::default() });
        long_gap(&at).await;
        assert!(has_alert(&at).await);
        assert!(at.perform(api::ShowStatus {}).await.done().restore_review.is_some());
        assert!(list_users().await.refused().contains("on hold"));
        let mut held = console(&at, "tom", &tom).await;
        assert_says(&held, "Your role is on hold");
        held.open("/people").await;
        assert_says(&held, "Your role is on hold");

        let body = ReviewerSpec { username: "mara".to_owned() };
        at.perform_on_host(api::NameRestoreReviewer { body }).await.done();
        let mut tab = console(&at, "mara", &mara).await;
        tab.open("/backups/review").await;
        assert_says(&tab, "may be missing");
        assert_says(&tab, "API key of shop");
        press(&mut tab, "Finish review", &[("name", "user:tom")]).await;
        assert_says(&tab, "2 will be kept, and 1 revoked");
        assert!(has_alert(&at).await);
        press(&mut tab, "Finish review", &[]).await;
        assert_says(&tab, "Review finished");

        assert!(!has_alert(&at).await);
        assert!(at.perform(api::ListKeys {}).await.done().is_empty());
        held.reload().await;
        assert_says(&held, "mara");
    });
}

#[test]
fn review_revokes_nothing_by_omission_or_by_a_typing_error() {
    flow(async |at| {
        user_with_token(&at, "tom").await;
        appoint(&at, "tom", "administrator").await;
        long_gap(&at).await;
        for unclear in [finish(None, false), finish(texts(&[]), true)] {
            assert!(at.perform(unclear).await.refused().contains("keep_all"));
        }
        let mistyped = at.perform(finish(texts(&["user:tim"]), false)).await.refused();
        assert!(mistyped.contains("user:tim"), "{mistyped}");
        let finished = at.perform(finish(None, true)).await.done();
        assert_eq!((finished.kept.len(), finished.revoked.len()), (1, 0));
        assert!(!at.perform(api::ShowRestoreReview {}).await.done().open);
    });
}

#[test]
fn adding_a_method_needs_an_invitation_until_the_review_is_finished() {
    flow(async |at| {
        at.open_enrolment().await;
        at.user("new").with_password(PASSWORD).await;
        let jo = user_with_token(&at, "jo").await;
        let portal = async |name: &str| {
            let mut tab = at.tab(Pages::Portal);
            tab.go(tab.to("/sign-in", Some(format!("username={name}&password={PASSWORD}")))).await;
            tab.page.text()
        };
        assert!(!portal("new").await.contains("invitation"));
        long_gap(&at).await;
        assert!(portal("new").await.contains("invitation"));

        let vpn = at.client("vpn").await;
        vpn.login("jo", &jo.both(20)).await;
        let sign_in = |username: &str, passcode| SignIn {
            username: username.to_owned(),
            password: text(PASSWORD),
            passcode: Some(passcode),
            portal: true,
            ..SignIn::default()
        };
        let session = at.sign_in(sign_in("jo", jo.passcode(21))).await;
        let codes = || api::ReplaceOwnCodes {};
        assert!(at.perform_as(&session, codes()).await.refused().contains("new invitation"));
        let body = api::InvitationSpec {
            seconds: 3_600,
            mail: false,
            replaces: None,
            choose_password: false,
        };
        let invite = api::InviteUser { user: "new".to_owned(), body };
        let code = at.perform(invite).await.done().code;
        let invited = at.sign_in(sign_in("new", code)).await;
        let body = api::EnrolmentSpec { kind: "authenticator".to_owned(), ..Default::default() };
        at.perform_as(&invited, api::BeginEnrolment { body }).await.done();

        at.perform(finish(None, true)).await.done();
        at.perform_as(&session, codes()).await.done();
    });
}

#[test]
fn each_part_of_the_evidence_report_shows_the_gap() {
    flow(async |at| {
        user_with_token(&at, "tom").await;
        appoint(&at, "tom", "administrator").await;
        long_gap(&at).await;
        let from = at.perform(api::ShowRestoreReview {}).await.done().gaps.remove(0).from;
        let query = api::EvidenceQuery { period: text(&from[.."2027-01".len()]) };
        let report = at.perform(api::ShowEvidence { query }).await.done();
        let sections = report.sections();
        assert_eq!(sections[0].rows[0].since, from);
        // The sign-ins say that they have no data.
        for section in &sections[2..] {
            assert!(
                section.note.as_ref().is_some_and(|it| it.contains(&from)),
                "{}",
                section.title
            );
        }
        assert!(!report.usage.missing.is_empty());
    });
}
