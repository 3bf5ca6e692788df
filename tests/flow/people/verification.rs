//! A help desk verifies its caller by a passcode, an SMS or a call.

use watchword_admin::AdminError;
use watchword_api::{
    self as api, AuditQuery, ConfirmationState, ConfirmationView, UserState, VerificationMethod,
    VerificationSpec,
};
use watchword_core::user::device::Contact;

use super::{assert_says, console, follow, press};
use crate::harness::{Accepted, Outcome as _, Rejected, Scene, flow, flow_of_three, text};

async fn verify(
    at: &Scene,
    user: &str,
    passcode: &str,
    id: Option<String>,
) -> Result<ConfirmationView, AdminError> {
    let body =
        VerificationSpec { method: VerificationMethod::Passcode, passcode: text(passcode), id };
    at.perform(api::VerifyByMethod { user: user.to_owned(), body }).await
}

async fn is_verified(at: &Scene, passcode: &str) -> bool {
    verify(at, "jo", passcode, None).await.done().status == ConfirmationState::Confirmed
}

#[test]
fn a_code_that_a_caller_has_read_aloud_is_used_up_at_all_nodes() {
    flow_of_three(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("horse").with_hotp().await;
        let codes = at.add_codes("jo", 2).await;
        assert!(is_verified(&at.node(1), &jo.passcode(0)).await);
        assert_eq!(vpn.at(2).login("jo", &jo.both(0)).await, Rejected);
        assert_eq!(vpn.at(2).login("jo", &jo.both(1)).await, Accepted);
        assert!(!is_verified(&at, &jo.passcode(1)).await, "the sign-in has used it");
        assert!(is_verified(&at, &codes[0]).await);
        assert!(!is_verified(&at.node(2), &codes[0]).await);
    });
}

#[test]
fn a_caller_has_no_more_guesses_than_a_sign_in() {
    flow_of_three(async |at| {
        at.set("lockout.passcode_failures", "3").await;
        let jo = at.user("jo").with_hotp().await;
        for (node, guess) in at.nodes().iter().zip(jo.wrong_passcodes(0)) {
            assert!(!is_verified(node, &guess).await);
        }
        let refused = verify(&at, "jo", &jo.passcode(0), None).await.done();
        assert_eq!(refused.status, ConfirmationState::Refused);
        assert!(refused.reason.is_some_and(|why| why.starts_with("locked after")));
        assert_eq!(at.view("jo").await.state, UserState::Locked);
    });
}

#[test]
fn a_help_desk_verifies_the_locked_owner_of_a_token_and_the_audit_says_so() {
    flow(async |at| {
        at.set("lockout.password_failures", "1").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("horse").with_hotp().await;
        at.set_pin("jo", "8302").await.done();
        assert_eq!(vpn.login("jo", "guess").await, Rejected);
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        follow(&mut tab, "Verify caller").await;
        assert_says(&tab, "Never ask for the PIN.");
        press(&mut tab, "Verify passcode", &[("passcode", &jo.wrong_passcode(0))]).await;
        assert_says(&tab, "Verification failed: wrong passcode.");
        assert!(tab.page.0.contains("post-passcode-mistake"), "{:?}", tab.page);
        press(&mut tab, "Verify passcode", &[("passcode", &jo.passcode(0))]).await;
        assert_says(&tab, "Caller verified.");
        assert_eq!(at.view("jo").await.state, UserState::Locked, "the help desk decides that");

        let query = AuditQuery { action: text("user.verify"), ..AuditQuery::default() };
        let changes = at.perform(api::ListChanges { query }).await.done().items;
        let said = changes.iter().map(|one| {
            format!(
                "{} {} {}",
                one.by,
                one.about,
                one.fields[0].after.as_deref().unwrap_or_default()
            )
        });
        assert_eq!(
            said.collect::<Vec<_>>(),
            ["desk jo not verified (wrong passcode)", "desk jo verified (passcode)"]
        );
    });
}

#[test]
#[ignore = "slow"]
fn a_caller_is_verified_by_a_text_or_a_call() {
    flow_of_three(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        at.add_phone("jo", "+442079460124", Contact::Call).await;
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people/named/jo/verify").await;
        for (number, is_right) in [false, true].into_iter().enumerate() {
            press(&mut tab, "Send SMS", &[]).await;
            let sms = carrier.passcode(number).await;
            assert!(sms.contains("help"), "{sms}");
            let code = if is_right { &sms[..6] } else { "000000" };
            press(&mut tab, "Verify passcode", &[("passcode", code)]).await;
            assert_says(
                &tab,
                if is_right { "Caller verified." } else { "Verification failed: wrong passcode." },
            );
        }
        assert_eq!(at.view("jo").await.passcode_failures, 1);

        follow(&mut tab, "Verify caller").await;
        press(&mut tab, "Call phone", &[]).await;
        assert_says(&tab, "Calling the user's phone.");
        at.answer_call(carrier.call(0).await.1, &["#"]).await;
        tab.reload().await;
        assert_says(&tab, "Caller verified.");
    });
}

#[test]
fn the_text_to_one_person_verifies_no_other() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").await;
        at.user("boss").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        let body = VerificationSpec { method: VerificationMethod::Text, passcode: None, id: None };
        let id = at.perform(api::VerifyByMethod { user: "jo".to_owned(), body }).await.done().id;
        let code = carrier.passcode(0).await[..6].to_owned();
        let refusal = verify(&at, "boss", &code, id.clone()).await.refused();
        assert!(refusal.starts_with("verification") && refusal.ends_with("not found"), "{refusal}");
        for status in [ConfirmationState::Confirmed, ConfirmationState::Refused] {
            assert_eq!(verify(&at, "jo", &code, id.clone()).await.done().status, status);
        }
    });
}

#[test]
fn nothing_stands_in_for_a_callers_code() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        at.bypass("jo", None).await.done();
        let verified = verify(&at, "jo", &jo.wrong_passcode(0), None).await;
        assert_eq!(verified.done().status, ConfirmationState::Refused);
        assert!(verify(&at, "jo", " ", None).await.refused().contains("enter the passcode"));
        at.edit_user("jo", |jo| jo.enabled = Some(false)).await.done();
        assert!(!is_verified(&at, &jo.passcode(0)).await);
    });
}
