//! Applications that ask by OpenID Connect.

use watchword_api::{ClientProtocol, ClientView, OidcClientChange};

use super::{changed_text, client_id_field, label_of};
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Card, Changes, Facts, Field, Mistake, duration};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

const DAY_SECONDS: u64 = 86_400;
const OFFLINE_DAYS_MAX: u64 = 365;
const SCOPES: [(&str, &str); 3] =
    [("profile", "Names"), ("email", "Mail address"), ("groups", "Groups")];

pub(in crate::console::application) const KIND: Kind = Kind {
    protocol: "OpenID Connect",
    noun: "an OpenID Connect application",
    examples: "A wiki, a Git server, or most other web applications of today.",
    next: ("", "It is added. Enter these values in the application."),
    test: ("sign-in", ""),
    policy: PolicyChoices::WEB,
    fields,
    read,
    cards,
};

fn fields(now: Option<&ClientView>) -> KindFields {
    let now = now.and_then(|client| client.oidc.as_ref());
    let redirects = Field::lines("redirect_uris", "Redirect URIs")
        .hint("Where browsers return after signing in. Copy them exactly from the application, one on each line.")
        .value(now.map(|now| now.redirect_uris.join("\n")).unwrap_or_default())
        .required();
    let places = [
        ("server", "On a server", "Watchword makes a secret for it."),
        ("device", "On people's devices", "An app cannot keep a secret. It must use PKCE."),
    ];
    let place = Field::cards("runs", "Where it runs", places)
        .value(if now.is_some_and(|now| now.public) { "device" } else { "server" });
    let logouts = Field::lines("logout_uris", "Sign-out URIs")
        .hint("Optional. Where browsers may return after signing out, one on each line.")
        .value(now.map(|now| now.logout_uris.join("\n")).unwrap_or_default());
    let has = |scope: &&str| now.is_some_and(|now| now.default_scopes.iter().any(|it| it == scope));
    let ticked: Vec<_> = SCOPES.iter().map(|(scope, _)| *scope).filter(has).collect();
    let scopes = Field::ticks("default_scopes", "What it gets without asking", SCOPES)
        .hint("For an application that asks only for the scope openid.")
        .value(ticked.join("\n"));
    let offline = Field::number("offline", "Offline access lasts", 0..=OFFLINE_DAYS_MAX, "days")
        .hint("With 0, a refresh token ends with the person's session.")
        .value(now.map_or(0, |now| now.offline_seconds.div_ceil(DAY_SECONDS)).to_string());
    let id = client_id_field(now.map(|now| now.client_id.as_str()));
    KindFields { usual: vec![redirects, place], rare: vec![id, logouts, scopes, offline] }
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let days = changes.read("offline", FormData::optional_number).transpose();
    let days = days.map_err(|_| Mistake { field: "offline", text: "Enter a whole number" })?;
    let change = OidcClientChange {
        client_id: changed_text(changes, "client_id", is_new),
        redirect_uris: changes.read("redirect_uris", FormData::lines),
        logout_uris: changes.read("logout_uris", FormData::lines),
        default_scopes: changes.read("default_scopes", FormData::ticked),
        offline_seconds: days.flatten().map(|days| days.saturating_mul(DAY_SECONDS)),
        public: changes.text("runs").map(|place| place == "device"),
        ..OidcClientChange::default()
    };
    Ok((change != OidcClientChange::default()).then_some(ClientProtocol::Oidc(change)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(oidc) = &client.oidc else { return Vec::new() };
    let redirects = oidc.redirect_uris.iter().map(|uri| ("Redirect URI", uri.clone()));
    let logouts = oidc.logout_uris.iter().map(|uri| ("Sign-out URI", uri.clone()));
    let scopes: Vec<_> = oidc.default_scopes.iter().map(|it| label_of(&SCOPES, it)).collect();
    let offline = (oidc.offline_seconds > 0).then(|| duration(oidc.offline_seconds * 1_000));
    let more = [
        ("Secret", if oidc.public { "none: it must use PKCE" } else { "" }.to_owned()),
        ("Gets without asking", scopes.join("; ")),
        ("Offline access", offline.unwrap_or_default()),
    ];
    vec![Card::new(KIND.protocol).with(Facts::new(redirects.chain(logouts).chain(more)))]
}
