//! Handshakes whose rounds reach several nodes, are repeated, or are never finished.

use std::time::Duration;

use tokio::time::Instant;
use watchword_auth::AppAnswer;
use watchword_core::client::EapMethod::{PeapMschapv2, TtlsPap};

use super::device::message;
use super::{PASSWORD, Wifi, failures, told};
use crate::harness::{
    Accepted, Asked, Outcome as _, Rejected, flow, flow_of_three, minutes, texts,
};

#[test]
fn a_copy_of_a_round_gets_the_same_answer_at_any_node() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let mut device = wifi.device(TtlsPap, "alice", &alice.both(0));
        device.round(&wifi.nas).await;
        let second = device.question();
        let mut code = Asked;
        while code == Asked {
            let question = device.question();
            let sent = wifi.nas.at(1).send(&question);
            let answer = wifi.nas.receive(&sent).await;
            // The same bytes at another node, and the same round in a new request.
            for copy in [wifi.nas.at(2).ask_again(&sent).await, wifi.nas.ask(&question).await] {
                assert_eq!((copy.code, message(&copy)), (answer.code, message(&answer)));
            }
            device.take(&answer, &sent);
            code = answer.code;
        }
        assert_eq!((code, at.attempts().await.len()), (Accepted, 1));
        let late = wifi.nas.sealed(&second);
        wifi.nas.at(2).assert_dropped(&late.bytes, "late_eap_round").await;
    });
}

#[test]
fn only_its_own_client_continues_a_handshake() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        let other = at.client_with("other", |it| it.eap = texts(&["ttls-pap"])).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let mut device = wifi.device(TtlsPap, "alice", &alice.both(0));
        device.round(&wifi.nas).await;
        for node in [0, 1] {
            assert_eq!(other.at(node).ask(&device.question()).await.code, Rejected);
        }
        // A State with another token, with a node that does not exist, and of another length.
        let state = device.state.clone().expect("a State");
        let changed = |place: usize| {
            let mut state = state.clone();
            state[place] ^= 0x40;
            state
        };
        for forged in [changed(state.len() - 1), changed(0), state[1..].to_vec()] {
            device.state = Some(forged);
            assert_eq!(wifi.nas.ask(&device.question()).await.code, Rejected);
        }
        assert_eq!(failures(&at, "lost"), 5);
        device.state = Some(state);
        assert_eq!(device.finish(&wifi.nas).await, Accepted, "the handshake is unharmed");
    });
}

#[test]
#[ignore = "slow"]
fn a_device_begins_again_when_the_holder_dies_and_its_user_is_asked_once() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        at.set("lockout.passcode_failures", "1").await;
        at.user("alice").with_mschap(PASSWORD).await;
        let app = at.app("alice").await;
        let mut device = wifi.device(PeapMschapv2, "alice", PASSWORD);
        device.round(&wifi.nas.at(2)).await;
        let (answer, died) = tokio::join!(device.finish_at(&wifi.nas, &[1]), async {
            app.wait_for(1).await;
            // Longer than the holder keeps a forwarded round waiting.
            at.wait(Duration::from_secs(5)).await;
            at.node(2).kill().await;
            Instant::now()
        });
        assert_eq!(answer.code, Rejected);
        assert!(died.elapsed() < Duration::from_secs(3), "{:?}", died.elapsed());
        assert!(told(&at.node(1)).await.contains("the handshake was interrupted because node"));

        let mut device = wifi.device(PeapMschapv2, "alice", PASSWORD);
        device.access_point = "canteen";
        let (answer, ()) = tokio::join!(device.finish_at(&wifi.nas, &[0, 1]), async {
            at.wait(Duration::from_secs(3)).await;
            assert_eq!(app.logins().await.len(), 1);
            app.say(AppAnswer::Approve).await.done();
        });
        assert_eq!(answer.code, Accepted);
        at.pass(minutes(5)).await;
        let attempts = at.attempts().await;
        assert!(attempts.iter().all(|one| one.accepted || one.continued), "{attempts:?}");
    });
}

#[test]
#[ignore = "slow"]
fn ten_thousand_unfinished_handshakes_keep_nobody_out() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        let vpn = at.client_with("vpn", |it| it.eap = texts(&["ttls-pap"])).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let mut elsewhere = wifi.device(TtlsPap, "alice", &alice.both(0));
        elsewhere.round(&vpn).await;
        let first_rounds = vec![wifi.device(TtlsPap, "nobody", "").question(); 250];
        for _ in 0..40 {
            let answers = wifi.nas.ask_all(&first_rounds).await;
            assert!(answers.iter().all(|answer| answer.code == Asked));
        }
        assert_eq!(failures(&at, "displaced"), 10_001 - 8_192);
        assert_eq!(elsewhere.finish(&vpn).await, Accepted);
        let mut device = wifi.device(TtlsPap, "alice", &alice.both(1));
        device.round(&wifi.nas).await;
        wifi.nas.ask_all(&first_rounds).await;
        assert_eq!(device.finish(&wifi.nas).await, Accepted);
        assert_eq!(at.attempts().await.len(), 2);

        at.pass(minutes(2)).await;
        at.wait(Duration::from_secs(6)).await;
        assert_eq!(failures(&at, "displaced") + failures(&at, "abandoned"), 10_250);
        assert!(told(&at).await.contains("the device stopped responding"));
    });
}
