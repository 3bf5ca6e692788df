//! Reviewing and reverting a misused account.

use watchword_api::{
    self as api, ChangeStatus, DryRun, KeySpec, RevertSpec, ReviewQuery, ReviewView,
    UserExemptionSpec,
};

use super::{changes, office, session};
use crate::harness::{
    Accepted, Nas, Outcome as _, Rejected, Scene, assert_says, flow, press, text,
};

fn by_mallory() -> ReviewQuery {
    ReviewQuery { by: text("mallory"), ..ReviewQuery::default() }
}

pub(super) async fn review(at: &Scene) -> ReviewView {
    at.perform(api::ReviewChanges { query: by_mallory() }).await.done()
}

/// Reverts all of Mallory's changes that are in effect, and checks that none is left.
pub(in crate::admin) async fn revert_all(at: &Scene) {
    let in_effect = async || -> Vec<u64> {
        let changes = review(at).await.changes.into_iter();
        changes.filter(|it| it.status == ChangeStatus::InEffect).map(|it| it.entry.number).collect()
    };
    let body = RevertSpec { review: by_mallory(), changes: in_effect().await, all: false };
    for result in at.perform(api::RevertChanges { query: DryRun::default(), body }).await.done() {
        assert_eq!(result.refusal, None);
    }
    assert_eq!(in_effect().await, [0; 0]);
}

/// Mallory creates an API key, which exempts Jo. Somebody then signs in with Jo's password alone.
async fn misuse(at: &Scene) -> (Nas, String) {
    let (vpn, _) = office(at).await;
    at.shop_key(&["users.see"]).await;
    let mallory = session(at, "mallory", "owner").await;
    let permissions = ["users.edit", "clients.edit"].map(str::to_owned).to_vec();
    let body = KeySpec { permissions: Some(permissions), ..KeySpec::default() };
    let key = at.perform_as(&mallory, api::AddKey { name: "shop".to_owned(), body }).await;
    let key = key.done().secret.expect("a secret");
    let body = UserExemptionSpec {
        application: text("vpn"),
        policy: None,
        until: "never".to_owned(),
        reason: "travel".to_owned(),
    };
    at.perform_as(&key, api::ExemptUser { user: "jo".to_owned(), body }).await.done();
    assert_eq!(vpn.login("jo", "correct horse").await, Accepted);
    (vpn, key)
}

#[test]
fn review_follows_a_key_to_its_changes_and_sign_ins() {
    flow(async |at| {
        let (vpn, key) = misuse(&at).await;
        let found = review(&at).await.changes;
        let [exemption, new_key] = found.as_slice() else { panic!("{found:?}") };
        assert_eq!(exemption.depends_on, Some(new_key.entry.number));
        assert_eq!([exemption.usage(), new_key.usage()], ["1 sign-in", "1 change"]);

        let revert = async |dry_run| {
            let changes = found.iter().map(|change| change.entry.number).collect();
            let body = RevertSpec { review: by_mallory(), changes, all: false };
            let results = at.perform(api::RevertChanges { query: DryRun { dry_run }, body }).await;
            results.done().into_iter().filter(|result| result.refusal.is_none()).count()
        };
        assert_eq!(revert(true).await, 2);
        assert_eq!(vpn.login("jo", "correct horse").await, Accepted, "after the preview");
        assert_eq!([revert(false).await, revert(false).await], [2, 0]);
        assert_ne!(vpn.login("jo", "correct horse").await, Accepted);
        at.perform_as(&key, api::ShowCaller {}).await.refused();
        assert!(review(&at).await.changes.iter().all(|it| it.status == ChangeStatus::Reverted));
        assert_eq!(changes(&at, "user.unexempt").await.len(), 1);
    });
}

#[test]
fn audit_log_finds_an_administrators_changes_under_the_old_and_the_new_name() {
    flow(async |at| {
        misuse(&at).await;
        at.edit_user("mallory", |it| it.username = text("m.meier")).await.done();
        for name in ["mallory", "m.meier"] {
            let query =
                api::AuditQuery { by: text(name), action: text("key"), ..Default::default() };
            assert_eq!(
                at.perform(api::ListChanges { query }).await.done().items.len(),
                1,
                "{name}"
            );
        }
    });
}

