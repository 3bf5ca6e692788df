//! With `recovery.verify_caller`, nobody gives a way in to a caller whom they have not verified.

use watchword_api::{
    self as api, ConfirmationState, NoFields, SignIn, VerificationMethod, VerificationSpec,
};

use super::{PASSWORD, administrator, assert_unverified, issue, jo, may_recover, recovery};
use crate::harness::passkey::{PAGE, VERIFIED, sign};
use crate::harness::{
    Outcome as _, Rejected, Scene, approval, assert_says, flow, minutes, press, text,
};
use crate::people::{console, follow};
use crate::portal::passkey::{enrol, with_password};

fn by_passcode(passcode: &str) -> api::VerifyByMethod {
    let body = VerificationSpec {
        method: VerificationMethod::Passcode,
        passcode: text(passcode),
        id: None,
    };
    api::VerifyByMethod { user: jo(), body }
}

#[test]
fn nothing_is_handed_out_or_sent_before_the_caller_is_verified() {
    flow(async |at| {
        let mail = at.mail_server().await;
        at.set("app.url", PAGE).await;
        at.set("lockout.passcode_failures", "1").await;
        let vpn = at.client("vpn").await;
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(
            vpn.login("jo", &format!("{PASSWORD},{}", user.wrong_passcode(0))).await,
            Rejected
        );
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        let ann = administrator(&at, "ann", "owner").await;
        at.set("recovery.verify_caller", "1").await;

        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        let body = api::UserEdit { enabled: Some(true), ..Default::default() };
        assert_unverified(at.perform_as(&ann, api::EditUser { user: jo(), body }).await);
        at.edit_user("jo", |it| it.enabled = Some(true)).await.done();
        assert_unverified(at.perform_as(&ann, issue(None)).await);
        let body = api::BypassSpec { reason: "asked nicely".to_owned(), seconds: None };
        assert_unverified(at.perform_as(&ann, api::BypassUser { user: jo(), body }).await);
        let body = api::InvitationSpec {
            seconds: 3_600,
            mail: true,
            replaces: None,
            choose_password: false,
        };
        assert_unverified(at.perform_as(&ann, api::InviteUser { user: jo(), body }).await);
        let body = api::PinSpec { pin: None, temporary: true };
        assert_unverified(at.perform_as(&ann, api::SetPin { user: jo(), body }).await);
        let body = api::CodesSpec { count: 1 };
        assert_unverified(at.perform_as(&ann, api::AddCodes { user: jo(), body }).await);
        let body = api::UserEdit { password: text("battery staple"), ..Default::default() };
        assert_unverified(at.perform_as(&ann, api::EditUser { user: jo(), body }).await);
        let query = api::UnblockReason::default();
        assert_unverified(at.perform_as(&ann, api::UnblockUser { user: jo(), query }).await);
        let export = || api::ExportTokens { body: serde_json::from_str("{}").expect("a request") };
        assert_unverified(at.perform_as(&ann, export()).await);
        assert!(mail.mails().iter().all(|mail| !mail.contains("invited you")));

        // What takes access away needs no caller, and the socket never does.
        let body = api::BlockSpec { reason: "who is it?".to_owned(), ..Default::default() };
        at.perform_as(&ann, api::BlockUser { user: jo(), body }).await.done();
        let query = api::UnblockReason::default();
        at.perform(api::UnblockUser { user: jo(), query }).await.done();
        at.perform(issue(None)).await.done();
        at.perform(export()).await.done();
    });
}

#[test]
fn a_passcode_clears_one_help_desk_for_a_quarter_of_an_hour() {
    flow(async |at| {
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let ann = administrator(&at, "ann", "helpdesk").await;
        let bob = administrator(&at, "bob", "helpdesk").await;
        at.set("recovery.verify_caller", "1").await;
        at.set("console.idle_minutes", "60").await;
        at.perform_as(&ann, by_passcode(&user.wrong_passcode(0))).await.done();
        assert!(!may_recover(&at, &ann).await);
        at.perform_as(&ann, by_passcode(&user.passcode(0))).await.done();
        assert!(!may_recover(&at, &bob).await);
        assert!(may_recover(&at, &ann).await);
        at.pass(minutes(16)).await;
        assert!(!may_recover(&at, &ann).await);
    });
}

#[test]
fn a_push_clears_only_the_help_desk_that_has_sent_it() {
    flow(async |at| {
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let app = at.app("jo").await;
        let ann = administrator(&at, "ann", "helpdesk").await;
        let bob = administrator(&at, "bob", "helpdesk").await;
        at.set("recovery.verify_caller", "1").await;
        let push = api::VerifyCaller { user: jo(), body: NoFields {} };
        let asked = at.perform_as(&ann, push).await.done();
        assert_eq!(asked.status, ConfirmationState::Open);
        assert!(!may_recover(&at, &ann).await);
        // An impostor calls Bob while the real user speaks to Ann.
        let refusal = at.perform_as(&bob, by_passcode(&user.wrong_passcode(0))).await.refused();
        assert!(refusal.contains("another verification"), "{refusal}");
        app.say(approval(asked.number, "")).await.done();
        assert!(!may_recover(&at, &bob).await);
        assert!(may_recover(&at, &ann).await);
    });
}

