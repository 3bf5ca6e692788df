//! Who gets in by EAP, and with which second factor.

use watchword_auth::AppAnswer;
use watchword_core::client::EapMethod::{self, Mschapv2, PeapGtc, PeapMschapv2, TtlsPap};
use watchword_core::client::PasscodeInput;
use watchword_radius::attribute::AttributeType;

use super::device::Device;
use super::{PASSWORD, Wifi, failures};
use crate::harness::{Accepted, Outcome as _, Rejected, flow, flow_of_three, minutes, text, texts};

#[test]
fn each_method_gives_the_gateway_its_keys_with_rounds_at_three_nodes() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |it| it.reply = texts(&["Filter-Id=staff"])).await;
        at.user("alice").with_mschap(PASSWORD).await;
        let app = at.app("alice").await;
        for method in EapMethod::ALL {
            let mut device = wifi.device(method, "alice", PASSWORD);
            let (accept, approved) =
                tokio::join!(device.finish_at(&wifi.nas, &[1, 2, 0]), app.say(AppAnswer::Approve));
            approved.done();
            assert_eq!(accept.code, Accepted, "{method:?}");
            assert_eq!(accept.all(AttributeType::USER_NAME).collect::<Vec<_>>(), [b"alice"]);
            assert_eq!(accept.first(AttributeType::FILTER_ID), Some(&b"staff"[..]));
        }
        assert_eq!(at.attempts().await.len(), EapMethod::ALL.len(), "one record for each login");
        assert!(at.counted("watchword_eap_forwarded_total") > 0);
    });
}

#[test]
fn a_wrong_password_or_a_declined_question_keeps_a_device_out() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        at.user("alice").with_mschap(PASSWORD).await;
        let app = at.app("alice").await;
        for method in [PeapMschapv2, TtlsPap] {
            let mut device = wifi.device(method, "alice", PASSWORD);
            let (code, _) = tokio::join!(device.finish(&wifi.nas), app.say(AppAnswer::Decline));
            assert_eq!(code, Rejected, "{method:?}");
        }
        for method in [Mschapv2, PeapGtc] {
            assert_eq!(wifi.device(method, "alice", "wrong").finish(&wifi.nas).await, Rejected);
            assert_eq!(at.last_reason().await, "wrong password");
        }
        assert_eq!(failures(&at, "broken_off"), 0, "a refusal is no failed handshake");
    });
}

#[test]
fn the_outer_name_decides_nothing() {
    flow(async |at| {
        at.groups(&["guests"]).await;
        let wifi = Wifi::add(&at, |it| it.second_factor_of = texts(&["guests: none"])).await;
        at.user("guest").with_mschap(PASSWORD).in_groups(&["guests"]).await;
        at.user("boss").with_mschap(PASSWORD).with_hotp().await;
        for method in [TtlsPap, PeapMschapv2] {
            let device =
                |outer, inner| Device::new(method, outer, (inner, PASSWORD), wifi.trust.clone());
            assert_eq!(device("guest", "boss").finish(&wifi.nas).await, Rejected, "{method:?}");
            let accept = device("boss", "guest").finish_at(&wifi.nas, &[0]).await;
            assert_eq!(accept.first(AttributeType::USER_NAME), Some(&b"guest"[..]), "{method:?}");
            assert_eq!(at.attempts().await.pop().expect("a record").username, "guest");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_device_roams_with_its_stored_passcode_which_lets_no_other_in() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |it| it.remember_seconds = Some(3_600)).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let stored = [alice.both(0), format!("{PASSWORD}{}", alice.passcode(1))];
        for (method, stored) in [TtlsPap, PeapGtc].into_iter().zip(stored) {
            let log_in = async |address: &'static str, access_point: &'static str, node: usize| {
                let mut device = wifi.device(method, "alice", &stored);
                (device.address, device.access_point) = (address, access_point);
                device.finish_at(&wifi.nas, &[node]).await.code
            };
            assert_eq!(log_in("02-00-00-00-00-01", "first floor", 0).await, Accepted);
            at.pass(minutes(40)).await;
            assert_eq!(log_in("02:00:00:00:00:01", "canteen", 1).await, Accepted, "{method:?}");
            assert_eq!(log_in("02-00-00-00-00-02", "canteen", 1).await, Rejected, "{method:?}");
            at.pass(minutes(40)).await;
            assert_eq!(log_in("02-00-00-00-00-01", "canteen", 2).await, Rejected, "{method:?}");
        }
    });
}

#[test]
fn a_device_is_asked_for_a_passcode_only_if_its_client_says_so() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let log_in = async |method: EapMethod, counter: u64| {
            let mut device = wifi.device(method, "alice", PASSWORD);
            device.peer.push_answer(alice.passcode(counter));
            device.finish(&wifi.nas).await
        };
        assert_eq!(log_in(PeapGtc, 0).await, Rejected);
        at.edit_client("wifi", |it| it.passcode_input = Some(PasscodeInput::Challenge))
            .await
            .done();
        assert_eq!(log_in(PeapGtc, 0).await, Accepted);
        assert_eq!(log_in(TtlsPap, 1).await, Accepted);
        assert_eq!(log_in(PeapGtc, 1).await, Rejected, "a passcode counts once");
    });
}

#[test]
fn a_directory_gets_the_inner_name_and_its_attributes_reach_the_gateway() {
    flow(async |at| {
        let vlan = || vec![(AttributeType::FILTER_ID, b"vlan 7".to_vec())];
        at.directory(move |name, typed| (name == "alice" && typed == PASSWORD).then(vlan)).await;
        let wifi = Wifi::add(&at, |it| it.first_factor = text("corp")).await;
        let alice = at.user("alice").with_hotp().await;
        let typed = format!("{PASSWORD},{}", alice.passcode(0));
        let accept = wifi.device(TtlsPap, "alice", &typed).finish_at(&wifi.nas, &[0]).await;
        assert_eq!(accept.first(AttributeType::FILTER_ID), Some(&b"vlan 7"[..]));
        let typed = format!("{PASSWORD},{}", alice.passcode(1));
        assert_eq!(wifi.nas.login("alice", &typed).await, Accepted, "also without EAP");
    });
}
