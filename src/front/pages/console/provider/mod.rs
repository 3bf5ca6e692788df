//! Providers of texts, calls, pushes and alerts, and the mail server.

mod add;
mod connection;
mod mail_form;
mod mail_server;

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AlertKind, AlertView, CountLogins, ListProviders, Medium, ProviderTest, ProviderView,
    PutProvider, RemoveProvider, TestProvider, UsageQuery,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View,
};
use crate::console::people::help_desk;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::segment;
use crate::console::{overview, report};

pub(super) fn routes() -> Vec<Route> {
    let own = [
        Route::new("/providers", ListProviders::NEEDS, get(list)).with_alerts(),
        Route::new("/providers/add", PutProvider::NEEDS, get_or_post(add::add)),
        Route::new("/providers/named/{name}/test", TestProvider::NEEDS, get_or_post(test)),
        Route::new("/providers/named/{name}/remove", RemoveProvider::NEEDS, get_or_post(remove)),
    ];
    own.into_iter().chain(mail_server::routes()).collect()
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListProviders {}).await?;
    let (mail, providers): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.mail.is_some());
    let alerts = overview::alerts_of(&cx, AlertKind::Provider).await?;
    // The alerts about all providers lead to this page.
    let notice = |alert: &AlertView| {
        let notice = Text::notice(Tone::Bad, "", &alert.text);
        match mail.iter().any(|one| one.name == alert.subject) {
            true => notice.link("See the mail server", mail_server::PAGE),
            false => notice,
        }
    };
    let row = |one: &ProviderView| {
        let carries = match one.carries {
            Medium::Text => "Texts",
            Medium::Call => "Calls",
            Medium::Push => "Pushes to the app",
            Medium::Mail => "Mail",
            Medium::Alert => "Alerts",
        };
        let protocol = match one.protocol.as_str() {
            "twilio" | "voice" => "Twilio".to_owned(),
            "webhook" => "Webhook".to_owned(),
            "webpush" => "Web Push".to_owned(),
            abbreviation => abbreviation.to_uppercase(),
        };
        let link = |label, to| {
            Action::link(label, format!("providers/named/{}/{to}", segment(&one.name)))
                .about(&one.name)
        };
        let actions = [
            link("Test", "test").when(cx.may::<TestProvider>() && one.carries != Medium::Push),
            link("Remove", "remove").when(cx.may::<RemoveProvider>()),
        ];
        let (name, how) =
            (Cell::text(&one.name).note(&one.address), Cell::text(carries).note(protocol));
        vec![name, how, state(one, &alerts), Cell::actions(actions.into_iter().flatten())]
    };
    let table = Table::new(&["Name", "Sends", "State", "Actions"], providers.iter().map(row));
    let add = add::KINDS
        .map(|(_, word, label)| Action::link(label, format!("providers/add?kind={word}")));
    let usage = cx
        .call_if_allowed(CountLogins { query: UsageQuery { daily: true, periods: Some(7) } })
        .await?;
    let delivery = usage.map(|usage| {
        let card = Card::new("Delivery by country, last 7 days")
            .offering([Action::link("Report", "reports/delivery")]);
        if usage.is_complete {
            card.with(report::countries(&usage))
        } else {
            card.with(report::still_counting())
        }
    });
    let view = View::new("Texts and calls")
        .offering([Action::link("Recordings", "providers/recordings")])
        .lead("Providers are asked in this order. One that fails is asked last for a while.");
    let view = view
        .with_all(alerts.iter().map(notice))
        .with(Card::of(table.otherwise("There is none, so nobody can be texted or called.")));
    cx.show(view.with_all(delivery).with_all(
        cx.may::<PutProvider>().then(|| Card::new("Add a provider").with(Actions::small(add))),
    ))
}

fn state(provider: &ProviderView, alerts: &[AlertView]) -> Cell {
    match alerts.iter().any(|alert| alert.subject == provider.name) {
        true => Cell::pill(Tone::Bad, "fails"),
        false => Cell::pill(Tone::Plain, "no failure seen"),
    }
}

async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let to = Field::text("to", "To")
        .hint("A phone number with its country code, such as +44 20 7946 0123.")
        .required();
    let providers = cx.call_if_allowed(ListProviders {}).await?.unwrap_or_default();
    let is_webhook = providers.iter().any(|one| one.name == name && one.carries == Medium::Alert);
    let form = Card::of(Form::new(&cx, "Send", (!is_webhook).then_some(to)).back("providers"));
    cx.ask(View::new(format!("Test: {name}")).with(form), async {
        let body = ProviderTest { number: cx.form().get("to").into() };
        let report = cx.call(TestProvider { name: name.clone(), body }).await?;
        let next = [
            Action::link("Test again", cx.here()),
            Action::link("Back to the providers", "providers"),
        ];
        cx.show(help_desk::tested(format!("Test: {name}"), &report).with(Actions::new(next)))
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what = "The nodes forget it and its password. Unless another provider sends the same, people can no longer be reached this way.";
    cx.remove((&name, RemoveProvider { name: name.clone() }), what, ("providers", "providers"))
        .await
}
