//! Connects a SCIM client, and says what to enter there.

use axum::extract::Path;
use watchword_api::{
    AddScimSource, RenewScimToken, ScimConnection, ScimSourceSpec, SourceLimitsSpec, SourceType,
};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Actions, Card, Field, Form, SecretBox, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::{limits, page_of};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/directories/scim", AddScimSource::NEEDS, get_or_post(add)),
        Route::new("/directories/source/{name}/token", RenewScimToken::NEEDS, get_or_post(renew)),
    ]
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let name = Field::text("name", "Name").hint("Visible only to administrators.").required();
    let no_limits = SourceLimitsSpec::default();
    let fields = [name].into_iter().chain(limits::fields(SourceType::Scim, &no_limits));
    let view = View::new("Set up SCIM provisioning")
        .lead("Provision users and groups from Entra ID, Okta, OneLogin or another SCIM client.")
        .with(Card::of(Form::new(&cx, "Generate token", fields).back("directories")));
    cx.ask(view, async {
        let limits = Some(limits::read(cx.form())).filter(|limits| *limits != no_limits);
        let body = ScimSourceSpec { name: cx.form().get("name").into(), limits };
        let connection = cx.call(AddScimSource { body }).await?;
        cx.show(what_to_enter(connection))
    })
    .await
}

async fn renew(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what = "The current token will be revoked. Users will not be provisioned or deprovisioned \
         until you enter the new token in the SCIM client.";
    let question = format!("Generate a new token for {name}?");
    cx.ask(cx.warning(question, what, "Generate token", &page_of(&name)), async {
        let connection = cx.call(RenewScimToken { name: name.clone() }).await?;
        cx.show(what_to_enter(connection))
    })
    .await
}

fn what_to_enter(connection: ScimConnection) -> View {
    let ScimConnection { name, url, token } = connection;
    let incomplete = url.starts_with('/').then(|| {
        let what = "Prefix this path with the Watchword public URL, or set app.url.";
        Text::notice(Tone::Warn, "The URL is incomplete.", what)
    });
    let address = Card::new("SCIM endpoint URL")
        .with_all(incomplete)
        .with(Text::quiet(
            "Enter this as the tenant URL in Entra ID, or as the base URL in Okta and OneLogin.",
        ))
        .with(SecretBox { text: url });
    let token = Card::new("Bearer token")
        .with(Text::quiet("Copy this token now. It will not be shown again."))
        .with(SecretBox { text: token });
    let next = Action::link(format!("Go to {name}"), page_of(&name)).first();
    View::new("Configure your SCIM client").with(address).with(token).with(Actions::new([next]))
}
