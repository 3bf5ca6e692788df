//! What an application would be told about a user.

use axum::extract::Path;
use watchword_api::{ClaimsQuery, ClientView, PreviewClaim, PreviewClaims, PreviewPart};
use watchword_sign_in::PageResult;

use super::oidc::SCOPES;
use crate::console::application::{application, page_of};
use crate::console::component::{Card, Cell, Field, Form, Table, Text, Tone, View, sentence};
use crate::console::shared::choice::{chosen_person, person};
use crate::console::shared::request::ConsoleRequest;

pub(in crate::console::application) fn is_offered(
    cx: &ConsoleRequest,
    client: &ClientView,
) -> bool {
    client.kind.is_web() && client.entra.is_none() && cx.may::<PreviewClaims>()
}

pub(in crate::console::application) async fn preview(
    Path(name): Path<String>,
    cx: ConsoleRequest,
) -> PageResult {
    let (client, user) = futures::try_join!(application(&cx, &name), person(&cx))?;
    let has_scopes = client.oidc.is_some();
    let scopes = has_scopes.then(|| {
        let all = SCOPES.map(|(scope, _)| scope).join("\n");
        Field::ticks("scope", "Requested scopes", SCOPES).value(all)
    });
    let fields: Vec<_> = [user].into_iter().chain(scopes).collect();
    let view = || {
        View::new(format!("Preview claims: {name}"))
            .lead("Shows what the application would receive about a user. Nothing is sent.")
    };
    let form = || Card::of(Form::new(&cx, "Preview claims", fields.clone()).back(page_of(&name)));
    cx.ask(view().with(form()), async {
        let user = chosen_person(cx.form())?;
        let scope = has_scopes.then(|| format!("openid {}", cx.form().ticked("scope").join(" ")));
        let query = ClaimsQuery { user: Some(user.clone()), scope };
        let preview = cx.call(PreviewClaims { name: name.clone(), query }).await?;
        let notes = preview.notes.iter().map(|it| Text::notice(Tone::Warn, "", sentence(&it.text)));
        let cards = preview.parts.iter().map(|part| card(part, &user));
        cx.show(view().with_all(notes).with_all(cards).with(form()))
    })
    .await
}

fn card(part: &PreviewPart, user: &str) -> Card {
    let row = |claim: &PreviewClaim| {
        let format = claim.format.as_ref().map(|format| format!("Format: {format}"));
        vec![
            Cell::text(&claim.name).note(format.unwrap_or_default()),
            Cell::text(claim.values_text()),
        ]
    };
    let table = Table::new(&["Name", "Value"], part.claims.iter().map(row));
    Card::new(format!("{} for {user}", part.kind.label())).with(table)
}
