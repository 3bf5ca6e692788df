//! Phones can write only changes into the log, and only a limited number of them.

use crate::harness::{Outcome as _, Question, approval, flow, minutes};

#[test]
fn a_phone_that_changes_how_it_is_woken_again_and_again_is_told_to_wait() {
    flow(async |at| {
        at.user("jo").await;
        at.user("mo").await;
        let (jo, mo) = (at.app("jo").await, at.app("mo").await);
        let before = at.entries();
        let mut refused = String::new();
        for turn in 0..60 {
            if let Err(error) = jo.wake_at(&format!("apns:{}", turn % 2)).await {
                refused = error.to_string();
            }
        }
        let written = at.entries() - before;
        assert!((1..=16).contains(&written), "{written} entries");
        assert!(refused.contains("try again in a minute"), "{refused}");
        // The limit of one phone does not concern another.
        mo.wake_at("apns:0").await.done();
        let before = at.entries();
        for _ in 0..20 {
            mo.wake_at("apns:0").await.done();
        }
        assert_eq!(at.entries(), before, "what is known already");
        at.pass(minutes(1)).await;
        jo.wake_at("apns:7").await.done();
    });
}

#[test]
fn an_approval_that_is_repeated_costs_one_entry() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.number_matching = Some(true)).await;
        at.user("jo").with_password("correct horse").await;
        let app = at.app("jo").await;
        let shown = vpn.ask(&Question::login("jo", "correct horse")).await.number();
        let login = app.wait_for(1).await.remove(0);
        let before = at.entries();
        for _ in 0..20 {
            app.answer(login.clone(), approval(Some(shown), "")).await.done();
        }
        assert_eq!(at.entries() - before, 1);
    });
}
