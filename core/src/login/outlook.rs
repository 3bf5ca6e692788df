//! How a sign-in would go: what [`Situation::decide`] requires, compared with what the user has.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::access::{Access, Denial, Situation, Waiver};
use super::policy;
use crate::factor::Factor;

/// How a login would go for a user who knows the password and has all of their devices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// It would be refused.
    Denied(Denial),
    /// It would be accepted without a second factor.
    Waived(Waiver),
    /// The client's old server would decide it.
    OldServer,
    /// It would need one of `usable`. If there is none, it would be refused.
    SecondFactor {
        /// The group whose override applies.
        group: Option<Arc<str>>,
        /// The factors that the user has, and can show at this client. Recovery codes are left out.
        usable: BTreeSet<Factor>,
    },
}

impl Situation<'_> {
    /// The verdict, with what the user can show.
    pub fn outlook(&self) -> Outlook {
        let (access, Self { state, policy, .. }) = (self.decide(), *self);
        match (access, self.user) {
            (Access::Denied(denial), _) => Outlook::Denied(denial),
            (_, Some((_, user))) if self.is_for_old_server(user.name.as_str()) => {
                Outlook::OldServer
            }
            (Access::Waived(waiver), _) => Outlook::Waived(waiver),
            (Access::SecondFactor { .. }, Some((_, user)))
                if policy.exemptions.undelivered
                    && policy::is_out_of_reach(state, user, policy) =>
            {
                Outlook::Waived(Waiver::OutOfReach)
            }
            (Access::SecondFactor { group, .. }, _) => {
                Outlook::SecondFactor { group, usable: self.factors().collect() }
            }
        }
    }

    /// The factors of the user's devices that work at this client.
    fn factors(&self) -> impl Iterator<Item = Factor> {
        let devices = self.user.into_iter().flat_map(|(_, user)| self.state.devices_of(user));
        let devices = devices.flat_map(|(_, device)| device.token.iter().chain([device]));
        let reachable = devices.filter(|device| {
            device.phone().is_none_or(|phone| !self.state.carriers(phone.contact.into()).is_empty())
        });
        let fitting = reachable.filter(|device| {
            self.user.is_some_and(|(_, user)| self.state.takes(self.policy, user, device, self.now))
        });
        fitting.map(|device| device.factor()).filter(|factor| match factor {
            Factor::Recovery => false,
            Factor::Passkey => self.state.is_at_pages(self.asker),
            Factor::Totp
            | Factor::Hotp
            | Factor::App
            | Factor::Text
            | Factor::Call
            | Factor::Questions => true,
        })
    }
}

impl Outlook {
    /// Whether the user could get in.
    pub fn is_open(&self) -> bool {
        match self {
            Self::Denied(_) => false,
            Self::Waived(_) | Self::OldServer => true,
            Self::SecondFactor { usable, .. } => !usable.is_empty(),
        }
    }
}
