//! Which methods the applications take from a person, so that the portal can ask for one that fits.

use watchword_api::{self as api, OwnApplication};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::{CONSOLE, PORTAL, SecondFactor};
use watchword_core::factor::Factor;
use watchword_core::user::self_service::Offer;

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
        let everyday = state.devices_of(user).filter(|(_, device)| device.is_everyday());
        let held: Vec<_> = everyday.map(|(_, device)| device.factor()).collect();
        let mut all = Vec::new();
        for (id, client) in state.clients() {
            let demanded = client.policy.second_factor_for(user);
            let is_own = id == PORTAL || id == CONSOLE;
            if is_own || *demanded == SecondFactor::None || !client.is_open_to(user) {
                continue;
            }
            let is_web = client.web().is_some();
            let fits = |factors: &[Factor]| factors.iter().any(|one| takes(demanded, is_web, *one));
            let methods = METHODS.iter().filter(|(_, factors)| fits(factors));
            let application = &client.policy.application;
            all.push(OwnApplication {
                name: if application.is_empty() { &client.name } else { application }.to_string(),
                takes: methods.map(|(offer, _)| offer.name().to_owned()).collect(),
                is_ready: fits(&held),
            });
        }
        // Several gateways are often one application.
        all.sort();
        all.dedup();
        Ok(all)
    }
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
