//! The page of the mail server, which sends invitations, notices and alerts.

use axum::routing::get;
use watchword_api::{
    AlertKind, AlertView, ListProviders, ProviderReport, ProviderTest, ProviderView, PutProvider,
    RemoveProvider, TestProvider,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::alerts;
use crate::console::component::{
    Action, Card, Cell, Facts, Field, Form, SecretBox, Text, Tone, View,
};
use crate::console::provider::{frame, free_name, mail_form, state};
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
    let mut alerts = alerts::of_kind(&cx, AlertKind::Provider).await?;
    alerts.retain(|alert| servers.iter().any(|one| one.name == alert.subject));
    let lead = "The SMTP server sends invitations, security notifications and alerts.";
    let view = frame(PAGE).with(Text::quiet(lead));
    let may_add = cx.may::<PutProvider>();
    // The address names the server, so that a form which is sent again replaces it and adds no second.
    let adding = page_for("edit", &free_name(&all, "mail"));
    if servers.is_empty() {
        let card = match may_add {
            true => Card::of(Form::new(&cx, "Save", mail_form::fields(None)).to(adding)),
            false => Card::of(Text::new("No SMTP server is configured, so email cannot be sent.")),
        };
        return cx.show(view.with(card));
    }
    let view = view.offering(Action::link("Add standby server", adding).when(may_add));
    let order = "Servers are listed in failover order. A failed server is temporarily given the lowest \
     priority.";
    let view = view.with_all(alerts.iter().map(|alert| Text::notice(Tone::Bad, "", &alert.text)));
    let view = view.with_all((servers.len() > 1).then(|| Text::quiet(order)));
    cx.show(view.with_all(servers.iter().map(|server| card(&cx, server, &alerts))))
}

fn card(cx: &ConsoleRequest, provider: &ProviderView, alerts: &[AlertView]) -> Card {
    let security = provider.mail.as_ref().map(|server| server.security);
    let encryption = mail_form::ENCRYPTIONS.iter().find(|(one, ..)| Some(*one) == security);
    let account = match (&provider.account, &provider.oauth_client) {
        (None, _) => "None (anonymous)".to_owned(),
        (Some(account), None) => account.clone(),
        (Some(mailbox), Some(_)) => format!("{mailbox} (OAuth)"),
    };
    let facts = [
        ("Status", state(provider, alerts)),
        ("Server", Cell::text(&provider.address)),
        ("Encryption", Cell::text(encryption.map_or("", |(.., label)| label))),
        ("Username", Cell::text(account)),
        ("From address", Cell::text(&provider.sender)),
    ];
    let link = |label, to| Action::link(label, page_for(to, &provider.name)).about(&provider.name);
    let actions = [
        link("Send test email", "test").when(cx.may::<TestProvider>()),
        link("Edit", "edit").when(cx.may::<PutProvider>()),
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

async fn existing(cx: &ConsoleRequest) -> Result<ProviderView, PageError> {
    let none = || PageError::NotFound("SMTP server not found.".to_owned());
    named(cx).await?.ok_or_else(none)
}

async fn edit(cx: ConsoleRequest) -> PageResult {
    let now = named(&cx).await?;
    let name = now.as_ref().map_or(cx.query.given("name").unwrap_or("mail"), |now| &now.name);
    let form = || Form::new(&cx, "Save", mail_form::fields(now.as_ref())).back(PAGE);
    let view = || View::new("SMTP server").with(Card::of(form()));
    cx.ask(view(), async {
        cx.call(PutProvider { body: mail_form::read(cx.form(), name, now.as_ref())? }).await?;
        let Some(to) = cx.form().given("to") else {
            return cx.done(PAGE, "SMTP server saved. Send a test email to verify it.");
        };
        let Some(failure) = send_test(&cx, name, to).await? else { return sent(&cx, to) };
        let view = failure.fingerprint.as_deref().map_or_else(view, |it| ask_to_trust(form(), it));
        cx.show_refused(view, refusal("settings saved, but the test email failed", failure))
    })
    .await
}

async fn test(cx: ConsoleRequest) -> PageResult {
    let server = existing(&cx).await?;
    let editing = page_for("edit", &server.name);
    let to = Field::mail("to", "Recipient").sent_as(&["recipient"]).required();
    let view = View::new("Send test email")
        .offering([Action::link("Edit SMTP server", &editing)])
        .with(Card::of(Form::new(&cx, "Send", [to]).back(PAGE)));
    cx.ask(view, async {
        let to = cx.form().get("to");
        let Some(failure) = send_test(&cx, &server.name, to).await? else { return sent(&cx, to) };
        let fingerprint = failure.fingerprint.clone().filter(|_| cx.may::<PutProvider>());
        let error = refusal("the test email failed", failure);
        let Some(fingerprint) = fingerprint else { return Err(error) };
        let keep_recipient =
            |field: Field| if field.name() == "to" { field.value(to) } else { field };
        let fields = mail_form::fields(Some(&server)).into_iter().map(keep_recipient);
        let form = Form::next_step(&cx, "Save", fields).to(&editing).back(PAGE);
        cx.show_refused(ask_to_trust(form, &fingerprint), error)
    })
    .await
}

/// Returns the report if the server has not accepted the email.
async fn send_test(
    cx: &ConsoleRequest,
    name: &str,
    to: &str,
) -> Result<Option<ProviderReport>, PageError> {
    let body = ProviderTest { number: to.to_owned() };
    let report = cx.call(TestProvider { name: name.to_owned(), body }).await?;
    Ok(Some(report).filter(|report| !report.delivered))
}

fn sent(cx: &ConsoleRequest, to: &str) -> PageResult {
    cx.done(PAGE, &format!("Test email sent to {to}. Check that it arrives."))
}

/// A failed test is a refusal of the form, so that its fields stay.
fn refusal(what: &str, failure: ProviderReport) -> PageError {
    PageError::Refused {
        reason: format!("{what}: {}", failure.detail),
        field: failure.field,
        code: None,
    }
}

/// The server's form, with a button that also trusts the certificate that the server has shown.
fn ask_to_trust(form: Form, fingerprint: &str) -> View {
    let how = "Before you trust the certificate, verify that this SHA-256 fingerprint matches the \
     certificate on the server.";
    let certificate = Card::new("Untrusted certificate")
        .with(Text::new(how))
        .with(SecretBox { text: fingerprint.to_owned() });
    let form =
        form.with([Field::hidden("trust", fingerprint)]).button("Trust certificate and save");
    View::new("SMTP server").with(certificate).with(Card::of(form))
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let name = existing(&cx).await?.name;
    let what = "The SMTP server and its credentials are deleted. Without an SMTP server, invitations, \
     security notifications and alerts cannot be sent by email.";
    cx.remove((&name, RemoveProvider { name: name.clone() }), what, (PAGE, PAGE)).await
}
