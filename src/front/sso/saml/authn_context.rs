//! How the user has signed in: what a request demands (SAML Core, section 3.3.2.2.1), and what the
//! assertion says.
//!
//! An assertion names only a class that is true. Many applications ask for exactly a password because
//! their library does so by default. A passkey satisfies such a request, and is not called a password.

use serde::{Deserialize, Serialize};
use watchword_core::client::MfaClass;
use watchword_core::factor::Factor;
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_core::web::Assurance;

/// A class that we know. Waiting requests hold its number, so a new one goes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum ContextClass {
    RefedsMfa,
    MicrosoftMfa,
    ProtectedPassword,
    Password,
    Unspecified,
    /// Of the REFEDS MFA Profile 2.0.
    PhishingResistant,
    TimeSyncToken,
    MobileTwoFactorContract,
    MobileTwoFactorUnregistered,
}

impl ContextClass {
    const ALL: &[Self] = &[
        Self::RefedsMfa,
        Self::MicrosoftMfa,
        Self::ProtectedPassword,
        Self::Password,
        Self::Unspecified,
        Self::TimeSyncToken,
        Self::MobileTwoFactorContract,
        Self::MobileTwoFactorUnregistered,
        Self::PhishingResistant,
    ];

    const WITHOUT_SIGNAL: &[Self] = Self::ALL.split_at(Self::ALL.len() - 1).0;

    fn uri(self) -> &'static str {
        match self {
            Self::PhishingResistant => "https://refeds.org/profile/mfa/phr",
            Self::RefedsMfa => "https://refeds.org/profile/mfa",
            Self::MicrosoftMfa => "http://schemas.microsoft.com/claims/multipleauthn",
            Self::ProtectedPassword => {
                "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport"
            }
            Self::Password => "urn:oasis:names:tc:SAML:2.0:ac:classes:Password",
            Self::Unspecified => "urn:oasis:names:tc:SAML:2.0:ac:classes:unspecified",
            Self::TimeSyncToken => "urn:oasis:names:tc:SAML:2.0:ac:classes:TimeSyncToken",
            Self::MobileTwoFactorContract => {
                "urn:oasis:names:tc:SAML:2.0:ac:classes:MobileTwoFactorContract"
            }
            Self::MobileTwoFactorUnregistered => {
                "urn:oasis:names:tc:SAML:2.0:ac:classes:MobileTwoFactorUnregistered"
            }
        }
    }

    fn is_mfa(self) -> bool {
        !matches!(self, Self::ProtectedPassword | Self::Password | Self::Unspecified)
    }

    fn is_true(self, shown: &Assurance, naming: Naming) -> bool {
        match self {
            Self::PhishingResistant => naming.is_phishing_resistant,
            // Answers to questions are knowledge, as a password is.
            Self::RefedsMfa | Self::MicrosoftMfa => {
                shown.factor.is_some_and(|factor| factor != Factor::Questions)
            }
            Self::ProtectedPassword => shown.has_password && naming.is_https,
            Self::Password => shown.has_password,
            Self::Unspecified => true,
            Self::TimeSyncToken => shown.factor == Some(Factor::Totp),
            // Most TOTP passcodes come from an app on a phone.
            Self::MobileTwoFactorContract | Self::MobileTwoFactorUnregistered => {
                matches!(
                    shown.factor,
                    Some(Factor::App | Factor::Text | Factor::Call | Factor::Totp)
                )
            }
        }
    }
}

/// What decides the class beside the request.
#[derive(Clone, Copy, Default)]
pub(super) struct Naming {
    pub(super) mfa_class: MfaClass,
    /// Whether the application has the signal, and the sign-in has earned it.
    pub(super) is_phishing_resistant: bool,
    /// Whether a password has reached us by HTTPS.
    pub(super) is_https: bool,
}

/// What a request asks for.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct WantedContext {
    /// The classes to name if they are true, the best liked first.
    classes: Vec<ContextClass>,
    pub(super) needs_mfa: bool,
}

