//! An identical second factor is charged once, and is not compared again.

use watchword_base::clock;
use watchword_core::client::PasscodeInput;

use crate::harness::{
    Accepted, Question, Rejected, Scene, days, flow, flow_of_three, minutes, text,
};

const PASSWORD: &str = "correct horse";
/// More than the failures that lock a user.
const REPEATS: usize = 12;

/// Jo's failed second factors, and the used part of the guess budget.
async fn charged(at: &Scene) -> (u32, u32) {
    let jo = at.view("jo").await;
    (jo.passcode_failures, jo.guesses.map_or(0, |guesses| guesses.spent))
}

fn step() -> u64 {
    clock::now().seconds() / 30
}

#[test]
fn saved_passcodes_of_a_replaced_authenticator_count_once_at_most() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let codes = at.add_codes("jo", 2).await;
        let mail = at.client("mail").await;
        let saved = [jo.both(0), jo.both(1), format!("{PASSWORD},{}", codes[0])];
        for typed in &saved {
            assert_eq!(mail.login("jo", typed).await, Accepted);
        }
        assert_eq!(mail.login("jo", &saved[0]).await, Rejected, "it retries before the change");
        at.revoke_first_device("jo").await;
        let body = watchword_api::DeviceSpec::new(watchword_api::DeviceKind::Totp);
        let add = watchword_api::AddToken { user: "jo".to_owned(), body };
        assert!(at.perform(add).await.is_ok());

        for typed in saved.iter().cycle().take(3 * REPEATS) {
            assert_eq!(mail.login("jo", typed).await, Rejected);
        }
        assert_eq!(charged(&at).await, (2, 1), "a recovery code is no guess");
        at.restart().await;
        for _ in 0..3 {
            at.pass(days(60)).await;
            for typed in &saved {
                assert_eq!(mail.login("jo", typed).await, Rejected);
            }
            assert_eq!(charged(&at).await, (0, 1));
        }
    });
}

#[test]
fn repeat_has_no_chance_when_it_becomes_valid_but_the_next_passcode_works() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_totp().await;
        let vpn = at.client("vpn").await;
        let appending =
            at.client_with("wifi", |it| it.passcode_input = Some(PasscodeInput::Appended)).await;
        let early = step() + 6;
        assert_eq!(vpn.login("jo", &jo.both(early)).await, Rejected);
        at.pass(minutes(3)).await;
        assert_eq!(vpn.login("jo", &jo.both(early)).await, Rejected);
        let appended = format!("{PASSWORD}{}", jo.passcode(early));
        assert_eq!(appending.login("jo", &appended).await, Rejected);
        assert_eq!(charged(&at).await, (1, 0));
        assert_eq!(vpn.login("jo", &jo.both(early + 1)).await, Accepted);
    });
}

#[test]
fn passcode_that_one_application_does_not_allow_still_works_at_another() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_codes("jo", 2).await;
        let strict = at.client_with("strict", |it| it.second_factor = text("totp,recovery")).await;
        assert_eq!(strict.login("jo", &jo.both(0)).await, Rejected);
        assert_eq!(at.client("vpn").await.login("jo", &jo.both(0)).await, Accepted);
    });
}

#[test]
fn wrong_passcode_at_three_nodes_at_once_counts_once() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let vpn = at.client("vpn").await;
        at.settle().await;
        let typed = format!("{PASSWORD},{}", jo.wrong_passcode(0));
        let sent = [0, 1, 2, 0, 1].map(|node| vpn.at(node).send(&Question::login("jo", &typed)));
        for sent in &sent {
            assert_eq!(vpn.receive(sent).await.code, Rejected);
        }
        assert_eq!((at.count("wrong passcode").await, charged(&at).await), (5, (1, 3)));
    });
}
