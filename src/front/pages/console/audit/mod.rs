//! Who has changed what.

mod detail;
mod field;
mod field_name;
mod passkey;
mod policy;
pub(super) mod review;
mod sentence;
mod special;
mod target;

use axum::routing::{get, post};
use futures::FutureExt;
use watchword_api::{
    ActorKind, AuditQuery, AuditView, FieldView, ListChanges, Records, RevertChanges,
    ReviewChanges, ShowJob, VerifyHistory,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component;
use crate::console::component::{
    Action, Actions, Card, Cell, Facts, Field, Form, Mistake, Table, Text, Tone, View, counted,
    figure,
};
use crate::console::people::job;
use crate::console::shared::csv_export::CsvChunk;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;
use crate::console::shared::{csv_export, days};

/// The parameters that select changes.
const FILTERS: [&str; 8] =
    ["user", "by", "action", "ticket", "since", "since-zone", "until", "until-zone"];
/// The most rows of a page, and the most bytes of their cells.
const ROWS: usize = 50;
const ROWS_BYTES_MAX: usize = 24_000;
/// The room for the details of a change in a list, in bytes. The change's own page has all.
const DETAILS_BYTES_MAX: usize = 300;
/// Kinds of changes, each by how its actions begin.
const KINDS: [(&str, &str); 21] = [
    ("", "Any"),
    ("user.", "Users"),
    ("user.block", "User blocks"),
    ("user.bypass", "One-time bypasses"),
    ("device.", "Methods and tokens"),
    ("client.", "Applications"),
    ("key.", "API keys created"),
    ("access.", "API keys and sessions revoked"),
    ("directory.", "Directories"),
    ("source.", "Sync sources"),
    ("source.run", "Directory syncs"),
    ("provider.", "Providers and SMTP servers"),
    ("settings.", "Settings"),
    ("admin.", "Administrators"),
    ("role.", "Roles"),
    ("node.", "Nodes"),
    ("token.", "Join tokens"),
    ("certificate.", "Certificates"),
    ("backup.", "Backups"),
    ("rekey.", "Data encryption key"),
    ("upgrade.", "Upgrades"),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/audit", ListChanges::NEEDS, get(list)),
        Route::new("/audit/export", ListChanges::NEEDS, get(export)),
        Route::new("/audit/verify", VerifyHistory::NEEDS, get(verify)),
        Route::new("/audit/review", ReviewChanges::NEEDS, get(review::show)),
        Route::new("/audit/revert", RevertChanges::NEEDS, post(review::revert)),
    ]
}

/// What the console says about a change: a sentence, then its details.
pub fn text(change: &AuditView) -> Vec<String> {
    [sentence::of(change)].into_iter().chain(detail::of(change)).collect()
}

async fn list(cx: ConsoleRequest) -> PageResult {
    if let Some(number) = cx.query.optional_number("change")? {
        return one(&cx, number).await;
    }
    let with = |path, more: (&str, &str)| address(path, cx.query.only(&FILTERS).chain([more]));
    let actions = [
        Action::link("Review activity", address("audit/review", cx.query.only(&["by"])))
            .when(cx.may::<ReviewChanges>()),
        Some(Action::link("Verify log integrity", "audit/verify")),
        Some(Action::link("Export", with("audit/export", ("", "")))),
    ];
    let selected = selection(&cx.query);
    let view = View::new("Audit log")
        .offering(actions.into_iter().flatten())
        .with(filter(&cx).marking(selected.as_ref().err()));
    let Ok(selected) = selected else { return cx.show(view) };
    let before = cx.query.optional_number("before")?;
    let query = AuditQuery { limit: Some(ROWS), before, ..selected };
    let Records { items: found, complete_since, .. } = cx.call(ListChanges { query }).await?;
    let shown = fitting(&cx, &found);
    let has_older = found.len() == ROWS || shown.len() < found.len();
    let older = shown.first().filter(|_| has_older).map(|oldest| {
        let to = with("audit", ("before", &oldest.number.to_string()));
        Actions::new([Action::link("Older entries", to)])
    });
    let start = complete_since.filter(|_| !has_older);
    let start = start.map(|time| Text::quiet(format!("The audit log has no data before {time}.")));
    cx.show(view.with(Card::of(table(&cx, shown, true)).with_all(older).with_all(start)))
}

