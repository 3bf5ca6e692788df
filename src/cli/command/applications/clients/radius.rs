//! Clients that send RADIUS over UDP.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use watchword_api::{ClientProtocol, ClientView, RadiusChange};
use watchword_core::client::Requirement;

use super::view::{Row, word, yes_or_no_text};
use crate::Failure;
use crate::terminal::input::read_secret;
use crate::terminal::value_parser::{words, yes_or_no};

/// How many learnt addresses the table shows. `--format json` shows all of them.
const PLACES_MAX: usize = 20;

pub(super) const EXAMPLES: &str = "Examples:\n  \
    watchword application add radius vpn --address 192.0.2.0/28 --secret-file vpn.secret\n  \
    watchword application add radius wifi --address 192.0.2.32/28 --secret-file wifi.secret \\\n    \
    --eap peap-mschapv2,ttls-pap --timeout 70s --remember 12h\n  \
    watchword application add radius vpn2 --address 192.0.2.0/28 --secret-file vpn2.secret --shared-address yes";

#[derive(Args)]
pub struct NewRadiusArgs {
    /// IP address or CIDR range of the RADIUS client; can be repeated. If the ranges of two applications overlap, the
    /// more specific one applies
    #[arg(long = "address", value_name = "CIDR", required = true)]
    addresses: Vec<String>,
    /// File containing the shared secret, readable only by its owner
    #[arg(long, value_name = "FILE")]
    secret_file: PathBuf,
    #[command(flatten)]
    requests: RequestArgs,
}

impl NewRadiusArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::Radius(RadiusChange {
            addresses: Some(self.addresses),
            secret: Some(read_secret(&self.secret_file)?),
            ..self.requests.change()
        }))
    }
}

#[derive(Args)]
pub(super) struct EditRadiusArgs {
    /// File containing the new shared secret
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// How long the previous shared secret remains valid, from now on; 0s revokes it
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    keep_old_secret: Option<Duration>,
    #[command(flatten)]
    requests: RequestArgs,
}

impl EditRadiusArgs {
    /// `None` if none of the flags is given.
    pub(super) fn change(self) -> Result<Option<ClientProtocol>, Failure> {
        let overlap = self.keep_old_secret.map(|time| time.as_secs());
        let change = RadiusChange {
            secret: self.secret_file.as_deref().map(read_secret).transpose()?,
            keep_old_secret_seconds: overlap.unwrap_or(0),
            // Beside a new secret, 0 does that already.
            revoke_old_secret: overlap == Some(0) && self.secret_file.is_none(),
            ..self.requests.change()
        };
        Ok((change != RadiusChange::default()).then_some(ClientProtocol::Radius(change)))
    }
}

/// What a client that shares a secret must show; what is absent keeps its value.
#[derive(Args)]
struct RequestArgs {
    /// Require the Message-Authenticator attribute in requests; if set to auto, it is required after the first
    /// successful sign-in that includes it [default: auto]
    #[arg(long, value_parser = words::<Requirement>(&["yes", "no", "auto"]))]
    require_message_authenticator: Option<Requirement>,
    /// Drop unsigned requests that contain Proxy-State; if set to auto, they are dropped after the first successful
    /// sign-in without Proxy-State [default: auto]
    #[arg(long, value_parser = words::<Requirement>(&["yes", "no", "auto"]))]
    limit_proxy_state: Option<Requirement>,
    /// Allow other RADIUS clients to use the same IP addresses, for example behind a load balancer. Clients are then
    /// identified by shared secret [default: no]
    #[arg(long, value_parser = yes_or_no())]
    shared_address: Option<bool>,
    /// NAS-Identifier that requests must contain. Allows RADIUS clients to share IP addresses. Can be repeated.
    /// Replaces the current list; an empty value clears it
    #[arg(long = "nas-identifier", value_name = "NAME")]
    nas_identifiers: Option<Vec<String>>,
}

impl RequestArgs {
    fn change(self) -> RadiusChange {
        RadiusChange {
            require_message_authenticator: self.require_message_authenticator,
            limit_proxy_state: self.limit_proxy_state,
            shared_address: self.shared_address,
            nas_identifiers: self.nas_identifiers,
            ..RadiusChange::default()
        }
    }
}

pub(super) fn rows(client: &ClientView) -> Vec<Row> {
    let shared = match client.nas_identifiers.is_empty() {
        true => yes_or_no_text(client.shared_address),
        false => "yes (identified by NAS-Identifier)".to_owned(),
    };
    let mut rows = vec![
        ("shared address", shared),
        ("NAS-Identifiers", client.nas_identifiers.join("\n")),
        ("previous secret expires", client.old_secret_until.clone().unwrap_or_default()),
        ("Message-Authenticator required", word(client.require_message_authenticator)),
        ("signed requests from", places(&client.seen_signing_from)),
        ("limit Proxy-State", word(client.limit_proxy_state)),
        ("requests without Proxy-State from", places(&client.seen_without_proxy_from)),
    ];
    rows.extend(common_rows(client));
    rows
}

/// The rows that clients over UDP and over TLS have in common.
pub(super) fn common_rows(client: &ClientView) -> Vec<Row> {
    vec![
        ("EAP methods", client.eap.join(", ")),
        ("reply attributes", client.reply.join("\n")),
        ("reply filter", client.reply_filter.to_string()),
    ]
}

/// The first addresses, and how many more there are.
fn places(all: &[String]) -> String {
    let shown = all.get(..PLACES_MAX).unwrap_or(all).join(", ");
    match all.len().saturating_sub(PLACES_MAX) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
