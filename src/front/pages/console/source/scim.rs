//! Connects a SCIM client, and says what to enter there.

use axum::extract::Path;
use watchword_api::{AddScimSource, RenewScimToken, ScimConnection, ScimSourceSpec};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Actions, Card, Field, Form, SecretBox, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::page_of;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/directories/scim", AddScimSource::NEEDS, get_or_post(add)),
        Route::new("/directories/source/{name}/token", RenewScimToken::NEEDS, get_or_post(renew)),
    ]
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let name = Field::text("name", "Name").hint("Only administrators see it.").required();
    let view = View::new("Connect by SCIM")
        .lead("Entra ID, Okta, OneLogin or another SCIM client sends people and groups.")
        .with(Card::of(Form::new(&cx, "Make a token", [name]).back("directories")));
    cx.ask(view, async {
        let body = ScimSourceSpec { name: cx.form().get("name").into() };
        let connection = cx.call(AddScimSource { body }).await?;
        cx.show(what_to_enter(connection))
    })
    .await
}

async fn renew(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what =
        "The old token stops working. Nobody comes or leaves until the client has the new one.";
    let question = format!("Make a new token for {name}?");
    cx.ask(cx.warning(question, what, "Make a new token", &page_of(&name)), async {
        let connection = cx.call(RenewScimToken { name: name.clone() }).await?;
        cx.show(what_to_enter(connection))
    })
    .await
}

fn what_to_enter(connection: ScimConnection) -> View {
    let ScimConnection { name, url, token } = connection;
    let incomplete = url.starts_with('/').then(|| {
        let what = "Put the nodes' public address before this path, or set app.url.";
        Text::notice(Tone::Warn, "The address is not complete.", what)
    });
    let address = Card::new("Address")
        .with_all(incomplete)
        .with(Text::quiet(
            "Entra ID calls it the tenant URL. Okta and OneLogin call it the base URL.",
        ))
        .with(SecretBox { text: url });
    let token = Card::new("Token")
        .with(Text::quiet("A bearer token. It is shown only now."))
        .with(SecretBox { text: token });
    let next = Action::link(format!("Go to {name}"), page_of(&name)).first();
    View::new("Enter this in your SCIM client").with(address).with(token).with(Actions::new([next]))
}
