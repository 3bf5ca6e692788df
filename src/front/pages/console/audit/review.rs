//! Reviews what an administrator or API key has changed, and reverts the changes that are ticked.

use watchword_api::{
    AuditView, BlockUser, ChangeStatus, DryRun, RevertChanges, RevertResult, RevertSpec,
    ReviewChanges, ReviewQuery, ReviewView, ReviewedChange,
};
use watchword_base::clock::{self, rfc3339};
use watchword_sign_in::{PageError, PageResult};

use super::{activity, detail, sentence, target, time};
use crate::console::component::{
    self, Action, Actions, Card, Cell, Field, Form, Mistake, Table, Text, Tone, View, counted,
};
use crate::console::people::person;
use crate::console::shared::form_data::{FormData, parse_number};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::shared::{csv_export, days};

/// The parameters of a review.
const PARAMETERS: [&str; 6] = ["by", "key", "since", "since-zone", "until", "until-zone"];
/// The rows of each table. The file has all.
const ROWS_MAX: usize = 300;
/// How far back the review goes that is offered for a removed role or key.
const OFFERED_DAYS: u64 = 30;

/// The review that is offered after a role or key was removed. `parameter` is `by` or `key`.
pub(in crate::console) fn offered(parameter: &str, value: &str) -> String {
    let since = rfc3339(clock::now().minus_ms(OFFERED_DAYS * days::DAY_MS));
    address("audit/review", [(parameter, value), ("since", since.get(..10).unwrap_or_default())])
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let selected = selection(&cx.query);
    let subject = match cx.query.given("key") {
        Some(key) => Field::hidden("key", key),
        None => Field::text("by", "Administrator or application"),
    };
    let fields = [subject, Field::date("since", "Start date"), Field::date("until", "End date")];
    let filter =
        Form::filter(&cx, fields).button("Review activity").marking(selected.as_ref().err());
    let start = View::new("Review activity").lead(
        "Shows what an administrator or API key changed, what is still in effect, and what depended on it. \
         The default period is the last 7 days.",
    );
    let Some(query) = selected.ok().filter(|it| it.by.is_some() || it.key.is_some()) else {
        return cx.show(start.with(filter));
    };
    let review = match cx.call(ReviewChanges { query }).await {
        Ok(review) => review,
        Err(error) => {
            let reason = component::sentence(&error.into_form_error()?);
            return cx.show(start.with(filter).with(Text::notice(Tone::Bad, "", reason)));
        }
    };
    if cx.query.has("csv") {
        let rows: Vec<_> = review.csv_rows().map(Vec::from).collect();
        return csv_export::cells("review", &ReviewView::CSV_HEADINGS, &rows);
    }
    let export = address("audit/review", cx.query.only(&PARAMETERS).chain([("csv", "yes")]));
    let account = review.account.as_ref().map(|account| {
        let notice = Text::notice(Tone::Warn, "", account.summary());
        let page = person::page_of(&account.username);
        if cx.may::<BlockUser>() {
            notice.link("Open the account to block it", page)
        } else {
            notice
        }
    });
    let view = View::new(format!("Review activity: {}", review.subject))
        .lead(format!("{}, from {} to {}.", review.summary(), review.since, review.until))
        .offering([Action::link("Export evidence", export)])
        .with_all(account)
        .with_all(review.warnings.iter().map(|warning| Text::notice(Tone::Plain, "", warning)))
        .with(filter);
    cx.show(
        view.with(in_effect(&cx, &review))
            .with_all(needs_action(&cx, &review))
            .with_all(ended(&review)),
    )
}

/// Shows the preview, and reverts once that is confirmed.
pub(super) async fn revert(cx: ConsoleRequest) -> PageResult {
    let back = address("audit/review", cx.query.only(&PARAMETERS));
    let review = selection(&cx.query).map_err(|mistake| PageError::refused(mistake.text))?;
    let numbers = cx.form().all("name").chain(cx.form().get("confirmed").split_terminator(','));
    let changes = numbers.map(parse_number).collect::<Result<Vec<u64>, _>>()?;
    if changes.is_empty() {
        return Err(PageError::refused("select at least one change to revert"));
    }
    let dry_run = !cx.form().has("confirmed");
    let results = cx
        .call(RevertChanges {
            query: DryRun { dry_run },
            body: RevertSpec { review, changes, all: false },
        })
        .await?;
    let possible: Vec<_> = results.iter().filter(|it| it.refusal.is_none()).collect();
    let count = counted(possible.len() as u64, "change", "changes");
    let has_advice = results.iter().any(|it| it.refusal.is_some() || !it.next_steps.is_empty());
    if !dry_run && !has_advice {
        return cx.done(&back, &format!("{count} reverted."));
    }
    let heading = if dry_run { "After revert" } else { "Result" };
    let card = Card::of(Table::new(
        &["Time", "Change", heading],
        results.iter().take(ROWS_MAX).map(result_row),
    ));
    if !dry_run {
        let view = View::new(format!("{count} reverted")).lead("Some changes need a further step.");
        return cx.show(view.with(card.with(Actions::new([Action::link("Back to review", back)]))));
    }
    let numbers: Vec<_> = possible.iter().map(|it| it.entry.number.to_string()).collect();
    let confirm = Action::post(format!("Revert {count}"), cx.here())
        .confirming(&cx)
        .dangerous()
        .field("confirmed", numbers.join(","));
    let actions =
        confirm.when(!possible.is_empty()).into_iter().chain([Action::link("Cancel", back)]);
    let view = View::new("Preview revert")
        .lead("Nothing has been reverted yet. Later changes by others are kept.");
    cx.show(view.with(card.with(Actions::new(actions))))
}

