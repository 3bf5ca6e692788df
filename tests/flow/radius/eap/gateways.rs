//! What gateways, devices and directories do besides the plain course of a handshake.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use watchword_api::{self as api, ClientEdit, ClientProtocol, RadiusChange};
use watchword_auth::AppAnswer;
use watchword_core::client::EapMethod::{Mschapv2, PeapGtc, PeapMschapv2, TtlsPap};
use watchword_radius::attribute::AttributeType;

use super::device::Device;
use super::{PASSWORD, Wifi, failures, told};
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, flow, flow_of_three, text, texts};

/// strongSwan takes the identity for the user, whatever name the accept has.
#[test]
fn without_a_tunnel_the_identity_must_name_the_user() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("guest").with_mschap(PASSWORD).await;
        let device =
            |identity| Device::new(Mschapv2, identity, ("guest", PASSWORD), wifi.trust.clone());
        assert_eq!(device("boss").finish(&wifi.nas).await, Rejected);
        assert_eq!(failures(&at, "name_changed"), 1);
        assert_eq!(device("guest").finish(&wifi.nas).await, Accepted);
    });
}

#[test]
fn a_name_may_be_in_the_code_page_of_windows() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("jürgen").with_password(PASSWORD).await;
        let mut device = wifi.device(TtlsPap, "j*rgen", PASSWORD).tampering(|inner| {
            inner.into_iter().map(|byte| if byte == b'*' { 0xfc } else { byte }).collect()
        });
        assert_eq!(device.finish(&wifi.nas).await, Accepted);
    });
}

#[test]
fn a_method_that_is_removed_during_a_handshake_lets_nobody_in() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut device = wifi.device(TtlsPap, "alice", PASSWORD);
        device.round(&wifi.nas).await;
        at.edit_client("wifi", |it| it.eap = texts(&["peap-mschapv2"])).await.done();
        assert_eq!(device.finish(&wifi.nas).await, Rejected);
    });
}

#[test]
fn a_handshake_goes_on_under_a_new_secret() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut device = wifi.device(TtlsPap, "alice", PASSWORD);
        device.round(&wifi.nas).await;
        let radius = RadiusChange { secret: text("brand-new-secret"), ..RadiusChange::default() };
        let protocol = Some(ClientProtocol::Radius(radius));
        let body = ClientEdit { protocol, ..ClientEdit::default() };
        at.perform(api::EditApplication { name: "wifi".to_owned(), body }).await.done();
        device.secret = "brand-new-secret";
        let nas = wifi.nas.knowing(device.secret);
        assert_eq!(device.finish_at(&nas, &[1]).await.code, Accepted);
    });
}

#[test]
fn an_accept_cannot_be_collected_long_after_its_decision() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut device = wifi.device(PeapGtc, "alice", PASSWORD);
        while at.attempts().await.is_empty() {
            assert_eq!(device.round(&wifi.nas).await.code, Asked);
        }
        at.pass(Duration::from_secs(90)).await;
        assert_eq!(device.finish(&wifi.nas).await, Rejected);
    });
}

#[test]
fn a_gateway_that_gives_up_during_the_login_is_not_blamed_on_the_certificate() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut device = wifi.device(PeapGtc, "alice", PASSWORD);
        while at.attempts().await.is_empty() {
            assert_eq!(device.round(&wifi.nas).await.code, Asked);
        }
        at.pass(Duration::from_secs(120)).await;
        at.wait(Duration::from_secs(6)).await;
        assert_eq!((failures(&at, "timed_out"), failures(&at, "abandoned")), (1, 0));
        let told = told(&at).await;
        assert!(
            told.contains("gateway or device timed out") && told.contains(device.address),
            "{told}"
        );
    });
}

/// An access point that gets no answer takes the nodes for dead.
#[test]
fn the_access_point_that_a_waiting_device_has_left_gets_an_answer() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        at.user("alice").with_mschap(PASSWORD).await;
        let app = at.app("alice").await;
        let mut before = wifi.device(PeapMschapv2, "alice", PASSWORD);
        let mut after = wifi.device(PeapMschapv2, "alice", PASSWORD);
        after.access_point = "canteen";
        let roaming = async {
            app.wait_for(1).await;
            after.finish(&wifi.nas).await
        };
        let leaving = async {
            let code = before.finish(&wifi.nas).await;
            app.say(AppAnswer::Approve).await.done();
            code
        };
        assert_eq!(tokio::join!(leaving, roaming), (Rejected, Accepted));
    });
}

#[test]
fn a_stored_password_is_not_spent_on_the_questions_of_a_directory() {
    flow(async |at| {
        let asked = Rc::new(Cell::new(0));
        let count = asked.clone();
        let directory = at.directory(move |_, _| {
            count.set(count.get() + 1);
            Some(vec![(AttributeType::STATE, b"asked".to_vec())])
        });
        directory.await;
        let wifi = Wifi::add(&at, |it| it.first_factor = text("corp")).await;
        at.user("alice").with_hotp().await;
        let mut device = wifi.device(PeapGtc, "alice", PASSWORD);
        (0..50).for_each(|_| device.peer.push_answer(PASSWORD.to_owned()));
        assert_eq!(device.finish(&wifi.nas).await, Rejected);
        assert_eq!((asked.get(), failures(&at, "cannot_ask")), (1, 1));
    });
}

/// RFC 3579 section 2.6.5.
#[test]
fn an_accept_has_no_reply_message() {
    flow(async |at| {
        at.directory(|_, _| Some(vec![(AttributeType::REPLY_MESSAGE, b"Welcome".to_vec())])).await;
        let wifi = Wifi::add(&at, |it| {
            (it.first_factor, it.second_factor) = (text("corp"), text("none"));
        });
        let wifi = wifi.await;
        at.user("alice").await;
        let accept = wifi.device(TtlsPap, "alice", PASSWORD).finish_at(&wifi.nas, &[0]).await;
        assert_eq!((accept.code, accept.first(AttributeType::REPLY_MESSAGE)), (Accepted, None));
    });
}

#[test]
fn an_identity_begins_again_also_with_the_state_of_an_earlier_handshake() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut first = wifi.device(TtlsPap, "alice", PASSWORD);
        for _ in 0..2 {
            first.round(&wifi.nas).await;
        }
        let mut again = wifi.device(TtlsPap, "alice", PASSWORD);
        again.state = first.state;
        assert_eq!(again.finish(&wifi.nas).await, Accepted);
    });
}
