//! Providers of texts, calls, pushes and alerts, and the mail server.

mod add;
mod connection;
mod mail_form;
mod mail_server;
mod outbox;
mod push;

use axum::extract::Path;
use axum::routing::{get, post};
use watchword_api::{
    AlertKind, AlertView, CountLogins, ListProviders, Medium, ProviderTest, ProviderView,
    PutProvider, RemoveProvider, RetryOutbox, ShowOutbox, TestProvider, UsageQuery,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Stack, Table, Tabs, Text, Tone, View,
};
use crate::console::people::help_desk;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::segment;
use crate::console::{alerts, report};

const PHONE_PAGE: &str = "providers";
const PUSH_PAGE: &str = "providers/push";
const WEBHOOK_PAGE: &str = "providers/webhooks";

pub(super) fn routes() -> Vec<Route> {
    let own = [
        Route::new("/providers", ListProviders::NEEDS, get(list)).with_alerts(),
        Route::new("/providers/push", ListProviders::NEEDS, get(push::show)).with_alerts(),
        Route::new("/providers/push/enable", PutProvider::NEEDS, get_or_post(push::enable)),
        Route::new("/providers/webhooks", ListProviders::NEEDS, get(webhooks)).with_alerts(),
        Route::new("/outbox", ShowOutbox::NEEDS, get(outbox::show)),
        Route::new("/outbox/retry", RetryOutbox::NEEDS, post(outbox::retry)),
        Route::new("/providers/add", PutProvider::NEEDS, get_or_post(add::add)),
        Route::new("/providers/named/{name}/test", TestProvider::NEEDS, get_or_post(test)),
        Route::new("/providers/named/{name}/remove", RemoveProvider::NEEDS, get_or_post(remove)),
    ];
    own.into_iter().chain(mail_server::routes()).collect()
}

/// The heading and the tabs of the tab at `page`.
fn frame(page: &str) -> View {
    let tabs = [
        ("SMS and voice", PHONE_PAGE),
        ("Push", PUSH_PAGE),
        ("Email", mail_server::PAGE),
        ("Webhooks", WEBHOOK_PAGE),
    ];
    let tabs = tabs.into_iter().map(|(label, page)| (label, page.to_owned()));
    View::new("Notifications").with(Tabs::new("Channels", tabs, page))
}

/// The tab of the providers that send this.
fn page_of(medium: Medium) -> &'static str {
    match medium {
        Medium::Text | Medium::Call => PHONE_PAGE,
        Medium::Push => PUSH_PAGE,
        Medium::Mail => mail_server::PAGE,
        Medium::Alert => WEBHOOK_PAGE,
    }
}

/// A name that no provider has: `base`, perhaps with a number.
fn free_name(all: &[ProviderView], base: &str) -> String {
    let mut names = (1..=all.len() + 1).map(|number| match number {
        1 => base.to_owned(),
        _ => format!("{base}-{number}"),
    });
    names.find(|name| all.iter().all(|one| one.name != *name)).unwrap_or_default()
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let query = UsageQuery { daily: true, periods: Some(7) };
    let (all, usage) =
        futures::try_join!(cx.call(ListProviders {}), cx.call_if_allowed(CountLogins { query }))?;
    let delivery = usage.map(|usage| {
        let card = Card::new("Delivery by country, last 7 days")
            .offering([Action::link("View report", "reports/delivery")]);
        if usage.is_complete {
            card.with(report::countries(&usage))
        } else {
            card.with(report::still_counting())
        }
    });
    let kinds = add::KINDS.into_iter().filter(|(kind, ..)| *kind != add::ProviderKind::Webhook);
    let add =
        kinds.map(|(_, word, label)| Action::link(label, format!("providers/add?kind={word}")));
    let actions = Actions::small([Action::link("Manage recordings", "providers/recordings")])
        .with_menu("Add provider", "", add.filter(|_| cx.may::<PutProvider>()));
    let order = "Providers are listed in failover order. A failed provider is temporarily given the \
         lowest priority.";
    let providers = table(&cx, &all, &[Medium::Text, Medium::Call]).await?;
    cx.show(
        frame(PHONE_PAGE)
            .beside(actions)
            .with(Text::quiet(order))
            .with(providers)
            .with_all(delivery),
    )
}

