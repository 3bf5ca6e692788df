//! The ways in which the user of a login over the API can answer.

use watchword_base::clock;
use watchword_core::factor::Factor;
use watchword_core::id::UserId;
use watchword_core::login::access::{Origin, Situation, policy};
use watchword_core::login::attempt::Asker;
use watchword_core::user::device::{Contact, Device};

use crate::reply::challenge::{Expected, PendingLogin};
use crate::{ApiSignIns, Error, PasskeyQuestion};

impl ApiSignIns<'_> {
    /// The ways in which `user` can answer, as far as they work at the client.
    pub fn ways(&self, asker: Asker, user: UserId) -> Vec<&'static str> {
        let way = |device: &Device| match device.factor() {
            Factor::Totp | Factor::Hotp => "passcode",
            Factor::App => "app",
            Factor::Text => "text",
            Factor::Call => "call",
            Factor::Recovery => "codes",
            Factor::Questions => "questions",
            Factor::Passkey => "passkey",
        };
        self.decider.look(|state| {
            let Some(client) = asker.client().and_then(|id| state.client(id)) else {
                return Vec::new();
            };
            let Some(record) = state.user(user) else { return Vec::new() };
            let (policy, now) = (client.policy_for(asker), clock::now());
            let situation = Situation {
                state,
                asker,
                client: asker.client(),
                policy: &policy,
                user: Some((user, &**record)),
                origin: Origin::signed(""),
                now,
            };
            let is_step_up = matches!(asker, Asker::StepUp(_));
            let usable = situation.usable_methods();
            let usable = usable.filter(|one| !is_step_up || state.may_step_up(user, one, now));
            let usable = usable.filter(|one| !state.is_fork() || works_alone(one));
            let mut ways: Vec<_> = usable.map(way).collect();
            if !state.is_fork() && policy::is_invited(state, asker, user, now) {
                ways.push("invitation");
            }
            if !state.is_fork() && state.access_pass_at(asker, &policy, user, now).is_some() {
                ways.push("pass");
            }
            ways.sort_unstable();
            ways.dedup();
            ways
        })
    }

    /// The ways in which the user of a login can answer that asks for a second factor.
    pub(super) fn ways_of(&self, asker: Asker, login: Option<&PendingLogin>) -> Vec<&'static str> {
        let login = login.filter(|login| matches!(login.expected, Expected::Factor { .. }));
        login.map(|login| self.ways(asker, login.user)).unwrap_or_default()
    }

    /// What a page needs to ask for a passkey, if that answers the login.
    pub(super) fn passkeys(
        &self,
        asker: Asker,
        login: Option<&PendingLogin>,
    ) -> Result<Option<PasskeyQuestion>, Error> {
        match login.filter(|login| matches!(login.expected, Expected::Factor { .. })) {
            Some(login) => self.factors.passkey_question(asker, login.user, login.challenge.id),
            None => Ok(None),
        }
    }
}

/// Whether a deputy that is alone takes an answer by `device`.
fn works_alone(device: &Device) -> bool {
    match device.factor() {
        Factor::Totp | Factor::App | Factor::Call | Factor::Passkey => true,
        Factor::Text => device.phone().is_some_and(|phone| phone.contact != Contact::Reply),
        Factor::Hotp | Factor::Recovery | Factor::Questions => false,
    }
}
