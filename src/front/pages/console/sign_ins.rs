//! Sign-ins, live and past.

use futures::FutureExt;
use serde::Deserialize;
use watchword_admin::AttemptView;
use watchword_base::clock;

use super::desk::{Desk, Fields, View, address, whole_number};
use super::download::{self, Piece};
use super::live::WAIT_SECONDS;
use super::part::{Action, Actions, Card, Cell, Field, Form, Live, Table, Tone};
use super::person;
use crate::nodes::Problem;
use crate::page::Shown;

/// Rows of a page, and of the overview.
pub(super) const ROWS: usize = 50;
const BRIEF_ROWS: usize = 5;
/// The parameters that select sign-ins.
const FILTERS: [&str; 5] = ["user", "client", "result", "reason", "hours"];
const SPANS: [(&str, &str); 5] = [
    ("1", "Last hour"),
    ("24", "Last 24 hours"),
    ("168", "Last 7 days"),
    ("720", "Last 30 days"),
    ("all", "All time"),
];

/// Records of the history, the oldest first.
#[derive(Deserialize)]
pub(super) struct Records<T> {
    pub(super) items: Vec<T>,
    /// Where the next page begins.
    pub(super) next: Option<u64>,
    /// Where those begin that are still to come.
    pub(super) end: u64,
    /// How many records the node is still fetching from others.
    missing: u64,
}

impl<T> Records<T> {
    /// Refuses records that may have gaps: nobody must take a file of them for whole.
    pub(super) fn whole(self) -> Result<Self, Problem> {
        if self.missing > 0 {
            let why = "This node is still fetching the history from the others. Try again later.";
            return Err(Problem::Refused(why.to_owned()));
        }
        Ok(self)
    }
}

pub(super) async fn list(desk: Desk) -> Shown {
    let filter = Form::filter(
        &desk,
        [
            Field::text("user", "Name"),
            Field::text("client", "Application"),
            Field::choice(
                "result",
                "Result",
                [("", "Any"), ("accepted", "Accepted"), ("refused", "Refused")],
            ),
            Field::text("reason", "Reason"),
            Field::choice("hours", "When", SPANS).value(span(&desk.query)),
        ],
    );
    let with = |path| address(path, desk.query.only(&FILTERS));
    let view = View::new("Sign-ins").with(filter);
    let attempts = match latest(&desk, &desk.query).await {
        Ok(latest) => latest.items,
        // Nobody has this name, or it is somebody else's.
        Err(Problem::Gone(_) | Problem::Refused(_))
            if desk.query.has("user") || desk.query.has("client") =>
        {
            return desk.show(view.with(Card::of(table(&desk, &[], false))));
        }
        Err(problem) => return Err(problem),
    };
    let rows = table(&desk, &attempts, false);
    let card = if desk.query.has("before") {
        Card::of(rows)
    } else {
        Card::of(Live::new(with("sign-ins"), rows))
    };
    let older = attempts.first().filter(|_| attempts.len() == ROWS).map(|oldest| {
        let before = oldest.number.to_string();
        Actions::new([Action::link(
            "Older sign-ins",
            address("sign-ins", desk.query.only(&FILTERS).chain([("before", &*before)])),
        )])
    });
    let export = Action::link("Export", with("sign-ins/export"));
    desk.show(view.offering([export]).with(card.with_all(older)))
}

/// How far back a page looks. One person's sign-ins are found at once, however old they are.
fn span(query: &Fields) -> &str {
    query.given("hours").unwrap_or(if query.has("user") { "all" } else { "24" })
}

