//! The State of a challenge, and the empty answer to one, as ocserv handles them.

use watchword_radius::attribute::AttributeType;

use crate::harness::{Accepted, Outcome as _, Question, Rejected, approval, flow};

const PASSWORD: &str = "correct horse";

#[test]
fn state_is_text() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let state = asked.first(AttributeType::STATE).expect("a State");
        assert!(state.iter().all(u8::is_ascii_graphic), "{state:?}");
        // A challenge from before the upgrade can be answered after it.
        at.perform(watchword_api::FinishUpgrade { body: Default::default() }).await.done();
        assert_eq!(
            vpn.ask(&Question::login("jo", &jo.passcode(0)).answering(&asked)).await.code,
            Accepted
        );
    });
}

#[test]
fn unsigned_zero_length_password_is_an_empty_answer_only_with_a_valid_state() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.number_matching = Some(true)).await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD).unsigned()).await;
        app.say(approval(Some(asked.number()), "")).await.done();

        let enter = || Question::named("jo").with(AttributeType::USER_PASSWORD, b"").unsigned();
        let records = at.attempts().await.len();
        for stray in [enter(), enter().with(AttributeType::STATE, b"made-up0")] {
            assert_eq!(vpn.ask(&stray).await.code, Rejected);
        }
        assert_eq!(at.attempts().await.len(), records, "a stranger fills no log");
        assert_eq!(vpn.ask(&enter().answering(&asked)).await.code, Accepted);
    });
}
