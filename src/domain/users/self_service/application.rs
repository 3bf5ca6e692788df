//! Which methods the applications take from a person, so that the portal can ask for one that fits.

use std::collections::BTreeSet;

use watchword_admin_kit::application::signs_users_in;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, ApplicationLink, MethodLimit, OwnApplication, PasskeyNeed};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::{CONSOLE, Client, PORTAL, SecondFactor, WebProtocol};
use watchword_core::factor::Factor;
use watchword_core::id::UserId;
use watchword_core::login::access::front::{Front, Input};
use watchword_core::login::access::usable_method::Obstacle;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::device::Device;
use watchword_core::user::self_service::Offer;
use watchword_core::user::strength::PasskeyGrade;

use super::account::session_holder;
use crate::SelfService;

/// What people can add for applications, with each factor that it gives and how that is shown.
const METHODS: [(Offer, &[(Factor, Input)]); 6] = [
    (Offer::App, &[(Factor::App, Input::Approval), (Factor::Totp, Input::Passcode)]),
    (Offer::Passkey, &[(Factor::Passkey, Input::Passkey)]),
    (Offer::Text, &[(Factor::Text, Input::Answer)]),
    (Offer::Call, &[(Factor::Call, Input::Approval)]),
    (Offer::Authenticator, &[(Factor::Totp, Input::Passcode)]),
    (Offer::Token, &[(Factor::Totp, Input::Passcode), (Factor::Hotp, Input::Passcode)]),
];

#[compiled_here]
impl Handler<api::ListOwnApplications> for SelfService {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListOwnApplications,
    ) -> Result<Vec<OwnApplication>> {
        let state = caller.state().await?;
        let user_id = session_holder(caller, &state)?.user;
        let user = state.user(user_id).ok_or(Refusal::AccessUnknown)?;
        let now = clock::now().max(state.time());
        let mut all = Vec::new();
        for (id, client) in state.clients().filter(|(id, _)| signs_users_in(&state, *id)) {
            let demanded = client.policy.second_factor_for(user);
            let is_own = id == PORTAL || id == CONSOLE;
            if is_own || *demanded == SecondFactor::None || !client.is_open_to(user) {
                continue;
            }
            let situation = Situation::at(&state, id, Some(user_id), Origin::signed(""), now);
            let situation = situation.ok_or(Refusal::ClientUnknown)?;
            let everyday = situation.methods().filter(|method| method.is_everyday());
            let obstacles: Vec<_> = everyday.map(|method| situation.obstacle(method)).collect();
            // Another method would need a new PIN, too.
            let is_ready =
                obstacles.iter().any(|it| matches!(it, None | Some(Obstacle::PinExpired)));
            let waits_until = obstacles.into_iter().flatten().filter_map(Obstacle::end).min();
            all.push(OwnApplication {
                name: shown_name(client),
                takes: offers_taken(demanded, state.front(situation.asker)),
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

/// The web applications that `user` may open, with their sites.
pub(super) fn web_applications(state: &State, user: &User) -> Vec<ApplicationLink> {
    let open = state.clients().filter(|(_, client)| client.is_open_to(user));
    let links = open.filter_map(|(_, client)| {
        let address = match &client.web()?.protocol {
            WebProtocol::Oidc(oidc) => oidc.redirect_uris.iter().find_map(|uri| site_of(uri)),
            WebProtocol::Saml(saml) => saml.consumers.iter().find_map(|it| site_of(&it.url)),
            WebProtocol::Proxy(proxy) => proxy.origins.iter().find_map(|site| site_of(site)),
            WebProtocol::Entra(_) => None,
        };
        Some(ApplicationLink { name: shown_name(client), url: address? })
    });
    BTreeSet::from_iter(links).into_iter().collect()
}

/// The home page of the site that has `address`. `None`: it is a pattern, or that of a program on the user's computer.
fn site_of(address: &str) -> Option<String> {
    let host = address.strip_prefix("https://")?.split(['/', '?', '#']).next()?;
    let is_local = ["localhost", "127.", "[::1]"].iter().any(|local| host.starts_with(local));
    (!is_local && !host.contains('*')).then(|| format!("https://{host}/"))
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
        let is_theirs =
            client_id != PORTAL && (client_id != CONSOLE || !state.grants(id).is_empty());
        if !is_theirs || !client.is_open_to(user) {
            continue;
        }
        let situation = Situation::at(state, client_id, Some(id), Origin::signed(""), now);
        let (needs, waits_until) = match situation.and_then(|it| it.obstacle(device)) {
            Some(Obstacle::OtherPasskey) => {
                (passkey_need(client.policy.passkeys.needed_grade()), None)
            }
            Some(Obstacle::Waiting(until)) => (None, Some(rfc3339(until))),
            _ => continue,
        };
        limits.push(MethodLimit { application: shown_name(client), needs, waits_until });
    }
    limits
}

/// The names of the methods that people can add for an application.
pub(crate) fn offers_taken(demanded: &SecondFactor, front: Front) -> Vec<String> {
    let works = |&(factor, input): &(Factor, Input)| demanded.allows(factor) && front.takes(input);
    let methods = METHODS.iter().filter(|(_, factors)| factors.iter().any(works));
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

fn shown_name(client: &Client) -> String {
    let application = &client.policy.application;
    let name = if application.is_empty() { &client.name } else { application };
    name.to_string()
}
