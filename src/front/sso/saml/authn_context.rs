//! How the user has signed in: what a request demands (SAML Core, section 3.3.2.2.1), and what the
//! assertion says.
//!
//! An assertion names only a class that is true. Many applications ask for exactly a password because
//! their library does so by default. A passkey satisfies such a request, and is not called a password.

use serde::{Deserialize, Serialize};
use watchword_core::factor::Factor;
use watchword_core::web::Assurance;

/// A class that we know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum ContextClass {
    RefedsMfa,
    MicrosoftMfa,
    ProtectedPassword,
    Password,
    Unspecified,
}

impl ContextClass {
    /// The strongest first.
    const ALL: [Self; 5] = [
        Self::RefedsMfa,
        Self::MicrosoftMfa,
        Self::ProtectedPassword,
        Self::Password,
        Self::Unspecified,
    ];

    fn uri(self) -> &'static str {
        match self {
            Self::RefedsMfa => "https://refeds.org/profile/mfa",
            Self::MicrosoftMfa => "http://schemas.microsoft.com/claims/multipleauthn",
            Self::ProtectedPassword => {
                "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport"
            }
            Self::Password => "urn:oasis:names:tc:SAML:2.0:ac:classes:Password",
            Self::Unspecified => "urn:oasis:names:tc:SAML:2.0:ac:classes:unspecified",
        }
    }

    fn is_mfa(self) -> bool {
        matches!(self, Self::RefedsMfa | Self::MicrosoftMfa)
    }

    fn is_true(self, shown: &Assurance, is_https: bool) -> bool {
        match self {
            // Answers to questions are knowledge, as a password is.
            Self::RefedsMfa | Self::MicrosoftMfa => {
                shown.factor.is_some_and(|factor| factor != Factor::Questions)
            }
            Self::ProtectedPassword => shown.has_password && is_https,
            Self::Password => shown.has_password,
            Self::Unspecified => true,
        }
    }
}

/// What a request asks for.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct WantedContext {
    /// The classes to name if they are true, the best liked first.
    classes: Vec<ContextClass>,
    pub(super) needs_mfa: bool,
}

impl WantedContext {
    /// Reads a `RequestedAuthnContext`. `None`: no sign-in here can satisfy it.
    pub(super) fn of(comparison: Option<&str>, uris: &[String]) -> Option<Self> {
        if uris.is_empty() {
            return Some(Self::default());
        }
        let known =
            |uri: &String| ContextClass::ALL.into_iter().find(|it| it.uri() == uri.as_str());
        let classes: Vec<_> = uris.iter().filter_map(known).collect();
        let is_only_mfa = classes.iter().all(|class| class.is_mfa());
        match comparison.unwrap_or("exact") {
            _ if classes.is_empty() => None,
            "exact" | "minimum" => Some(Self { classes, needs_mfa: is_only_mfa }),
            "maximum" => Some(Self { classes, needs_mfa: false }),
            "better" if !is_only_mfa => Some(Self { classes: Vec::new(), needs_mfa: true }),
            _ => None,
        }
    }

    /// The class for the assertion. `None`: the user has shown too little.
    pub(super) fn answer(&self, shown: &Assurance, is_https: bool) -> Option<&'static str> {
        let mut classes = self.classes.iter().copied().chain(ContextClass::ALL);
        let class = classes.find(|class| class.is_true(shown, is_https))?;
        (class.is_mfa() || !self.needs_mfa).then_some(class.uri())
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::id::AccessId;
    use watchword_core::time::Timestamp;

    use super::ContextClass::{MicrosoftMfa, Password, ProtectedPassword, RefedsMfa};
    use super::*;

    fn shown(has_password: bool, factor: Option<Factor>) -> Assurance {
        Assurance { sid: AccessId([1; 16]), time: Timestamp(0), has_password, factor }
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
        for (comparison, asked, answers) in [
            ("exact", vec![], [password, password, mfa, mfa]),
            ("exact", vec![ProtectedPassword], [password, password, password, mfa]),
            ("exact", vec![MicrosoftMfa], [None, None, microsoft, microsoft]),
            ("exact", vec![RefedsMfa, ProtectedPassword], [password, password, mfa, mfa]),
            ("minimum", vec![RefedsMfa], [None, None, mfa, mfa]),
            ("maximum", vec![RefedsMfa], [password, password, mfa, mfa]),
            ("better", vec![Password], [None, None, mfa, mfa]),
        ] {
            let uris: Vec<_> = asked.iter().map(|class| class.uri().to_owned()).collect();
            let wanted = WantedContext::of(Some(comparison), &uris).unwrap();
            assert_eq!(
                sign_ins.map(|shown| wanted.answer(&shown, true)),
                answers.map(|class| class.map(ContextClass::uri)),
                "{comparison} {asked:?}"
            );
        }
        let over_http = WantedContext::default().answer(&shown(true, None), false);
        assert_eq!(over_http, Some(Password.uri()));
    }

    #[test]
    fn a_demand_that_nobody_can_meet_is_known_at_once() {
        let kerberos = "urn:oasis:names:tc:SAML:2.0:ac:classes:Kerberos";
        for (comparison, uri) in
            [("minimum", kerberos), ("better", RefedsMfa.uri()), ("least", Password.uri())]
        {
            assert!(WantedContext::of(Some(comparison), &[uri.to_owned()]).is_none(), "{uri}");
        }
    }
}
