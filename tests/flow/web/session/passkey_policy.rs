//! Policies that require a passkey, a device-bound one, or an attested model.

use watchword_api::{
    self as api, CoverageQuery, DeviceType, EnrolledBy, GrantView, LoginState, PasskeyGrade,
    ProblemCode, Remedy, SignIn, aaguid_text,
};
use watchword_core::user::device::Contact;

use super::*;
use crate::harness::authenticator::{Authenticator, Maker};
use crate::harness::passkey::PAGE;
use crate::harness::{Outcome as _, ProviderLog, assert_says, days, flow, press};

const MODEL: [u8; 16] = [0xab; 16];

fn at_portal(name: &str) -> SignIn {
    SignIn { username: name.into(), password: text(PASSWORD), portal: true, ..SignIn::default() }
}

/// A session of Jo in the portal, by password and SMS.
async fn by_sms(at: &Scene, carrier: &ProviderLog) -> String {
    at.edit_user("jo", |it| it.method = text("text")).await.done();
    let sent = carrier.requests().len();
    let asked = at.perform(api::CreateSession { body: at_portal("jo") }).await.done();
    let passcode = Some(carrier.passcode(sent).await);
    at.sign_in(SignIn { login: asked.login.id, passcode, password: None, ..at_portal("jo") }).await
}

/// The session that the password in `first` and `key` get, if any.
async fn by_passkey(at: &Scene, first: SignIn, key: Authenticator<'_>) -> Option<String> {
    let asked = at.perform(api::CreateSession { body: first.clone() }).await.done().login;
    assert_ne!(asked.status, LoginState::Accepted);
    let passkey = Some(key.sign(&asked.passkey?.challenge));
    let body = SignIn { login: asked.id, passkey, password: None, ..first };
    at.perform(api::CreateSession { body }).await.done().secret
}

/// Whether Jo's password and `key` open `application`. The key signs even if the page does not list it.
async fn opens(at: &Scene, application: &Application, key: Authenticator<'_>) -> bool {
    let mut tab = at.web_tab();
    tab.open(&application.link()).await;
    tab.type_password("jo", PASSWORD).await;
    if let Some(form) = tab.page.all("form").into_iter().find(|it| it.has("data-passkey")) {
        let signed = key.sign(&form.get("data-passkey"));
        let fields = [
            ("credential", signed.credential.as_str()),
            ("client_data", signed.client_data.as_str()),
            ("authenticator_data", signed.authenticator_data.as_str()),
            ("signature", signed.signature.as_str()),
        ];
        tab.post(&form.get("action"), &fields).await;
    }
    tab.left_for.is_some_and(|back| back.fields.contains_key("code"))
}

#[test]
#[ignore = "slow"]
fn a_passkey_that_an_sms_has_added_waits_before_it_opens_payroll() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.set("app.url", PAGE).await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        let payroll =
            Application::add(&at, "payroll", |it| it.second_factor = text("passkey")).await;
        let [real, planted, second] = [1, 2, 3].map(Authenticator::device_bound);
        let lacking = async || {
            let query = CoverageQuery { application: text("payroll"), ..Default::default() };
            at.perform(api::CountCoverage { query }).await.done().lacking.names
        };

        real.enrol(&at, &by_sms(&at, &carrier).await).await;
        assert!(!opens(&at, &payroll, real).await);
        assert_eq!(lacking().await, ["jo"]);
        at.pass(days(2)).await;
        assert!(opens(&at, &payroll, real).await);
        assert!(lacking().await.is_empty());
        let real_id = at.view("jo").await.devices.into_iter().find(|it| it.passkey.is_some());
        let real_id = real_id.expect("a passkey").id;

        // Somebody has Jo's password and phone number.
        let with_sms = by_sms(&at, &carrier).await;
        planted.enrol(&at, &with_sms).await;
        assert!(!opens(&at, &payroll, planted).await);
        at.edit_user("jo", |it| it.method = text("passkey")).await.done();
        let with_planted = by_passkey(&at, at_portal("jo"), planted).await.expect("a session");
        second.enrol(&at, &with_planted).await;
        assert!(!opens(&at, &payroll, second).await);
        for session in [with_sms, with_planted] {
            let remove = api::RemoveOwnMethod { id: real_id.clone(), query: Default::default() };
            let refusal = at.perform_as(&session, remove).await.expect_err("a refusal");
            assert_eq!(refusal.code(), Some(ProblemCode::PasskeyNeeded));
        }
        assert!(opens(&at, &payroll, real).await);

        let devices = at.view("jo").await.devices;
        let waiting = devices.iter().filter(|it| it.waits_until.is_some());
        let vouchers: Vec<_> = waiting.map(|it| (it.enrolled_by, it.enrolled_with)).collect();
        assert_eq!(vouchers, [(Some(EnrolledBy::Method), Some(DeviceType::Text)); 2]);
        let mut console = at.console("ann", "owner", &[]).await;
        console.open("/people/named/jo").await;
        for words in ["Phishing-resistant", "a passkey is required until", "user, with an SMS"] {
            assert_says(&console, words);
        }

        // Jo has not objected.
        at.pass(days(2)).await;
        assert!(opens(&at, &payroll, planted).await);
    });
}