async fn webhooks(cx: ConsoleRequest) -> PageResult {
    let providers = table(&cx, &cx.call(ListProviders {}).await?, &[Medium::Alert]).await?;
    let add = Action::link("Add webhook", "providers/add?kind=webhook").first();
    let lead =
        Text::quiet("Webhooks receive alerts in Microsoft Teams, Slack, PagerDuty or as JSON.");
    let view = frame(WEBHOOK_PAGE).offering(add.when(cx.may::<PutProvider>()));
    cx.show(view.with(lead).with(providers))
}

/// Those of `all` providers that send one of these `media`, below the alerts about providers.
async fn table(
    cx: &ConsoleRequest,
    all: &[ProviderView],
    media: &[Medium],
) -> Result<Stack, PageError> {
    let alerts = alerts::of_kind(cx, AlertKind::Provider).await?;
    // The alerts about all providers lead to the first tab.
    let notice = |alert: &AlertView| {
        let notice = Text::notice(Tone::Bad, "", &alert.text);
        match all.iter().find(|one| one.name == alert.subject && !media.contains(&one.carries)) {
            Some(elsewhere) => notice.link("View provider", page_of(elsewhere.carries)),
            None => notice,
        }
    };
    let row = |one: &ProviderView| {
        let carries = match one.carries {
            Medium::Text => "SMS",
            Medium::Call => "Voice calls",
            Medium::Push => "Push notifications",
            Medium::Mail => "Email",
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
    let providers = all.iter().filter(|one| media.contains(&one.carries));
    let table = Table::new(&["Name", "Type", "Status", "Actions"], providers.map(row));
    let table = Card::of(table.otherwise("No providers configured."));
    Ok(Stack::default().with_all(alerts.iter().map(notice)).with(table))
}

/// What the provider with this name sends. `None`: the role may not know, or there is none.
async fn medium_of(cx: &ConsoleRequest, name: &str) -> Result<Option<Medium>, PageError> {
    let providers = cx.call_if_allowed(ListProviders {}).await?.unwrap_or_default();
    Ok(providers.iter().find(|one| one.name == name).map(|one| one.carries))
}

fn state(provider: &ProviderView, alerts: &[AlertView]) -> Cell {
    match alerts.iter().any(|alert| alert.subject == provider.name) {
        true => Cell::pill(Tone::Bad, "failing"),
        false => Cell::pill(Tone::Plain, "no errors"),
    }
}

async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let to = Field::text("to", "Phone number")
        .hint("Include the country code, such as +44 20 7946 0123.")
        .required();
    let medium = medium_of(&cx, &name).await?;
    let (is_webhook, back) = (medium == Some(Medium::Alert), medium.map_or(PHONE_PAGE, page_of));
    let form = Card::of(Form::new(&cx, "Send test", (!is_webhook).then_some(to)).back(back));
    cx.ask(View::new(format!("Test {name}")).with(form), async {
        let body = ProviderTest { number: cx.form().get("to").into() };
        let report = cx.call(TestProvider { name: name.clone(), body }).await?;
        let next = [Action::link("Test again", cx.here()), Action::link("Back to providers", back)];
        cx.show(help_desk::tested(format!("Test {name}"), &report).with(Actions::new(next)))
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what = "The provider and its credentials are deleted. Notifications of this type stop unless \
     another provider can send them.";
    let back = medium_of(&cx, &name).await?.map_or(PHONE_PAGE, page_of);
    cx.remove((&name, RemoveProvider { name: name.clone() }), what, (back, back)).await
}
