//! Applications that sign people in by OpenID Connect.

use std::time::Duration;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, OidcClientChange, OidcClientView};

use crate::cli::Failure;
use crate::cli::command::clients::view::Row;
use crate::cli::terminal::value_parser::yes_or_no;

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    watchword application add oidc wiki --redirect-uri https://wiki.example.org/callback\n  \
    watchword application add oidc notes --redirect-uri org.example.notes:/callback --public yes \\\n    \
    --offline-access 30d --group staff\n\n\
    The secret is shown once. The setting app.url must be set (see docs/web.md).";

/// What is absent keeps its value.
#[derive(Args)]
pub(crate) struct OidcArgs {
    /// Address to which browsers may return after a sign-in by OpenID Connect; must match exactly, and may be repeated. Replaces
    /// all earlier ones
    #[arg(long = "redirect-uri", value_name = "URL")]
    redirect_uris: Option<Vec<String>>,
    /// Address to which they may return after signing out; may be repeated. Replaces all earlier ones; an empty value
    /// removes them
    #[arg(long = "logout-uri", value_name = "URL")]
    logout_uris: Option<Vec<String>>,
    /// Scope that the application gets without asking; may be repeated. Replaces all earlier ones; an empty value removes
    /// them
    #[arg(long = "default-scope", value_name = "SCOPE")]
    default_scopes: Option<Vec<String>>,
    /// How long a refresh token with the scope offline_access lasts; 0s: until its session ends [default: 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    offline_access: Option<Duration>,
    /// Whether the application has no secret, like an app on a phone; it must then use PKCE [default: no]
    #[arg(long, value_parser = yes_or_no())]
    public: Option<bool>,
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
            ..OidcClientChange::default()
        }
    }
}

pub(crate) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "redirect_uris" => flag.required(true),
        _ => super::fit_help(flag),
    }
}

pub(super) fn rows(oidc: &OidcClientView, old_secret_until: &Option<String>) -> Vec<Row> {
    let secret = match (oidc.public, old_secret_until) {
        (true, _) => "none: it is a public client".to_owned(),
        (false, None) => "yes".to_owned(),
        (false, Some(until)) => format!("yes; the old one counts until {until}"),
    };
    let offline = match oidc.offline_seconds {
        0 => "no".to_owned(),
        seconds => super::time(seconds),
    };
    vec![
        ("secret", secret),
        ("redirect URIs", oidc.redirect_uris.join("\n")),
        ("logout URIs", oidc.logout_uris.join("\n")),
        ("default scopes", oidc.default_scopes.join(" ")),
        ("offline access", offline),
    ]
}
