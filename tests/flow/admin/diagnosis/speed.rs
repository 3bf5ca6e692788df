//! A diagnosis with 10,000 gateways.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Instant;

use watchword_api as api;
use watchword_auth::{DroppedRequest, Misconfiguration, TrafficEvent};
use watchword_core::command::ReportGateways;
use watchword_core::gateway::{GatewayReport, RadiusGateway};

use super::{codes, diagnose, staff};
use crate::harness::{Outcome as _, SECRET, Scene, flow_of_three, minutes};

const GATEWAYS: u32 = 10_000;
const FAILING: usize = 500;
const MINUTES: usize = 14;

/// Puts them on record, as their first requests would.
async fn switches(at: &Scene) -> Vec<RadiusGateway> {
    let network = vec!["10.64.0.0/16".to_owned()];
    let body = api::ClientSpec::radius("switches".to_owned(), network, SECRET.to_owned());
    at.perform(api::AddApplication { body }).await.done();
    let client = at.look(|state| state.client_by_name("switches").expect("the application").0);
    let address = |number: u32| IpAddr::from(Ipv4Addr::from_bits(0x0a40_0001 + number));
    let all: Vec<_> =
        (0..GATEWAYS).map(|it| RadiusGateway { client, address: address(it) }).collect();
    for chunk in all.chunks(250) {
        let reports = chunk.iter().map(|gateway| GatewayReport::of(*gateway)).collect();
        at.propose(ReportGateways { node: at.node_id(), reports, routes: Arc::default() }).await;
    }
    all
}

/// Each gateway signs somebody in at each node.
async fn minute_of_traffic(at: &Scene, gateways: &[RadiusGateway]) {
    for node in at.nodes() {
        let gateways = gateways.to_vec();
        node.run(async move |node| {
            let traffic = &node.logins.observations.gateways.traffic;
            for gateway in gateways {
                traffic.note(gateway, TrafficEvent::Heard);
                traffic.note(gateway, TrafficEvent::Allowed);
            }
        })
        .await;
    }
    at.pass(minutes(1)).await;
}

async fn drop_requests(at: &Scene, gateways: &[RadiusGateway]) {
    let gateways = gateways.to_vec();
    at.run(async move |node| {
        for gateway in gateways {
            let request = DroppedRequest {
                address: gateway.address,
                is_of_gateway: true,
                cause: "bad_message_authenticator",
                misconfiguration: Some(Misconfiguration::WrongSecret),
                proof: None,
            };
            for name in ["user0", "user1", "user2"] {
                node.logins.observations.gateways.traffic.note_drop(request.clone(), name);
            }
        }
    })
    .await;
}

/// This thread's clock is simulated.
fn real_time() -> Instant {
    std::thread::spawn(Instant::now).join().expect("the time")
}

async fn timed_diagnosis(at: &Scene, load: &str) -> api::DiagnosisView {
    let began = real_time();
    let view = diagnose(at).await;
    println!("{GATEWAYS} gateways, each used {load}: {:?}", real_time() - began);
    view
}

/// One thread does the work of all three nodes here, so a real cluster is faster.
#[test]
#[ignore = "slow"]
fn ten_thousand_gateways() {
    flow_of_three(async |at| {
        staff(&at, 3).await;
        let all = switches(&at).await;
        minute_of_traffic(&at, &all).await;
        assert_eq!(timed_diagnosis(&at, "once at each node").await.causes.len(), 0);

        for _ in 1..MINUTES {
            minute_of_traffic(&at, &all).await;
        }
        drop_requests(&at, &all[..FAILING]).await;
        let view = timed_diagnosis(&at, "every minute at each node").await;
        assert!(view.silent_nodes.is_empty(), "{:?}", view.silent_nodes);
        assert_eq!(codes(&view), ["gateway_wrong_secret"]);
        assert_eq!(view.total.expect("a total").unanswered, 3 * FAILING as u64);
        let others = view.other_gateways.expect("more than are listed");
        assert_eq!(view.gateways.len() as u64 + others.count, u64::from(GATEWAYS));
        assert_eq!(view.gateways.len() as u64 + others.failing, FAILING as u64);
    });
}
