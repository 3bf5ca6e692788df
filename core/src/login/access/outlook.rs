//! Could a sign-in work? [`Situation::outlook`] is the one answer.
//!
//! It compares what [`Situation::decide`] requires with the user's [password](super::password_source) and
//! [methods](super::usable_method). Sign-ins do not call it, so it need not be fast.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::front::{Front, Input};
use super::password_source::{Accounts, PasswordObstacle, Presence};
use super::policy;
use super::usable_method::Obstacle;
use super::{Access, Denial, Origin, Situation, Waiver};
use crate::client::{SecondFactor, Source};
use crate::factor::Factor;
use crate::id::DirectoryId;
use crate::login::attempt::Reason;
use crate::login::lockout::admission::Entrance;
use crate::user::device::Device;

/// How a login would go for a user who knows the password and has all of their devices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// It would be refused.
    Denied(Denial),
    /// It would be refused, because the password does not work here.
    NoPassword(PasswordObstacle),
    /// It would be accepted without a second factor.
    Waived(Waiver),
    /// The client's old server would decide it.
    OldServer,
    /// It would need a second factor. If the user has none that works, it would be refused.
    SecondFactor(Choices),
}

/// What a user can show where a second factor is required.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choices {
    /// The group whose override applies.
    pub group: Option<Arc<str>>,
    /// The factors of the user's methods that work.
    pub usable: BTreeSet<Factor>,
    /// What the user can enter in place of a method.
    pub code: Option<IssuedCode>,
    /// Of the methods that do not work, what stops the most promising one.
    pub obstacle: Option<Obstacle>,
}

/// A code that an administrator has issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IssuedCode {
    /// A temporary access pass.
    AccessPass,
    /// An invitation, which only the portal takes.
    Invitation,
}

/// Why a sign-in may fail although its outlook is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// This directory would check the password, and nobody knows whether it has the user.
    Directory(DirectoryId),
    /// The user's methods work with the REST API, but the application may use SOAP.
    Soap,
}

impl Situation<'_> {
    /// How a sign-in would go. `accounts` has what is known of the user in
    /// [these directories](Self::directories_to_search).
    pub fn outlook(&self, accounts: &Accounts) -> Outlook {
        let outlook = self.outlook_by_entrance(accounts);
        let Outlook::Denied(Denial::Account(Reason::PasswordLocked | Reason::PasscodeLocked)) =
            outlook
        else {
            return outlook;
        };
        // Some lockouts do not stop a user who begins with a passkey.
        let entrance =
            if self.policy.passkey_alone { Entrance::Proven } else { Entrance::PasskeyAndPassword };
        let with_passkey = Situation { origin: Origin { entrance, ..self.origin }, ..*self };
        match with_passkey.outlook_by_entrance(accounts) {
            Outlook::SecondFactor(choices) if choices.usable.contains(&Factor::Passkey) => {
                let usable = [Factor::Passkey].into();
                Outlook::SecondFactor(Choices { usable, code: None, ..choices })
            }
            _ => outlook,
        }
    }

    /// What is uncertain about `outlook`, which is that of this situation.
    pub fn doubt(&self, outlook: &Outlook, accounts: &Accounts) -> Option<Doubt> {
        if !outlook.is_open() || *outlook == Outlook::OldServer {
            return None;
        }
        if let Ok(Some(source @ Source::Directory(id))) = self.password_source(accounts)
            && self.presence_in(source, accounts) == Presence::Unknown
        {
            return Some(Doubt::Directory(id));
        }
        let fails_over_soap = matches!(outlook, Outlook::SecondFactor(_))
            && self.client.is_some_and(|client| self.state.may_use_soap(client))
            && self.methods().all(|method| self.obstacle_at(Front::Soap, method).is_some());
        fails_over_soap.then_some(Doubt::Soap)
    }

    fn outlook_by_entrance(&self, accounts: &Accounts) -> Outlook {
        let waiver = match self.decide() {
            Access::Denied(denial) => return Outlook::Denied(denial),
            Access::Waived(waiver) => Some(waiver),
            Access::SecondFactor { .. } => None,
        };
        let user = self.user.map(|(_, user)| user);
        if user.is_some_and(|user| self.is_for_old_server(user.name.as_str())) {
            return Outlook::OldServer;
        }
        let source = match self.password_source(accounts) {
            Ok(source) => source,
            Err(obstacle) => return Outlook::NoPassword(obstacle),
        };
        let password = user.and_then(|user| user.password.as_ref());
        if source == Some(Source::Local) && password.is_some_and(|it| it.is_temporary) {
            // Only the pages can change it, and users who have a method must show one first.
            let has_methods = user.is_some_and(|user| !user.devices.is_empty());
            let asks_for_none =
                user.is_some_and(|user| *self.policy.second_factor_for(user) == SecondFactor::None);
            if !self.state.is_at_pages(self.asker) || (has_methods && asks_for_none) {
                return Outlook::NoPassword(PasswordObstacle::Temporary);
            }
            if has_methods {
                return Outlook::SecondFactor(self.choices());
            }
        }
        if let Some(waiver) = waiver {
            return Outlook::Waived(waiver);
        }
        let choices = self.choices();
        if self.is_excused_as_unreachable() && !choices.usable.contains(&Factor::Questions) {
            return Outlook::Waived(Waiver::OutOfReach);
        }
        Outlook::SecondFactor(choices)
    }

    fn choices(&self) -> Choices {
        let group_override = self.user.and_then(|(_, user)| self.policy.override_for(user));
        Choices {
            group: group_override.map(|(group, _)| group.clone()),
            usable: self.usable_methods().map(Device::factor).collect(),
            code: self.issued_code(),
            obstacle: self.methods().filter_map(|method| self.obstacle(method)).max(),
        }
    }

    fn issued_code(&self) -> Option<IssuedCode> {
        let Self { state, asker, policy, now, .. } = *self;
        let (id, _) = self.user?;
        if !state.front(asker).takes(Input::Passcode) {
            None
        } else if state.access_pass_at(asker, policy, id, now).is_some() {
            Some(IssuedCode::AccessPass)
        } else {
            policy::is_invited(state, asker, id, now).then_some(IssuedCode::Invitation)
        }
    }

    /// Whether the policy's exemption for failed deliveries applies, because no provider exists.
    fn is_excused_as_unreachable(&self) -> bool {
        let Self { state, policy, now, .. } = *self;
        let Some((_, user)) = self.user else { return false };
        let would_be_asked = |method: &Device| {
            method.phone().is_some()
                && state.accepts_method(self.asker, policy, user, method, now)
                && !self.lacks_budget_for(method)
        };
        policy.exemptions.undelivered
            && policy::is_out_of_reach(state, user, policy)
            && self.methods().any(would_be_asked)
    }
}

impl Choices {
    /// Whether recovery codes are the only method that works.
    pub fn has_only_recovery_codes(&self) -> bool {
        self.usable.iter().eq([&Factor::Recovery])
    }
}

impl Outlook {
    /// Whether the user could get in.
    pub fn is_open(&self) -> bool {
        match self {
            Self::Denied(_) | Self::NoPassword(_) => false,
            Self::Waived(_) | Self::OldServer => true,
            Self::SecondFactor(choices) => !choices.usable.is_empty() || choices.code.is_some(),
        }
    }
}
