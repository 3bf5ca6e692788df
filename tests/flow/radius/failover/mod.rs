//! Which nodes the gateways use, and drills that prove their failover.

mod coverage;
mod drill;

use std::time::Duration;

use watchword_api as api;

use crate::harness::{Accepted, Nas, Outcome as _, Question, Scene, text};

const PASSWORD: &str = "correct horse";
/// How long the gateways wait for one server.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Longer than a node takes to report a new gateway.
const REPORTING: Duration = Duration::from_secs(3);

/// An application that requires only the password, and waits for [`TIMEOUT`].
async fn gateway(at: &Scene, name: &str) -> Nas {
    let added = at.client_with(name, |it| {
        it.second_factor = text("none");
        it.timeout_ms = Some(2_000);
    });
    added.await
}

/// Asks these nodes in turn, each with a new request. Returns whether the user got in.
async fn sign_in(gateway: &Nas, servers: &[usize], user: &str) -> bool {
    for &server in servers {
        let sent = gateway.at(server).send(&Question::login(user, PASSWORD));
        if let Some(answer) = gateway.receive_within(TIMEOUT, &sent).await {
            return answer.code == Accepted;
        }
    }
    false
}

async fn gateways(at: &Scene) -> api::GatewaysView {
    at.perform(api::ListGateways { query: api::GatewayQuery::default() }).await.done()
}

/// What `status` says about gateways.
async fn risks(at: &Scene) -> Vec<String> {
    let status = at.perform(api::ShowStatus {}).await.done();
    status.gateway_risks.iter().map(api::GatewayRisk::warning).collect()
}
