//! Lock-outs, blocks and disabled users; and the bypass, which admits a user once.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use watchword_api::{self as api, BlockSpec, UnblockReason, UserState, UserView};

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, User, days, flow, flow_of_three,
    minutes, text,
};

/// A client that has checked the password itself, and alice, who has a token.
async fn vpn_and_alice(at: &Scene) -> (Nas, User) {
    let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
    (vpn, at.user("alice").with_hotp().await)
}

async fn block(at: &Scene, name: &'static str) -> UserView {
    let spec = BlockSpec { reason: "phone lost".to_owned(), ..BlockSpec::default() };
    at.perform(api::BlockUser { user: name.to_owned(), body: spec }).await.done()
}

async fn unblock(at: &Scene, name: &'static str) {
    at.perform(api::UnblockUser { user: name.to_owned(), query: UnblockReason::default() })
        .await
        .done();
}

#[test]
fn parallel_guesses_of_a_passcode_get_no_more_tries_than_the_limit() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "5").await;
        let guesses = alice.wrong_passcodes(0).map(|guess| Question::login("alice", &guess));
        let answers = vpn.ask_all(&guesses.take(60).collect::<Vec<_>>()).await;
        assert!(answers.iter().all(|answer| answer.code == Rejected));
        assert_eq!(at.count("wrong passcode").await, 5);
        assert_eq!(at.count("locked after failed passcodes").await, 55);
        assert_eq!(at.view("alice").await.state, UserState::Locked);
        // A locked user is refused even with the right passcode. Otherwise an attacker would learn
        // that the guess was right.
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "locked after failed passcodes");
        unblock(&at, "alice").await;
        assert_eq!(at.view("alice").await.state, UserState::Enabled);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn parallel_guesses_of_a_password_get_no_more_tries_than_the_limit() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        at.set("lockout.password_failures", "3").await;
        let spellings = ["jo", "JO", "CORP\\jo", "jo@corp.example"];
        // One guess far beyond the limit is right. It gets no challenge, because that would show
        // that it is right.
        let guesses: Vec<_> = (0..40)
            .map(|number| match number {
                30 => Question::login("jo", "correct horse"),
                _ => Question::login(spellings[number % 4], &format!("guess {number}")),
            })
            .collect();
        let answers = vpn.ask_all(&guesses).await;
        assert!(answers.iter().all(|answer| answer.code == Rejected));
        assert_eq!(at.count("wrong password").await, 3);
        assert_eq!(at.count("locked after failed passwords").await, 37);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Rejected);
        unblock(&at, "jo").await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
    });
}

#[test]
fn a_guess_counts_though_nobody_waits_for_the_answer_any_more() {
    flow(async |at| {
        at.directory(|_, _| None).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.timeout_ms = Some(1_000);
        });
        let (vpn, _jo) = (vpn.await, at.user("jo").with_hotp().await);
        at.hold("corp");
        vpn.send(&Question::login("jo", "battery staple"));
        at.wait(Duration::from_secs(2)).await;
        assert_eq!(at.dropped("undecided"), 1);
        assert_eq!(at.view("jo").await.password_failures, 0);
        at.release("corp");
        at.wait(Duration::from_secs(1)).await;
        assert_eq!(at.view("jo").await.password_failures, 1);
    });
}

#[test]
fn a_password_that_a_client_sends_again_is_shown_to_the_directory_once() {
    flow(async |at| {
        let shown = Rc::new(Cell::new(0));
        let counts = shown.clone();
        at.directory(move |_, _| {
            counts.set(counts.get() + 1);
            None
        })
        .await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
        at.user("jo").await;
        at.hold("corp");
        // The client gets no answer, and sends new requests.
        for _ in 0..3 {
            vpn.send(&Question::login("jo", "battery staple"));
            at.wait(Duration::from_secs(1)).await;
        }
        at.release("corp");
        at.wait(Duration::from_secs(2)).await;
        assert_eq!((shown.get(), at.view("jo").await.password_failures), (1, 1));
        assert_eq!(vpn.login("jo", "another").await, Rejected);
        assert_eq!((shown.get(), at.view("jo").await.password_failures), (2, 2));
    });
}

#[test]
#[ignore = "slow"]
fn a_right_guess_does_not_overtake_wrong_ones_at_other_nodes() {
    const USERS: usize = 30;
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        at.set("lockout.passcode_failures", "3").await;
        let mut accepted = 0;
        for number in 0..USERS {
            let name = format!("user{number}");
            let user = at.user(&name).with_hotp().await;
            assert_eq!(vpn.login(&name, &user.wrong_passcode(0)).await, Rejected);
            // The user has two tries left. Three guesses come at the same time, and one of them is
            // right. Sometimes it must be the third.
            let sent = [0, 1, 2].map(|node| {
                let guess =
                    if node == number % 3 { user.passcode(0) } else { user.wrong_passcode(0) };
                vpn.at(node).send(&Question::login(&name, &guess))
            });
            for sent in &sent {
                accepted += usize::from(vpn.receive(sent).await.code == Accepted);
            }
        }
        assert!(accepted < USERS, "all were accepted");
        // With a try to spare, the right guess counts wherever it comes in the log.
        let user = at.user("spare").with_hotp().await;
        let (wrong, right) = (user.wrong_passcode(0), user.passcode(0));
        assert_eq!(vpn.login("spare", &user.wrong_passcode(0)).await, Rejected);
        let [wrong, right] = [(0, wrong), (1, right)]
            .map(|(node, guess)| vpn.at(node).send(&Question::login("spare", &guess)));
        assert_eq!(vpn.receive(&wrong).await.code, Rejected);
        assert_eq!(vpn.receive(&right).await.code, Accepted);
    });
}

