//! What a change of policies or groups would do to somebody who has logged in before.
//!
//! It compares two [outlooks](Situation::outlook) for the same user, client and address: one in the state as it is,
//! and one in the state after the change. Both have today's groups and devices. Neither has what passes by
//! itself: locks, bypasses, temporary access passes, and remembered logins and browsers.

use crate::client::{Client, ClientKind, ClientPolicy, FirstFactor, Requirement};
use crate::factor::Factor;
use crate::id::{ClientId, UserId};
use crate::login::access::front::Front;
use crate::login::access::outlook::{Choices, Doubt, Outlook};
use crate::login::access::password_source::Accounts;
use crate::login::access::{Origin, Situation};
use crate::login::attempt::Asker;
use crate::login::lockout::admission::Entrance;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// What counts of an earlier login.
#[derive(Clone, Copy, Debug)]
pub struct PastLogin<'a> {
    /// The client.
    pub client: ClientId,
    /// The user. `None`: nobody had the name.
    pub user: Option<UserId>,
    /// The user's address.
    pub address: &'a str,
    /// The second factor that the user showed, if that is known.
    pub factor: Option<Factor>,
    /// Whether its RADIUS gateway signs its requests. `None`: as any gateway of the client does.
    pub gateway_signs: Option<bool>,
}

/// How a change affects a login. The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The user could get in, and no longer can.
    LosesAccess,
    /// The user could get in, and nobody can tell whether that continues.
    MayLoseAccess(Doubt),
    /// The user still gets in, but with another device than before, or no longer without one.
    NeedsOtherMethod,
    /// The user could not get in, and now can.
    GainsAccess,
    /// The user had to show a second factor, and no longer has to.
    SkipsSecondFactor,
}

/// A login that a change affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Impact {
    /// How.
    pub effect: Effect,
    /// How the login goes now.
    pub before: Outlook,
    /// How it would go after the change.
    pub after: Outlook,
    /// Why the user loses access although `after` is open.
    pub mismatch: Option<PasswordMismatch>,
}

/// Why a sign-in would fail although its outlook is open: the application keeps sending what it sends today.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PasswordMismatch {
    /// It sends the password, and primary authentication is turned off.
    Unexpected,
    /// It sends none, and primary authentication is turned on.
    Missing,
}

