//! The revocations that `restore --until` has kept. An owner undoes those of an intruder or a mistake.

use watchword_api::{
    KeptRevocation, ListKeptRevocations, ReinstateSpec, RestoreReview, RevocationKind,
    RevocationQuery, UndoKeptRevocations, listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, View, counted,
};
use crate::console::restore_review;
use crate::console::shared::form_data::parse_number;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

const PAGE: &str = "backups/review/revocations";
const ROWS_MAX: usize = 200;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/backups/review/revocations", ListKeptRevocations::NEEDS, get_or_post(list))]
}

/// The section of the review that leads here.
pub(super) fn card(review: &RestoreReview) -> Option<Card> {
    if review.kept_revocations == 0 {
        return None;
    }
    let text = format!(
        "The restore kept {} from after the restored time, such as deleted or disabled users. Undo \
         those of the intruder or the mistake before you finish the review.",
        counted(review.kept_revocations, "revocation", "revocations")
    );
    let link = Action::link("View revocations", PAGE).first();
    Some(Card::new("Later revocations").with(Text::new(text)).with(Actions::new([link])))
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let kind = cx.query.optional_choice("kind")?;
    let search = cx.query.text("find");
    let query =
        RevocationQuery { kind, search: search.clone(), after: None, limit: Some(ROWS_MAX) };
    let page = cx.call(ListKeptRevocations { query }).await?;
    let total = page.total.unwrap_or(page.items.len());
    let here = address(PAGE, cx.query.only(&["find", "kind"]));

    let kinds = RevocationKind::ALL.map(|(kind, label)| (kind.as_str(), label));
    let kinds = [("", "All")].into_iter().chain(kinds);
    let filter = [Field::text("find", "Name"), Field::choice("kind", "Type", kinds)];
    let scopes =
        [("selected", "Selected rows".to_owned()), ("all", format!("All {total} in this list"))];
    let form = Form::new(&cx, "Undo revocations", [Field::choice("scope", "Apply to", scopes)]);
    let table = Table::new(&["Select", "Name", "Change"], page.items.iter().map(row));
    let more = format!("Showing the first {ROWS_MAX} of {total}. Filter to find others.");
    let table = table.otherwise("No revocations found.");
    let card = if total == 0 {
        Card::of(table)
    } else {
        Card::of(form.bulk().to(here.clone())).with(table)
    };
    let card = card.with_all(page.next.is_some().then(|| Text::quiet(more)));
    let view = View::new("Later revocations")
        .lead(
            "These changes came after the restored time, and still apply. Some may be intended, such \
             as a leaver or a lost phone. The audit log shows who made each.",
        )
        .offering([Action::link("Back to review", restore_review::PAGE)])
        .with(Form::filter(&cx, filter))
        .with(card);

    cx.ask(view, async {
        let all = cx.form().get("scope") == "all";
        let ids: Result<Vec<u64>, _> = cx.form().all("name").map(parse_number).collect();
        let ids = if all { Vec::new() } else { ids? };
        if !all && ids.is_empty() {
            return Err(PageError::refused("select the revocations to undo"));
        }
        let result =
            cx.call(UndoKeptRevocations { body: ReinstateSpec { ids, all, kind, search } }).await?;
        let undone = format!("{} undone.", counted(result.undone, "revocation", "revocations"));
        if result.failed.is_empty() {
            return cx.done(&here, &undone);
        }
        Err(PageError::refused(format!("{undone} Not undone: {}", listed(&result.failed, "and"))))
    })
    .await
}

fn row(revocation: &KeptRevocation) -> Vec<Cell> {
    let KeptRevocation { id, name, change, can_undo, .. } = revocation;
    let choice = if *can_undo {
        Cell::tick(&id.to_string(), format!("{name}: {change}"), false)
    } else {
        Cell::default()
    };
    vec![choice, Cell::text(name), Cell::text(change)]
}
