//! MS-CHAPv2 for users whose passwords Watchword itself knows.

use watchword_admin::{Admin, AdminError};
use watchword_api::{self as api, RekeySpec};
use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::Login;
use watchword_radius::packet::Code;
use watchword_radius::vendor::VENDOR_MICROSOFT;

use crate::harness::chap::{MS_CHAP_ERROR, MS_CHAP2_SUCCESS, question, response, said_here, value};
use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, User, flow, flow_of_three, text,
};

/// A client, and alice, who has a token and may use MS-CHAPv2.
async fn vpn_and_alice(at: &Scene) -> (Nas, User) {
    let vpn = at.client("vpn").await;
    (vpn, at.user("alice").with_mschap("swordfish").with_hotp().await)
}

/// Returns the error text in a reject for MS-CHAPv2.
async fn error(vpn: &Nas, user: &str, login: &Login) -> String {
    let sent = vpn.send(&question(user, login));
    let answer = vpn.receive(&sent).await;
    assert_eq!(answer.code, Rejected);
    let said = said_here(&answer, &sent);
    let error = value(&said, MS_CHAP_ERROR).expect("an error is told");
    assert_eq!(error[0], login.ident);
    String::from_utf8(error[1..].to_vec()).expect("a text")
}

/// Returns the answer to alice, whose device uses `password`.
async fn try_password(vpn: &Nas, password: &str) -> Code {
    vpn.ask(&question("alice", &response("alice", password))).await.code
}

#[test]
fn the_answer_to_a_response_comes_to_any_node_and_again() {
    flow_of_three(async |at| {
        let (vpn, alice) = vpn_and_alice(&at).await;
        let asked = vpn.ask(&question("alice", &response("alice", "swordfish"))).await;
        let sent = vpn.sealed(&Question::login("alice", &alice.passcode(0)).answering(&asked));
        for node in [1, 2] {
            let vpn = vpn.at(node);
            vpn.send_bytes(&sent.bytes);
            let accept = vpn.receive(&sent).await;
            assert_eq!(accept.code, Accepted);
            assert!(value(&said_here(&accept, &sent), MS_CHAP2_SUCCESS).is_some());
        }
    });
}

#[test]
fn whoever_is_refused_is_told_the_same_whatever_the_reason() {
    flow(async |at| {
        let (vpn, _alice) = vpn_and_alice(&at).await;
        at.user("bob").with_password("swordfish").await;
        for (user, password, reason) in [
            ("alice", "swordfisj", "wrong password"),
            ("bob", "swordfish", "nobody can check this kind of password"),
            ("nobody", "swordfish", "unknown user"),
        ] {
            let text = error(&vpn, user, &response(user, password)).await;
            let (begin, challenge) = text.split_at_checked(10).expect("longer");
            assert_eq!(begin, "E=691 R=0 ", "{user}");
            assert!(challenge.starts_with("C="), "{text}");
            assert!(challenge.ends_with(" V=3 M=Authentication failed"), "{text}");
            assert_eq!(at.last_reason().await, reason);
        }
        // The response depends on the spelling of the name. It is wrong if the request has another
        // spelling.
        error(&vpn, "alice", &response("Alice", "swordfish")).await;
    });
}

#[test]
fn older_kinds_of_response_are_refused() {
    flow(async |at| {
        let (vpn, _alice) = vpn_and_alice(&at).await;
        // CHAP gives no keys for the session, and MS-CHAP gives the user no proof. The attributes
        // are type, length and value (RFC 2548 section 2.1.3).
        let mschap = [&VENDOR_MICROSOFT.to_be_bytes()[..], &[1, 52], &[0; 50]].concat();
        let challenge = [&VENDOR_MICROSOFT.to_be_bytes()[..], &[11, 10], &[7; 8]].concat();
        let alice = || Question::named("alice");
        for question in [
            alice().with(AttributeType::CHAP_PASSWORD, &[7; 17]),
            alice()
                .with(AttributeType::VENDOR_SPECIFIC, &challenge)
                .with(AttributeType::VENDOR_SPECIFIC, &mschap),
        ] {
            assert_eq!(vpn.ask(&question).await.code, Rejected);
            assert_eq!(at.last_reason().await, "nobody can check this kind of password");
        }
    });
}

#[test]
fn wrong_responses_lock_the_user_out_as_wrong_passwords_do() {
    flow(async |at| {
        let (vpn, _alice) = vpn_and_alice(&at).await;
        at.set("lockout.password_failures", "3").await;
        for _ in 0..2 {
            error(&vpn, "alice", &response("alice", "wrong")).await;
            assert_eq!(at.last_reason().await, "wrong password");
        }
        assert_eq!(vpn.login("alice", "wrong").await, Rejected);
        let text = error(&vpn, "alice", &response("alice", "swordfish")).await;
        assert!(text.starts_with("E=691"), "{text}");
        assert_eq!(at.last_reason().await, "locked after failed passwords");
    });
}

/// Replaces the data key.
async fn rekey(admin: Admin) -> Result<(), AdminError> {
    let mut at = admin.call(api::ReplaceDataKey { body: RekeySpec::step(true) }).await?;
    while !at.is_finished {
        at = admin.call(api::ReplaceDataKey { body: RekeySpec::step(false) }).await?;
    }
    Ok(())
}

#[test]
fn the_consent_goes_with_the_password_that_it_was_given_for() {
    flow(async |at| {
        let (vpn, _alice) = vpn_and_alice(&at).await;
        assert_eq!(try_password(&vpn, "swordfish").await, Asked);
        assert!(at.view("alice").await.mschap);
        // After the data key was replaced, both hashes still work.
        at.admin(rekey).await.done();
        assert_eq!(try_password(&vpn, "swordfish").await, Asked);
        at.edit_user("alice", |it| it.password = text("battery staple")).await.done();
        for password in ["battery staple", "swordfish"] {
            assert_eq!(try_password(&vpn, password).await, Rejected);
        }
        let third = at.edit_user("alice", |it| {
            it.password = text("plum otter lantern");
            it.mschap = Some(true);
        });
        third.await.done();
        assert_eq!(try_password(&vpn, "plum otter lantern").await, Asked);
        let shown = at.edit_user("alice", |it| it.mschap = Some(false)).await.done();
        assert!(!shown.mschap);
        assert_eq!(try_password(&vpn, "plum otter lantern").await, Rejected);
        let said = at.edit_user("alice", |it| it.mschap = Some(true)).await.refused();
        assert!(said.contains("requires the plaintext password"), "{said}");
    });
}
