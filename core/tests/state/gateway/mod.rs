//! Gateways: their coverage, their trials in a drill, and the sessions at them.

mod accounting_order;
mod coverage;
mod drill;
mod report;
mod session;

use std::net::{IpAddr, Ipv4Addr};

use watchword_core::client::{ClientPolicy, FirstFactor};
use watchword_core::command::AddClient;
use watchword_core::gateway::RadiusGateway;
use watchword_core::{Applied, Command, State};

use crate::common::{Replica, admit, client_id, create_token, found, put_client};

/// The gateway with this number, in the range of the application `vpn`.
fn gateway(number: u32) -> RadiusGateway {
    RadiusGateway {
        client: client_id(1),
        address: IpAddr::V4(Ipv4Addr::from(0x0a00_0000 + number)),
    }
}

/// Three nodes, alice, and the application `vpn` with this policy.
fn cluster(change: impl FnOnce(&mut ClientPolicy)) -> Replica {
    let mut replica = Replica::with_alice();
    done(&mut replica, found());
    done(&mut replica, create_token(1, 2));
    for node in [2, 3] {
        assert!(matches!(
            replica.apply(admit(1, node, &format!("node{node}:7443"))),
            Applied::Admitted(_)
        ));
    }
    let mut policy = ClientPolicy::new(FirstFactor::None);
    change(&mut policy);
    done(&mut replica, AddClient(put_client(1, "vpn", "10.0.0.0/8", policy)));
    replica
}

#[track_caller]
fn done(replica: &mut Replica, command: impl Into<Command>) {
    assert_eq!(replica.apply(command.into()), Applied::Done);
}

/// Goes on from a snapshot, which must have everything.
fn restart(replica: &mut Replica) {
    let digest = replica.state.digest().expect("a digest");
    replica.state = State::decode(&replica.state.encode().expect("bytes")).expect("a state");
    assert_eq!(replica.state.digest().expect("a digest"), digest);
}
