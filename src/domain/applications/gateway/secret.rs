//! Which gateways the end of an application's previous secret cuts off. Any node can tell.

use watchword_api::{AlertCode, AlertView, GatewaySecret, SecretSender};
use watchword_base::clock::rfc3339;
use watchword_core::gateway::{RadiusGateway, SecretStatus};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

/// How long before a previous secret expires the alert begins: half of the default overlap, so that a
/// rotation that is finished within a working day raises none.
const NOTICE_MS: u64 = DAY_MS / 2;

/// The senders of one application that have not switched to its current secret.
#[derive(Default)]
pub(crate) struct Lagging {
    /// They have used the previous secret since the rotation.
    pub(crate) previous: Vec<SecretSender>,
    /// They have sent nothing since.
    pub(crate) unconfirmed: Vec<SecretSender>,
}

impl Lagging {
    /// The gateways of `client`, however long they have been quiet. Empty unless it has a valid previous secret.
    pub(crate) fn of(state: &State, client: ClientId, now: Timestamp) -> Self {
        let mut lagging = Self::default();
        let gateways = state.gateways().coverage.of_client(client);
        for gateway in gateways.filter(|&it| state.may_need_previous_secret(it, now)) {
            if state.gateway_secret(gateway, now) == Some(SecretStatus::Previous) {
                lagging.previous.push(sender(state, gateway));
            } else {
                lagging.unconfirmed.push(sender(state, gateway));
            }
        }
        lagging
    }

    /// Sentences that name them. `None`: there are none.
    pub(crate) fn warning(&self) -> Option<String> {
        SecretSender::warning(&self.previous, &self.unconfirmed)
    }
}

/// The gateways of `client` that were served `before` its secret was replaced without an overlap, and are not `after`.
pub(crate) fn cut_off_by(
    before: &State,
    after: &State,
    client: ClientId,
    now: Timestamp,
) -> Vec<SecretSender> {
    let is_cut_off = |&gateway: &RadiusGateway| {
        !before.blocks_address(gateway.address)
            && before.gateway_secret(gateway, now) != Some(SecretStatus::Invalid)
            && after.gateway_secret(gateway, now) != Some(SecretStatus::Current)
    };
    let gateways = before.gateways().coverage.of_client(client);
    gateways.filter(is_cut_off).map(|gateway| sender(before, gateway)).collect()
}

/// One alert for each application whose previous secret expires soon, while gateways may need it.
pub fn alerts(state: &State, now: Timestamp) -> impl Iterator<Item = AlertView> {
    state.clients().filter_map(move |(id, client)| {
        let until = client.previous_secret_until()?;
        if until <= now || until.ms_since(now) > NOTICE_MS {
            return None;
        }
        let warning = Lagging::of(state, id, now).warning()?;
        let text = format!(
            "The previous shared secret of application \"{}\" expires at {}. {warning} Enter the \
             new secret there, or keep the previous one for longer.",
            client.name,
            rfc3339(until)
        );
        Some(AlertCode::PreviousSecretExpiring.about(format!("secret {}", client.name), text))
    })
}

/// What `gateway` calls itself.
pub(super) fn name_of(state: &State, gateway: RadiusGateway) -> Option<String> {
    let name = state.gateways().coverage.name(gateway);
    (!name.is_empty()).then(|| name.to_owned())
}

/// The secret of `gateway`, in the API's words.
pub(super) fn secret_of(
    state: &State,
    gateway: RadiusGateway,
    now: Timestamp,
) -> Option<GatewaySecret> {
    Some(match state.gateway_secret(gateway, now)? {
        SecretStatus::Current => GatewaySecret::Current,
        SecretStatus::Previous => GatewaySecret::Previous,
        SecretStatus::Unknown => GatewaySecret::Unknown,
        SecretStatus::Invalid => GatewaySecret::Invalid,
    })
}

fn sender(state: &State, gateway: RadiusGateway) -> SecretSender {
    SecretSender {
        from: gateway.address.to_string(),
        name: name_of(state, gateway),
        time: rfc3339(state.gateways().coverage.last_seen(gateway).unwrap_or_default()),
    }
}
