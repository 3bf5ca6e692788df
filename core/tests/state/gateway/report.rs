//! What reports say about a gateway's nodes, name and secret, and how long a block lasts.

use std::collections::BTreeSet;
use std::net::IpAddr;

use proptest::prelude::*;
use watchword_core::client::{ClientPolicy, FirstFactor, PreviousSecret};
use watchword_core::command::{
    AddClient, BlockGateway, EditClient, ForgetGateway, NoteDrillRequests, PutClient, RemoveClient,
    ReportGateways, StartDrill, StopDrill, UnblockGateway,
};
use watchword_core::fingerprint::SecretFingerprint;
use watchword_core::gateway::SecretStatus::{self, Current, Invalid, Previous, Unknown};
use watchword_core::gateway::{DrillRequest, GatewayReport, Handling, ShownSecret, SignInKey};
use watchword_core::sealed::Sealed;
use watchword_core::time::{DAY_MS, Timestamp};

use super::{cluster, done, gateway, restart};
use crate::common::{Replica, client_id, put_client, radius_fields, restored_now};

fn shared_address(number: u8) -> IpAddr {
    IpAddr::from([192, 0, 2, number])
}

fn report(replica: &mut Replica, node: u64, reports: Vec<GatewayReport>, routes: &[IpAddr]) {
    done(replica, ReportGateways { node, reports, routes: routes.into() });
}

fn through(number: u32, via: Option<IpAddr>) -> GatewayReport {
    GatewayReport { via, ..GatewayReport::of(gateway(number)) }
}

fn stranded(replica: &Replica, lost: &[u64]) -> usize {
    replica.state.stranded_gateways(lost, &[], Timestamp(replica.now)).count()
}

fn vpn(range: &str) -> PutClient {
    put_client(1, "vpn", range, ClientPolicy::new(FirstFactor::None))
}

/// Makes the secret with this number the current one, and keeps the one before it for 89 days.
fn rotate(replica: &mut Replica, number: u8) {
    let seal = |n: u8| Sealed::new(&[n]).with_fingerprint(Some(SecretFingerprint([n; 16])));
    let mut put = vpn("10.0.0.0/8");
    let until = Timestamp(replica.now + 89 * DAY_MS);
    radius_fields(&mut put).secret = seal(number);
    radius_fields(&mut put).previous_secret =
        (number > 1).then(|| PreviousSecret { secret: seal(number - 1), until });
    done(replica, EditClient(put));
}

fn showing(number: u32, secret: u8, was_previous: bool) -> GatewayReport {
    let secret = Some(ShownSecret { fingerprint: SecretFingerprint([secret; 16]), was_previous });
    GatewayReport { secret, ..GatewayReport::of(gateway(number)) }
}

fn secret(replica: &Replica, number: u32) -> SecretStatus {
    replica.state.gateway_secret(gateway(number), Timestamp(replica.now)).expect("it has one")
}

#[test]
fn virtual_address_counts_for_the_nodes_that_can_take_it() {
    let mut replica = cluster(|_| {});
    let address = shared_address(10);
    let switches = (0..300).map(|number| through(number, Some(address)));
    report(&mut replica, 1, switches.chain([through(300, None)]).collect(), &[address]);
    assert_eq!(stranded(&replica, &[1]), 301);
    report(&mut replica, 2, Vec::new(), &[address]);
    restart(&mut replica);
    assert_eq!([stranded(&replica, &[1]), stranded(&replica, &[1, 2])], [1, 301]);
    report(&mut replica, 2, Vec::new(), &[]);
    assert_eq!(stranded(&replica, &[1]), 301);
}

#[test]
fn failed_drill_disproves_a_load_balancer_despite_later_requests() {
    let mut replica = cluster(|_| {});
    let via = Some(shared_address(5));
    report(&mut replica, 1, vec![through(1, via)], &[]);
    report(&mut replica, 2, vec![through(2, via)], &[]);
    assert_eq!(stranded(&replica, &[1]), 0);
    let silenced = [1].into();
    let watched = [1, 2, 3].into();
    done(&mut replica, StartDrill { target: "node 1".into(), silenced, watched, for_ms: 600_000 });
    let key = SignInKey { gateway: gateway(1), user: 7 };
    let request = DrillRequest { key, age_ms: 0, handling: Handling::Ignored(10_000) };
    done(&mut replica, NoteDrillRequests { drill: 1, node: 1, requests: vec![request] });
    replica.now += 60_000;
    done(&mut replica, StopDrill { drill: 1 });
    replica.now += DAY_MS;
    report(&mut replica, 1, vec![through(1, via)], &[]);
    assert_eq!(stranded(&replica, &[1]), 1);
}

