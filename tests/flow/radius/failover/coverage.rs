//! At which nodes and sites each gateway was seen.

use watchword_api as api;
use watchword_radius::attribute::AttributeType;

use super::{PASSWORD, REPORTING, gateway, gateways, risks, sign_in};
use crate::harness::{Accepted, Outcome as _, Placement, Question, Rejected, flow, flow_of};

#[test]
fn status_drain_and_remove_name_the_gateways_that_know_no_other_node() {
    flow_of(&["Frankfurt", "Frankfurt", "Dublin"].map(Placement::at), async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let wifi = gateway(&at, "wifi").await;
        let vpn = gateway(&at, "vpn").await;
        assert!(sign_in(&wifi, &[1], "jo").await && sign_in(&vpn, &[1], "jo").await);
        assert_eq!(vpn.at(2).ask(&Question::status()).await.code, Accepted);
        at.wait(REPORTING).await;

        let name = format!("gateway wifi ({})", wifi.address());
        assert_eq!(
            risks(&at).await,
            [format!("if Frankfurt fails, {name} may have no RADIUS server")]
        );
        let listed = gateways(&at).await;
        let nodes =
            |it: &api::GatewayView| it.seen.iter().map(|seen| seen.node).collect::<Vec<_>>();
        assert_eq!(listed.gateways.iter().map(nodes).collect::<Vec<_>>(), [vec![2, 3], vec![2]]);
        assert_eq!(at.attempts().await.pop().expect("a record").node, Some(2));

        let drain = async |id, body| at.perform(api::DrainMember { id, body }).await.done();
        let warnings = drain(2, true).await.warnings().concat();
        assert!(warnings.contains(&name) && !warnings.contains("vpn"), "{warnings}");
        // The VPN's other server is out of service already.
        at.wait(REPORTING).await;
        assert!(drain(3, true).await.warnings().concat().contains("vpn"));
        assert!(drain(3, false).await.stranded.is_empty());
        at.wait(REPORTING).await;
        at.node(1).kill().await;
        let removed = at.perform(api::RemoveMember { id: 2 }).await.done();
        assert_eq!(removed.stranded.to_string(), name);
        let warning = format!("since a node was removed, {name} may have no RADIUS server");
        assert_eq!(risks(&at).await[0], warning);
    });
}

#[test]
fn known_gateway_costs_no_entry_and_a_stranger_adds_none() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let vpn = gateway(&at, "vpn").await;
        let stray = Question::named("jo").with(AttributeType::USER_PASSWORD, b"").unsigned();
        assert_eq!(vpn.ask(&stray).await.code, Rejected);
        at.wait(REPORTING).await;
        assert!(gateways(&at).await.gateways.is_empty());

        assert_eq!(vpn.ask(&Question::status()).await.code, Accepted);
        at.wait(2 * REPORTING).await;
        let before = at.entries();
        for _ in 0..3 {
            assert_eq!(vpn.ask(&Question::status()).await.code, Accepted);
            at.wait(REPORTING).await;
        }
        assert_eq!(at.entries(), before);
        assert_eq!(gateways(&at).await.gateways[0].seen[0].age_seconds, REPORTING.as_secs());

        let forget = || api::ForgetGateway {
            application: "vpn".to_owned(),
            address: vpn.address().to_owned(),
        };
        at.perform(forget()).await.done();
        assert!(at.perform(forget()).await.refused().contains("not found"));
    });
}

#[test]
fn devices_behind_one_address_are_marked_as_shared() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let balancer = gateway(&at, "vpn").await;
        for (name, is_shared) in [(b"east", false), (b"west", true)] {
            let question =
                Question::login("jo", PASSWORD).with(AttributeType::NAS_IDENTIFIER, name);
            assert_eq!(balancer.ask(&question).await.code, Accepted);
            at.wait(REPORTING).await;
            assert_eq!(gateways(&at).await.gateways[0].is_shared, is_shared);
        }
    });
}
