//! The gateways that administrators have blocked.
//!
//! A block is no part of the application's record. So no edit, file or revert of that record lifts it, and it
//! outlasts the application, which a revert or a rewind may bring back.

use super::{GatewayIdentity, RadiusGateway};
use crate::id::ClientId;
use crate::login::attempt::Asker;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The blocked gateways.
#[derive(Clone, Default)]
pub struct GatewayBlocks {
    pub(crate) blocked: OrdMap<RadiusGateway, ()>,
}

impl GatewayBlocks {
    /// Whether `gateway` is blocked.
    pub fn has(&self, gateway: RadiusGateway) -> bool {
        self.blocked.contains_key(&gateway)
    }

    /// All of them, including those of deleted applications.
    pub fn iter(&self) -> impl Iterator<Item = RadiusGateway> {
        self.blocked.keys().copied()
    }

    pub(crate) fn retain_clients(&mut self, stays: impl Fn(ClientId) -> bool) {
        self.blocked = self.iter().filter(|it| stays(it.client)).map(|it| (it, ())).collect();
    }
}

impl State {
    /// Whether a sign-in for `asker` has come from a blocked gateway.
    pub fn blocks_sender(&self, asker: Asker, sender: Option<&GatewayIdentity>) -> bool {
        asker.client().zip(sender).is_some_and(|(client, sender)| {
            self.gateways.blocks.has(RadiusGateway { client, address: sender.address })
        })
    }
}
