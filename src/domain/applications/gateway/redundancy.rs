//! Shows at which nodes each gateway was seen, and which gateways depend on one node or site.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use watchword_admin_kit::caller::peer::{NodeTask, STATUS_TIMEOUT};
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::gateway::{application_name, named, stranded_without};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, FaultDomain, GatewayQuery, GatewayRisk, GatewayView, GatewaysView, SightingView,
    StrandedGateways,
};
use watchword_auth::Logins;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::ForgetGateway;
use watchword_core::gateway::{RadiusGateway, Routes};
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::block::gateway_at;
use super::drill::latest_result;
use super::fault_alert::fault_of;
use super::secret::{name_of, secret_of};
use crate::Gateways;

/// A gateway's latest request at one node, as that node tells another.
#[derive(Serialize, Deserialize)]
pub struct LatestRequest {
    client: ClientId,
    address: IpAddr,
    time: Timestamp,
}

#[compiled_here]
impl Handler<api::ListGateways> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::ListGateways) -> Result<GatewaysView> {
        let state = caller.state_for(api::ListGateways::NEEDS).await?;
        let application = op.query.application.as_deref();
        let only =
            application.map(|name| find_client(&state, name).map(|(id, _)| id)).transpose()?;
        // The log is exact to a day. The nodes know better, as long as they run.
        let asked = state
            .nodes()
            .full()
            .map(async |(node, _)| (node, latest_requests_at(caller, node).await));
        let mut latest = BTreeMap::new();
        for (node, requests) in join_all(asked).await {
            for LatestRequest { client, address, time } in requests.into_iter().flatten() {
                latest.insert((RadiusGateway { client, address }, node), time);
            }
        }
        let now = clock::now().max(state.time());
        let routes = state.gateway_routes();
        let chosen = listed(&state, now).into_iter().filter(|&gateway| {
            only.is_none_or(|id| id == gateway.client) && matches(&state, gateway, &op.query, now)
        });
        let mut gateways: Vec<_> =
            chosen.map(|gateway| view(&state, &routes, gateway, &latest, now)).collect();
        gateways.sort_by(|one, other| one.application.cmp(&other.application));
        Ok(GatewaysView {
            domains: fault_domains(&state),
            gateways,
            risks: risks(&state, only),
            is_full: state.gateways().coverage.is_full(),
        })
    }
}

#[compiled_here]
impl Handler<api::ForgetGateway> for Gateways {
    fn repetition(_: &api::ForgetGateway) -> Repetition {
        Repetition::Removal
    }

    async fn handle(&self, caller: &Caller, op: api::ForgetGateway) -> Result<()> {
        let state = caller.state_for(api::ForgetGateway::NEEDS).await?;
        let (client, _) = find_client(&state, &op.application)?;
        let known = gateway_at(client, &op.address).filter(|&it| state.gateways().coverage.has(it));
        let gateway = known.ok_or(AdminError::NotFound { what: "gateway", name: op.address })?;
        caller.propose(ForgetGateway(gateway).into()).await
    }

    async fn recall(&self, _: &Caller, _: api::ForgetGateway) -> Result<()> {
        Ok(())
    }
}

#[compiled_here]
impl Handler<api::ShowStrandedGateways> for Gateways {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ShowStrandedGateways,
    ) -> Result<StrandedGateways> {
        let state = caller.state_for(api::ShowStrandedGateways::NEEDS).await?;
        state
            .nodes()
            .get(op.id)
            .ok_or(AdminError::NotFound { what: "node", name: op.id.to_string() })?;
        Ok(stranded_without(&caller.cluster, op.id))
    }
}

/// What this node has seen since its start.
pub fn latest_requests(logins: &Logins) -> Vec<LatestRequest> {
    let all = logins.observations.gateways.requests.all().into_iter();
    all.map(|(RadiusGateway { client, address }, time)| LatestRequest { client, address, time })
        .collect()
}

