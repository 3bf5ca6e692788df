//! The emails and SMS that wait or have failed.

use watchword_api::{
    NoFields, OUTBOX_PAGE_ROWS, OutboxFilter, OutboxMessage, OutboxProvider, OutboxStatus,
    OutboxView, RetryOutbox, ShowOutbox,
};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Actions, Card, Cell, Table, Tabs, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::{address, segment};

const PAGE: &str = "outbox";

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let status =
        OutboxStatus::ALL.into_iter().find(|status| status.to_string() == cx.query.get("status"));
    let skip = cx.query.get("skip").parse().unwrap_or(0);
    let query = OutboxFilter { status, skip: Some(skip), ..OutboxFilter::default() };
    let outbox = cx.call(ShowOutbox { query }).await?;
    let may_retry = outbox.failed > 0 && cx.may_for_all::<RetryOutbox>();
    let retry = Action::post("Retry rejected messages", "outbox/retry").when(may_retry);
    let columns = ["Recipient", "Message", "Status", "Reason"];
    let messages =
        Table::new(&columns, outbox.messages.iter().map(message_row)).otherwise("No messages.");
    let columns = ["Provider", "Limits", "Last 24 hours", "Status"];
    let providers = Table::new(&columns, outbox.providers.iter().map(provider_row));
    cx.show(
        View::new("Outbox")
            .offering(retry)
            .with(Text::new(outbox.outlook()))
            .with_all((!outbox.providers.is_empty()).then(|| Card::of(providers)))
            .with(status_tabs(&outbox, status))
            .with(Card::of(messages))
            .with(paging(&outbox, status, skip)),
    )
}

pub(super) async fn retry(cx: ConsoleRequest) -> PageResult {
    cx.call(RetryOutbox { body: NoFields {} }).await?;
    cx.done(PAGE, "The rejected messages are queued again.")
}

fn page_of(status: Option<OutboxStatus>, skip: usize) -> String {
    let status = status.map(|status| status.to_string()).unwrap_or_default();
    let skip = if skip == 0 { String::new() } else { skip.to_string() };
    address(PAGE, [("status", &*status), ("skip", &*skip)])
}

fn status_tabs(outbox: &OutboxView, shown: Option<OutboxStatus>) -> Tabs {
    let tabs = [
        ("All", None),
        ("Waiting", Some(OutboxStatus::Waiting)),
        ("Deferred", Some(OutboxStatus::Deferred)),
        ("Failed", Some(OutboxStatus::Failed)),
    ];
    let tabs = tabs.map(|(label, status)| {
        (format!("{label} ({})", outbox.listed(status)), page_of(status, 0))
    });
    Tabs::new("Status", tabs.into_iter(), &page_of(shown, 0))
}

fn paging(outbox: &OutboxView, status: Option<OutboxStatus>, skip: usize) -> Actions {
    let next = skip.saturating_add(OUTBOX_PAGE_ROWS);
    let links = [
        Action::link("Previous", page_of(status, skip.saturating_sub(OUTBOX_PAGE_ROWS)))
            .when(skip > 0),
        Action::link("Next", page_of(status, next)).when((next as u64) < outbox.listed(status)),
    ];
    Actions::small(links.into_iter().flatten())
}

fn message_row(message: &OutboxMessage) -> Vec<Cell> {
    let recipient = match &message.user {
        Some(user) => {
            Cell::text(user).to(format!("people/named/{}", segment(user))).note(&message.to)
        }
        None => Cell::text(&message.to),
    };
    let tone = match message.status {
        OutboxStatus::Failed => Tone::Bad,
        OutboxStatus::Deferred => Tone::Warn,
        OutboxStatus::Waiting => Tone::Plain,
    };
    let when = match (&message.next_try, &message.tried) {
        (Some(time), _) => format!("Next try: {time}"),
        (None, Some(time)) => format!("Last try: {time}"),
        (None, None) => String::new(),
    };
    vec![
        recipient,
        Cell::text(message.kind.to_string()).note(message.campaign.as_deref().unwrap_or_default()),
        Cell::pill(tone, &message.status.to_string()),
        Cell::text(message.reason.as_deref().unwrap_or_default()).note(when),
    ]
}

fn provider_row(provider: &OutboxProvider) -> Vec<Cell> {
    let status = match &provider.failure {
        Some(reason) => Cell::pill(Tone::Bad, "failing").note(reason),
        None if provider.capped => Cell::pill(Tone::Warn, "daily cap reached")
            .note("The rest is kept for urgent messages."),
        None => Cell::pill(Tone::Plain, "no errors"),
    };
    vec![
        Cell::text(&provider.name),
        Cell::text(provider.limits()),
        Cell::number(provider.last_day.into()),
        status,
    ]
}
