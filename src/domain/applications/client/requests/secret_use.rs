//! Who uses which secret while two count, and so which of them a further replacement must keep.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{Advice, ClientProtocol, SecretSender};
use watchword_auth::SecretAge;
use watchword_base::clock;
use watchword_core::client::{Client, WebClient, WebProtocol};
use watchword_core::command::ClientFields;
use watchword_core::gateway::{RadiusGateway, SecretStatus};
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::sighting::{Seen, Sighting, own_requests};
use super::{ClusterSightings, sightings};
use crate::gateway::secret::{Lagging, cut_off_by};

/// Which secret of the client `name` stays valid beside the one that `change` brings. Only two can
/// count, so a secret that no gateway has ever used gives way to the one before it.
pub(crate) async fn secret_to_keep(
    caller: &Caller,
    name: &str,
    change: Option<&ClientProtocol>,
) -> Result<SecretAge> {
    if !keeps_old_secret(change) {
        return Ok(SecretAge::Current);
    }
    let state = caller.state().await?;
    let (id, client) = find_client(&state, name)?;
    let Some(until) = client.previous_secret_until().filter(|until| *until > clock::now()) else {
        return Ok(SecretAge::Current);
    };
    let own = own_requests(caller, name);
    let ClusterSightings { sightings, silent_nodes } = sightings(caller, name, &own).await;
    let behind = lagging(&state, id, &sightings).previous;
    // After a restart, no sighting does not mean no request.
    let has_watched =
        !behind.is_empty() || caller.logins.observations.secret_uses.has_begun(id, until);
    let is_unused =
        senders(&sightings, SecretAge::Current).is_empty() && !may_use_current(&state, id);
    if is_unused && has_watched && silent_nodes.is_empty() {
        Ok(SecretAge::Previous)
    } else if behind.is_empty() {
        Ok(SecretAge::Current)
    } else {
        Err(AdminError::Conflict(format!(
            "both secrets of {name} may be in use, and a third would lock out {}, which last used \
             the previous one; enter the current secret there and sign in once, or wait until \
             {}",
            SecretSender::listed(&behind),
            clock::rfc3339(until)
        )))
    }
}

/// Whether the state has a gateway of `client` that may be using the current secret.
fn may_use_current(state: &State, client: ClientId) -> bool {
    let now = clock::now();
    state.gateways().coverage.of_client(client).any(|gateway| {
        match state.gateway_secret(gateway, now) {
            Some(SecretStatus::Current) => true,
            Some(SecretStatus::Previous) => state.has_several_devices(client, gateway.address),
            Some(SecretStatus::Unknown | SecretStatus::Invalid) | None => false,
        }
    })
}

/// The senders that have not switched to the current secret of `client`. The state decides. The `sightings`
/// fill in where it knows nothing: for OpenID Connect, during an upgrade, and for the last few seconds.
pub(super) fn lagging(
    state: &State,
    client: ClientId,
    sightings: &[(NodeId, Sighting)],
) -> Lagging {
    let now = clock::now();
    let mut lagging = Lagging::of(state, client, now);
    let is_undecided = |sender: &SecretSender| {
        let Ok(address) = sender.from.parse() else { return true };
        let gateway = RadiusGateway { client, address };
        !state.blocks_address(gateway.address)
            && state.gateway_secret(gateway, now).is_none_or(|it| it == SecretStatus::Unknown)
    };
    lagging
        .previous
        .extend(senders(sightings, SecretAge::Previous).into_iter().filter(is_undecided));
    let shown = sightings.iter().filter(|(_, one)| matches!(one.seen, Seen::Secret(_)));
    let shown: BTreeSet<_> = shown.map(|(_, one)| &one.from).collect();
    lagging.unconfirmed.retain(|sender| !shown.contains(&sender.from));
    lagging
}

/// Whom an edit of the application `id` has cut off by ending a secret.
pub(crate) fn revocation_warning(before: &State, after: &State, id: ClientId) -> Option<Advice> {
    if after.client(id)?.previous_secret_until().is_some() {
        return None;
    }
    let current = |state: &State| state.client(id)?.radius()?.secret.fingerprint();
    if current(before) != current(after) {
        let cut_off = cut_off_by(before, after, id, clock::now());
        if cut_off.is_empty() {
            return None;
        }
        let text = format!(
            "A revoked secret is still used by {}. They now fail until they have the new secret.",
            SecretSender::listed(&cut_off)
        );
        return Some(text.into());
    }
    let warning = Lagging::of(before, id, clock::now()).warning()?;
    Some(format!("{warning} They now fail until they have the current secret.").into())
}

/// Notes that `change` was made to the client `name`, so that its requests are watched from the start.
pub(crate) fn watch_secrets(caller: &Caller, name: &str, change: Option<&ClientProtocol>) {
    let replacement = caller.cluster.look(|state| {
        let (id, client) = state.client_by_name(name)?;
        Some((id, client.previous_secret_until()?))
    });
    if let Some((id, until)) = replacement.filter(|_| keeps_old_secret(change)) {
        caller.logins.observations.secret_uses.begin(id, until);
    }
}

/// Whether `change` brings a new secret, and keeps an earlier one beside it.
fn keeps_old_secret(change: Option<&ClientProtocol>) -> bool {
    match change {
        Some(ClientProtocol::Radius(change)) => {
            change.secret.is_some() && change.keep_old_secret_seconds > 0
        }
        Some(ClientProtocol::Oidc(change)) => change.keep_old_secret_seconds > 0,
        _ => false,
    }
}

/// Makes the secret that `old` had replaced the previous one in `fields`, too.
pub(crate) fn keep_previous_secret(old: &Client, fields: &mut ClientFields) {
    match (fields, old.web().map(|web| &web.protocol)) {
        (ClientFields::Radius(new), _) => {
            let kept = old.radius().and_then(|old| old.previous_secret.as_ref());
            if let Some((previous, kept)) = new.previous_secret.as_mut().zip(kept) {
                previous.secret = kept.secret.clone();
            }
        }
        (
            ClientFields::Web(WebClient { protocol: WebProtocol::Oidc(new), .. }),
            Some(WebProtocol::Oidc(old)),
        ) => {
            let previous = new.secret.as_mut().and_then(|secret| secret.previous.as_mut());
            if let Some((previous, kept)) = previous.zip(old.secret.and_then(|it| it.previous)) {
                previous.digest = kept.digest;
            }
        }
        _ => {}
    }
}

/// The senders whose latest request, at any node, has proved `secret`.
fn senders(sightings: &[(NodeId, Sighting)], secret: SecretAge) -> Vec<SecretSender> {
    let mut latest = BTreeMap::<&str, &Sighting>::new();
    for (_, one) in sightings.iter().filter(|(_, one)| matches!(one.seen, Seen::Secret(_))) {
        let known = latest.entry(&one.from).or_insert(one);
        if one.age < known.age {
            *known = one;
        }
    }
    let view = |one: &Sighting| SecretSender {
        from: one.from.clone(),
        name: None,
        time: clock::rfc3339(Timestamp(clock::now().0.saturating_sub(clock::in_ms(one.age)))),
    };
    latest.into_values().filter(|one| one.seen == Seen::Secret(secret)).map(view).collect()
}
