//! Whether a method works at an application, and why not. Whatever lists a user's usable methods asks
//! [`Situation::obstacle`].

use std::sync::Arc;

use super::Situation;
use super::front::Front;
use crate::client::ClientPolicy;
use crate::factor::Factor;
use crate::id::CampaignId;
use crate::login::attempt::Asker;
use crate::provider::Medium;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::Device;
use crate::user::strength::Unfit;

/// Why a method does not work. The later it is in this list, the closer the method is to working.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    /// The policy does not allow this kind of method.
    NotAllowed,
    /// The deadline of this campaign has passed.
    Campaign(CampaignId),
    /// All recovery codes are used.
    UsedUp,
    /// The application has no way to take it.
    NotSupported,
    /// The policy requires another grade or model of passkey.
    OtherPasskey,
    /// The policy takes it from this time on.
    Waiting(Timestamp),
    /// Passkeys need a public URL with a hostname.
    NoPublicUrl,
    /// No provider sends the SMS or makes the call.
    NoProvider,
    /// It can be guessed, and the user's guess budget is used up.
    GuessBudget,
    /// The user must choose a new PIN, and the application cannot ask for one.
    PinExpired,
}

impl Obstacle {
    /// When it ends by itself.
    pub fn end(self) -> Option<Timestamp> {
        if let Self::Waiting(until) = self { Some(until) } else { None }
    }
}

impl<'a> Situation<'a> {
    /// All methods of the user. The token inside an app is one of its own.
    pub fn methods(&self) -> impl Iterator<Item = &'a Device> + use<'a> {
        let Self { state, asker, user, .. } = *self;
        let methods = user.into_iter().flat_map(move |(_, user)| {
            state.devices_for(asker, user).chain(state.app_tokens_for(asker, user))
        });
        methods.map(|(_, method)| Arc::as_ref(method))
    }

    /// The methods of the user that work here.
    pub fn usable_methods(&self) -> impl Iterator<Item = &'a Device> + use<'a> {
        let situation = *self;
        self.methods().filter(move |method| situation.obstacle(method).is_none())
    }

    /// Why the user's `method` does not work here. `None`: it works.
    pub fn obstacle(&self, method: &Device) -> Option<Obstacle> {
        self.obstacle_at(self.state.front(self.asker), method)
    }

    /// The same if the application uses `front`.
    pub(super) fn obstacle_at(&self, front: Front, method: &Device) -> Option<Obstacle> {
        let Self { state, policy, now, .. } = *self;
        let Some((_, user)) = self.user else { return Some(Obstacle::NotAllowed) };
        if let Some(obstacle) = state.policy_obstacle(front, policy, user, method, now) {
            return Some(obstacle);
        }
        if let Some((campaign, _)) = state.barring_campaign(self.asker, user, method, now) {
            return Some(Obstacle::Campaign(campaign));
        }
        let pin = user.pin.as_ref();
        let has_expired_pin = pin.is_some_and(|pin| pin.has_expired(now, state.settings()));
        if method.codes().is_some_and(<[_]>::is_empty) {
            Some(Obstacle::UsedUp)
        } else if let Some(obstacle) = state.setup_obstacle(method.factor()) {
            Some(obstacle)
        } else if self.lacks_budget_for(method) {
            Some(Obstacle::GuessBudget)
        } else if has_expired_pin && !front.prompts() && needs_valid_pin(method) {
            Some(Obstacle::PinExpired)
        } else {
            None
        }
    }

    /// Whether `method` has stopped working with the user's guess budget. One that is being tried needs none.
    pub(super) fn lacks_budget_for(&self, method: &Device) -> bool {
        method.needs_guess_budget()
            && !matches!(self.asker, Asker::Trial(_))
            && self.user.is_some_and(|(id, _)| self.state.is_budget_spent(id))
    }
}

impl State {
    /// Why an application with this `front` and `policy` does not take the `method` of `user`.
    pub fn policy_obstacle(
        &self,
        front: Front,
        policy: &ClientPolicy,
        user: &User,
        method: &Device,
        now: Timestamp,
    ) -> Option<Obstacle> {
        let needs_number = method.factor() == Factor::App && policy.number_matching;
        // Other fronts without prompts send a push notification without a number.
        let is_supported = front.takes(method.input()) && !(needs_number && front == Front::Soap);
        match self.unfit(policy.second_factor_for(user), &policy.passkeys, method, now) {
            Some(Unfit::Factor) => Some(Obstacle::NotAllowed),
            _ if !is_supported => Some(Obstacle::NotSupported),
            Some(Unfit::Grade(_) | Unfit::Model) => Some(Obstacle::OtherPasskey),
            Some(Unfit::Waiting(until)) => Some(Obstacle::Waiting(until)),
            None => None,
        }
    }

    /// What the cluster lacks for any method of this kind.
    pub fn setup_obstacle(&self, factor: Factor) -> Option<Obstacle> {
        match factor {
            Factor::Passkey if self.passkey_domain().is_none() => Some(Obstacle::NoPublicUrl),
            Factor::Text if self.carriers(Medium::Text).is_empty() => Some(Obstacle::NoProvider),
            Factor::Call if self.carriers(Medium::Call).is_empty() => Some(Obstacle::NoProvider),
            _ => None,
        }
    }
}

fn needs_valid_pin(method: &Device) -> bool {
    match method.factor() {
        Factor::Totp | Factor::Hotp | Factor::App | Factor::Text => true,
        // A call asks for the new PIN itself. The others work without a PIN.
        Factor::Call | Factor::Recovery | Factor::Questions | Factor::Passkey => false,
    }
}