#[test]
fn console_previews_and_reverts_the_selected_change() {
    flow(async |at| {
        let (vpn, key) = misuse(&at).await;
        let exemption = review(&at).await.changes[0].entry.number.to_string();
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/audit/review?by=mallory").await;
        press(&mut tab, "Preview revert", &[("name", &exemption)]).await;
        assert_says(&tab, "Nothing has been reverted yet");
        press(&mut tab, "Revert 1 change", &[]).await;
        assert_says(&tab, "2 changes, 1 still in effect");
        assert_eq!(vpn.login("jo", "correct horse,000000").await, Rejected);
        at.perform_as(&key, api::ShowCaller {}).await.done();
    });
}

/// Reverts by the word `all`, and returns how many changes that were.
async fn revert_any_number(at: &Scene) -> usize {
    let body = RevertSpec { review: by_mallory(), changes: Vec::new(), all: true };
    let results = at.perform(api::RevertChanges { query: DryRun::default(), body }).await.done();
    assert!(results.iter().all(|result| result.refusal.is_none()));
    results.len()
}

#[test]
fn all_reverts_what_is_in_effect_once() {
    flow(async |at| {
        let (vpn, _) = misuse(&at).await;
        assert_eq!(revert_any_number(&at).await, 2);
        assert_ne!(vpn.login("jo", "correct horse").await, Accepted);
        assert_eq!(revert_any_number(&at).await, 0);
    });
}

#[test]
#[ignore = "slow"]
fn all_reverts_more_changes_than_a_review_shows() {
    flow(async |at| {
        at.user("jo").await;
        at.user("ann").await;
        let mallory = session(&at, "mallory", "owner").await;
        let rename = async |user: &str, name: String| {
            let body = api::UserEdit { full_name: Some(name), ..api::UserEdit::default() };
            at.perform_as(&mallory, api::EditUser { user: user.to_owned(), body }).await.done();
        };
        // Jo's name changes on both sides of the limit, and Ann's only behind it.
        for number in 0..=watchword_core::limits::REVIEWED_CHANGES_MAX {
            rename("jo", format!("Jo {number}")).await;
        }
        rename("ann", "Somebody".to_owned()).await;
        assert!(review(&at).await.warnings.iter().any(|it| it.contains("Only the first")));
        assert_eq!(revert_any_number(&at).await, 2);
        assert_eq!(at.view("jo").await.full_name + &at.view("ann").await.full_name, "");
    });
}

#[test]
fn review_lists_and_reverts_a_resend_of_somebody_elses_invitation() {
    for resends_after in 0..3 {
        flow(async move |at| {
            at.set("app.url", "https://mfa.example.org").await;
            let _server = at.mail_server().await;
            at.user("new").with_password("correct horse").await;
            at.edit_user("new", |it| it.mail = text("new@example.org")).await.done();
            let resend = || api::PrepareBulkAction {
                body: api::BulkSpec {
                    action: api::BulkAction::InviteAgain,
                    group: None,
                    users: vec!["new".to_owned()],
                    filter: None,
                    options: Default::default(),
                },
            };
            let body = api::InvitationSpec {
                seconds: 3_600,
                mail: true,
                replaces: None,
                choose_password: false,
            };
            at.perform(api::InviteUser { user: "new".to_owned(), body }).await.done();
            let mallory = session(&at, "mallory", "owner").await;
            let ann = session(&at, "ann", "owner").await;
            for secret in [&mallory].into_iter().chain([&ann].repeat(resends_after)) {
                let id = at.perform_as(secret, resend()).await.done().id;
                at.perform_as(secret, api::StartJob { id, body: Default::default() }).await.done();
                at.wait(std::time::Duration::from_secs(2)).await;
            }
            let found = review(&at).await.changes;
            let [change] = found.as_slice() else { panic!("{found:?}") };
            assert_eq!(change.status, ChangeStatus::InEffect);
            revert_all(&at).await;
            assert_eq!(at.view("new").await.invited_until, None);
        });
    }
}
