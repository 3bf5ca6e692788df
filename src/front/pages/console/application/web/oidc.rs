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
    [("profile", "Profile"), ("email", "Email address"), ("groups", "Groups")];

pub(in crate::console::application) const KIND: Kind = Kind {
    protocol: "OpenID Connect",
    noun: "OpenID Connect application",
    examples: "Wikis, Git servers and most other modern web applications.",
    next: ("", "Application added. Enter these values in the application."),
    test: ("sign-in", ""),
    policy: PolicyChoices::WEB,
    fields,
    read,
    cards,
};

fn fields(now: Option<&ClientView>) -> KindFields {
    let now = now.and_then(|client| client.oidc.as_ref());
    let redirects = Field::lines("redirect_uris", "Redirect URIs")
        .hint(
            "Where users are redirected after sign-in. Enter one URI per line, exactly as shown in \
         the application.",
        )
        .value(now.map(|now| now.redirect_uris.join("\n")).unwrap_or_default())
        .required();
    let places = [
        ("server", "Confidential client", "Runs on a server. Watchword generates a client secret."),
        (
            "device",
            "Public client",
            "Runs on user devices. Has no client secret and must use PKCE.",
        ),
    ];
    let place = Field::cards("runs", "Client type", places)
        .value(if now.is_some_and(|now| now.public) { "device" } else { "server" });
    let logouts = Field::lines("logout_uris", "Sign-out redirect URIs")
        .hint("Optional. Where users can be redirected after sign-out. One URI per line.")
        .value(now.map(|now| now.logout_uris.join("\n")).unwrap_or_default());
    let has = |scope: &&str| now.is_some_and(|now| now.default_scopes.iter().any(|it| it == scope));
    let ticked: Vec<_> = SCOPES.iter().map(|(scope, _)| *scope).filter(has).collect();
    let scopes = Field::ticks("default_scopes", "Default scopes", SCOPES)
        .hint("Use for applications that request only the openid scope.")
        .value(ticked.join("\n"));
    let offline = Field::number("offline", "Offline access lifetime", 0..=OFFLINE_DAYS_MAX, "days")
        .hint("If set to 0, refresh tokens expire when the user's session ends.")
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
    let logouts = oidc.logout_uris.iter().map(|uri| ("Sign-out redirect URI", uri.clone()));
    let scopes: Vec<_> = oidc.default_scopes.iter().map(|it| label_of(&SCOPES, it)).collect();
    let offline = (oidc.offline_seconds > 0).then(|| duration(oidc.offline_seconds * 1_000));
    let more = [
        ("Client secret", if oidc.public { "None (PKCE required)" } else { "" }.to_owned()),
        ("Default scopes", scopes.join("; ")),
        ("Offline access", offline.unwrap_or_default()),
    ];
    vec![Card::new(KIND.protocol).with(Facts::new(redirects.chain(logouts).chain(more)))]
}