/// The address in the API of the sign-ins that `query` selects.
fn selected(query: &Fields, more: &[(&str, &str)]) -> Result<String, Problem> {
    let hours = match span(query) {
        "all" => None,
        hours => Some(whole_number(hours)?),
    };
    let since = hours
        .map(|hours| clock::now().0.saturating_sub(hours.saturating_mul(3_600_000)).to_string());
    let accepted = match query.get("result") {
        "accepted" => "true",
        "refused" => "false",
        _ => "",
    };
    // Pages show a reason with a capital.
    let mut reason = query.get("reason").to_owned();
    reason.get_mut(..1).into_iter().for_each(str::make_ascii_lowercase);
    let known = [
        ("reason", &*reason),
        ("accepted", accepted),
        ("since", since.as_deref().unwrap_or_default()),
    ];
    let all = query.only(&["user", "client"]).chain(known).chain(more.iter().copied());
    Ok(address("/attempts", all))
}

/// The latest sign-ins that `query` selects.
pub(super) async fn latest(desk: &Desk, query: &Fields) -> Result<Records<AttemptView>, Problem> {
    let limit = if query.has("brief") { BRIEF_ROWS } else { ROWS }.to_string();
    desk.api().get(&selected(query, &[("limit", &limit), ("before", query.get("before"))])?).await
}

/// Waits until the node has applied another sign-in that the page selects.
pub(super) async fn wait(desk: &Desk, mut from: u64) -> Result<(), Problem> {
    loop {
        let [first, wait] = [from, WAIT_SECONDS].map(|number| number.to_string());
        let path =
            selected(&desk.query, &[("limit", "1"), ("from", &first), ("wait_seconds", &wait)])?;
        let new: Records<AttemptView> = desk.api().get(&path).await?;
        if !new.items.is_empty() {
            return Ok(());
        }
        from = new.end;
        // Other people's sign-ins must not keep the node busy with this page.
        tokio::time::sleep(super::live::PAUSE).await;
    }
}

/// The latest first.
pub(super) fn table(desk: &Desk, attempts: &[AttemptView], is_brief: bool) -> Table {
    let row = |one: &AttemptView| {
        let is_known = desk.may("users.see")
            && !one.basis.contains("unknown user")
            && !one.basis.contains("name");
        let name = Cell::text(&one.username).to(is_known.then(|| person::page_of(&one.username)));
        let mut row = vec![Cell::text(&one.time), name, Cell::text(&one.application), result(one)];
        row.extend((!is_brief).then(|| Cell::text(&one.remote)));
        row
    };
    let columns = ["When", "Name", "Application", "Result", "From"];
    let columns: Vec<_> = columns.into_iter().take(if is_brief { 4 } else { 5 }).collect();
    Table::new(&columns, attempts.iter().rev().map(row)).otherwise("There is no such sign-in.")
}

/// How an attempt has ended, in the words that the API and the command line use.
pub(super) fn result(attempt: &AttemptView) -> Cell {
    match (attempt.accepted, attempt.continued) {
        (true, _) => Cell::pill(Tone::Good, "accepted").note(&attempt.basis),
        (false, true) => Cell::pill(Tone::Plain, "went on").note(&attempt.basis),
        (false, false) => Cell::pill(Tone::Bad, &attempt.basis),
    }
}

pub(super) async fn export(desk: Desk) -> Shown {
    download::list(desk, "sign-ins", |desk, from| piece(desk, from).boxed()).await
}

async fn piece(desk: &Desk, from: &str) -> Result<Piece, Problem> {
    let from = if from.is_empty() { "0" } else { from };
    let page: Records<AttemptView> = desk
        .api()
        .get(&selected(&desk.query, &[("from", from), ("limit", download::ROWS)])?)
        .await?;
    let page = page.whole()?;
    let row = |one: AttemptView| {
        let result = if one.accepted {
            "accepted"
        } else if one.continued {
            "went on"
        } else {
            "refused"
        };
        [one.time, one.username, one.application, result.to_owned(), one.basis, one.remote]
            .map(Cell::text)
            .into()
    };
    let table = Table::new(
        &["time", "username", "application", "result", "reason", "remote"],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next.map(|next| next.to_string())))
}
