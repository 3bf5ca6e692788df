//! Devices that break the rules of EAP. Each is rejected, and no user is blamed for it.

use watchword_core::client::EapMethod::{PeapGtc, PeapMschapv2, TtlsPap};
use watchword_eap::{InnerMethod, Method};

use super::device::{Device, message};
use super::{PASSWORD, Wifi, failures, told};
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, flow, texts};

const PEAP: u8 = 25;
/// The flags of a fragment: it announces the whole length, and more fragments follow.
const LENGTH: u8 = 0x80;
const MORE: u8 = 0x40;

/// A fragment of PEAP in an EAP-Response.
fn fragment(identifier: u8, announced: Option<u32>, data: &[u8]) -> Vec<u8> {
    let flags = if announced.is_some() { LENGTH | MORE } else { MORE };
    let announced = announced.map(|length| length.to_be_bytes().to_vec()).unwrap_or_default();
    let length = u16::try_from(6 + announced.len() + data.len()).expect("short").to_be_bytes();
    [&[2, identifier, length[0], length[1], PEAP, flags][..], &announced, data].concat()
}

/// Begins PEAP, and sends what `next` makes of the round's number and the identifier, until the node
/// rejects it.
async fn misbehave(wifi: &Wifi, next: impl Fn(usize, u8) -> Vec<u8>) {
    let mut device = wifi.device(PeapMschapv2, "alice", PASSWORD);
    let mut answer = device.round(&wifi.nas).await;
    for round in 0..256 {
        device.next = next(round, message(&answer)[1]);
        answer = wifi.nas.ask(&device.question()).await;
        if answer.code != Asked {
            break;
        }
    }
    assert_eq!((answer.code, message(&answer)[0]), (Rejected, 4));
}

#[test]
fn fragments_that_are_too_long_out_of_order_or_endless_are_rejected() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        misbehave(&wifi, |_, id| fragment(id, Some(u32::MAX), &[22; 100])).await;
        assert!(told(&at).await.contains("too long"));
        misbehave(&wifi, |_, id| fragment(id.wrapping_add(7), Some(200), &[22; 100])).await;
        assert!(told(&at).await.contains("out of order"));
        misbehave(&wifi, |round, id| fragment(id, (round == 0).then_some(2_000), &[22])).await;
        assert!(told(&at).await.contains("maximum number of EAP round trips"));
        misbehave(&wifi, |_, id| vec![2, id, 9, 9, PEAP]).await;
        assert!(told(&at).await.contains("malformed"));
        assert_eq!((failures(&at, "malformed"), at.attempts().await.len()), (4, 0));
    });
}

#[test]
fn a_method_that_was_not_offered_is_rejected() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |it| it.eap = texts(&["peap-mschapv2"])).await;
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        for (method, wanted) in [(TtlsPap, "TTLS"), (PeapGtc, "GTC")] {
            let mut device = wifi.device(method, "alice", &alice.both(0));
            assert_eq!(device.finish(&wifi.nas).await, Rejected);
            let told = told(&at).await;
            assert!(told.contains(wanted) && told.contains("does not allow"), "{told}");
        }
        assert_eq!((failures(&at, "method_not_offered"), at.attempts().await.len()), (2, 0));
        at.edit_client("wifi", |it| it.eap = texts(&["ttls-pap", "peap-gtc"])).await.done();
        let (crossed, typed) = ((Method::Ttls, InnerMethod::Gtc), alice.both(0));
        let mut device =
            Device::speaking(crossed, "anonymous", ("alice", &typed), wifi.trust.clone());
        assert_eq!(device.finish(&wifi.nas).await, Rejected, "each is offered, but not together");
        assert_eq!(wifi.device(TtlsPap, "alice", &alice.both(0)).finish(&wifi.nas).await, Accepted);
    });
}

#[test]
fn a_name_that_radius_cannot_carry_is_rejected() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        assert_eq!(wifi.device(TtlsPap, &"a".repeat(254), "x").finish(&wifi.nas).await, Rejected);
        assert_eq!((failures(&at, "malformed"), at.attempts().await.len()), (1, 0));
    });
}

#[test]
fn an_inner_name_that_changes_is_rejected() {
    flow(async |at| {
        let wifi = Wifi::add(&at, |_| {}).await;
        at.user("alice").with_mschap(PASSWORD).await;
        // The inner identity becomes `blice`. The response, which is longer, keeps its name.
        let device = wifi.device(PeapMschapv2, "alice", PASSWORD);
        let mut device = device.tampering(|mut inner| {
            if inner.ends_with(b"\x01alice") && inner.len() < 20 {
                let place = inner.len() - 5;
                inner[place] = b'b';
            }
            inner
        });
        assert_eq!(device.finish(&wifi.nas).await, Rejected);
        assert_eq!((failures(&at, "name_changed"), at.attempts().await.len()), (1, 0));
    });
}
