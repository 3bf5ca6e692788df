//! PINs in addition to the second factor, and recovery codes instead of it.

use watchword_api::{self as api, PinSpec};
use watchword_auth::ApprovalRequest;
use watchword_core::client::PasscodeInput;
use watchword_core::user::device::Contact;

use crate::harness::{
    Accepted, Nas, Outcome as _, Question, Rejected, Scene, User, approval, flow, flow_of_three,
};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+49 30 22730000";

/// A client, and jo, who has a token and the PIN 4711.
async fn vpn_and_jo(at: &Scene, input: PasscodeInput) -> (Nas, User) {
    let vpn = at.client_with("vpn", |it| it.passcode_input = Some(input)).await;
    let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
    at.set_pin("jo", "4711").await.done();
    (vpn, jo)
}

#[test]
fn a_pin_is_typed_behind_the_passcode() {
    for (input, between) in
        [(PasscodeInput::Separator, ","), (PasscodeInput::Appended, ""), (PasscodeInput::Auto, ",")]
    {
        flow(async move |at| {
            let (vpn, jo) = vpn_and_jo(&at, input).await;
            let typed =
                |counter, pin: &str| format!("{PASSWORD}{between}{}{pin}", jo.passcode(counter));
            assert_eq!(vpn.login("jo", &typed(0, "4711")).await, Accepted, "{input:?}");
            assert_eq!(vpn.login("jo", &typed(1, "4712")).await, Rejected, "{input:?}");
            assert_eq!(at.last_reason().await, "wrong PIN", "{input:?}");
            assert_eq!(at.view("jo").await.passcode_failures, 1);
            assert_eq!(vpn.login("jo", &typed(1, "4711")).await, Accepted, "{input:?}");
            at.set("prompt.passcode_pin", "Passcode and PIN:").await;
            let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
            assert_eq!(asked.prompt(), "Passcode and PIN: ");
            let answer = Question::login("jo", &format!("{}4711", jo.passcode(2)));
            assert_eq!(vpn.ask(&answer.answering(&asked)).await.code, Accepted, "{input:?}");
        });
    }
}

#[test]
fn a_pin_goes_with_texts_and_apps_too() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.timeout_ms = Some(60_000)).await;
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        at.set_pin("jo", "4711").await.done();
        at.set("prompt.text_pin", "What {to} got, and the PIN:").await;
        for (number, (pin, code)) in
            [("4711", Accepted), ("", Rejected), ("4712", Rejected)].into_iter().enumerate()
        {
            let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
            assert_eq!(asked.prompt(), "What …00 got, and the PIN: ");
            let typed = carrier.passcode(number).await + pin;
            let answer = Question::login("jo", &typed).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, code, "{pin}: {}", at.last_reason().await);
        }
        let app = at.app("jo").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        let wrong = app.say(approval(None, "4712")).await.refused();
        assert_eq!(wrong, "incorrect PIN");
        // The digits of another script, with a blank that the keyboard has added.
        app.say(approval(None, "４７１１ ")).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
fn an_app_does_not_tell_whether_the_pin_of_somebody_who_is_locked_is_right() {
    for shows_number in [false, true] {
        flow(async move |at| {
            let vpn = at.client_with("vpn", |it| {
                it.timeout_ms = Some(60_000);
                it.number_matching = Some(shows_number);
            });
            let vpn = vpn.await;
            at.user("jo").with_password(PASSWORD).await;
            at.set("lockout.passcode_failures", "1").await;
            at.set_pin("jo", "4711").await.done();
            let app = at.app("jo").await;
            let mut logins: Vec<(ApprovalRequest, Option<u8>)> = Vec::new();
            for count in 1..=3 {
                let sent = vpn.send(&Question::login("jo", PASSWORD));
                let number =
                    if shows_number { Some(vpn.receive(&sent).await.number()) } else { None };
                let all = app.wait_for(count).await;
                let is_new = |login: &&_| logins.iter().all(|(known, _)| known != *login);
                let new = all.iter().find(is_new).expect("a new one").clone();
                logins.push((new, number));
            }
            let mut said = Vec::new();
            for (pin, (login, number)) in ["4712", "4711", "4712"].into_iter().zip(logins) {
                said.push(app.answer(login, approval(number, pin)).await.refused());
            }
            assert!(said.iter().all(|one| *one == said[0]), "{said:?}");
        });
    }
}

