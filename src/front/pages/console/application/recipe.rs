//! What to enter in an application, and the page that shows its secret once.

use askama::Template;
use axum::extract::Path;
use watchword_api::{
    ClientSetup, ClientType, ClientView, ClientWithSecret, GatewayQuery, HIDDEN_SECRET,
    ListGateways, Recipe, RenewSecret, RevokePreviousSecret, RevokeSecret, SecretSender,
    SetupValue, ShowApplicationSetup, ShowLatestRequests,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::{adfs, page_of, requests, web};
use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Facts, Field, Form, SecretBox, Stack, Text, Tone,
    View, capital,
};
use crate::console::remedy;
use crate::console::shared::request::ConsoleRequest;

/// The steps of a recipe, which fold away.
#[derive(Template)]
#[template(path = "console/recipe.html")]
struct RecipeSteps {
    recipe: Recipe,
    is_open: bool,
}

/// The card with the values and the steps, if there are any. `is_open`: the steps are not done yet.
pub(super) fn card(client: &ClientView, setup: ClientSetup, is_open: bool) -> Option<Card> {
    let ClientSetup { values, recipe, .. } = setup;
    if values.is_empty() && recipe.is_none() {
        return None;
    }
    let noun = recipe.as_ref().map_or("the application", |recipe| &recipe.noun);
    let card = Card::new(format!("Configure {noun}"));
    let card = match client.kind {
        ClientType::Adfs => card.offering([adfs::download_link(client)]),
        ClientType::Saml => card.offering([web::signing_key::saml_certificate_link()]),
        _ => card,
    };
    let steps = recipe.map(|recipe| RecipeSteps { recipe, is_open });
    Some(card.with_all((!values.is_empty()).then(|| facts(values))).with_all(steps))
}

/// The values, each with a button that copies it.
pub(super) fn facts(values: Vec<SetupValue>) -> Facts {
    let fact = |SetupValue { name, value, note }| match value == HIDDEN_SECRET {
        true => (name, Cell::text(note)),
        false => (name, Cell::copyable(value).note(note)),
    };
    Facts::of_cells(values.into_iter().map(fact))
}

/// What would keep the application from working.
pub(super) fn warnings(
    cx: &ConsoleRequest,
    client: &ClientView,
    setup: &ClientSetup,
) -> Vec<Stack> {
    let all = client.findings.iter().chain(&setup.findings);
    all.map(|advice| remedy::notice(cx, Tone::Warn, advice)).collect()
}

/// The answer to a form that has saved `client`. It leads to the page `next`, unless there is a new
/// secret to show.
pub(super) async fn show_saved(
    cx: &ConsoleRequest,
    client: ClientView,
    next: &str,
    news: &str,
) -> PageResult {
    let Some(made) = client.oidc.as_ref().and_then(|oidc| oidc.secret.clone()) else {
        return cx.done_with_warning(next, news, web::saml::unmapped_warning(&client));
    };
    // A failure here must not lose the secret. The application's page has the values, too.
    let setup = cx.call(ShowApplicationSetup { name: client.name.clone() }).await;
    let mut setup = setup.unwrap_or_default();
    setup.show_secret(&made);
    let secret = Some(made);
    show_secret(cx, ClientWithSecret { application: client, secret, setup }, news).await
}

/// The answer to the form that has made a secret. `news` says what else was done.
pub(super) async fn show_secret(
    cx: &ConsoleRequest,
    made: ClientWithSecret,
    news: &str,
) -> PageResult {
    let ClientWithSecret { application: client, secret, setup } = made;
    let what = match client.kind {
        ClientType::Radius => "shared secret",
        ClientType::Oidc => "client secret",
        _ => "API key",
    };
    let secret = Card::new(capital(what))
        .with(Text::new(format!("Copy this {what} now. It will not be shown again.")))
        .with_all(secret.map(|text| SecretBox { text }));
    // A failure here must not lose the secret. The part asks again by itself.
    let latest = requests::part(cx, &client).await.unwrap_or_else(|_| requests::unknown());
    let narrow = vec![requests::card(&client, latest, true)];
    let view = View::new(&client.name)
        .with(Text::notice(Tone::Good, "", news))
        .with_all(warnings(cx, &client, &setup));
    let wide = [secret].into_iter().chain(card(&client, setup, true)).collect();
    let on = Actions::new([Action::link(format!("Go to {}", client.name), page_of(&client.name))]);
    cx.show(view.with(CardColumns { wide, narrow }).with(on))
}

pub(super) async fn renew_secret(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let choices = [("keep", "Keep valid for 24 hours"), ("revoke", "Revoke immediately")];
    let old = Field::radios("old", "Current secret", choices).value("keep").hint(
        "Revoke it if it may have leaked. Systems that use it fail until they have the new secret.",
    );
    let users = secret_users(&cx, &name).await?;
    let form = Form::new(&cx, "Generate secret", [old]).back(page_of(&name));
    let view = View::new(format!("Rotate secret for {name}")).with_all(users);
    cx.ask(view.with(Card::of(form)), async {
        if cx.form().get("old") == "revoke" {
            let made = cx.call(RevokeSecret { name: name.clone() }).await?;
            return show_secret(&cx, made, "Secret rotated. All earlier secrets are revoked.")
                .await;
        }
        let made = cx.call(RenewSecret { name: name.clone() }).await?;
        show_secret(&cx, made, "Secret rotated. The secret in use remains valid for 24 hours.")
            .await
    })
    .await
}

/// Names the gateways that need the new secret of the application `name`, if there are any.
async fn secret_users(cx: &ConsoleRequest, name: &str) -> Result<Option<Text>, PageError> {
    let query = GatewayQuery { application: Some(name.to_owned()), ..GatewayQuery::default() };
    let Some(listed) = cx.call_if_allowed(ListGateways { query }).await? else { return Ok(None) };
    let served = listed.gateways.into_iter().filter(|gateway| !gateway.is_blocked);
    let senders: Vec<_> = served
        .map(|it| SecretSender { from: it.address, name: it.name, time: String::new() })
        .collect();
    let text = format!("These gateways need the new secret: {}.", SecretSender::listed(&senders));
    Ok((!senders.is_empty()).then(|| Text::new(text)))
}

pub(super) async fn revoke_previous_secret(
    Path(name): Path<String>,
    cx: ConsoleRequest,
) -> PageResult {
    let page = page_of(&name);
    let question = format!("Revoke the previous secret of {name}?");
    let latest = cx.call_if_allowed(ShowLatestRequests { name: name.clone() }).await?;
    let mut effect =
        "Systems that still use it fail until they have the current secret.".to_owned();
    if let Some(warning) = latest.and_then(|latest| latest.previous_secret_warning()) {
        effect = format!("{warning} {effect}");
    }
    cx.ask(cx.warning(question, &effect, "Revoke previous secret", &page), async {
        cx.call(RevokePreviousSecret { name: name.clone() }).await?;
        cx.done(&page, "Previous secret revoked.")
    })
    .await
}
