//! Web applications, whose users sign in at the nodes' own pages.

mod entra;
mod mapping;
mod oidc;
mod proxy;
mod saml;

use std::sync::Arc;

pub(crate) use entra::check_guid;
pub use entra::{EntraClient, is_guid};
pub(crate) use mapping::matches_pattern;
pub use mapping::{ClaimType, MappedAttribute, UserAttribute};
pub use oidc::{OidcClient, OidcSecret, PreviousOidcSecret};
pub use proxy::ProxyClient;
pub use saml::{ConsumerService, MfaClass, NameFormat, NameIdFormat, SamlClient};

use crate::client::{Client, ClientKind, ClientPolicy, FirstFactor};
use crate::command::Violation;
use crate::limits::{TEXT_BYTES_MAX, WEB_LIST_MAX, WEB_URL_BYTES_MAX};
use crate::web::KeyPurpose;

/// The part of a client that only a web application needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebClient {
    /// The groups whose users may sign in. Empty: everybody may.
    pub groups: Arc<[Arc<str>]>,
    /// How long a second factor in a session counts, in milliseconds. `None`: as long as the session.
    pub second_factor_ms: Option<u64>,
    /// How it asks.
    pub protocol: WebProtocol,
    /// Patterns for the groups that it is told of, in which `*` stands for any text. Empty: all groups.
    pub group_filter: Arc<[Arc<str>]>,
    /// Whether a sign-in with a passkey is called phishing-resistant, also if the request does not ask.
    pub signals_phishing_resistance: bool,
    /// Where users open it. Empty: the portal does not list it.
    pub launch_url: Arc<str>,
}

/// How a web application asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WebProtocol {
    /// OpenID Connect.
    Oidc(OidcClient),
    /// Microsoft Entra's External MFA.
    Entra(EntraClient),
    /// SAML 2.0.
    Saml(SamlClient),
    /// Forward-auth: a reverse proxy asks about each request.
    Proxy(ProxyClient),
}

impl WebProtocol {
    /// The key that signs for it, if anything is signed.
    pub fn key_purpose(&self) -> Option<KeyPurpose> {
        match self {
            Self::Oidc(_) | Self::Entra(_) => Some(KeyPurpose::Tokens),
            Self::Saml(_) => Some(KeyPurpose::Saml),
            Self::Proxy(_) => None,
        }
    }

    /// What it is told about users, beyond what its protocol always says.
    pub fn attributes(&self) -> &[MappedAttribute] {
        match self {
            Self::Oidc(oidc) => &oidc.attributes,
            Self::Saml(saml) => &saml.attributes,
            Self::Proxy(proxy) => &proxy.attributes,
            Self::Entra(_) => &[],
        }
    }

    /// The audience of its access tokens, if that is the client ID of `other`. That application would
    /// take such a token for an ID token of its own, although its policy was never asked.
    fn audience_naming(&self, other: &Self) -> Option<&Arc<str>> {
        let Self::Oidc(OidcClient { audience, .. }) = self else { return None };
        let (Self::Oidc(OidcClient { client_id, .. }) | Self::Entra(EntraClient { client_id, .. })) =
            other
        else {
            return None;
        };
        (audience == client_id).then_some(audience)
    }

    /// The names by which its requests are recognised, and what such a name is called.
    fn identifiers(&self) -> (&[Arc<str>], &'static str) {
        match self {
            Self::Oidc(OidcClient { client_id, .. })
            | Self::Entra(EntraClient { client_id, .. }) => {
                (std::slice::from_ref(client_id), "client ID")
            }
            Self::Saml(saml) => (std::slice::from_ref(&saml.entity_id), "entity ID"),
            Self::Proxy(proxy) => (&proxy.origins, "site"),
        }
    }

    /// The field that holds its [identifiers](Self::identifiers).
    fn identifying_field(&self) -> &'static str {
        match self {
            Self::Oidc(_) | Self::Entra(_) => "client_id",
            Self::Saml(_) => "entity_id",
            Self::Proxy(_) => "sites",
        }
    }
}

impl WebClient {
    /// An application that is open to everybody.
    pub fn new(protocol: WebProtocol) -> Self {
        Self {
            groups: Arc::default(),
            second_factor_ms: None,
            protocol,
            group_filter: Arc::default(),
            signals_phishing_resistance: false,
            launch_url: Arc::default(),
        }
    }

