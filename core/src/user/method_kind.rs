//! The kinds of everyday methods, as users and administrators tell them apart.

use crate::user::device::{Contact, Device, Kind};
use crate::user::self_service::Offer;

/// A kind of everyday method. Unlike a [`Factor`](crate::factor::Factor), it says what a user holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MethodKind {
    /// A passkey or security key.
    Passkey,
    /// The mobile app, with its passcodes.
    App,
    /// An authenticator app.
    Authenticator,
    /// A hardware token.
    Token,
    /// A phone that gets SMS.
    Text,
    /// A phone that is called.
    Call,
}

impl MethodKind {
    /// All kinds, the strongest first.
    pub const ALL: [Self; 6] =
        [Self::Passkey, Self::App, Self::Authenticator, Self::Token, Self::Text, Self::Call];

    /// The kind of `device`. `None`: it is only for emergencies.
    pub fn of(device: &Device) -> Option<Self> {
        Some(match &device.kind {
            Kind::Passkey(_) => Self::Passkey,
            Kind::App { .. } => Self::App,
            Kind::Oath { .. } if device.serial.is_empty() => Self::Authenticator,
            Kind::Oath { .. } => Self::Token,
            Kind::Phone(phone) if phone.contact == Contact::Call => Self::Call,
            Kind::Phone(_) => Self::Text,
            Kind::Codes(_) | Kind::ScratchCodes { .. } | Kind::Questions(_) => return None,
        })
    }

    /// The offer with which users add one in the portal.
    pub fn offer(self) -> Offer {
        match self {
            Self::Passkey => Offer::Passkey,
            Self::App => Offer::App,
            Self::Authenticator => Offer::Authenticator,
            Self::Token => Offer::Token,
            Self::Text => Offer::Text,
            Self::Call => Offer::Call,
        }
    }
}
