//! A code that is checked is counted, also where the sign-in has not asked for one.

use watchword_api::{self as api, DeviceKind, DeviceSpec, LoginState, NoFields, SignIn, UserState};
use watchword_base::clock;
use watchword_radius::attribute::AttributeType;

use crate::harness::{Accepted, Outcome as _, Question, Rejected, flow, minutes, text, texts};

const PASSWORD: &str = "correct horse";

fn from_office(typed: &str) -> Question {
    Question::login("jo", typed).with(AttributeType::CALLING_STATION_ID, b"192.0.2.7")
}

#[test]
fn guesses_in_a_remembered_browser_lock_the_user() {
    flow(async |at| {
        at.edit_client("portal", |it| it.remember_browser_seconds = Some(86_400)).await.done();
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let with = |code| SignIn {
            username: "jo".into(),
            password: text(PASSWORD),
            passcode: Some(code),
            portal: true,
            ..SignIn::default()
        };
        let session = at.sign_in(with(jo.passcode(0))).await;
        let browser = at
            .perform_as(&session, api::RememberOwnBrowser { body: NoFields {} })
            .await
            .done()
            .secret;
        for code in jo.wrong_passcodes(0).take(12).chain([jo.passcode(1)]) {
            let body = SignIn { browsers: vec![browser.clone()], ..with(code) };
            assert_eq!(
                at.perform(api::CreateSession { body }).await.done().login.status,
                LoginState::Refused
            );
        }
        assert_eq!(at.view("jo").await.state, UserState::Locked);
    });
}

#[test]
fn wrong_codes_and_pins_count_in_a_trusted_network_and_the_password_alone_clears_nothing() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.trusted_networks = texts(&["192.0.2.0/24"])).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.set_pin("jo", "8302").await.done();
        for code in [jo.wrong_passcode(0) + "8302", jo.passcode(0) + "9157"] {
            assert_eq!(vpn.ask(&from_office(&format!("{PASSWORD},{code}"))).await.code, Rejected);
        }
        assert_eq!(vpn.ask(&from_office(PASSWORD)).await.code, Accepted);
        assert_eq!(at.view("jo").await.passcode_failures, 2);
    });
}

#[test]
fn a_remembered_device_may_reconnect_with_an_accepted_code_but_may_not_guess() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.remember_seconds = Some(8 * 3_600)).await;
        let jo = at.user("jo").with_password(PASSWORD).with_totp().await;
        let mut stored = vec![format!("{PASSWORD},{}", at.add_codes("jo", 2).await[0])];
        for _ in 0..3 {
            stored.push(jo.both(clock::now().seconds() / 30));
            for typed in &stored {
                assert_eq!(vpn.ask(&from_office(typed)).await.code, Accepted, "{typed}");
            }
            at.pass(minutes(60)).await;
        }
        assert_eq!(vpn.ask(&from_office(&jo.both(0))).await.code, Rejected);
        assert_eq!(at.view("jo").await.passcode_failures, 1);
    });
}

#[test]
fn a_filler_in_a_mandatory_field_does_not_spoil_an_exemption_or_a_bypass() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.trusted_networks = texts(&["192.0.2.0/24"])).await;
        let filler = format!("{PASSWORD},000000");
        at.user("jo").with_password(PASSWORD).await;
        assert_eq!(
            vpn.ask(&from_office(&filler)).await.code,
            Accepted,
            "there is nothing to guess"
        );
        at.user("bo").with_password(PASSWORD).with_hotp().await;
        at.bypass("bo", None).await.done();
        assert_eq!(vpn.login("bo", &filler).await, Accepted);
    });
}

#[test]
fn a_wrong_code_in_answer_to_a_security_question_counts() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("hotp,questions")).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_questions("jo", &[("Your pet?", "Rexford"), ("Your street?", "Elm Way")])
            .await
            .done();
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let first = vpn.ask(&Question::login("jo", "?").answering(&asked)).await;
        vpn.ask(&Question::login("jo", &jo.wrong_passcode(0)).answering(&first)).await;
        assert_eq!(at.view("jo").await.passcode_failures, 1);
    });
}

#[test]
fn a_wrong_code_at_the_end_of_a_directory_password_stays_counted() {
    flow(async |at| {
        at.directory(|_, typed| (typed == PASSWORD).then(Vec::new)).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
        let wiki = at
            .client_with("wiki", |it| {
                (it.first_factor, it.second_factor) = (text("corp"), text("none"))
            })
            .await;
        let wrong = at.user("jo").with_hotp().await.wrong_passcode(0);
        assert_eq!(vpn.login("jo", &format!("{PASSWORD}{wrong}")).await, Rejected);
        assert_eq!(wiki.login("jo", &format!("{PASSWORD},{wrong}")).await, Rejected);
        assert_eq!(wiki.login("jo", PASSWORD).await, Accepted);
        assert_eq!(at.view("jo").await.passcode_failures, 2);
    });
}

#[test]
fn a_wrong_code_counts_whichever_of_the_users_code_lengths_it_has() {
    flow(async |at| {
        let (vpn, password) = (at.client("vpn").await, "Summer-26");
        let wrong = at.user("jo").with_password(password).with_hotp().await.wrong_passcode(0);
        let body = DeviceSpec { digits: 8, ..DeviceSpec::new(DeviceKind::Hotp) };
        at.perform(api::AddToken { user: "jo".to_owned(), body }).await.done();
        assert_eq!(vpn.login("jo", &format!("{password}{wrong}")).await, Rejected);
        assert_eq!(at.view("jo").await.passcode_failures, 1);
    });
}
