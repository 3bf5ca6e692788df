//! What one node has lately seen of a client's requests.

use std::net::IpAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use watchword_admin_kit::Caller;
use watchword_auth::{RECENT, RecentError, RequestStage, SecretAge};
use watchword_base::clock;
use watchword_core::client::{Client, ClientKind};
use watchword_core::state::State;

use super::RequestLog;

/// The latest request of one sort, as nodes tell each other.
#[derive(Clone, Serialize, Deserialize)]
pub struct Sighting {
    pub seen: Seen,
    pub from: String,
    /// How long ago it was. The nodes' clocks need not agree for this.
    pub(super) age: Duration,
    /// How long the client had waited by then.
    pub(super) waited: Duration,
}

/// What has happened to the request.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Seen {
    /// It was authentic, and has got so far.
    Stage(RequestStage),
    /// It has proved this secret, while two count.
    Secret(SecretAge),
    UnknownAddress,
    WrongSecret,
    Unsigned,
    UnknownNasIdentifier(String),
    Ambiguous,
    /// An EAP handshake has ended without an answer to a login.
    HandshakeFailed {
        why: String,
        advice: String,
    },
    /// A web application's request never became a login.
    WebRefused {
        /// What is wrong, and what to do.
        detail: String,
        /// Whether it has named this client. Otherwise it has named none that exists.
        is_own: bool,
    },
    /// The application has not accepted a back-channel logout, for this reason.
    LogoutFailed(String),
}

impl RequestLog {
    /// What this node has seen of the client called `name`, with its latest logout that has failed.
    pub fn own_sightings(&self, caller: &Caller, name: &str) -> Vec<Sighting> {
        let mut sightings = own_requests(caller, name);
        let failure = caller.cluster.look(|state| {
            let (id, client) = state.client_by_name(name)?;
            self.logouts.latest_failure(id, client)
        });
        if let Some(failure) = failure
            && failure.age < RECENT
        {
            sightings.push(Sighting {
                seen: Seen::LogoutFailed(failure.reason),
                from: failure.origin,
                age: failure.age,
                waited: Duration::ZERO,
            });
        }
        sightings
    }
}

/// The requests that this node has seen of the client called `name`, and of strangers who may be that client.
pub(super) fn own_requests(caller: &Caller, name: &str) -> Vec<Sighting> {
    let (state, now) = (caller.cluster.state(), clock::monotonic());
    // This node may not know a new client yet. It has then seen nothing of it.
    let Some((id, client)) = state.client_by_name(name) else { return Vec::new() };
    let stages =
        caller.logins.observations.request_log.of(id).into_iter().map(|(stage, note)| Sighting {
            seen: Seen::Stage(stage),
            from: note.from.to_string(),
            age: now.saturating_sub(note.at),
            waited: note.waited,
        });
    let errors = caller.logins.observations.recent_errors.with_ages().into_iter().filter_map(
        |(error, age)| {
            let (seen, from) = concerning(&state, client, error)?;
            Some(Sighting { seen, from: from.to_string(), age, waited: Duration::ZERO })
        },
    );
    let refusals = client.web().into_iter().flat_map(|_| caller.logins.web.refusals.of(id));
    let refusals = refusals.map(|(one, age)| Sighting {
        seen: Seen::WebRefused { detail: one.detail, is_own: one.client.is_some() },
        from: one.from,
        age,
        waited: Duration::ZERO,
    });
    let handshakes =
        caller.logins.observations.failed_handshakes.of(id).into_iter().map(|(one, age)| {
            Sighting {
                seen: Seen::HandshakeFailed { why: one.why, advice: one.advice.to_owned() },
                from: one.from.to_string(),
                age,
                waited: Duration::ZERO,
            }
        });
    let until = client.previous_secret_until().filter(|until| *until > clock::now());
    let secrets =
        until.into_iter().flat_map(|until| caller.logins.observations.secret_uses.of(id, until));
    let secrets = secrets.map(|one| Sighting {
        seen: Seen::Secret(one.secret),
        from: one.from,
        age: now.saturating_sub(one.at),
        waited: Duration::ZERO,
    });
    let seen = stages.chain(errors).chain(refusals).chain(handshakes);
    seen.chain(secrets).collect()
}

/// What `error` says about `client`, if anything.
fn concerning(state: &State, client: &Client, error: RecentError) -> Option<(Seen, IpAddr)> {
    let is_gateway = |from| is_gateway_of(state, client, from);
    let plug_in_has = |from: IpAddr| {
        client.privacyidea().map(|it| it.addresses.iter().any(|range| range.contains(&from)))
    };
    let (seen, from, is_its) = match error {
        // An administrator may have added the address since.
        RecentError::UnknownClient(from) => {
            (Seen::UnknownAddress, from, client.radius().is_some() && !has_gateway_at(state, from))
        }
        RecentError::UnknownLdapClient(from) => {
            let is_ldap = matches!(client.kind, ClientKind::Ldap(_));
            (Seen::UnknownAddress, from, is_ldap && state.ldap_client(from).is_none())
        }
        RecentError::MisplacedPlugIn(from) => {
            (Seen::UnknownAddress, from, plug_in_has(from) == Some(false))
        }
        RecentError::WrongPlugInKey(from) => {
            (Seen::WrongSecret, from, plug_in_has(from) == Some(true))
        }
        RecentError::WrongSecret(from) => (Seen::WrongSecret, from, is_gateway(from)),
        RecentError::Unsigned(from) => (Seen::Unsigned, from, is_gateway(from)),
        RecentError::AmbiguousClient(from) => (Seen::Ambiguous, from, is_gateway(from)),
        RecentError::UnknownNasIdentifier(from, name) => {
            (Seen::UnknownNasIdentifier(name.to_string()), from, is_gateway(from))
        }
        RecentError::Directory(_) | RecentError::ProxyHeader(_) => return None,
    };
    is_its.then_some((seen, from))
}

/// Whether a RADIUS client has this address.
pub fn has_gateway_at(state: &State, address: IpAddr) -> bool {
    state.clients().any(|(_, client)| prefix_len(client, address).is_some())
}

/// Whether requests from `address` can be those of `client`: no other client has a smaller range for
/// itself.
fn is_gateway_of(state: &State, client: &Client, address: IpAddr) -> bool {
    let Some(own) = prefix_len(client, address) else { return false };
    let mut closer = state.clients().filter(|(_, other)| prefix_len(other, address) > Some(own));
    closer.all(|(_, other)| other.radius().is_some_and(|radius| radius.shares_addresses()))
}

/// The length of the prefix of the smallest range in which a RADIUS client has `address`.
fn prefix_len(client: &Client, address: IpAddr) -> Option<u8> {
    let ranges = client.radius()?.addresses.iter().filter(|range| range.contains(&address));
    ranges.map(|range| range.prefix_len()).max()
}
