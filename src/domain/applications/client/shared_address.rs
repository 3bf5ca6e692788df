//! Checks that nodes can tell RADIUS clients apart that share an address.
//!
//! `apply` cannot do this, because it cannot open the secrets. If two changes pass this check at
//! the same moment, the RADIUS front drops the requests that fit both clients.

use ipnet::IpNet;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::Advice;
use watchword_base::clock;
use watchword_core::client::{Client, RadiusClient};
use watchword_core::command::{ClientFields, PutClient};
use watchword_core::id::ClientId;
use watchword_core::sealed::Sealed;
use watchword_core::state::State;
use watchword_keys::Owner;

/// Refuses a client whose requests could also be those of another one.
pub(super) fn check_shared_address(caller: &Caller, state: &State, put: &PutClient) -> Result<()> {
    let ClientFields::Radius(new) = &put.fields else { return Ok(()) };
    let previous = new.previous_secret.iter().map(|previous| &previous.secret);
    let secrets = previous.chain([&new.secret]);
    let has_same_range = |other: &RadiusClient| {
        new.addresses.iter().any(|range| other.addresses.contains(&range.trunc()))
    };
    let others = with_same_secret(caller, state, put.id, secrets, has_same_range);
    // If the client is added a second time, `apply` says that its name is taken.
    for (name, other) in others.into_iter().filter(|(name, _)| **name != *put.name) {
        let (ours, theirs) = (&new.nas_identifiers, &other.nas_identifiers);
        let is_theirs = |name: &str| theirs.iter().any(|one| one.eq_ignore_ascii_case(name));
        if let Some(both) = ours.iter().find(|name| is_theirs(name)) {
            return Err(AdminError::field(
                "secret",
                format!(
                    "application {name} has the same IP address, shared secret and \
                     NAS-Identifier ({both}); use a unique shared secret for each RADIUS \
                     client"
                ),
            ));
        }
        // If neither address is shared, `apply` refuses the client.
        let is_shared = new.shared_address || other.shared_address;
        if is_shared && ours.is_empty() && theirs.is_empty() {
            return Err(AdminError::field(
                "secret",
                format!(
                    "application {name} has the same IP address and shared secret; use a \
                     unique shared secret or NAS-Identifier for each RADIUS client"
                ),
            ));
        }
    }
    Ok(())
}

/// Warns if only the NAS-Identifier tells `client` from another one.
pub(super) fn secret_advice(
    caller: &Caller,
    state: &State,
    id: ClientId,
    client: &Client,
) -> Option<Advice> {
    let radius = client.radius()?;
    let secrets = radius.secrets(clock::now());
    let is_told_by_name = |other: &RadiusClient| {
        let has_names = !radius.nas_identifiers.is_empty() || !other.nas_identifiers.is_empty();
        has_names && (shares_with(radius, other) || shares_with(other, radius))
    };
    let (other, _) = *with_same_secret(caller, state, id, secrets, is_told_by_name).first()?;
    let text = format!(
        "applications {} and {other} have the same shared secret, so either RADIUS client \
         can impersonate the other by changing its NAS-Identifier; use a unique shared \
         secret for each",
        client.name
    );
    Some(text.into())
}

/// The other clients that have one of the `secrets` of client `id`, and for which `is_beside`
/// holds.
fn with_same_secret<'a, 'b>(
    caller: &Caller,
    state: &'a State,
    id: ClientId,
    secrets: impl Iterator<Item = &'b Sealed>,
    is_beside: impl Fn(&RadiusClient) -> bool,
) -> Vec<(&'a str, &'a RadiusClient)> {
    // A secret that does not open matches no request.
    let open = |id, sealed: &Sealed| caller.keys.open(Owner::ClientSecret(id), sealed).ok();
    let own: Vec<_> = secrets.filter_map(|sealed| open(id, sealed)).collect();
    let now = clock::now();
    let others = state.clients().filter(|(other, _)| *other != id);
    let found = others.filter_map(|(other, client)| {
        let radius = client.radius()?;
        let mut theirs = radius.secrets(now).filter_map(|sealed| open(other, sealed));
        (is_beside(radius) && theirs.any(|secret| own.contains(&secret)))
            .then_some((&*client.name, radius))
    });
    found.collect()
}

/// Whether requests from an address of `inner` can go to `outer`, which has the same range or a
/// larger one.
fn shares_with(inner: &RadiusClient, outer: &RadiusClient) -> bool {
    let is_inside = |range: &IpNet| outer.addresses.iter().any(|around| around.contains(range));
    inner.shares_addresses() && inner.addresses.iter().any(is_inside)
}