impl PastLogin<'_> {
    /// What the change from `before` to `after` does to this login if it is repeated at `now`. `None`: nothing, or
    /// its user or its client is gone.
    pub fn impact(
        &self,
        before: &State,
        after: &State,
        accounts: &Accounts,
        now: Timestamp,
    ) -> Option<Impact> {
        let (outlook, doubt) = self.outlook(after, accounts, now)?;
        let mismatch = self.mismatch(before, after, &outlook);
        let (before, old_doubt) = self.outlook(before, accounts, now)?;
        let after = outlook;
        let mismatch = mismatch.filter(|_| before.is_open() && after.is_open());
        let new_doubt = doubt.filter(|doubt| old_doubt != Some(*doubt));
        let effect = match (&before, &after) {
            _ if mismatch.is_some() => Effect::LosesAccess,
            _ if !after.is_open() => before.is_open().then_some(Effect::LosesAccess)?,
            _ if !before.is_open() && matches!(doubt, Some(Doubt::Directory(_))) => return None,
            _ if !before.is_open() => Effect::GainsAccess,
            _ if new_doubt.is_some() => Effect::MayLoseAccess(new_doubt?),
            (Outlook::SecondFactor(old), Outlook::SecondFactor(new)) => {
                (!self.keeps_method(old, new)).then_some(Effect::NeedsOtherMethod)?
            }
            (Outlook::Waived(_), Outlook::SecondFactor(_) | Outlook::OldServer)
            | (Outlook::OldServer, Outlook::SecondFactor(_)) => Effect::NeedsOtherMethod,
            (Outlook::SecondFactor(_) | Outlook::OldServer, Outlook::Waived(_)) => {
                Effect::SkipsSecondFactor
            }
            _ => return None,
        };
        Some(Impact { effect, before, after, mismatch })
    }

    /// Whether the application still sends what its policy expects. `outlook` is that `after` the change.
    fn mismatch(
        &self,
        before: &State,
        after: &State,
        outlook: &Outlook,
    ) -> Option<PasswordMismatch> {
        let client = after.client(self.client)?;
        let sends_password = before.client(self.client)?.policy.first_factor != FirstFactor::None;
        let expects_password = client.policy.first_factor != FirstFactor::None;
        if sends_password == expects_password {
            return None;
        }
        // The API has a field for the password, and refuses a call in which that is unexpected or missing.
        let is_api = client.kind == ClientKind::Sdk;
        if expects_password {
            return is_api.then_some(PasswordMismatch::Missing);
        }
        // Elsewhere, the password counts as a wrong passcode.
        let is_typed = after.front(Asker::Client(self.client)) != Front::NoText;
        let is_taken_for_passcode = is_typed && self.needs_passcode(client, outlook);
        (is_api || is_taken_for_passcode).then_some(PasswordMismatch::Unexpected)
    }

    /// Whether it needs a second factor with this outlook if `client` has no primary authentication. Then only
    /// a signed request proves the name on which a waiver rests.
    fn needs_passcode(&self, client: &Client, outlook: &Outlook) -> bool {
        match (outlook, &client.kind) {
            (Outlook::SecondFactor(_), _) => true,
            (Outlook::Waived(_), ClientKind::Radius(radius)) => {
                radius.require_message_authenticator != Requirement::Yes
                    && !self.gateway_signs.unwrap_or(radius.capabilities.signs)
            }
            _ => false,
        }
    }

    /// Whether the user can continue as before. Recovery codes are no method for every day.
    fn keeps_method(&self, old: &Choices, new: &Choices) -> bool {
        let is_everyday = |factor: &Factor| *factor != Factor::Recovery;
        match self.factor.filter(|factor| is_everyday(factor) && old.usable.contains(factor)) {
            Some(factor) => new.usable.contains(&factor),
            None if old.has_only_recovery_codes() => new.usable.contains(&Factor::Recovery),
            None => old.usable.intersection(&new.usable).any(is_everyday),
        }
    }

    /// How this login would go in `state`, without what passes by itself.
    fn outlook(
        &self,
        state: &State,
        accounts: &Accounts,
        now: Timestamp,
    ) -> Option<(Outlook, Option<Doubt>)> {
        let origin = Origin { entrance: Entrance::Proven, ..Origin::signed(self.address) };
        let situation = Situation::at(state, self.client, self.user, origin, now)?;
        // Few have any of it, and a preview asks about every user.
        let forgetful = situation
            .policy
            .remembering
            .is_some()
            .then(|| ClientPolicy { remembering: None, ..situation.policy.clone() });
        let policy = forgetful.as_ref().unwrap_or(situation.policy);
        let with_bypass = situation.user.filter(|(_, user)| user.bypass.is_some());
        let cleared = with_bypass.map(|(id, user)| (id, User { bypass: None, ..user.clone() }));
        let user = cleared.as_ref().map(|(id, user)| (*id, user)).or(situation.user);
        let situation = Situation { policy, user, ..situation };
        let mut outlook = situation.outlook(accounts);
        if let Outlook::SecondFactor(choices) = &mut outlook {
            choices.code = None;
        }
        // SOAP takes no passcode, so a login with one has used the REST API.
        let was_typed = matches!(self.factor, Some(Factor::Totp | Factor::Hotp | Factor::Recovery));
        let doubt = match situation.doubt(&outlook, accounts) {
            Some(Doubt::Soap) if was_typed => None,
            doubt => doubt,
        };
        Some((outlook, doubt))
    }
}
