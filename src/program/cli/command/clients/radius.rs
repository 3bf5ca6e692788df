//! Clients that send RADIUS over UDP.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use watchword_api::{ClientProtocol, ClientView, RadiusChange};
use watchword_core::client::Requirement;

use super::view::{Row, word, yes_or_no_text};
use crate::cli::Failure;
use crate::cli::terminal::input::read_secret;
use crate::cli::terminal::value_parser::{words, yes_or_no};

/// How many learnt addresses the table shows. `--format json` shows all of them.
const PLACES_MAX: usize = 20;

pub(super) const EXAMPLES: &str = "Examples:\n  \
    watchword application add radius vpn --address 192.0.2.0/28 --secret-file vpn.secret\n  \
    watchword application add radius wifi --address 192.0.2.32/28 --secret-file wifi.secret \\\n    \
    --eap peap-mschapv2,ttls-pap --timeout 70s --remember 12h\n  \
    watchword application add radius vpn2 --address 192.0.2.0/28 --secret-file vpn2.secret --shared-address yes";

#[derive(Args)]
pub(crate) struct NewRadiusArgs {
    /// Address or range that the client sends from; may be repeated. If ranges of two clients overlap, the smaller one counts
    #[arg(long = "address", value_name = "CIDR", required = true)]
    addresses: Vec<String>,
    /// File that holds the shared secret, readable only by its owner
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
    /// File that holds a new shared secret
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// How long Watchword accepts the old shared secret beside the new one
    #[arg(long, value_name = "TIME", requires = "secret_file", value_parser = humantime::parse_duration)]
    keep_old_secret: Option<Duration>,
    #[command(flatten)]
    requests: RequestArgs,
}

impl EditRadiusArgs {
    /// `None` if none of the flags is given.
    pub(super) fn change(self) -> Result<Option<ClientProtocol>, Failure> {
        let change = RadiusChange {
            secret: self.secret_file.as_deref().map(read_secret).transpose()?,
            keep_old_secret_seconds: self.keep_old_secret.map_or(0, |time| time.as_secs()),
            ..self.requests.change()
        };
        Ok((change != RadiusChange::default()).then_some(ClientProtocol::Radius(change)))
    }
}

/// What a client that shares a secret must show; what is absent keeps its value.
#[derive(Args)]
struct RequestArgs {
    /// Whether requests must be signed; auto: from a gateway that has signed an accepted login [default: auto]
    #[arg(long, value_parser = words::<Requirement>(&["yes", "no", "auto"]))]
    require_message_authenticator: Option<Requirement>,
    /// Whether Watchword drops unsigned requests with Proxy-State; auto: from a gateway that has sent an accepted login
    /// without Proxy-State [default: auto]
    #[arg(long, value_parser = words::<Requirement>(&["yes", "no", "auto"]))]
    limit_proxy_state: Option<Requirement>,
    /// Whether other RADIUS clients may send from the same addresses, as behind a load balancer; their secrets tell them apart
    /// [default: no]
    #[arg(long, value_parser = yes_or_no())]
    shared_address: Option<bool>,
    /// NAS-Identifier that the client's requests must carry; other clients may then send from the same addresses. May be
    /// repeated. Replaces all earlier ones; an empty value removes them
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
        false => "yes, because it has NAS-Identifiers".to_owned(),
    };
    let mut rows = vec![
        ("shared address", shared),
        ("NAS-Identifiers", client.nas_identifiers.join("\n")),
        ("old secret counts until", client.old_secret_until.clone().unwrap_or_default()),
        ("Message-Authenticator demanded", word(client.require_message_authenticator)),
        ("seen signing", places(&client.seen_signing_from)),
        ("Proxy-State limited", word(client.limit_proxy_state)),
        ("seen without Proxy-State", places(&client.seen_without_proxy_from)),
    ];
    rows.extend(common_rows(client));
    rows
}

/// The rows that clients over UDP and over TLS have in common.
pub(super) fn common_rows(client: &ClientView) -> Vec<Row> {
    vec![
        ("EAP methods", client.eap.join(", ")),
        ("reply", client.reply.join("\n")),
        ("reply filter", client.reply_filter.clone()),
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
