//! Which methods the applications take from a person, so that the portal can ask for one that fits.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::application::signs_users_in;
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, ApplicationLink, MethodLimit, OwnApplication, PasskeyNeed, RemovalPreview,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::{CONSOLE, Client, PORTAL, SecondFactor, WebClient, WebProtocol};
use watchword_core::command::LoseDevice;
use watchword_core::factor::Factor;
use watchword_core::id::UserId;
use watchword_core::login::access::front::{Front, Input};
use watchword_core::login::access::outlook::Outlook;
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::usable_method::Obstacle;
use watchword_core::login::access::{Denial, Origin, Situation, Waiver};
use watchword_core::login::attempt::Asker;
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

#[compiled_here]
impl Handler<api::PreviewOwnRemoval> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::PreviewOwnRemoval) -> Result<RemovalPreview> {
        let state = caller.state().await?;
        let user = session_holder(caller, &state)?.user;
        let device = parse_id(&op.id)?;
        if state.device(device).is_none_or(|device| device.user != Some(user)) {
            return Err(AdminError::NotFound { what: "method", name: op.id });
        }
        let now = clock::now().max(state.time());
        let without = state.foresee(now, LoseDevice { device }.into())?;
        let mut applications = BTreeSet::new();
        let mut later = BTreeMap::new();
        // A campaign may retire the methods that are left.
        let deadlines = state.campaigns().map(|(_, campaign)| campaign.deadline);
        let times: BTreeSet<_> = deadlines.filter(|time| *time > now).chain([now]).collect();
        let built_in = [PORTAL, CONSOLE].into_iter().filter_map(|id| Some((id, state.client(id)?)));
        for (id, client) in state.clients().chain(built_in) {
            if !signs_users_in(&state, id) || (id == CONSOLE && state.grants(user).is_empty()) {
                continue;
            }
            let reach_in =
                |state, time| reach(Situation::at(state, id, Some(user), Origin::signed(""), time));
            match times.iter().find(|&&time| reach_in(&without, time) < reach_in(&state, time)) {
                Some(&time) if time == now => _ = applications.insert(shown_name(client)),
                Some(&time) => _ = later.insert(shown_name(client), time),
                None => {}
            }
        }
        later.retain(|name, _| !applications.contains(name));
        Ok(RemovalPreview {
            applications: applications.into_iter().collect(),
            later_from: later.values().copied().min().map(rfc3339),
            later: later.into_keys().collect(),
        })
    }
}

/// How well a user can sign in to an application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    Never,
    /// Only with recovery codes or security questions.
    Emergency,
    Everyday,
}

/// What the portal may promise. A lockout, a bypass and a remembered sign-in soon end, so they do not count.
fn reach(situation: Option<Situation>) -> Reach {
    let Some(situation) = situation.filter(|it| !it.is_outsider()) else { return Reach::Never };
    match situation.outlook(&Accounts::new()) {
        Outlook::SecondFactor(_)
        | Outlook::Denied(Denial::Account(_))
        | Outlook::Waived(Waiver::Bypass(_) | Waiver::Remembered) => {
            let of = |method: &Device| {
                if method.is_everyday() { Reach::Everyday } else { Reach::Emergency }
            };
            situation.usable_methods().map(of).max().unwrap_or(Reach::Never)
        }
        Outlook::Waived(_) | Outlook::OldServer => Reach::Everyday,
        Outlook::Denied(_) | Outlook::NoPassword(_) => Reach::Never,
    }
}

/// The web applications that `user` can sign in to from the address `from`, with their launch URLs.
pub(super) fn web_applications(
    state: &State,
    user: UserId,
    from: &str,
    now: Timestamp,
) -> Vec<ApplicationLink> {
    let links = state.clients().filter_map(|(id, client)| {
        let url = launch_url(client.web()?)?;
        let situation = Situation::at(state, id, Some(user), Origin::signed(from), now);
        (reach(situation) == Reach::Everyday)
            .then(|| ApplicationLink { name: shown_name(client), url })
    });
    BTreeSet::from_iter(links).into_iter().collect()
}

/// Only forward auth names the application's own site. A callback may be on any host.
fn launch_url(web: &WebClient) -> Option<String> {
    if !web.launch_url.is_empty() {
        return Some(web.launch_url.to_string());
    }
    let WebProtocol::Proxy(proxy) = &web.protocol else { return None };
    proxy.origins.iter().find(|site| !site.contains('*')).map(|site| format!("{site}/"))
}

/// When a campaign ends `device` at applications. That may be in the past.
pub(super) fn retirement(state: &State, user: &User, device: &Device) -> Option<Timestamp> {
    let deadlines = state.campaigns().map(|(_, campaign)| campaign.deadline);
    // An administrator's test is barred wherever an application is.
    deadlines
        .filter(|at| state.barring_campaign(Asker::AdminTest, user, device, *at).is_some())
        .min()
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