fn selection(query: &FormData) -> Result<ReviewQuery, Mistake> {
    let since = days::beginning(query, "since")?;
    let until = days::beginning(query, "until")?.map(|last| last + days::DAY_MS);
    Ok(ReviewQuery { by: query.text("by"), key: query.text("key"), since, until })
}

fn with_status(review: &ReviewView, status: ChangeStatus) -> impl Iterator<Item = &ReviewedChange> {
    review.changes.iter().filter(move |change| change.status == status)
}

fn in_effect(cx: &ConsoleRequest, review: &ReviewView) -> Card {
    let count = with_status(review, ChangeStatus::InEffect).count();
    let may_revert = cx.may::<RevertChanges>() && count > 0;
    let row = |change: &ReviewedChange| {
        let entry = &change.entry;
        let tick = may_revert.then(|| Cell::ticked(&entry.number.to_string(), sentence::of(entry)));
        let effect = effect(&change.revert).note(change.advice().join(" "));
        let cells =
            [time(entry), described(change), target::cell(cx, entry), usage(change), effect];
        tick.into_iter().chain(cells).collect()
    };
    let columns = ["Select", "Time", "Change", "Target", "Used by", "After revert"];
    let columns = columns.split_at(usize::from(!may_revert)).1;
    let table =
        Table::new(columns, with_status(review, ChangeStatus::InEffect).take(ROWS_MAX).map(row));
    let more = (count > ROWS_MAX).then(|| {
        Text::quiet(format!("Showing the latest {ROWS_MAX} of {count} changes. The others appear when these are reverted."))
    });
    let to = address("audit/revert", cx.query.only(&PARAMETERS));
    let form = may_revert.then(|| Form::new(cx, "Preview revert", []).bulk().to(to));
    Card::new("Still in effect")
        .with(table.otherwise("No change that can be reverted is still in effect."))
        .with_all(more)
        .with_all(form)
}

fn needs_action(cx: &ConsoleRequest, review: &ReviewView) -> Option<Card> {
    let row = |change: &ReviewedChange| {
        let advice = Cell::text(change.advice().join(" "));
        vec![
            time(&change.entry),
            described(change),
            target::cell(cx, &change.entry),
            usage(change),
            advice,
        ]
    };
    let rows: Vec<_> =
        with_status(review, ChangeStatus::NeedsAction).take(ROWS_MAX).map(row).collect();
    let columns = ["Time", "Change", "Target", "Used by", "What to do"];
    (!rows.is_empty()).then(|| Card::new("Needs your action").with(Table::new(&columns, rows)))
}

fn ended(review: &ReviewView) -> Option<Card> {
    let changes = review
        .changes
        .iter()
        .filter(|it| matches!(it.status, ChangeStatus::Reverted | ChangeStatus::Ended));
    let row = |change: &ReviewedChange| {
        vec![
            time(&change.entry),
            described(change),
            usage(change),
            Cell::pill(Tone::Plain, change.status.label()),
        ]
    };
    let rows: Vec<_> = changes.take(ROWS_MAX).map(row).collect();
    (!rows.is_empty()).then(|| {
        Card::new("No longer in effect")
            .with(Table::new(&["Time", "Change", "Used by", "Status"], rows))
    })
}

fn described(change: &ReviewedChange) -> Cell {
    match change.depends_on {
        Some(number) => Cell::text(sentence::of(&change.entry))
            .note(format!("Made possible by audit log entry {number}.")),
        None => activity(&change.entry),
    }
}

/// It leads to the first sign-in.
fn usage(change: &ReviewedChange) -> Cell {
    let usage = change.usage();
    let first = change.sign_ins.first().map(|number| format!("sign-ins/number/{number}"));
    Cell::text(if usage.is_empty() { "Nothing".to_owned() } else { usage }).to(first).labelled()
}

/// What a revert does, from the audit log entries that it makes.
fn effect(entries: &[AuditView]) -> Cell {
    let described = |entry: &AuditView| {
        let mut entry = entry.clone();
        entry.fields.retain(|field| field.field != "reverts" && field.field != "reason");
        // The details of an edit say what changes. Those of a removal would only repeat the record.
        let is_edit = [".edit", ".set", ".roles"].iter().any(|verb| entry.action.ends_with(verb));
        let details = if is_edit { detail::of(&entry).join(" ") } else { String::new() };
        if details.is_empty() { sentence::without_author(&entry) } else { details }
    };
    Cell::text(entries.iter().map(described).collect::<Vec<_>>().join(" "))
}

fn result_row(result: &RevertResult) -> Vec<Cell> {
    let steps: Vec<_> = result.next_steps.iter().map(|step| step.advice()).collect();
    let outcome = match &result.refusal {
        Some(reason) => Cell::text(format!("Not reverted: {reason}.")),
        None => effect(&result.revert),
    };
    vec![
        time(&result.entry),
        Cell::text(sentence::of(&result.entry)),
        outcome.note(steps.join(" ")),
    ]
}