fn filter(cx: &ConsoleRequest) -> Form {
    // A link may name any action.
    let other = cx.query.given("action").filter(|it| KINDS.iter().all(|(known, _)| known != it));
    let kinds = KINDS.into_iter().chain(other.map(|action| (action, action)));
    let fields = [
        Field::text("user", "Target user"),
        Field::text("by", "Initiated by"),
        Field::choice("action", "Category", kinds),
        Field::text("ticket", "Ticket"),
        Field::date("since", "Start date"),
        Field::date("until", "End date"),
    ];
    Form::filter(cx, fields)
}

/// The changes that the filters of the page select.
fn selection(filter: &FormData) -> Result<AuditQuery, Mistake> {
    let [user, by, action] = ["user", "by", "action"].map(|name| filter.text(name));
    let since = days::beginning(filter, "since")?;
    let until = days::beginning(filter, "until")?.map(|last| last + days::DAY_MS);
    if since.zip(until).is_some_and(|(since, until)| until <= since) {
        return Err(Mistake { field: "until", text: "the end date is before the start date" });
    }
    let ticket = filter.text("ticket");
    Ok(AuditQuery { user, by, action, ticket, since, until, ..AuditQuery::default() })
}

/// The latest of these changes that a page has room for.
fn fitting<'a>(cx: &ConsoleRequest, changes: &'a [AuditView]) -> &'a [AuditView] {
    let mut bytes = 0;
    let has_room = |change: &&AuditView| {
        let before = bytes;
        bytes += row(cx, change, true).iter().map(|cell| cell.to_string().len()).sum::<usize>();
        before < ROWS_BYTES_MAX
    };
    let count = changes.iter().rev().take_while(has_room).count();
    changes.split_at(changes.len() - count).1
}

/// The latest first. The page of a person has no room to say where they came from.
pub(super) fn table(cx: &ConsoleRequest, changes: &[AuditView], has_origin: bool) -> Table {
    let columns: &[&str] =
        if has_origin { &["Time", "Activity", "Target", "Source"] } else { &["Time", "Activity"] };
    Table::new(columns, changes.iter().rev().map(|change| row(cx, change, has_origin)))
        .otherwise("No audit log entries found.")
}

fn row(cx: &ConsoleRequest, change: &AuditView, has_origin: bool) -> Vec<Cell> {
    let source = || job_link(cx, change).unwrap_or_else(|| Cell::text(origin(change)));
    let origin = has_origin.then(|| [target::cell(cx, change), source()]);
    [time(change), activity(change)].into_iter().chain(origin.into_iter().flatten()).collect()
}

pub(super) fn page_of(number: u64) -> String {
    format!("audit?change={number}")
}

/// The change in one cell, for a narrow list.
pub(super) fn headline(change: &AuditView) -> Cell {
    let author = change.initiator();
    let facts = [change.time.as_str(), &author, change.ticket().unwrap_or_default()];
    let facts: Vec<_> = facts.into_iter().filter(|fact| !fact.is_empty()).collect();
    Cell::text(sentence::without_author(change)).to(page_of(change.number)).note(facts.join(", "))
}

fn time(change: &AuditView) -> Cell {
    Cell::text(&change.time).to(page_of(change.number))
}

/// The change as a sentence, with as many details as a list has room for.
fn activity(change: &AuditView) -> Cell {
    let (mut details, mut bytes) = (detail::of(change), 0);
    let has_room = |detail: &&String| {
        bytes += detail.len();
        bytes <= DETAILS_BYTES_MAX
    };
    let shown = details.iter().take_while(has_room).count();
    let more = details.split_off(shown).len() as u64;
    details.extend((more > 0).then(|| {
        format!("Open the entry to see {}.", counted(more, "more detail", "more details"))
    }));
    let page = (more > 0).then(|| page_of(change.number));
    Cell::text(sentence::of(change)).to(page).note(details.join(" "))
}

fn origin(change: &AuditView) -> &str {
    match change.actor {
        ActorKind::Local => "Command line",
        _ => &change.from,
    }
}

/// The import or bulk action that has made the change.
fn job_link(cx: &ConsoleRequest, change: &AuditView) -> Option<Cell> {
    let id = change.fields.iter().find(|field| field.field == "job")?.after.as_deref()?;
    let page = cx.may::<ShowJob>().then(|| job::page_of(id));
    Some(Cell::text("Bulk job").to(page).aside(origin(change)))
}

