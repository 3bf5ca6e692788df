//! Questions that only the user can answer.

use watchword_core::user::device::Contact;

use crate::harness::{Accepted, Answer, Nas, Outcome as _, Question, Rejected, Scene, flow, text};

const PASSWORD: &str = "correct horse";
const ANSWERS: [(&str, &str); 3] =
    [("Your first pet?", "Rex I."), ("Your first street?", "Élan Way"), ("2 + 2 = ?", "four")];

/// A client that accepts `factors`, and jo, who has a token and three questions.
async fn vpn(at: &Scene, factors: &str) -> Nas {
    let vpn = at.client_with("vpn", |it| it.second_factor = text(factors)).await;
    at.user("jo").with_password(PASSWORD).with_hotp().await;
    at.add_questions("jo", &ANSWERS).await.done();
    vpn
}

/// Answers the question, with another spelling than at the enrolment.
fn answer(asked: &Answer) -> String {
    let asked = asked.prompt();
    let (_, answer) = ANSWERS.iter().find(|(text, _)| asked.starts_with(text)).expect("a question");
    answer.to_uppercase().replace([' ', '.'], "")
}

fn typed(asked: &Answer, text: &str) -> Question {
    Question::login("jo", text).answering(asked)
}

#[test]
fn whoever_has_nothing_else_at_hand_answers_questions() {
    flow(async |at| {
        let vpn = vpn(&at, "hotp,questions").await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let first = vpn.ask(&typed(&asked, "?")).await;
        let second = vpn.ask(&typed(&first, &answer(&first))).await;
        assert_ne!(first.prompt(), second.prompt());
        let last = typed(&second, &answer(&second));
        assert_eq!(vpn.ask(&last).await.code, Accepted);
        assert!(at.last_reason().await.starts_with("answers to questions"));
        assert_eq!(vpn.ask(&last).await.code, Rejected, "they were asked once");
        // The user learns only at the end that an answer was wrong, and then cannot try another
        // factor.
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let first = vpn.ask(&typed(&asked, "?")).await;
        let second = vpn.ask(&typed(&first, "wrong")).await;
        assert_eq!(vpn.ask(&typed(&second, &answer(&second))).await.code, Rejected);
        assert_eq!(at.last_reason().await, "wrong answer");
        assert_eq!(vpn.ask(&typed(&first, &answer(&first))).await.code, Rejected);
        assert_eq!(at.last_reason().await, "challenge answered already");
        assert_eq!(at.view("jo").await.passcode_failures, 1);
    });
}

#[test]
fn whoever_has_lost_the_phone_asks_for_questions_behind_the_password() {
    flow(async |at| {
        let vpn = vpn(&at, "call,questions").await;
        at.add_phone("jo", "+49 30 22730000", Contact::Call).await;
        at.set("questions.asked", "1").await;
        let asked = vpn.ask(&Question::login("jo", &format!("{PASSWORD},?"))).await;
        assert_eq!(vpn.ask(&typed(&asked, &answer(&asked))).await.code, Accepted);
    });
}

#[test]
fn where_the_client_does_not_name_them_nobody_is_asked_questions() {
    flow(async |at| {
        let vpn = vpn(&at, "any").await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let wished = vpn.ask(&typed(&asked, "?")).await;
        assert_eq!(wished.prompt(), asked.prompt(), "it is as if there were no wish");
    });
}

#[test]
fn questions_that_are_guessed_or_too_few_are_refused() {
    flow(async |at| {
        at.user("jo").await;
        for (answers, why) in [
            (&[("Your age?", "7"), ("Your pet?", "Rex")][..], "at least 3 letters or digits"),
            (&[("Your pet?", "Rex")], "not enough security questions"),
        ] {
            assert!(at.add_questions("jo", answers).await.refused().contains(why));
        }
        at.add_questions("jo", &ANSWERS).await.done();
        assert!(
            at.add_questions("jo", &ANSWERS)
                .await
                .refused()
                .contains("already has security questions")
        );
    });
}
