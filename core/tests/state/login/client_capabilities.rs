//! What accepted logins show about RADIUS clients. It counts for one address, not for the next.

use std::net::IpAddr;

use watchword_core::client::{FirstFactor, RadiusCapabilities};
use watchword_core::command::{
    AddClient, EditClient, EnableFeature, LearnClient, LoginOrigin, PutClient, RemoveClient,
};
use watchword_core::sealed::Sealed;
use watchword_core::{Applied, Refusal};

use crate::common::*;

const NOTHING: RadiusCapabilities = RadiusCapabilities { signs: false, is_no_proxy: false };
const SIGNS: RadiusCapabilities = RadiusCapabilities { signs: true, is_no_proxy: false };
const OWN: RadiusCapabilities = RadiusCapabilities { signs: false, is_no_proxy: true };
const BOTH: RadiusCapabilities = RadiusCapabilities { signs: true, is_no_proxy: true };

fn client(n: u8, name: &str, addresses: &str) -> PutClient {
    put_client(n, name, addresses, policy(FirstFactor::local(), true))
}

fn address(text: &str) -> IpAddr {
    text.parse().expect("an address")
}

/// A login for the client as it is now.
fn learn(replica: &mut Replica, n: u8, from: &str, capabilities: RadiusCapabilities) -> Applied {
    let revision = replica.state.client(client_id(n)).map_or(0, |client| client.revision);
    let (client, address) = (client_id(n), address(from));
    replica.apply(
        LearnClient {
            client,
            capabilities,
            gateway: 0,
            origin: Some(LoginOrigin { revision, address }),
        }
        .into(),
    )
}

#[track_caller]
fn assert_habits(replica: &Replica, n: u8, expected: &[(&str, RadiusCapabilities)]) {
    for (from, capabilities) in expected {
        assert_eq!(
            replica.state.capabilities(client_id(n), address(from)),
            *capabilities,
            "{from}"
        );
    }
}

#[test]
fn what_one_address_has_shown_is_held_against_no_other() {
    let mut replica = Replica::default();
    for put in [client(1, "vpn", "192.0.2.0/24"), client(2, "wifi", "2001:db8::/32")] {
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    for (n, from, capabilities) in [
        (1, "192.0.2.7", SIGNS),
        (1, "192.0.2.7", OWN),
        (1, "192.0.2.9", OWN),
        (2, "2001:db8::7", SIGNS),
    ] {
        assert_eq!(learn(&mut replica, n, from, capabilities), Applied::Done);
    }
    let expected = [("192.0.2.7", BOTH), ("192.0.2.8", NOTHING), ("192.0.2.9", OWN)];
    assert_habits(&replica, 1, &expected);
    assert_habits(&replica, 2, &[("2001:db8::7", SIGNS), ("2001:db8::8", NOTHING)]);
    let listed = replica.state.capabilities_of(client_id(1));
    assert_eq!(listed, [(address("192.0.2.7").into(), BOTH), (address("192.0.2.9").into(), OWN)]);
    let any = replica.state.client(client_id(1)).and_then(|client| client.radius());
    assert_eq!(any.expect("a client").capabilities, BOTH);
    let refused = learn(&mut replica, 3, "192.0.2.7", SIGNS);
    assert_eq!(refused, Applied::Refused(Refusal::ClientUnknown));
}

#[test]
fn address_has_what_any_of_its_gateways_has_shown() {
    let mut replica = Replica::at_level(2);
    assert_eq!(replica.apply(AddClient(client(1, "vpn", "192.0.2.0/24")).into()), Applied::Done);
    let (client, address) = (client_id(1), address("192.0.2.7"));
    let origin = Some(LoginOrigin { revision: replica.index(), address });
    let shown =
        |gateway, capabilities| LearnClient { client, capabilities, origin, gateway }.into();
    assert_eq!(replica.apply(shown(1, SIGNS)), Applied::Refused(Refusal::FeatureDisabled(3)));
    assert_eq!(replica.apply(EnableFeature { level: 3 }.into()), Applied::Done);
    assert_eq!(replica.apply(shown(1, SIGNS)), Applied::Done);
    assert!(replica.state.is_new_device(client, address, 2));
    assert!(replica.state.addresses_with_unsigned_devices().is_empty());
    assert_eq!(replica.apply(shown(2, OWN)), Applied::Done);
    assert_eq!(replica.state.capabilities(client, address), BOTH);
    assert_eq!(replica.state.capabilities_of(client), [(address.into(), BOTH)]);
    assert!(!replica.state.is_new_device(client, address, 3), "further names fill no table");
    assert_eq!(replica.state.addresses_with_unsigned_devices(), [(client, address)].into());
}

#[test]
fn what_an_address_has_shown_lasts_as_long_as_it_has_the_secret() {
    let mut replica = Replica::default();
    let mut put = client(1, "vpn", "192.0.2.0/24");
    assert_eq!(replica.apply(AddClient(put.clone()).into()), Applied::Done);
    let added = replica.index();
    for from in ["192.0.2.7", "192.0.2.200"] {
        learn(&mut replica, 1, from, SIGNS);
    }
    radius_fields(&mut put).addresses = ["192.0.2.0/25".parse().expect("a range")].into();
    assert_eq!(replica.apply(EditClient(put.clone()).into()), Applied::Done);
    assert_habits(&replica, 1, &[("192.0.2.7", SIGNS), ("192.0.2.200", NOTHING)]);
    radius_fields(&mut put).secret = Sealed::new(b"another");
    assert_eq!(replica.apply(EditClient(put).into()), Applied::Done);
    assert_habits(&replica, 1, &[("192.0.2.7", NOTHING)]);
    // This login began before the change, so it says something about the earlier equipment.
    let late = LearnClient {
        client: client_id(1),
        capabilities: SIGNS,
        gateway: 0,
        origin: Some(LoginOrigin { revision: added, address: address("192.0.2.7") }),
    }
    .into();
    assert_eq!(replica.apply(late), Applied::Done);
    assert_habits(&replica, 1, &[("192.0.2.7", NOTHING)]);
    learn(&mut replica, 1, "192.0.2.7", SIGNS);
    replica.apply(RemoveClient { client: client_id(1) }.into());
    assert!(replica.state.capabilities_of(client_id(1)).is_empty());
}

#[test]
fn before_feature_level_2_one_address_speaks_for_all() {
    let mut replica = Replica::at_level(1);
    for put in [client(1, "vpn", "192.0.2.0/24"), client(2, "wifi", "198.51.100.1/32")] {
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    let refused = learn(&mut replica, 1, "192.0.2.7", SIGNS);
    assert_eq!(refused, Applied::Refused(Refusal::FeatureDisabled(2)));
    for n in [1, 2] {
        let learn =
            LearnClient { client: client_id(n), capabilities: SIGNS, gateway: 0, origin: None }
                .into();
        assert_eq!(replica.apply(learn), Applied::Done);
    }
    assert_habits(&replica, 1, &[("192.0.2.7", SIGNS), ("192.0.2.8", SIGNS)]);
    let range = "192.0.2.0/24".parse().expect("a range");
    assert_eq!(replica.state.capabilities_of(client_id(1)), [(range, SIGNS)]);
    // Nobody knows which address of the range has shown the capabilities. But a client with one address
    // has no other.
    assert_eq!(replica.apply(EnableFeature { level: 2 }.into()), Applied::Done);
    assert_habits(&replica, 1, &[("192.0.2.7", NOTHING)]);
    assert_habits(&replica, 2, &[("198.51.100.1", SIGNS)]);
}
