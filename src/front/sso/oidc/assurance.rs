//! How a sign-in is described in the claims `acr` and `amr`.

use serde::{Deserialize, Serialize};
use watchword_core::factor::Factor;
use watchword_core::id::{ClientId, UserId};
use watchword_core::web::Assurance;

use crate::Sso;

/// A value of `acr`. Each includes the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Level {
    OneFactor,
    TwoFactors,
    /// As OpenID Connect's EAP ACR Values 1.0 define it.
    PhishingResistant,
}

impl Level {
    pub(super) const ALL: [Self; 3] = [Self::PhishingResistant, Self::TwoFactors, Self::OneFactor];

    /// Those that can be asked for, with or without the phishing-resistant signal.
    pub(super) fn offered(has_signal: bool) -> Vec<Self> {
        let all = Self::ALL.into_iter();
        all.filter(|level| has_signal || *level != Self::PhishingResistant).collect()
    }

    /// What `user` has reached at `client` by the sign-in `shown`.
    pub(super) fn reached(sso: &Sso, user: UserId, client: ClientId, shown: &Assurance) -> Self {
        let is_resistant = sso.web.decider.look(|state| {
            let identity = state.identity(user, client, &sso.web.identifiers);
            identity.is_some_and(|it| it.is_phishing_resistant(shown))
        });
        if is_resistant { Self::PhishingResistant } else { Self::of(shown) }
    }

    /// How many factors were shown. Security questions are knowledge, as a password is, so they add
    /// none. A passkey signs in alone only after a PIN or a fingerprint.
    fn of(assurance: &Assurance) -> Self {
        if assurance.factor.is_some_and(|factor| factor != Factor::Questions) {
            Self::TwoFactors
        } else {
            Self::OneFactor
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::OneFactor => "urn:watchword:acr:1fa",
            Self::TwoFactors => "urn:watchword:acr:2fa",
            Self::PhishingResistant => "phr",
        }
    }
}

/// The values of `amr` (RFC 8176). Nothing proves where a passkey is kept, so it is `pop`, a proof of
/// possession, and neither `hwk` nor `swk`.
pub(super) fn methods(assurance: &Assurance) -> Vec<&'static str> {
    let first = if assurance.has_password { "pwd" } else { "pop" };
    let second = assurance.factor.map(|factor| match factor {
        Factor::Totp | Factor::Hotp | Factor::Recovery => "otp",
        Factor::App => "swk",
        Factor::Text => "sms",
        Factor::Call => "tel",
        Factor::Questions => "kba",
        Factor::Passkey => "pop",
    });
    let both = (Level::of(assurance) >= Level::TwoFactors).then_some("mfa");
    [Some(first), second.filter(|second| *second != first), both].into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use watchword_core::id::AccessId;
    use watchword_core::time::Timestamp;

    use super::*;

    #[test]
    fn only_two_kinds_of_proof_are_called_two_factors() {
        for (has_password, factor, expected, level) in [
            (true, None, "pwd", Level::OneFactor),
            (true, Some(Factor::Questions), "pwd kba", Level::OneFactor),
            (true, Some(Factor::Totp), "pwd otp mfa", Level::TwoFactors),
            (true, Some(Factor::Text), "pwd sms mfa", Level::TwoFactors),
            (true, Some(Factor::Passkey), "pwd pop mfa", Level::TwoFactors),
            (false, Some(Factor::Passkey), "pop mfa", Level::TwoFactors),
        ] {
            let shown =
                Assurance { sid: AccessId([1; 16]), time: Timestamp(1), has_password, factor };
            assert_eq!(
                (methods(&shown).join(" "), Level::of(&shown)),
                (expected.to_owned(), level)
            );
        }
    }
}
