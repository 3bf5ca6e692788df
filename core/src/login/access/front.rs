//! What an application can take from its users. That follows from its protocol and its settings.

use core::net::IpAddr;

use crate::client::{Client, ClientKind, ClientPolicy, FirstFactor, PasscodeInput};
use crate::id::ClientId;
use crate::login::attempt::Asker;
use crate::state::State;
use crate::user::device::{Contact, Device, Kind};

/// The catalogue's RADIUS products that send a username and nothing else.
const SEND_NAME_ONLY: [&str; 1] = ["rd-gateway"];
/// Those that cannot display an Access-Challenge.
const SHOW_NO_CHALLENGE: [&str; 2] = ["opnsense", "pfsense"];

/// How an application talks to its users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Front {
    /// The nodes' own pages.
    Pages,
    /// It shows prompts: RADIUS with challenges, the REST API, AD FS and Windows logon.
    Prompts,
    /// It sends one typed field: LDAP, and RADIUS or EAP without challenges.
    OneField,
    /// It sends nothing that was typed: an MS-CHAPv2 response inside EAP, or the username alone.
    NoText,
    /// A SOAP call. It may carry the password, but no passcode.
    Soap,
}

/// How a user shows a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// On the phone, while the application waits.
    Approval,
    /// By a code that the user has at hand.
    Passcode,
    /// By an answer that needs a prompt first: a passcode from an SMS, or security questions.
    Answer,
    /// By a signature in the browser.
    Passkey,
}

impl Front {
    /// Whether it can ask the user to type something.
    pub fn prompts(self) -> bool {
        matches!(self, Self::Pages | Self::Prompts)
    }

    /// Whether a sign-in can ask for `input` after the password.
    pub fn asks_for(self, input: Input) -> bool {
        match input {
            Input::Approval => true,
            Input::Passcode | Input::Answer => self.prompts(),
            Input::Passkey => self == Self::Pages,
        }
    }

    /// Whether `input` works here, also if the user must enter it together with the password.
    pub fn takes(self, input: Input) -> bool {
        self.asks_for(input) || (self == Self::OneField && input == Input::Passcode)
    }

    /// A RADIUS application with EAP methods is taken to use the most capable of them, and any other to
    /// use PAP. A gateway's own limits are known only from its catalogue entry.
    fn of_radius(policy: &ClientPolicy) -> Self {
        let product = &*policy.catalogue_entry;
        let uses_eap = !policy.eap.is_empty();
        if uses_eap && !policy.eap.iter().any(|method| method.carries_text()) {
            return Self::NoText;
        }
        if SEND_NAME_ONLY.contains(&product) && policy.first_factor == FirstFactor::None {
            return Self::NoText;
        }
        let needs_opt_in = uses_eap || SHOW_NO_CHALLENGE.contains(&product);
        if needs_opt_in && policy.passcode_input != PasscodeInput::Challenge {
            Self::OneField
        } else {
            Self::Prompts
        }
    }
}

impl Device {
    /// How its user shows it.
    pub fn input(&self) -> Input {
        match &self.kind {
            Kind::App { .. } => Input::Approval,
            Kind::Phone(phone) => match phone.contact {
                Contact::Call | Contact::Reply => Input::Approval,
                Contact::Text => Input::Answer,
            },
            Kind::Oath { .. } | Kind::Codes(_) | Kind::ScratchCodes { .. } => Input::Passcode,
            Kind::Questions(_) => Input::Answer,
            Kind::Passkey(_) => Input::Passkey,
        }
    }
}

impl State {
    /// How `asker` talks to its users. For an API application, that is the REST API: see
    /// [`Self::may_use_soap`].
    pub fn front(&self, asker: Asker) -> Front {
        if self.is_at_pages(asker) {
            return Front::Pages;
        }
        let Some(Client { kind, policy, .. }) = asker.client().and_then(|id| self.client(id))
        else {
            return Front::Prompts;
        };
        match kind {
            ClientKind::Radius(_) | ClientKind::Radsec(_) => Front::of_radius(policy),
            ClientKind::Ldap(_) => Front::OneField,
            ClientKind::Sdk
            | ClientKind::Adfs(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Web(_) => Front::Prompts,
        }
    }

    /// Whether `client` may sign its users in over SOAP. The same key works for the REST API, so the state
    /// cannot tell which of the two a script calls.
    pub fn may_use_soap(&self, client: ClientId) -> bool {
        self.settings.soap_enabled() != 0
            && !self.is_at_pages(Asker::Client(client))
            && self.client(client).is_some_and(|client| client.kind == ClientKind::Sdk)
    }

    /// The domain to which browsers bind passkeys. `None`: `app.url` allows none.
    pub fn passkey_domain(&self) -> Option<String> {
        passkey_origin(&self.settings.app_url()).map(|(host, _)| host)
    }
}

/// The host of an address, and its origin (RFC 6454 section 6.2). `None`: browsers allow no passkeys
/// there, because it has no TLS or no name.
pub fn passkey_origin(url: &str) -> Option<(String, String)> {
    let url = url.to_ascii_lowercase();
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let usual = match scheme {
        "https" => 443,
        // Browsers take a page of the same computer for safe.
        "http" if authority.split(':').next() == Some("localhost") => 80,
        _ => return None,
    };
    let (host, port): (_, u16) = match authority.split_once(':') {
        Some((host, port)) => (host, port.parse().ok()?),
        None => (authority, usual),
    };
    let port = if port == usual { String::new() } else { format!(":{port}") };
    let is_name = !host.is_empty() && host.parse::<IpAddr>().is_err();
    is_name.then(|| (host.to_owned(), format!("{scheme}://{host}{port}")))
}