/// Jo signs in to the portal with her passkey.
async fn passkey_session(at: &Scene) -> String {
    let login = at.perform(api::CreateSession { body: with_password() }).await.done().login;
    let passkey = Some(sign(&login.passkey.expect("a request").challenge, PAGE, VERIFIED, 7));
    at.sign_in(SignIn { login: login.id, passkey, portal: true, ..SignIn::default() }).await
}

#[test]
fn a_passkey_clears_the_help_desk_whose_number_the_caller_enters() {
    flow(async |at| {
        enrol(&at).await;
        // The password alone has added it.
        at.set("passkey.wait_hours", "0").await;
        let session = passkey_session(&at).await;
        let mut tab = console(&at, "helpdesk", &[]).await;
        let bob = administrator(&at, "bob", "helpdesk").await;
        at.set("recovery.verify_caller", "1").await;
        tab.open("/people/named/jo/recover").await;
        for (error, verdict) in [(1, "Verification failed."), (0, "Caller verified.")] {
            press(&mut tab, "Request passkey", &[]).await;
            assert_says(&tab, &format!("open {PAGE}/MultiFactorAuth/verify,"));
            let shown = tab.page.all("p").into_iter().find(|it| it.get("class") == "big");
            let number: u32 = shown.expect("a number").text().parse().expect("digits");
            assert!((1_000..10_000).contains(&number));
            assert_eq!(recovery(&at, &bob).await.call.expect("a call").number, None);
            let body = api::OwnCallNumber { number: number ^ error };
            at.perform_as(&session, api::ConfirmOwnCall { body }).await.done();
            tab.reload().await;
            assert_says(&tab, verdict);
        }
        assert!(!may_recover(&at, &bob).await);
        follow(&mut tab, "Continue").await;
        press(&mut tab, "Issue pass", &[]).await;
        assert_says(&tab, "Read this pass to the caller");
    });
}

#[test]
fn the_console_leads_to_the_verification_before_a_form_and_then_back() {
    flow(async |at| {
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let mut tab = console(&at, "owner", &[]).await;
        at.set("recovery.verify_caller", "1").await;
        tab.open("/people/named/jo/edit").await;
        assert!(tab.page.all("input").iter().all(|input| input.get("name") != "password"));
        assert_says(&tab, "verify the caller first");
        tab.open("/people/named/jo").await;
        press(&mut tab, "Send invitation", &[]).await;
        assert_says(&tab, "Verify caller: jo");
        for form in ["recover", "invite", "replace", "pin", "codes", "phone", "token", "bypass"] {
            tab.open(&format!("/people/named/jo/{form}")).await;
            assert_eq!(tab.visit.path, format!("/people/named/jo/verify?then={form}"));
        }
        press(&mut tab, "Verify passcode", &[("passcode", &user.passcode(0))]).await;
        assert_says(&tab, "A bypass covers one sign-in");
        press(&mut tab, "Grant one-time bypass", &[]).await;
        assert_says(&tab, "One-time bypass granted.");
    });
}

#[test]
fn lockout_at_unfamiliar_locations_is_not_lifted_for_an_unverified_caller() {
    crate::harness::flow(async |at| {
        use crate::harness::{Accepted, Question};
        use watchword_radius::attribute::AttributeType;

        let vpn = at.client("vpn").await;
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let from = |address: &str, typed: &str| {
            Question::login("jo", typed).with(AttributeType::CALLING_STATION_ID, address.as_bytes())
        };
        assert_eq!(vpn.ask(&from("192.0.2.7", &user.both(0))).await.code, Accepted);
        for number in 0..5 {
            vpn.ask(&from("203.0.113.9", &format!("guess {number}"))).await;
        }
        let ann = administrator(&at, "ann", "helpdesk").await;
        at.set("recovery.verify_caller", "1").await;
        let unlock = || api::UnblockUser { user: jo(), query: api::UnblockReason::default() };
        assert_unverified(at.perform_as(&ann, unlock()).await);
        assert!(at.view("jo").await.unfamiliar_denied_until.is_some());

        at.perform_as(&ann, by_passcode(&user.passcode(1))).await.done();
        assert_eq!(at.perform_as(&ann, unlock()).await.done().restrictions, []);
    });
}

#[test]
fn block_is_not_shortened_for_an_unverified_caller() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let ann = administrator(&at, "ann", "helpdesk").await;
        at.set("recovery.verify_caller", "1").await;
        at.set("console.idle_minutes", "0").await;
        let block = |seconds| {
            let reason = "suspicious".to_owned();
            let body = api::BlockSpec { reason, seconds: Some(seconds), until_unblocked: false };
            api::BlockUser { user: jo(), body }
        };
        at.perform_as(&ann, block(3_600)).await.done();
        at.perform_as(&ann, block(1)).await.done();
        at.pass(crate::harness::minutes(5)).await;
        assert_eq!(at.view("jo").await.state, api::UserState::Blocked);
        at.perform_as(&ann, block(7_200)).await.done();
    });
}
