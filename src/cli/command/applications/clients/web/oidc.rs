//! Applications that sign people in by OpenID Connect.

use std::time::Duration;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, OidcClientChange, OidcClientView};

use crate::Failure;
use crate::command::applications::clients::view::{Row, yes_or_no_text};
use crate::terminal::value_parser::yes_or_no;

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    watchword application add oidc wiki --redirect-uri https://wiki.example.org/callback\n  \
    watchword application add oidc notes --redirect-uri org.example.notes:/callback --public yes \\\n    \
    --offline-access 30d --allow-group staff\n  \
    watchword application add oidc orders-api --audience https://orders.example.org\n\n\
    The client secret is shown only once. The public URL (app.url) must be set (see docs/web/overview.md).";

/// What is absent keeps its value.
#[derive(Args)]
pub struct OidcArgs {
    /// OpenID Connect redirect URI, matched exactly; can be repeated. Replaces the current list
    #[arg(long = "redirect-uri", value_name = "URL")]
    redirect_uris: Option<Vec<String>>,
    /// Post-logout redirect URI; can be repeated. Replaces the current list; an empty value clears it
    #[arg(long = "logout-uri", value_name = "URL")]
    logout_uris: Option<Vec<String>>,
    /// Scope granted even if not requested; can be repeated. Replaces the current list; an empty value clears it
    #[arg(long = "default-scope", value_name = "SCOPE")]
    default_scopes: Option<Vec<String>>,
    /// Lifetime of refresh tokens with the offline_access scope; if set to 0s, they expire with the session [default:
    /// 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    offline_access: Option<Duration>,
    /// Whether this is a public client with no client secret, such as a mobile app. Public clients must use PKCE
    /// [default: no]
    #[arg(long, value_parser = yes_or_no())]
    public: Option<bool>,
    /// Include the claims of all granted scopes in the ID token, and send given_name, family_name and email_verified
    /// [default: yes]
    #[arg(long, value_parser = yes_or_no())]
    full_claims: Option<bool>,
    /// API that access tokens are issued for, as JWTs; an empty value makes them opaque. A confidential client with an
    /// audience needs no redirect URI
    #[arg(long, value_name = "API")]
    audience: Option<String>,
    /// Access token lifetime, from 1m to 24h [default: 15m]
    #[arg(long, value_name = "TIME", value_parser = parse_seconds)]
    access_token_lifetime: Option<u32>,
    /// ID token lifetime, from 1m to 24h [default: 15m]
    #[arg(long, value_name = "TIME", value_parser = parse_seconds)]
    id_token_lifetime: Option<u32>,
    /// Refresh grace period, in which a repeated refresh gets the same tokens; up to 60s [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = parse_seconds)]
    refresh_grace: Option<u32>,
    /// URL that the nodes call when a user signs out or is blocked; an empty value clears it
    #[arg(long, value_name = "URL")]
    backchannel_logout_uri: Option<String>,
}

impl OidcArgs {
    pub(crate) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::Oidc(self.fields()))
    }

    /// `None` if none of the flags is given.
    pub(crate) fn change(self, new_secret: bool) -> Option<ClientProtocol> {
        let change = OidcClientChange { new_secret, ..self.fields() };
        (change != OidcClientChange::default()).then_some(ClientProtocol::Oidc(change))
    }

    fn fields(self) -> OidcClientChange {
        OidcClientChange {
            redirect_uris: self.redirect_uris,
            logout_uris: self.logout_uris,
            default_scopes: self.default_scopes,
            offline_seconds: self.offline_access.map(|time| time.as_secs()),
            public: self.public,
            full_claims: self.full_claims,
            audience: self.audience,
            access_token_seconds: self.access_token_lifetime,
            id_token_seconds: self.id_token_lifetime,
            refresh_repeat_seconds: self.refresh_grace,
            backchannel_logout_uri: self.backchannel_logout_uri,
            ..OidcClientChange::default()
        }
    }
}

/// A time that is far too long stays too long, so the node names the limit.
fn parse_seconds(text: &str) -> Result<u32, humantime::DurationError> {
    humantime::parse_duration(text).map(|time| u32::try_from(time.as_secs()).unwrap_or(u32::MAX))
}

pub(crate) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "redirect_uris" => flag.required_unless_present("audience"),
        _ => super::fit_help(flag),
    }
}

pub(super) fn rows(oidc: &OidcClientView, old_secret_until: &Option<String>) -> Vec<Row> {
    let secret = match (oidc.public, old_secret_until) {
        (true, _) => "none (public client)".to_owned(),
        (false, None) => "yes".to_owned(),
        (false, Some(until)) => format!("yes; previous secret valid until {until}"),
    };
    let offline = match oidc.offline_seconds {
        0 => "no".to_owned(),
        seconds => super::time(seconds),
    };
    let mut rows = vec![
        ("client secret", secret),
        ("redirect URIs", oidc.redirect_uris.join("\n")),
        ("logout URIs", oidc.logout_uris.join("\n")),
        ("default scopes", oidc.default_scopes.join(" ")),
        ("offline access", offline),
        ("full claims", yes_or_no_text(oidc.full_claims)),
        ("audience", oidc.audience.clone()),
        ("access token lifetime", super::time(oidc.access_token_seconds.into())),
        ("ID token lifetime", super::time(oidc.id_token_seconds.into())),
        ("refresh grace period", super::time(oidc.refresh_repeat_seconds.into())),
        ("back-channel logout URI", oidc.backchannel_logout_uri.clone()),
        ("phishing-resistant signal", yes_or_no_text(oidc.phishing_resistant_signal)),
    ];
    rows.extend(super::mapping::rows(&oidc.attributes, &oidc.group_filter));
    rows
}
