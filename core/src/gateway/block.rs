//! The gateways that administrators have blocked.
//!
//! A block is no part of the application's record. So no edit, file or revert of that record lifts it, and it
//! outlasts the application. It counts at every RADIUS application, also at one that is added later,
//! because the device at the address would otherwise get in wherever another one takes that address over.

use core::net::{IpAddr, Ipv6Addr};
use std::collections::BTreeSet;
use std::iter::successors;
use std::ops::Bound::{Excluded, Unbounded};

use super::{GatewayIdentity, RadiusGateway};
use crate::id::ClientId;
use crate::login::attempt::Asker;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// Sorts after every other address.
const LAST_ADDRESS: IpAddr = IpAddr::V6(Ipv6Addr::from_bits(u128::MAX));

/// The blocked gateways.
#[derive(Clone, Default)]
pub struct GatewayBlocks {
    pub(crate) blocked: OrdMap<RadiusGateway, ()>,
}

impl GatewayBlocks {
    /// Whether `gateway` was blocked at its own application.
    pub fn has(&self, gateway: RadiusGateway) -> bool {
        self.blocked.contains_key(&gateway)
    }

    /// All of them, including those of deleted applications.
    pub fn iter(&self) -> impl Iterator<Item = RadiusGateway> {
        self.blocked.keys().copied()
    }

    /// The blocks of `address`. This takes one step for each application that has any block.
    pub fn at(&self, address: IpAddr) -> impl Iterator<Item = RadiusGateway> {
        let first = self.blocked.get_min().map(|(it, ())| it.client);
        let clients = successors(first, |client| self.client_after(*client));
        clients.map(move |client| RadiusGateway { client, address }).filter(|it| self.has(*it))
    }

    fn client_after(&self, client: ClientId) -> Option<ClientId> {
        let last = RadiusGateway { client, address: LAST_ADDRESS };
        self.blocked.range((Excluded(last), Unbounded)).next().map(|(it, ())| it.client)
    }
}

impl State {
    /// Whether RADIUS requests from `address` are dropped.
    pub fn blocks_address(&self, address: IpAddr) -> bool {
        self.gateways.blocks.at(address).next().is_some()
    }

    /// The blocked gateways. Those of a deleted application belong to the ones that have their addresses now.
    pub fn blocked_gateways(&self) -> BTreeSet<RadiusGateway> {
        let mut gateways = BTreeSet::new();
        for block in self.gateways.blocks.iter() {
            if self.client(block.client).is_some() {
                gateways.insert(block);
                continue;
            }
            let candidates = self.clients().map(|(client, _)| RadiusGateway { client, ..block });
            gateways.extend(candidates.filter(|it| self.has_gateway(*it)));
        }
        gateways
    }

    /// Whether a sign-in for `asker` has come from a blocked gateway. Only RADIUS has gateways.
    pub fn blocks_sender(&self, asker: Asker, sender: Option<&GatewayIdentity>) -> bool {
        if !sender.is_some_and(|sender| self.blocks_address(sender.address)) {
            return false;
        }
        let client = asker.client().and_then(|id| self.client(id));
        client.is_some_and(|client| client.kind.reply().is_some())
    }
}
