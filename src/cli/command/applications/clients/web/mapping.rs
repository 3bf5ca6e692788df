//! The flags that OpenID Connect, SAML and forward-auth share.

use clap::Args;
use watchword_api::{
    ClientProtocol, ClientType, ForwardAuthChange, OidcClientChange, SamlClientChange,
};

use crate::Failure;
use crate::command::applications::clients::view::Row;
use crate::terminal::value_parser::yes_or_no;

/// What is absent keeps its value.
#[derive(Args, Default, PartialEq)]
pub(crate) struct MappingArgs {
    /// Claim, SAML attribute or header (Remote-NAME) to send, where VALUE is username, upn, mail, full_name, given_name,
    /// surname, groups, id, directory_id, immutable_id, sid, attribute:NAME or fixed:TEXT; can be
    /// repeated. For a claim, string:, array:, boolean: or number: before VALUE sets its type.
    /// Replaces the current list; an empty value clears it [default for SAML: username=username,
    /// email=mail, name=full_name, groups=groups]
    #[arg(long = "attribute", value_name = "NAME=VALUE")]
    attributes: Option<Vec<String>>,
    /// Send only the groups that match, where * matches any text; case-sensitive; can be repeated. Replaces the current
    /// list; an empty value sends all groups
    #[arg(long, value_name = "PATTERN")]
    group_filter: Option<Vec<String>>,
    /// Report passkey sign-ins as phishing-resistant, and let the application request that (OpenID Connect and
    /// SAML) [default: no]
    #[arg(long, value_parser = yes_or_no())]
    phishing_resistant_signal: Option<bool>,
}

impl MappingArgs {
    pub(crate) fn is_given(&self) -> bool {
        *self != Self::default()
    }

    /// The `other` changes with these.
    pub(crate) fn with(self, other: ClientProtocol) -> Result<ClientProtocol, Failure> {
        if !self.is_given() {
            return Ok(other);
        }
        let Self { attributes, group_filter, phishing_resistant_signal } = self;
        match other {
            ClientProtocol::Oidc(it) => Ok(ClientProtocol::Oidc(OidcClientChange {
                attributes,
                group_filter,
                phishing_resistant_signal,
                ..it
            })),
            ClientProtocol::Saml(it) => Ok(ClientProtocol::Saml(SamlClientChange {
                attributes,
                group_filter,
                phishing_resistant_signal,
                ..it
            })),
            _ if phishing_resistant_signal.is_some() => Err(Failure::new(
                "--phishing-resistant-signal applies only to oidc and saml applications",
            )),
            ClientProtocol::ForwardAuth(it) => Ok(ClientProtocol::ForwardAuth(ForwardAuthChange {
                attributes,
                group_filter,
                ..it
            })),
            _ => Err(unsupported()),
        }
    }
}

/// An empty change for these flags to go into. `None`: the kind is unknown, and the edit itself says why.
pub(crate) fn empty_change(kind: Option<ClientType>) -> Result<ClientProtocol, Failure> {
    match kind {
        Some(ClientType::Oidc) => Ok(ClientProtocol::Oidc(OidcClientChange::default())),
        Some(ClientType::Saml) | None => Ok(ClientProtocol::Saml(SamlClientChange::default())),
        Some(ClientType::ForwardAuth) => {
            Ok(ClientProtocol::ForwardAuth(ForwardAuthChange::default()))
        }
        Some(_) => Err(unsupported()),
    }
}

fn unsupported() -> Failure {
    Failure::new(
        "attribute mappings, group filters and the phishing-resistant signal do not apply to this \
         type of application",
    )
}

pub(super) fn rows(attributes: &[String], group_filter: &[String]) -> [Row; 2] {
    let filter = if group_filter.is_empty() { "none".to_owned() } else { group_filter.join("\n") };
    [("attributes", attributes.join("\n")), ("group filter", filter)]
}