    /// Checks it, and that `policy` fits it.
    pub(crate) fn check(&self, policy: &ClientPolicy) -> Result<(), Violation> {
        check_list("groups", &self.groups, |group| check_name("a group name", group))
            .map_err(Violation::at("groups"))?;
        check_list("group filters", &self.group_filter, |it| check_name("a group filter", it))
            .map_err(Violation::at("group_filter"))?;
        if !self.launch_url.is_empty() {
            // Single-page applications have their start page behind a number sign.
            let page = self.launch_url.split('#').next().unwrap_or_default();
            let is_plain = self.launch_url.len() <= WEB_URL_BYTES_MAX
                && !self.launch_url.contains(|it: char| it.is_control() || it.is_whitespace());
            let checked = if is_plain { check_url(page) } else { invalid("the URL is invalid") };
            checked.map_err(Violation::at("launch_url"))?;
        }
        if !policy.allowed_groups.is_empty() {
            return Err(Violation::new(
                "allowed_groups",
                "a web application lists its allowed groups in groups",
            ));
        }
        if !policy.require_user_match || policy.exemptions.disabled {
            return Err(Violation::new(
                "require_user_match",
                "a web application cannot allow unknown or disabled users",
            ));
        }
        let is_entra = matches!(self.protocol, WebProtocol::Entra(_));
        match (is_entra, policy.first_factor == FirstFactor::None) {
            (true, false) => {
                return Err(Violation::new(
                    "first_factor",
                    "primary authentication must be set to none because Microsoft Entra ID \
                     verifies the password",
                ));
            }
            (true, true) if policy.has_waivers() => {
                return Err(Violation::new(
                    "exempt",
                    "the second factor cannot be skipped because Microsoft Entra ID treats \
                     every response as completed MFA; configure exemptions and trusted networks \
                     in Conditional Access instead",
                ));
            }
            (false, true) => {
                return Err(Violation::new(
                    "first_factor",
                    "a web application requires primary authentication: local or a directory",
                ));
            }
            (true, true) | (false, false) => {}
        }
        match &self.protocol {
            WebProtocol::Oidc(oidc) => oidc.check(),
            WebProtocol::Entra(entra) => entra.check(),
            WebProtocol::Saml(saml) => saml.check(),
            WebProtocol::Proxy(proxy) => proxy.check(),
        }
    }

    /// Checks that no request could be taken for one of `other`.
    pub(crate) fn check_distinct(&self, other: &Client) -> Result<(), Violation> {
        let Some(held) = other.web() else { return Ok(()) };
        if let Some(audience) = self.protocol.audience_naming(&held.protocol) {
            return Err(Violation::new(
                "audience",
                format!(
                    "the audience {audience} is the client ID of {}; choose another",
                    other.name
                ),
            ));
        }
        if let Some(client_id) = held.protocol.audience_naming(&self.protocol) {
            return Err(Violation::new(
                "client_id",
                format!(
                    "the client ID {client_id} is the audience of {}; choose another",
                    other.name
                ),
            ));
        }
        let ((new, kind), (taken, other_kind)) =
            (self.protocol.identifiers(), held.protocol.identifiers());
        match new.iter().find(|name| kind == other_kind && taken.contains(name)) {
            Some(name) => Err(Violation::new(
                self.protocol.identifying_field(),
                format!("the {kind} {name} is already used by {}", other.name),
            )),
            None => match (&self.protocol, &held.protocol) {
                (WebProtocol::Proxy(new), WebProtocol::Proxy(held)) => {
                    new.check_distinct(held, &other.name)
                }
                _ => Ok(()),
            },
        }
    }
}

impl Client {
    /// Returns the part that only a web application needs.
    pub fn web(&self) -> Option<&WebClient> {
        if let ClientKind::Web(web) = &self.kind { Some(web) } else { None }
    }

    /// Returns the part that only OpenID Connect needs.
    pub fn oidc(&self) -> Option<&OidcClient> {
        if let WebProtocol::Oidc(oidc) = &self.web()?.protocol { Some(oidc) } else { None }
    }
}

fn invalid<T>(why: &str) -> Result<T, String> {
    Err(why.to_owned())
}

fn check_list<T>(
    what: &str,
    list: &[T],
    check: impl Fn(&T) -> Result<(), String>,
) -> Result<(), String> {
    match list.len() <= WEB_LIST_MAX {
        true => list.iter().try_for_each(check),
        false => invalid(&format!("an application can have at most {WEB_LIST_MAX} {what}")),
    }
}

fn check_name(what: &str, name: &str) -> Result<(), String> {
    let fits = name.len() <= TEXT_BYTES_MAX && !name.chars().any(char::is_control);
    match fits && !name.trim().is_empty() {
        true => Ok(()),
        false => invalid(&format!("{what} must be a single line of 1 to {TEXT_BYTES_MAX} bytes")),
    }
}

/// Checks that `url` can stand in a header and in a page as it is, and that browsers run no script
/// for it.
fn check_url(url: &str) -> Result<(), String> {
    if url.len() > WEB_URL_BYTES_MAX {
        return invalid(&format!("a URL cannot exceed {WEB_URL_BYTES_MAX} characters"));
    }
    let is_plain = url.bytes().all(|byte| byte.is_ascii_graphic() && !b"#\\\"<>".contains(&byte));
    let scheme = url.split_once(":/").map(|(scheme, _)| scheme.to_ascii_lowercase());
    let is_scheme = |scheme: String| {
        scheme.starts_with(|first: char| first.is_ascii_alphabetic())
            && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
            && !["javascript", "data", "vbscript", "file", "blob"].contains(&scheme.as_str())
    };
    match is_plain && scheme.is_some_and(is_scheme) {
        true => Ok(()),
        false => invalid(&format!(
            "{url:?} is not a valid URL; enter an absolute URL without spaces or #, such as \
             https://app.example.org/callback"
        )),
    }
}

/// Checks that `origin` is a scheme and a host, perhaps with a port, as browsers write it.
fn check_origin(origin: &str) -> Result<(), String> {
    let host = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
    let is_usual = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' | b'.');
    let is_host = |host: &str| {
        (1..=TEXT_BYTES_MAX).contains(&host.len())
            && host.bytes().all(|byte| is_usual(byte) || b":[]".contains(&byte))
    };
    match host.is_some_and(is_host) {
        true => Ok(()),
        false => invalid(&format!(
            "{origin:?} is not a valid site URL; enter it in lower case and without a path, \
             such as https://wiki.example.org"
        )),
    }
}
