//! Blocks one gateway of an application, and unblocks it.

use std::net::IpAddr;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api as api;
use watchword_base::compiled_here;
use watchword_core::command::{BlockGateway, UnblockGateway};
use watchword_core::gateway::RadiusGateway;
use watchword_core::id::ClientId;
use watchword_core::state::State;

use crate::Gateways;

#[compiled_here]
impl Handler<api::BlockGateway> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::BlockGateway) -> Result<()> {
        let state = caller.state_for(api::BlockGateway::NEEDS).await?;
        let (client, record) = find_client(&state, &op.application)?;
        if record.kind.reply().is_none() {
            let reason = format!("{} is not a RADIUS application", record.name);
            return Err(AdminError::field("application", reason));
        }
        let Some(gateway) = gateway_at(client, &op.address) else {
            return Err(AdminError::field("address", not_an_address(&state, client, &op.address)));
        };
        // A block that can never match would only look like protection.
        if !state.has_gateway(gateway) {
            let reason = format!("{} is not an IP address of {}", gateway.address, record.name);
            return Err(AdminError::field("address", reason));
        }
        caller.propose(BlockGateway(gateway).into()).await
    }
}

#[compiled_here]
impl Handler<api::UnblockGateway> for Gateways {
    fn repetition(_: &api::UnblockGateway) -> Repetition {
        Repetition::Removal
    }

    async fn handle(&self, caller: &Caller, op: api::UnblockGateway) -> Result<()> {
        let state = caller.state_for(api::UnblockGateway::NEEDS).await?;
        let (client, _) = find_client(&state, &op.application)?;
        let gateway = gateway_at(client, &op.address).filter(|it| state.blocks_address(it.address));
        let gateway =
            gateway.ok_or(AdminError::NotFound { what: "blocked gateway", name: op.address })?;
        // The address may have been blocked at other applications, too.
        let blocks: Vec<_> = state.gateways().blocks.at(gateway.address).collect();
        for block in blocks {
            caller.propose(UnblockGateway(block).into()).await?;
        }
        Ok(())
    }

    async fn recall(&self, _: &Caller, _: api::UnblockGateway) -> Result<()> {
        Ok(())
    }
}

/// The gateway of `client` at `address`. `None`: that is no IP address.
pub(super) fn gateway_at(client: ClientId, address: &str) -> Option<RadiusGateway> {
    let address = address.trim().parse::<IpAddr>().ok()?.to_canonical();
    Some(RadiusGateway { client, address })
}

fn not_an_address(state: &State, client: ClientId, text: &str) -> String {
    let coverage = &state.gateways().coverage;
    let name = text.trim();
    let named = coverage
        .of_client(client)
        .find(|&it| !name.is_empty() && coverage.name(it).eq_ignore_ascii_case(name));
    let seen = named.map(|it| format!(" (this name was seen at {})", it.address));
    format!(
        "{text:?} is not an IP address; a gateway chooses its own name, so only its IP address \
         can be blocked{}; if it was stolen, also replace the shared secret",
        seen.unwrap_or_default()
    )
}
