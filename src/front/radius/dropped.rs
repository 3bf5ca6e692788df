//! Records a packet without a reply, so that an administrator can find its gateway and its user.

use std::net::IpAddr;

use watchword_auth::{DroppedRequest, Logins, SecretProof};
use watchword_base::rate_limit::{RateLimiter, per_second};
use watchword_base::{clock, text};
use watchword_core::gateway::RadiusGateway;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, Packet};

use super::client::ClientTable;
use super::drop_cause::DropCause;
use super::gateway::claimed_name;
use super::shared_address::proves_secret;

/// How many packets from unknown addresses are tried with every application's secret, each second.
const TRIALS_PER_SECOND: u32 = 10;
/// How many applications with one secret are told apart.
const PROVEN_CLIENTS_MAX: usize = 4;

/// Writes the drops of one node into its traffic log.
pub(super) struct DropRecorder {
    logins: Logins,
    trials: RateLimiter<()>,
}

impl DropRecorder {
    pub(super) fn new(logins: Logins) -> Self {
        let (at_once, pace) = per_second(TRIALS_PER_SECOND);
        Self { logins, trials: RateLimiter::new(at_once, pace) }
    }

    /// Records that `bytes` from `source` were dropped, unless they are accounting or a health check.
    pub(super) fn record(
        &self,
        cause: DropCause,
        source: IpAddr,
        bytes: &[u8],
        clients: &ClientTable,
    ) {
        let packet = Packet::parse(bytes).ok();
        if packet.is_some_and(|it| it.code != Code::AccessRequest) {
            return;
        }
        let address = source.to_canonical();
        let candidates = clients.find(address);
        let is_of_gateway = self.logins.look(|state| {
            let mut gateways =
                candidates.iter().map(|it| RadiusGateway { client: it.client.id, address });
            gateways.any(|gateway| state.gateways().coverage.has(gateway))
        });
        let proof = match packet {
            Some(packet) if cause == DropCause::UnknownClient => self.try_secrets(&packet, clients),
            _ => None,
        };
        let request = DroppedRequest {
            address,
            is_of_gateway,
            cause: cause.name(),
            misconfiguration: cause.misconfiguration(),
            proof,
        };
        let username = packet.and_then(|it| it.first(AttributeType::USER_NAME));
        let traffic = &self.logins.observations.gateways.traffic;
        traffic.note_drop(request, &text::sent(username.unwrap_or_default()));
    }

    /// Finds out whether the sender knows a shared secret, as a gateway with a new address does. It gets no
    /// reply either way.
    fn try_secrets(&self, packet: &Packet<'_>, clients: &ClientTable) -> Option<SecretProof> {
        if !self.trials.admits((), clock::monotonic()) {
            return None;
        }
        let now = clock::now();
        // Over TLS, the secret is a constant that everybody knows.
        let proven = clients.all().into_iter().filter(|client| {
            client.requirements.is_some()
                && client.secrets(now).any(|secret| proves_secret(packet, secret))
        });
        let mut clients: Vec<_> = proven.map(|client| client.id).collect();
        if clients.is_empty() {
            return None;
        }
        clients.sort();
        clients.truncate(PROVEN_CLIENTS_MAX);
        Some(SecretProof { clients, name: claimed_name(packet) })
    }
}
