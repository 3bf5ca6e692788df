//! The page of the mail server, which sends invitations, notices and alerts.

use axum::routing::get;
use watchword_api::{
    AlertKind, AlertView, ListProviders, ProviderTest, ProviderView, PutProvider, RemoveProvider,
    TestProvider,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Facts, Field, Form, Text, Tone, View};
use crate::console::overview;
use crate::console::provider::{mail_form, state};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) const PAGE: &str = "mail-server";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/mail-server", ListProviders::NEEDS, get(show)).with_alerts(),
        Route::new("/mail-server/edit", PutProvider::NEEDS, get_or_post(edit)),
        Route::new("/mail-server/test", TestProvider::NEEDS, get_or_post(test)),
        Route::new("/mail-server/remove", RemoveProvider::NEEDS, get_or_post(remove)),
    ]
}

fn page_for(action: &str, name: &str) -> String {
    address(&format!("{PAGE}/{action}"), [("name", name)])
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListProviders {}).await?;
    let servers: Vec<_> = all.iter().filter(|one| one.mail.is_some()).collect();
    let mut alerts = overview::alerts_of(&cx, AlertKind::Provider).await?;
    alerts.retain(|alert| servers.iter().any(|one| one.name == alert.subject));
    let view =
        View::new("Mail server").lead("It sends invitations, notices of changes and alerts.");
    let may_add = cx.may::<PutProvider>();
    // The address names the server, so that a form which is sent again replaces it and adds no second.
    let adding = page_for("edit", &free_name(&all));
    if servers.is_empty() {
        let card = match may_add {
            true => Card::of(Form::new(&cx, "Save", mail_form::fields(None)).to(adding)),
            false => Card::of(Text::new("There is none, so nobody gets mail.")),
        };
        return cx.show(view.with(card));
    }
    let view = view.offering(Action::link("Add a standby server", adding).when(may_add));
    let order = "The nodes ask them in this order. One that fails is asked last for a while.";
    let view = view.with_all(alerts.iter().map(|alert| Text::notice(Tone::Bad, "", &alert.text)));
    let view = view.with_all((servers.len() > 1).then(|| Text::quiet(order)));
    cx.show(view.with_all(servers.iter().map(|server| card(&cx, server, &alerts))))
}

/// A name that no provider has.
fn free_name(all: &[ProviderView]) -> String {
    let mut names = (1..=all.len() + 1).map(|number| match number {
        1 => "mail".to_owned(),
        _ => format!("mail-{number}"),
    });
    names.find(|name| all.iter().all(|one| one.name != *name)).unwrap_or_default()
}

fn card(cx: &ConsoleRequest, provider: &ProviderView, alerts: &[AlertView]) -> Card {
    let security = provider.mail.as_ref().map(|server| server.security);
    let encryption = mail_form::ENCRYPTIONS.iter().find(|(one, ..)| Some(*one) == security);
    let account = match (&provider.account, &provider.oauth_client) {
        (None, _) => "No sign-in".to_owned(),
        (Some(account), None) => account.clone(),
        (Some(mailbox), Some(_)) => format!("{mailbox}, by OAuth"),
    };
    let facts = [
        ("State", state(provider, alerts)),
        ("Server", Cell::text(&provider.address)),
        ("Encryption", Cell::text(encryption.map_or("", |(.., label)| label))),
        ("Account", Cell::text(account)),
        ("Sender", Cell::text(&provider.sender)),
    ];
    let link = |label, to| Action::link(label, page_for(to, &provider.name)).about(&provider.name);
    let actions = [
        link("Send a test mail", "test").when(cx.may::<TestProvider>()),
        link("Change", "edit").when(cx.may::<PutProvider>()),
        link("Remove", "remove").when(cx.may::<RemoveProvider>()),
    ];
    Card::new(&provider.name)
        .offering(actions.into_iter().flatten())
        .with(Facts::of_cells(facts.map(|(name, cell)| (name.to_owned(), cell))))
}

/// The mail server that the address names, or else the first.
async fn named(cx: &ConsoleRequest) -> Result<Option<ProviderView>, PageError> {
    let is_meant = |one: &ProviderView| cx.query.given("name").is_none_or(|name| name == one.name);
    let all = cx.call(ListProviders {}).await?;
    Ok(all.into_iter().find(|one| one.mail.is_some() && is_meant(one)))
}

async fn existing(cx: &ConsoleRequest) -> Result<String, PageError> {
    let none = || PageError::NotFound("There is no such mail server.".to_owned());
    Ok(named(cx).await?.ok_or_else(none)?.name)
}

async fn edit(cx: ConsoleRequest) -> PageResult {
    let now = named(&cx).await?;
    let name = now.as_ref().map_or(cx.query.given("name").unwrap_or("mail"), |now| &now.name);
    let sent = mail_form::read(cx.form(), name, now.as_ref());
    let form = Form::new(&cx, "Save", mail_form::fields(now.as_ref()));
    let form = form.marking(sent.as_ref().err()).back(PAGE);
    cx.ask(View::new("Mail server").with(Card::of(form)), async {
        cx.call(PutProvider { body: sent? }).await?;
        match cx.form().given("to") {
            Some(to) => send_test(&cx, name, to, "it is saved, but the test mail").await,
            None => cx.done(PAGE, "It is saved. Send a test mail to see that it works."),
        }
    })
    .await
}

async fn test(cx: ConsoleRequest) -> PageResult {
    let name = existing(&cx).await?;
    let to = Field::mail("to", "To").sent_as(&["recipient"]).required();
    let view = View::new("Send a test mail")
        .offering([Action::link("Change the server", page_for("edit", &name))])
        .with(Card::of(Form::new(&cx, "Send", [to]).back(PAGE)));
    cx.ask(view, send_test(&cx, &name, cx.form().get("to"), "the test mail")).await
}

/// A failure is a refusal of the form, so that its fields stay. It begins with `subject`.
async fn send_test(cx: &ConsoleRequest, name: &str, to: &str, subject: &str) -> PageResult {
    let body = ProviderTest { number: to.to_owned() };
    let report = cx.call(TestProvider { name: name.to_owned(), body }).await?;
    if report.delivered {
        return cx.done(
            PAGE,
            &format!("The server has taken a test mail for {to}. Check that it arrives."),
        );
    }
    let why = report.detail.replace(&format!("provider {name:?} did"), "the server did");
    let why = why.replace("did not accept it: it ", "");
    let reason = format!("{subject} did not get through: {why}");
    Err(PageError::Refused { reason, field: report.field })
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let name = existing(&cx).await?;
    let what = "The nodes forget it and its password. Without a mail server, nobody gets invitations, \
                notices or alerts by mail.";
    cx.remove((&name, RemoveProvider { name: name.clone() }), what, (PAGE, PAGE)).await
}