#[test]
fn a_user_is_let_in_again_when_the_lock_has_ended() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "2").await;
        at.set("lockout.minutes", "15").await;
        for _ in 0..2 {
            assert_eq!(vpn.login("alice", &alice.wrong_passcode(0)).await, Rejected);
        }
        at.pass(minutes(14)).await;
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        at.pass(minutes(1)).await;
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn failures_that_are_long_ago_do_not_count() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "2").await;
        at.set("lockout.reset_minutes", "30").await;
        for _ in 0..3 {
            assert_eq!(vpn.login("alice", &alice.wrong_passcode(0)).await, Rejected);
            assert_eq!(at.view("alice").await.passcode_failures, 1);
            at.pass(minutes(30)).await;
            assert_eq!(at.view("alice").await.passcode_failures, 0);
        }
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn an_accepted_login_forgets_the_failures_before_it_and_a_used_passcode_is_no_failure() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "2").await;
        for counter in 0..3 {
            assert_eq!(vpn.login("alice", &alice.wrong_passcode(counter)).await, Rejected);
            assert_eq!(at.view("alice").await.passcode_failures, 1);
            assert_eq!(vpn.login("alice", &alice.passcode(counter)).await, Accepted);
            assert_eq!(at.view("alice").await.passcode_failures, 0);
            // A client that asks twice must not lock its user out.
            assert_eq!(vpn.login("alice", &alice.passcode(counter)).await, Rejected);
            assert_eq!(at.view("alice").await.passcode_failures, 0);
        }
    });
}

#[test]
fn a_used_hotp_passcode_counts_as_incorrect_only_beyond_the_look_ahead_window() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("hotp.look_ahead", "3").await;
        for counter in 0..4 {
            assert_eq!(vpn.login("alice", &alice.passcode(counter)).await, Accepted);
        }
        assert_eq!(vpn.login("alice", &alice.passcode(1)).await, Rejected);
        assert_eq!(at.view("alice").await.passcode_failures, 0);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.view("alice").await.passcode_failures, 1);
    });
}

#[test]
fn a_limit_of_zero_never_locks() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "0").await;
        vpn.ask_all(&vec![Question::login("alice", &alice.wrong_passcode(0)); 30]).await;
        assert_eq!(at.count("wrong passcode").await, 30);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn a_lock_survives_a_power_cut() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("lockout.passcode_failures", "1").await;
        assert_eq!(vpn.login("alice", &alice.wrong_passcode(0)).await, Rejected);
        at.restart().await;
        assert_eq!(at.view("alice").await.state, UserState::Locked);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
    });
}

#[test]
fn a_block_lasts_as_long_as_the_settings_say() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.set("block.days", "2").await;
        block(&at, "alice").await;
        at.pass(days(2) - minutes(1)).await;
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "user blocked");
        at.pass(minutes(1)).await;
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn a_bypass_lasts_as_long_as_the_settings_say() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        for lasting in [5, 60] {
            at.bypass("alice", None).await.done();
            at.pass(minutes(lasting - 1)).await;
            assert_eq!(vpn.login("alice", &alice.wrong_passcode(0)).await, Accepted);
            at.bypass("alice", None).await.done();
            at.pass(minutes(lasting)).await;
            assert_eq!(vpn.login("alice", &alice.wrong_passcode(0)).await, Rejected);
            at.set("bypass.seconds", "3600").await;
        }
        assert!(at.bypass("alice", Some(5)).await.refused().contains("between 10 and 86400"));
    });
}

#[test]
fn a_disabled_user_is_refused_until_enabled() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        at.edit_user("alice", |it| it.enabled = Some(false)).await.done();
        assert_eq!(at.view("alice").await.state, UserState::Disabled);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "user disabled");
        at.edit_user("alice", |it| it.enabled = Some(true)).await.done();
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn a_bypass_lets_in_once_however_many_ask() {
    flow(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        let granted = at.bypass("alice", None).await.done();
        assert!(granted.bypass_until.is_some());
        assert_eq!(granted.bypass_detail.as_deref(), Some("token at home, by node 1"));
        let tries = vec![Question::login("alice", &alice.wrong_passcode(0)); 10];
        let answers = vpn.ask_all(&tries).await;
        assert_eq!(answers.iter().filter(|answer| answer.code == Accepted).count(), 1);
        assert_eq!(at.count("one-time bypass").await, 1);
        assert_eq!(at.view("alice").await.bypass_until, None);
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn a_bypass_stands_in_for_the_passcode_and_not_for_the_password() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password("correct horse").with_hotp().await;
        at.bypass("jo", None).await.done();
        assert_eq!(vpn.login("jo", "correct house").await, Rejected);
        assert_eq!(vpn.login("jo", "correct horse").await, Accepted);
        assert_eq!(vpn.login("jo", "correct horse").await, Asked);
    });
}