#[test]
fn secrets_of_ten_thousand_gateways_outlast_restarts_and_silence() {
    let mut replica = cluster(|_| {});
    rotate(&mut replica, 1);
    report(&mut replica, 1, (0..10_000).map(|n| showing(n, 1, false)).collect(), &[]);
    rotate(&mut replica, 2);
    report(&mut replica, 2, (0..60).map(|n| showing(n, 1, true)).collect(), &[]);
    report(&mut replica, 3, (60..9_000).map(|n| showing(n, 2, false)).collect(), &[]);
    // This report was on its way during the rotation.
    report(&mut replica, 1, vec![showing(0, 1, false), showing(60, 1, false)], &[]);
    let counts = |replica: &Replica| {
        [Current, Previous, Unknown, Invalid]
            .map(|status| (0..10_000).filter(|&n| secret(replica, n) == status).count())
    };
    replica.now += 60 * DAY_MS;
    restart(&mut replica);
    assert_eq!(counts(&replica), [8_940, 60, 1_000, 0]);
    let needs =
        |n: &u32| replica.state.may_need_previous_secret(gateway(*n), Timestamp(replica.now));
    assert_eq!((0..10_000).filter(needs).count(), 1_060);
    replica.now += 30 * DAY_MS;
    assert_eq!(counts(&replica), [8_940, 0, 0, 1_060]);
}

#[test]
fn previous_secret_for_accounting_alone_counts() {
    let mut replica = cluster(|_| {});
    rotate(&mut replica, 1);
    rotate(&mut replica, 2);
    let accounting = |report| GatewayReport { is_accounting: true, ..report };
    let both = vec![showing(1, 2, false), accounting(showing(1, 1, true))];
    report(&mut replica, 1, both, &[]);
    assert_eq!(secret(&replica, 1), Previous);
    report(&mut replica, 1, vec![accounting(showing(1, 2, false))], &[]);
    assert_eq!(secret(&replica, 1), Current);
}

#[test]
fn changing_names_and_balancers_cost_one_entry_a_day() {
    let mut replica = cluster(|_| {});
    let named = |name: &str, balancer| GatewayReport {
        name: name.into(),
        ..through(1, Some(shared_address(balancer)))
    };
    report(&mut replica, 1, vec![named("east", 5)], &[]);
    assert!(!replica.state.is_gateway_news(&named("west", 6), 1, Timestamp(replica.now)));
    replica.now += DAY_MS;
    report(&mut replica, 1, vec![named("west", 6)], &[]);
    assert_eq!(replica.state.gateways().coverage.name(gateway(1)), "west");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Each gateway sends once: to a node, directly or through one of two balancers.
    #[test]
    fn gateway_is_stranded_exactly_if_its_address_leads_to_no_other_node(
        requests in prop::collection::vec((1..=3_u64, 0..3_u8), 1..12),
        lost in 1..=3_u64,
    ) {
        let mut replica = cluster(|_| {});
        let mut expected = BTreeSet::new();
        for (number, &(node, balancer)) in (0..).zip(&requests) {
            let via = (balancer > 0).then(|| shared_address(balancer));
            report(&mut replica, node, vec![through(number, via)], &[]);
            let has_other = via.is_some() && requests.iter().any(|it| it.1 == balancer && it.0 != lost);
            if node == lost && !has_other {
                expected.insert(gateway(number));
            }
        }
        let lost = [lost];
        let found = replica.state.stranded_gateways(&lost, &[], Timestamp(replica.now));
        prop_assert_eq!(found.collect::<BTreeSet<_>>(), expected);
    }

    #[test]
    fn only_unblocking_lifts_a_block(steps in prop::collection::vec(0..8_u8, 1..12)) {
        let mut replica = cluster(|_| {});
        let unblocked = replica.state.clone();
        done(&mut replica, BlockGateway(gateway(300)));
        for step in steps {
            match step {
                0 => done(&mut replica, EditClient(vpn("10.0.0.0/24"))),
                1 => done(&mut replica, EditClient(vpn("10.0.0.0/8"))),
                2 => done(&mut replica, ForgetGateway(gateway(300))),
                3 => {
                    done(&mut replica, RemoveClient { client: client_id(1) });
                    prop_assert!(replica.state.blocks_address(gateway(300).address));
                    done(&mut replica, AddClient(vpn("10.0.0.0/8")));
                }
                4 => {
                    replica.now += 500 * DAY_MS;
                    report(&mut replica, 1, vec![through(1, None)], &[]);
                }
                5 => restart(&mut replica),
                6 => replica.state = replica.state.clone().rewound(unblocked.clone()),
                _ => replica.state = restored_now(replica.state.clone(), replica.now),
            }
            let blocked: Vec<_> = replica.state.gateways().blocks.iter().collect();
            prop_assert_eq!(blocked, [gateway(300)]);
        }
        let blocked = replica.state.clone();
        done(&mut replica, UnblockGateway(gateway(300)));
        prop_assert!(!replica.state.gateways().blocks.has(gateway(300)));
        // An intruder may have unblocked it.
        prop_assert!(replica.state.rewound(blocked).gateways().blocks.has(gateway(300)));
    }
}