#[test]
fn pins_follow_the_rules() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at, PasscodeInput::Auto).await;
        let refused = async |pin: &str, reason: &str| {
            let said = at.set_pin("jo", pin).await.refused();
            assert!(said.contains(reason), "{pin}: {said}");
        };
        refused("471", "the PIN must be 4 to 16 digits").await;
        refused("12345", "3 sequential").await;
        refused("5550", "3 sequential or repeated digits").await;
        refused("abcd", "the PIN must contain only digits").await;
        refused("4711", "this PIN was used before").await;
        at.set_pin("jo", "2580").await.done();
        refused("4711", "before").await;
        at.set("pin.history", "1").await;
        at.set_pin("jo", "1470").await.done();
        refused("2580", "before").await;
        at.set_pin("jo", "4711").await.done();
        at.add_phone("jo", NUMBER, Contact::Text).await;
        refused("92273", "4 consecutive digits of the phone number").await;
        at.set("pin.history", "0").await;
        at.set("pin.weak", "1").await;
        at.set("pin.digits_min", "5").await;
        refused("4711", "5 to 16").await;
        at.set_pin("jo", "11111").await.done();
        // This PIN is the current one, not a new one.
        refused("11111", "before").await;
        at.set("pin.weak", "0").await;
        let drawn = PinSpec { pin: None, temporary: false };
        let drawn = at.perform(api::SetPin { user: "jo".to_owned(), body: drawn }).await.done().pin;
        assert!(drawn.len() == 5 && drawn.bytes().all(|digit| digit.is_ascii_digit()), "{drawn}");
        let typed = format!("{PASSWORD},{}{drawn}", jo.passcode(0));
        assert_eq!(vpn.login("jo", &typed).await, Accepted);
    });
}

#[test]
fn a_pin_that_was_given_is_changed_by_the_login_at_any_node() {
    flow_of_three(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.set_temporary_pin("jo", "4711").await;
        let mut asked = vpn.ask(&Question::login("jo", &(jo.both(0) + "4711"))).await;
        assert_eq!(asked.prompt(), "Your PIN has expired. Choose a new one: ");
        assert_eq!(at.last_reason().await, "the PIN must be changed");
        for (number, (typed, then)) in [
            ("12x", "A PIN has 4 to 16 digits. Choose a new one: "),
            (
                "1234",
                "Avoid three equal or consecutive digits, and four digits of your phone number. Choose another PIN: ",
            ),
            ("4711", "You have had this PIN before. Choose another: "),
            ("2580", "Enter the new PIN once more: "),
            ("2581", "The PINs do not match. Choose a new PIN: "),
            ("2580", "Enter the new PIN once more: "),
        ]
        .into_iter()
        .enumerate()
        {
            asked = vpn.at(number % 3).ask(&Question::login("jo", typed).answering(&asked)).await;
            assert_eq!(asked.prompt(), then, "{typed}");
        }
        let answer = Question::login("jo", "2580").answering(&asked);
        assert_eq!(vpn.at(1).ask(&answer).await.code, Accepted);
        assert_eq!(at.node(1).last_reason().await, "new PIN");
        assert_eq!(vpn.at(2).ask(&answer).await.code, Rejected, "it is answered once");
        let used = vpn.at(2).login("jo", &(jo.both(0) + "2580")).await;
        assert_eq!(used, Rejected, "the passcode is used up");
        assert_eq!(vpn.login("jo", &(jo.both(1) + "2580")).await, Accepted);
    });
}

#[test]
fn a_recovery_code_stands_in_once_for_everything_that_is_lost() {
    flow(async |at| {
        let (vpn, _jo) = vpn_and_jo(&at, PasscodeInput::Auto).await;
        let codes = at.add_codes("jo", 2).await;
        let copied = codes[0].to_lowercase().replace('-', " ");
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{copied}")).await, Accepted);
        let again = vpn.login("jo", &format!("{PASSWORD},{}", codes[0])).await;
        assert_eq!(again, Rejected, "it is used up");
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let answer = Question::login("jo", &codes[1]).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(at.view("jo").await.devices[1].codes_left, Some(0));
    });
}

#[test]
fn whoever_has_nothing_but_recovery_codes_is_asked_for_one() {
    flow(async |at| {
        let (vpn, _jo) = vpn_and_jo(&at, PasscodeInput::Challenge).await;
        let codes = at.add_codes("jo", 1).await;
        at.revoke_first_device("jo").await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let answer = Question::login("jo", &codes[0]).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected, "there is nothing left to ask for");
    });
}