/// The fault domains that are the only one for some gateways, of `only` this application or of all. A single node
/// has no alternative, and so no such risk.
pub fn risks(state: &State, only: Option<ClientId>) -> Vec<GatewayRisk> {
    let now = clock::now().max(state.time());
    let is_chosen = |gateway: &RadiusGateway| only.is_none_or(|id| id == gateway.client);
    let orphaned = named(state, state.orphaned_gateways(now).filter(is_chosen));
    let mut risks = vec![GatewayRisk { domain: None, stranded: orphaned }];
    let domains = fault_domains(state);
    if domains.len() > 1 {
        for FaultDomain { name, nodes } in domains {
            let stranded = state.stranded_gateways(&nodes, &[], now).filter(is_chosen);
            risks.push(GatewayRisk { domain: Some(name), stranded: named(state, stranded) });
        }
    }
    risks.retain(|risk| !risk.stranded.is_empty());
    risks
}

/// What a sentence calls the node.
pub fn node_label(state: &State, id: NodeId) -> String {
    let name = state.nodes().get(id).and_then(|node| node.name.as_deref());
    name.map_or_else(|| format!("node {id}"), str::to_owned)
}

fn fault_domains(state: &State) -> Vec<FaultDomain> {
    let sites: BTreeSet<_> = state.nodes().full().map(|(_, node)| &node.site).collect();
    let mut domains = Vec::<FaultDomain>::new();
    let mut by_site = BTreeMap::new();
    for (id, node) in state.nodes().full() {
        match node.site.as_deref().filter(|_| sites.len() > 1) {
            Some(site) => by_site.entry(site).or_insert_with(Vec::new).push(id),
            None => domains.push(FaultDomain { name: node_label(state, id), nodes: vec![id] }),
        }
    }
    domains.extend(
        by_site.into_iter().map(|(site, nodes)| FaultDomain { name: site.to_owned(), nodes }),
    );
    domains.sort_by(|one, other| one.nodes.cmp(&other.nodes));
    domains
}

/// The active gateways, and the quiet ones that an administrator must not overlook.
fn listed(state: &State, now: Timestamp) -> BTreeSet<RadiusGateway> {
    let gateways = state.gateways();
    let lagging = gateways.coverage.all().filter(|&it| state.may_need_previous_secret(it, now));
    state.active_gateways(now).chain(lagging).chain(state.blocked_gateways()).collect()
}

fn matches(state: &State, gateway: RadiusGateway, query: &GatewayQuery, now: Timestamp) -> bool {
    let is_found = |text: &str| {
        let name = state.gateways().coverage.name(gateway).to_lowercase();
        name.contains(&text.trim().to_lowercase())
            || gateway_at(gateway.client, text) == Some(gateway)
    };
    query.search.as_deref().is_none_or(is_found)
        && query.secret.is_none_or(|secret| secret_of(state, gateway, now) == Some(secret))
}

fn view(
    state: &State,
    routes: &Routes<'_>,
    gateway: RadiusGateway,
    latest: &BTreeMap<(RadiusGateway, NodeId), Timestamp>,
    now: Timestamp,
) -> GatewayView {
    let seen = state.sightings_of(gateway).map(|sighting| {
        let time = latest.get(&(gateway, sighting.node)).copied().unwrap_or(sighting.time);
        SightingView {
            node: sighting.node,
            time: rfc3339(time),
            age_seconds: now.ms_since(time) / 1000,
        }
    });
    let mut seen: Vec<_> = seen.collect();
    seen.sort_by_key(|sighting| sighting.node);
    let via: BTreeSet<_> = routes.via(gateway).collect();
    let reaches = routes.nodes_of(gateway).into_iter();
    GatewayView {
        application: application_name(state, gateway.client),
        address: gateway.address.to_string(),
        name: name_of(state, gateway),
        secret: secret_of(state, gateway, now),
        is_blocked: state.blocks_address(gateway.address),
        fault: fault_of(state, gateway),
        via: via.iter().map(IpAddr::to_string).collect(),
        reaches: reaches.filter(|&node| !state.nodes().is_removed(node)).collect(),
        is_shared: state.has_several_devices(gateway.client, gateway.address),
        seen,
        last_drill: latest_result(state, gateway),
    }
}

/// When gateways have last sent requests to `node`. `None`: it does not say.
pub(crate) async fn latest_requests_at(
    caller: &Caller,
    node: NodeId,
) -> Option<Vec<LatestRequest>> {
    if node == caller.node() {
        return Some(latest_requests(&caller.logins));
    }
    caller.query_if_up(node, NodeTask::Gateways, STATUS_TIMEOUT).await
}