/// The page of one change, with all its details.
async fn one(cx: &ConsoleRequest, number: u64) -> PageResult {
    let (from, before) = (Some(number), Some(number.saturating_add(1)));
    let query = AuditQuery { from, before, ..AuditQuery::default() };
    let change = cx.call(ListChanges { query }).await?.items.pop();
    let change =
        change.ok_or_else(|| PageError::NotFound("audit log entry not found".to_owned()))?;
    let source = Some(origin(&change)).filter(|source| !source.is_empty());
    let source = job_link(cx, &change).or(source.map(Cell::text));
    let facts = [
        Some(("Time", Cell::text(&change.time))),
        source.map(|source| ("Source", source)),
        change.target.as_ref().map(|_| ("Target", target::cell(cx, &change))),
    ];
    let facts =
        Facts::of_cells(facts.into_iter().flatten().map(|(name, cell)| (name.to_owned(), cell)));
    let details = detail::of(&change).into_iter().map(Text::new);
    let view = View::new(format!("Audit log entry {}", figure(number))).lead(sentence::of(&change));
    let review =
        Action::link("Review this initiator", address("audit/review", [("by", &*change.by)]));
    let review = review.when(cx.may::<ReviewChanges>() && change.actor != ActorKind::Node);
    let view =
        view.offering(review.into_iter().chain([Action::link("Back to audit log", "audit")]));
    cx.show(view.with(Card::of(facts).with_all(details)))
}

/// All fields as the history has them, for the file.
fn fields(change: &AuditView) -> String {
    let field = |FieldView { field, before, after }: &FieldView| match (before, after) {
        (Some(before), Some(after)) => format!("{field}: {before} → {after}"),
        (None, Some(after)) => format!("{field}: {after}"),
        (Some(before), None) => format!("{field}: was {before}"),
        (None, None) => field.clone(),
    };
    change.fields.iter().filter(|field| field.tells()).map(field).collect::<Vec<_>>().join("; ")
}

async fn export(cx: ConsoleRequest) -> PageResult {
    csv_export::list(cx, "audit", |cx, from| chunk(cx, from).boxed()).await
}

async fn chunk(cx: &ConsoleRequest, from: Option<u64>) -> Result<CsvChunk<u64>, PageError> {
    let (from, limit) = (Some(from.unwrap_or(0)), Some(csv_export::ROWS));
    let query = AuditQuery { from, limit, ..selection(&cx.query)? };
    let page = csv_export::complete(cx.call(ListChanges { query }).await?)?;
    let row = |one: AuditView| {
        let (fields, summary) = (fields(&one), sentence::of(&one));
        let texts = [one.by, one.from, one.action, one.about, fields, summary].map(Cell::text);
        [Cell::time(&one.time)].into_iter().chain(texts).collect()
    };
    let table = Table::new(
        &["time", "by", "from", "action", "about", "fields", "summary"],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next))
}

async fn verify(cx: ConsoleRequest) -> PageResult {
    let found = cx.call(VerifyHistory {}).await?;
    let verdict = match &*found.flaws {
        [] if found.unproved > 0 => vec![Text::notice(
            Tone::Warn,
            format!(
                "No tampering detected, but {} cannot be verified.",
                counted(found.unproved, "record", "records")
            ),
            format!(
                "Version 0.1.0 did not keep integrity data for erased records or the records \
                 shortly before them. All records from number {} onwards are verified.",
                figure(found.proved_from)
            ),
        )],
        [] => vec![Text::notice(
            Tone::Good,
            "No records were modified or removed.",
            "The logs on this node are consistent with the rest of the cluster.",
        )],
        flaws => flaws
            .iter()
            .map(|flaw| Text::notice(Tone::Bad, "", component::sentence(flaw)))
            .collect(),
    };
    let signers: Vec<_> = found.signed_by.iter().map(u64::to_string).collect();
    let facts = [
        ("Records", figure(found.records)),
        ("Pending replication", figure(found.missing)),
        ("Erased", figure(found.erased)),
        ("Unverifiable", figure(found.unproved)),
        ("Signed", figure(found.signed)),
        ("Signed by nodes", signers.join(", ")),
    ];
    cx.show(
        View::new("Sign-in and audit log integrity")
            .with_all(verdict)
            .with(Card::of(Facts::new(facts))),
    )
}
