//! Which methods the applications take from a person, so that the portal can ask for one that fits.

use watchword_api::{self as api, MethodLimit, OwnApplication, PasskeyNeed};
use watchword_base::clock::rfc3339;
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::client::{CONSOLE, Client, PORTAL, SecondFactor};
use watchword_core::factor::Factor;
use watchword_core::id::{ClientId, UserId};
use watchword_core::state::State;
use watchword_core::sync::SourceKind;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;
use watchword_core::user::self_service::Offer;
use watchword_core::user::strength::{PasskeyGrade, Unfit};

use crate::{Admin, AdminError, Handler};

/// What people can add for applications, and the factors that it may be.
const METHODS: [(Offer, &[Factor]); 6] = [
    (Offer::App, &[Factor::App]),
    (Offer::Passkey, &[Factor::Passkey]),
    (Offer::Text, &[Factor::Text]),
    (Offer::Call, &[Factor::Call]),
    (Offer::Authenticator, &[Factor::Totp]),
    (Offer::Token, &[Factor::Totp, Factor::Hotp]),
];

#[compiled_here]
impl Handler<api::ListOwnApplications> for Admin {
    async fn handle(&self, _: api::ListOwnApplications) -> Result<Vec<OwnApplication>, AdminError> {
        let state = self.state().await?;
        let user = state.user(self.session_holder(&state)?.user).ok_or(Refusal::AccessUnknown)?;
        let now = clock::now().max(state.time());
        let everyday = state.devices_of(user).filter(|(_, device)| device.is_everyday());
        let held: Vec<_> =
            everyday.flat_map(|(id, it)| state.app_token(id).into_iter().chain([it])).collect();
        let mut all = Vec::new();
        for (id, client) in state.clients().filter(|(id, _)| !only_provisions(&state, *id)) {
            let demanded = client.policy.second_factor_for(user);
            let is_own = id == PORTAL || id == CONSOLE;
            if is_own || *demanded == SecondFactor::None || !client.is_open_to(user) {
                continue;
            }
            let is_web = client.web().is_some();
            let askable = held.iter().filter(|device| is_web || device.passkey().is_none());
            let unfit: Vec<_> =
                askable.map(|it| state.unfit(demanded, &client.policy.passkeys, it, now)).collect();
            let is_ready = unfit.contains(&None);
            let waits_until = unfit.into_iter().flatten().filter_map(end_of_wait).min();
            all.push(OwnApplication {
                name: shown_name(client),
                takes: offers_taken(demanded, is_web),
                is_ready,
                waits_until: waits_until.filter(|_| !is_ready).map(rfc3339),
            });
        }
        // Several gateways are often one application.
        all.sort();
        all.dedup();
        Ok(all)
    }
}

/// A SCIM source has a client for its tokens, at which nobody signs in.
fn only_provisions(state: &State, id: ClientId) -> bool {
    state.sources().any(|(_, it)| matches!(it.kind, SourceKind::Scim { client } if client == id))
}

/// The applications of user `id` that take passkeys, but not `device` at `now`.
pub(super) fn limits(
    state: &State,
    id: UserId,
    device: &Device,
    now: Timestamp,
) -> Vec<MethodLimit> {
    let Some(user) = state.user(id).filter(|_| device.passkey().is_some()) else {
        return Vec::new();
    };
    let mut limits = Vec::new();
    for (client_id, client) in state.clients() {
        let is_their_console = client_id == CONSOLE && !state.grants(id).is_empty();
        if !(is_their_console || client.web().is_some()) || !client.is_open_to(user) {
            continue;
        }
        let (demanded, rule) = (client.policy.second_factor_for(user), &client.policy.passkeys);
        let (needs, waits_until) = match state.unfit(demanded, rule, device, now) {
            _ if *demanded == SecondFactor::None => continue,
            None | Some(Unfit::Factor) => continue,
            Some(Unfit::Grade(_) | Unfit::Model) => (passkey_need(rule.needed_grade()), None),
            Some(Unfit::Waiting(until)) => (None, Some(rfc3339(until))),
        };
        limits.push(MethodLimit { application: shown_name(client), needs, waits_until });
    }
    limits
}

/// The names of the methods that people can add for an application.
pub(crate) fn offers_taken(demanded: &SecondFactor, is_web: bool) -> Vec<String> {
    let fits = |factors: &[Factor]| factors.iter().any(|one| takes(demanded, is_web, *one));
    let methods = METHODS.iter().filter(|(_, factors)| fits(factors));
    methods.map(|(offer, _)| offer.name().to_owned()).collect()
}

/// What a user must know to get a passkey of this grade. `None`: any will do.
pub(crate) fn passkey_need(grade: PasskeyGrade) -> Option<PasskeyNeed> {
    match grade {
        PasskeyGrade::Any => None,
        PasskeyGrade::DeviceBound => Some(PasskeyNeed::DeviceBound),
        PasskeyGrade::Attested => Some(PasskeyNeed::Approved),
    }
}

fn end_of_wait(unfit: Unfit) -> Option<Timestamp> {
    match unfit {
        Unfit::Waiting(until) => Some(until),
        Unfit::Factor | Unfit::Grade(_) | Unfit::Model => None,
    }
}

fn shown_name(client: &Client) -> String {
    let application = &client.policy.application;
    let name = if application.is_empty() { &client.name } else { application };
    name.to_string()
}

/// Whether an application can be entered with this factor, whatever its policy lists.
fn takes(demanded: &SecondFactor, is_web: bool, factor: Factor) -> bool {
    match factor {
        // Only the nodes' own pages can ask for one.
        Factor::Passkey => is_web && demanded.allows(factor),
        // An app also shows passcodes.
        Factor::App => demanded.allows(Factor::App) || demanded.allows(Factor::Totp),
        other => demanded.allows(other),
    }
}
