//! Blocks one gateway of an application.

use super::forget_gateway::gateway_subject;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::gateway::RadiusGateway;
use crate::limits::GATEWAY_BLOCKS_MAX;
use crate::state::State;

/// Has every node drop the requests of a gateway, until an administrator unblocks it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockGateway(pub RadiusGateway);

impl BlockGateway {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for BlockGateway {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self(gateway) = *self;
        let client = state.client(gateway.client).filter(|client| client.kind.reply().is_some());
        client.ok_or(Refusal::ClientUnknown)?;
        let mut blocks = state.gateways.blocks.clone();
        blocks.blocked.insert(gateway, ());
        check_count(blocks.blocked.len(), GATEWAY_BLOCKS_MAX, Countable::BlockedGateways)?;
        state.gateways.blocks = blocks;
        Ok(())
    }
}

impl Audited for BlockGateway {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "gateway.block"
    }

    fn subject(&self, state: &State) -> Subject {
        gateway_subject(state, self.0)
    }
}