#[test]
fn administrators_must_use_security_keys() {
    flow(async |at| {
        at.set("app.url", PAGE).await;
        at.set("passkey.wait_hours", "0").await;
        let (maker, forger) = (Maker::new(), Maker::new());
        let root = at.perform(maker.trust()).await.done().remove(0);
        let keys = [
            ("attested", Authenticator::attested(1, &maker, MODEL)),
            ("bound", Authenticator::device_bound(2)),
            ("forged", Authenticator::attested(3, &forger, MODEL)),
            ("other", Authenticator::attested(4, &maker, [0xcd; 16])),
            ("synced", Authenticator::synced(5)),
        ];
        at.open_enrolment().await;
        for (name, key) in keys {
            at.user(name).with_password(PASSWORD).await;
            key.enrol(&at, &at.sign_in(at_portal(name)).await).await;
            let body = GrantView { role: "administrator".to_owned(), groups: Vec::new() };
            at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
        }
        let admitted = async || {
            let mut names = Vec::new();
            for (name, key) in keys {
                let first = SignIn { portal: false, ..at_portal(name) };
                names.extend(by_passkey(&at, first, key).await.map(|_| name));
            }
            names
        };
        let require = async |grade: PasskeyGrade, models: Vec<String>| {
            let change = |it: &mut PolicyChange| {
                it.second_factor = text("passkey");
                (it.passkeys, it.passkey_models) = (Some(grade), Some(models));
            };
            at.edit_client("console", change).await.done()
        };

        let warnings = require(PasskeyGrade::DeviceBound, Vec::new()).await.warnings().concat();
        assert!(warnings.contains(": synced; each needs a temporary access pass"), "{warnings}");
        assert_eq!(admitted().await, ["attested", "bound", "forged", "other"]);
        require(PasskeyGrade::Attested, Vec::new()).await;
        assert_eq!(admitted().await, ["attested", "other"]);
        require(PasskeyGrade::Any, vec![aaguid_text(&MODEL)]).await;
        assert_eq!(admitted().await, ["attested"]);

        // Adding a root again changes nothing.
        let roots = at.perform(maker.trust()).await.done();
        let roots: Vec<_> = roots.iter().map(|it| (it.subject.as_str(), it.passkeys)).collect();
        assert_eq!(roots, [("Acme Root", 2)]);
        let models = at.perform(api::ListPasskeyModels {}).await.done();
        let models: Vec<_> = models.into_iter().map(|it| (it.model, it.passkeys)).collect();
        assert_eq!(models, [(aaguid_text(&MODEL), 1), (aaguid_text(&[0xcd; 16]), 1)]);

        at.perform(api::RemovePasskeyRoot { fingerprint: root.fingerprint }).await.done();
        assert!(admitted().await.is_empty());
        let findings = require(PasskeyGrade::Attested, Vec::new()).await.findings;
        assert!(findings.iter().any(|it| it.remedy == Some(Remedy::AddPasskeyRoot)));
    });
}

#[test]
fn the_form_of_a_policy_requires_a_passkey_and_warns_of_missing_roots() {
    flow(async |at| {
        let body = api::SharedPolicySpec { name: "keys".to_owned(), ..Default::default() };
        at.perform(api::AddPolicy { body }).await.done();
        let (mut tab, model) = (at.console("ann", "owner", &[]).await, aaguid_text(&MODEL));
        tab.open("/policies/named/keys/edit").await;
        let typed = [("demand", "passkey,recovery"), ("passkey_models", "blue key")];
        press(&mut tab, "Save policy", &typed).await;
        assert_says(&tab, "Enter one AAGUID per line");
        press(&mut tab, "Save policy", &[("passkey_models", model.as_str())]).await;
        assert_says(&tab, "there are no attestation roots");
        let rules = at.perform(api::ShowPolicy { name: "keys".into() }).await.done().record.rules;
        assert_eq!(rules.second_factor, "passkey,recovery");
        assert_eq!(rules.passkey_models, [model]);

        let body = api::PasskeyRootUpload { certificate: "a shopping list".to_owned() };
        let refusal = at.perform(api::AddPasskeyRoots { body }).await.refused();
        assert!(refusal.contains("not in PEM, DER"), "{refusal}");
    });
}

#[test]
fn more_than_sixteen_attestation_roots_are_trusted() {
    flow(async |at| {
        for count in 1..=20 {
            assert_eq!(at.perform(Maker::new().trust()).await.done().len(), count);
        }
    });
}

#[test]
fn passkey_that_becomes_synced_works_except_where_it_must_be_device_bound() {
    flow(async |at| {
        at.set("app.url", PAGE).await;
        at.user("jo").with_password(PASSWORD).await;
        let before = Authenticator::device_bound(1);
        let after = Authenticator::synced(1);
        at.open_enrolment().await;
        before.enrol(&at, &at.sign_in(at_portal("jo")).await).await;
        let payroll =
            Application::add(&at, "payroll", |it| it.passkeys = Some(PasskeyGrade::DeviceBound))
                .await;
        assert!(opens(&at, &payroll, before).await);
        assert!(!opens(&at, &payroll, after).await);
        let reason = at.attempts().await.pop().expect("a sign-in").reason_code;
        assert_eq!(reason, Some(api::ReasonCode::PasskeySynced));
        assert_eq!(at.view("jo").await.passcode_failures, 0);
        assert!(by_passkey(&at, at_portal("jo"), after).await.is_some());
        assert!(!opens(&at, &payroll, before).await, "a copy may exist");
    });
}
