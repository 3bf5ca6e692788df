//! The people of a source who need a look: waiting leavers, entries that were passed over, and
//! users who were linked.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AffectedPeople, AffectedPerson, ApproveLeavers, LeaverApproval, ListLinked, ListPassedOver,
    ListWaitingLeavers, ShowSource, WaitingLeavers,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, View, capital, figure, headcount,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::page_of;
use crate::console::source::status::relink_notice;

/// The most rows of a page.
const ROWS_MAX: usize = 200;

pub(super) fn routes() -> Vec<Route> {
    let (waiting, passed_over) = (get_or_post(waiting), get(passed_over));
    vec![
        Route::new("/directories/source/{name}/waiting", ListWaitingLeavers::NEEDS, waiting),
        Route::new("/directories/source/{name}/passed-over", ListPassedOver::NEEDS, passed_over),
        Route::new("/directories/source/{name}/linked", ListLinked::NEEDS, get(linked)),
    ]
}

async fn waiting(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let WaitingLeavers { leavers, version } =
        cx.call(ListWaitingLeavers { name: name.clone() }).await?;
    let source = cx.call(ShowSource { name: name.clone() }).await?.record;
    let people = headcount(leavers.count as u64);
    let approval = (leavers.count > 0 && cx.may::<ApproveLeavers>()).then(|| {
        let what = "To approve deprovisioning, disable these users. Their methods are kept until the users \
         are deleted. If they are listed in error, correct the directory or the sync rules.";
        let form = Form::new(&cx, format!("Disable {people}"), [Field::hidden("version", version)]);
        Card::of(Text::new(what)).with(form.dangerous())
    });
    let view = view(
        "Pending deprovisioning",
        "These users can still sign in until an administrator approves deprovisioning.",
        &name,
    )
    .with_all(relink_notice(&cx, &source))
    .with_all(approval)
    .with(list(&leavers, true, &format!("waiting {name}")));
    cx.ask(view, async {
        let body = LeaverApproval { version: cx.form().get("version").into() };
        cx.call(ApproveLeavers { name: name.clone(), body }).await?;
        cx.done(&page_of(&name), "Users disabled.")
    })
    .await
}

async fn passed_over(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let people = cx.call(ListPassedOver { name: name.clone() }).await?;
    let view = view(
        "Skipped users",
        "Fix these entries in the source directory. They will be retried during the next sync.",
        &name,
    );
    cx.show(view.with(list(&people, false, &format!("passed-over {name}"))))
}

async fn linked(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let people = cx.call(ListLinked { name: name.clone() }).await?;
    let lead = "These existing users were matched by username. To undo an incorrect match, unlink the \
         user on their details page.";
    cx.show(view("Linked users", lead, &name).with(list(&people, true, &format!("linked {name}"))))
}

fn view(title: &str, lead: &str, source: &str) -> View {
    View::new(title)
        .lead(lead)
        .offering([Action::link(format!("Back to {source}"), page_of(source))])
}

/// `command` lists more of them, behind `watchword sync`.
fn list(all: &AffectedPeople, are_users: bool, command: &str) -> Card {
    let row = |one: &AffectedPerson| {
        let page = are_users.then(|| person::page_of(&one.username));
        vec![
            Cell::text(&one.username).to(page).note(&one.full_name),
            Cell::text(capital(&one.detail)),
        ]
    };
    let shown = all.people.len().min(ROWS_MAX);
    let more = (all.count > shown).then(|| {
        let count = figure(all.count as u64);
        Text::quiet(format!(
            "Showing {shown} of {count}. To see more, run: watchword sync {command}"
        ))
    });
    Card::of(Table::new(&["Name", "Details"], all.people.iter().take(shown).map(row)))
        .with_all(more)
}
