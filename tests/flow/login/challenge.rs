//! Access-Challenge: the passcode in a second round.

use std::time::Duration;

use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, User, flow, text,
};

/// A client that leaves the password to the node, and jo.
async fn vpn_and_jo(at: &Scene) -> (Nas, User) {
    let vpn = at.client("vpn").await;
    (vpn, at.user("jo").with_password("correct horse").with_hotp().await)
}

#[test]
fn a_challenge_says_what_to_type_and_for_how_long() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        at.set("challenge.seconds", "77").await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        assert_eq!(asked.prompt(), "Enter your passcode: ");
        assert_eq!(asked.first(AttributeType::SESSION_TIMEOUT), Some(&77_u32.to_be_bytes()[..]));
        assert_eq!(asked.first(AttributeType::PROMPT), Some(&[0; 4][..]), "No-Echo");
        let states: Vec<_> = asked.all(AttributeType::STATE).collect();
        assert!(states.len() == 1 && states[0].len() <= 253, "{states:?}");
        // A question decides nothing, so there is nothing to record yet.
        assert_eq!(at.attempts().await.len(), 0);
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(at.attempts().await.len(), 1);
    });
}

#[test]
fn a_challenge_is_answered_in_time_or_not_at_all() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        at.set("challenge.seconds", "77").await;
        for (counter, seconds, code) in [(0, 76, Accepted), (1, 78, Rejected)] {
            let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
            at.pass(Duration::from_secs(seconds)).await;
            let answer = Question::login("jo", &jo.passcode(counter)).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, code, "after {seconds} s");
        }
        assert_eq!(at.last_reason().await, "challenge expired");
    });
}

#[test]
fn a_challenge_is_answered_once() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        for first in [Accepted, Rejected] {
            let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
            let typed = if first == Accepted { jo.passcode(0) } else { jo.wrong_passcode(0) };
            let answer = Question::login("jo", &typed).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, first);
            let second = Question::login("jo", &jo.passcode(1)).answering(&asked);
            assert_eq!(vpn.ask(&second).await.code, Rejected);
            assert_eq!(at.last_reason().await, "challenge answered already");
        }
    });
}

#[test]
fn of_many_answers_at_once_one_is_accepted() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        let answer = |counter| Question::login("jo", &jo.passcode(counter)).answering(&asked);
        let answers = vpn.ask_all(&(0..8).map(answer).collect::<Vec<_>>()).await;
        let accepted = answers.iter().filter(|answer| answer.code == Accepted).count();
        assert_eq!(accepted, 1, "{answers:?}");
    });
}

#[test]
fn an_empty_answer_is_refused_and_asks_for_nothing_more() {
    flow(async |at| {
        let (vpn, _jo) = vpn_and_jo(&at).await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        let empty = Question::login("jo", "").answering(&asked);
        assert_eq!(vpn.ask(&empty).await.code, Rejected);
        assert_eq!(at.last_reason().await, "no passcode given");
    });
}

#[test]
fn the_challenge_of_another_client_or_another_user_is_refused() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        let wifi = at.client("wifi").await;
        at.user("mo").with_password("hunter22").with_hotp().await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        let answer = |user| Question::login(user, &jo.passcode(0)).answering(&asked);
        assert_eq!(wifi.ask(&answer("jo")).await.code, Rejected);
        assert_eq!(at.last_reason().await, "unknown challenge");
        assert_eq!(vpn.ask(&answer("mo")).await.code, Rejected);
        assert_eq!(at.last_reason().await, "unknown challenge");
        // The user whom the challenge was made for can still answer it.
        assert_eq!(vpn.ask(&answer("jo")).await.code, Accepted);
    });
}

#[test]
fn a_state_that_is_not_ours_is_refused() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        let state = asked.first(AttributeType::STATE).expect("a State").to_vec();
        let mut damaged = state.clone();
        damaged[state.len() / 2] ^= 1;
        for forged in [&damaged[..], &state[..state.len() - 1], &[0; 253], b""] {
            let answer = Question::login("jo", &jo.passcode(0)).with(AttributeType::STATE, forged);
            assert_eq!(vpn.ask(&answer).await.code, Rejected, "{forged:?}");
            assert_eq!(at.last_reason().await, "unknown challenge");
        }
    });
}

#[test]
fn the_password_changed_meanwhile_makes_the_challenge_worthless() {
    flow(async |at| {
        let (vpn, jo) = vpn_and_jo(&at).await;
        let asked = vpn.ask(&Question::login("jo", "correct horse")).await;
        at.edit_user("jo", |it| it.password = text("battery staple")).await.done();
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Rejected);
        assert_eq!(vpn.login("jo", "battery staple").await, Asked);
    });
}
