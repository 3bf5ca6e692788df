//! Who has changed what.

use futures::FutureExt;
use watchword_admin::{AuditView, FieldView, IntegrityView};

use super::desk::{Desk, View, address};
use super::download::{self, Piece};
use super::part::{
    Action, Actions, Card, Cell, Facts, Field, Form, Table, Text, Tone, figure, sentence,
};
use super::sign_ins::{ROWS, Records};
use crate::nodes::Problem;
use crate::page::Shown;

/// The parameters that select changes. The API calls them alike.
const FILTERS: [&str; 3] = ["user", "by", "action"];
/// Letters of what was changed that a page shows. The file has all.
const SHOWN_MAX: usize = 300;

pub(super) async fn list(desk: Desk) -> Shown {
    let fields = [
        Field::text("user", "About the person"),
        Field::text("by", "Done by"),
        Field::text("action", "Action begins with"),
    ];
    let with = |path, more: (&str, &str)| address(path, desk.query.only(&FILTERS).chain([more]));
    let actions = [
        Action::link("Check the record", "audit/verify"),
        Action::link("Export", with("audit/export", ("", ""))),
    ];
    let limit = ROWS.to_string();
    let path = address(
        "/events",
        desk.query.only(&FILTERS).chain([("limit", &*limit), ("before", desk.query.get("before"))]),
    );
    let changes = desk.api().get::<Records<AuditView>>(&path).await?.items;
    let older = changes.first().filter(|_| changes.len() == ROWS);
    let older = older.map(|oldest| {
        Actions::new([Action::link(
            "Older changes",
            with("audit", ("before", &oldest.number.to_string())),
        )])
    });
    let view = View::new("Audit").offering(actions).with(Form::filter(&desk, fields));
    desk.show(view.with(Card::of(table(&changes, true)).with_all(older)))
}

fn fields(change: &AuditView) -> String {
    let field = |FieldView { field, before, after }: &FieldView| match (before, after) {
        (Some(before), Some(after)) => format!("{field}: {before} → {after}"),
        (None, Some(after)) => format!("{field}: {after}"),
        (Some(before), None) => format!("{field}: was {before}"),
        (None, None) => field.clone(),
    };
    change.fields.iter().filter(|field| field.tells()).map(field).collect::<Vec<_>>().join("; ")
}

/// The latest first. On the page of a person, it need not say whom they are about.
pub(super) fn table(changes: &[AuditView], names_subject: bool) -> Table {
    let row = |one: &AuditView| {
        let mut what = fields(one);
        if let Some((end, _)) = what.char_indices().nth(SHOWN_MAX) {
            what.replace_range(end.., "…");
        }
        let action = if names_subject {
            format!("{} {}", one.action, one.about)
        } else {
            one.action.clone()
        };
        vec![
            Cell::text(&one.time),
            Cell::text(&one.by).note(&one.from),
            Cell::text(action).note(what),
        ]
    };
    Table::new(&["When", "By", "What"], changes.iter().rev().map(row))
        .otherwise("There is no such change.")
}

pub(super) async fn export(desk: Desk) -> Shown {
    download::list(desk, "audit", |desk, from| piece(desk, from).boxed()).await
}

async fn piece(desk: &Desk, from: &str) -> Result<Piece, Problem> {
    let more = [("from", if from.is_empty() { "0" } else { from }), ("limit", download::ROWS)];
    let page: Records<AuditView> =
        desk.api().get(&address("/events", desk.query.only(&FILTERS).chain(more))).await?;
    let page = page.whole()?;
    let row = |one: AuditView| {
        let fields = fields(&one);
        [one.time, one.by, one.from, one.action, one.about, fields].map(Cell::text).into()
    };
    let table = Table::new(
        &["time", "by", "from", "action", "about", "fields"],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next.map(|next| next.to_string())))
}

pub(super) async fn verify(desk: Desk) -> Shown {
    let found: IntegrityView = desk.api().get("/events/verification").await?;
    let verdict = match &*found.flaws {
        [] => vec![Text::notice(
            Tone::Good,
            "Nothing was changed or removed.",
            "This node's record matches what all nodes know of it.",
        )],
        flaws => flaws.iter().map(|flaw| Text::notice(Tone::Bad, "", sentence(flaw))).collect(),
    };
    let signers: Vec<_> = found.signed_by.iter().map(u64::to_string).collect();
    let facts = [
        ("Records", figure(found.records)),
        ("Still being fetched", figure(found.missing)),
        ("Signed", figure(found.signed)),
        ("Signed by nodes", signers.join(", ")),
    ];
    desk.show(
        View::new("The record of sign-ins and changes")
            .with_all(verdict)
            .with(Card::of(Facts::new(facts))),
    )
}