impl WantedContext {
    /// The classes that the application `client` can ask for.
    pub(super) fn known_classes(state: &State, client: ClientId) -> &'static [ContextClass] {
        let web = state.client(client).and_then(|client| client.web());
        let has_signal = web.is_some_and(|web| web.signals_phishing_resistance);
        if has_signal { ContextClass::ALL } else { ContextClass::WITHOUT_SIGNAL }
    }

    /// Reads a `RequestedAuthnContext`. `None`: no sign-in here can satisfy it.
    pub(super) fn of(
        comparison: Option<&str>,
        uris: &[String],
        known: &[ContextClass],
    ) -> Option<Self> {
        if uris.is_empty() {
            return Some(Self::default());
        }
        let class_of = |uri: &String| known.iter().copied().find(|it| it.uri() == uri.as_str());
        let classes: Vec<_> = uris.iter().filter_map(class_of).collect();
        let is_only_mfa = classes.iter().all(|class| class.is_mfa());
        match comparison.unwrap_or("exact") {
            _ if classes.is_empty() => None,
            "exact" | "minimum" => Some(Self { classes, needs_mfa: is_only_mfa }),
            "maximum" => Some(Self { classes, needs_mfa: false }),
            "better" if !is_only_mfa => Some(Self { classes: Vec::new(), needs_mfa: true }),
            _ => None,
        }
    }

    /// Whether it accepts nothing but a passkey.
    pub(super) fn needs_phishing_resistance(&self) -> bool {
        let is_it = |class: &ContextClass| *class == ContextClass::PhishingResistant;
        self.needs_mfa && !self.classes.is_empty() && self.classes.iter().all(is_it)
    }

    /// The class for the assertion. `None`: the user has shown too little.
    pub(super) fn answer(&self, shown: &Assurance, naming: Naming) -> Option<&'static str> {
        if self.needs_phishing_resistance() && !naming.is_phishing_resistant {
            return None;
        }
        let mfa = match naming.mfa_class {
            MfaClass::Refeds => Some(ContextClass::RefedsMfa),
            MfaClass::Microsoft => Some(ContextClass::MicrosoftMfa),
            MfaClass::Password => self.needs_mfa.then_some(ContextClass::RefedsMfa),
        };
        let weaker =
            [ContextClass::ProtectedPassword, ContextClass::Password, ContextClass::Unspecified];
        let signal = [ContextClass::PhishingResistant];
        let mut classes = self.classes.iter().copied().chain(signal).chain(mfa).chain(weaker);
        let class = classes.find(|class| class.is_true(shown, naming))?;
        (class.is_mfa() || !self.needs_mfa).then_some(class.uri())
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::id::AccessId;
    use watchword_core::time::Timestamp;

    use super::ContextClass::{
        MicrosoftMfa, Password, PhishingResistant, ProtectedPassword, RefedsMfa,
    };
    use super::*;

    fn shown(has_password: bool, factor: Option<Factor>) -> Assurance {
        Assurance { sid: AccessId([1; 16]), time: Timestamp(0), has_password, factor }
    }

    fn naming(mfa_class: MfaClass, has_signal: bool, shown: &Assurance) -> Naming {
        let is_phishing_resistant = has_signal && shown.factor == Some(Factor::Passkey);
        Naming { mfa_class, is_phishing_resistant, is_https: true }
    }

    #[test]
    fn an_assertion_names_only_a_class_that_is_true() {
        let sign_ins = [
            shown(true, None),
            shown(true, Some(Factor::Questions)),
            shown(true, Some(Factor::Totp)),
            shown(false, Some(Factor::Passkey)),
        ];
        let (password, mfa, microsoft) =
            (Some(ProtectedPassword), Some(RefedsMfa), Some(MicrosoftMfa));
        let passkey = Some(PhishingResistant);
        for (comparison, asked, answers) in [
            ("exact", vec![], [password, password, mfa, mfa]),
            ("exact", vec![ProtectedPassword], [password, password, password, mfa]),
            ("exact", vec![MicrosoftMfa], [None, None, microsoft, microsoft]),
            ("exact", vec![RefedsMfa, ProtectedPassword], [password, password, mfa, mfa]),
            ("minimum", vec![RefedsMfa], [None, None, mfa, mfa]),
            ("maximum", vec![RefedsMfa], [password, password, mfa, mfa]),
            ("better", vec![Password], [None, None, mfa, mfa]),
            ("exact", vec![PhishingResistant], [None, None, None, passkey]),
            ("minimum", vec![PhishingResistant, RefedsMfa], [None, None, mfa, passkey]),
            ("maximum", vec![PhishingResistant], [password, password, mfa, passkey]),
        ] {
            let uris: Vec<_> = asked.iter().map(|class| class.uri().to_owned()).collect();
            let wanted = WantedContext::of(Some(comparison), &uris, ContextClass::ALL).unwrap();
            let has_signal = asked.contains(&PhishingResistant);
            assert_eq!(
                sign_ins.map(|it| wanted.answer(&it, naming(MfaClass::Refeds, has_signal, &it))),
                answers.map(|class| class.map(ContextClass::uri)),
                "{comparison} {asked:?}"
            );
        }
        let over_http = WantedContext::default().answer(&shown(true, None), Naming::default());
        assert_eq!(over_http, Some(Password.uri()));
    }

    #[test]
    fn an_application_chooses_among_the_true_classes() {
        let sign_ins = [
            shown(true, None),
            shown(true, Some(Factor::Totp)),
            shown(true, Some(Factor::Passkey)),
            shown(false, Some(Factor::Passkey)),
        ];
        let (password, passkey) = (ProtectedPassword, PhishingResistant);
        for (mfa_class, has_signal, answers) in [
            (MfaClass::Microsoft, false, [password, MicrosoftMfa, MicrosoftMfa, MicrosoftMfa]),
            (MfaClass::Password, false, [password, password, password, ContextClass::Unspecified]),
            (MfaClass::Refeds, true, [password, RefedsMfa, passkey, passkey]),
        ] {
            let unasked = WantedContext::default();
            assert_eq!(
                sign_ins.map(|it| unasked.answer(&it, naming(mfa_class, has_signal, &it))),
                answers.map(|class| Some(class.uri())),
                "{mfa_class:?}"
            );
        }
    }

    #[test]
    fn a_demand_that_nobody_can_meet_is_known_at_once() {
        let kerberos = "urn:oasis:names:tc:SAML:2.0:ac:classes:Kerberos";
        for (comparison, uri) in
            [("minimum", kerberos), ("better", RefedsMfa.uri()), ("least", Password.uri())]
        {
            let wanted = WantedContext::of(Some(comparison), &[uri.to_owned()], ContextClass::ALL);
            assert!(wanted.is_none(), "{uri}");
        }
        let new = [PhishingResistant.uri().to_owned()];
        assert!(WantedContext::of(None, &new, ContextClass::WITHOUT_SIGNAL).is_none());
    }
}
