//! The disconnects that wait for approval, are in progress, or have failed.

use watchword_api::{
    ApproveDisconnects, ConnectionView, DisconnectReview, DismissDisconnects, ListDisconnects,
    WaitingDisconnects,
};
use watchword_sign_in::{PageError, PageResult};

use super::DISCONNECTS;
use super::connection::{COLUMNS, cells};
use crate::console::component::{
    Action, Actions, Card, Cell, Stack, Table, Text, Tone, View, counted,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let listed = cx.call(ListDisconnects {}).await?;
    let row = |connection: &ConnectionView| {
        let user = match &connection.user {
            Some(name) => Cell::text(name).to(person::page_of(name)),
            None => Cell::text("Deleted user"),
        };
        [user].into_iter().chain(cells(connection)).collect()
    };
    let columns: Vec<_> = ["User"].into_iter().chain(COLUMNS).collect();
    let table = Table::new(&columns, listed.connections.iter().map(row))
        .otherwise("No pending or failed disconnects.");
    let shown = listed.connections.len();
    let more = (listed.total > shown)
        .then(|| Text::quiet(format!("Showing {shown} of {} connections.", listed.total)));
    let view =
        View::new("Disconnects").lead("Sessions that should end, but may still be connected.");
    let waiting = listed.waiting.iter().map(|waiting| question(&cx, waiting, listed.version));
    cx.show(view.with_all(waiting).with(Card::of(table).with_all(more)))
}

pub(super) async fn review(cx: ConsoleRequest) -> PageResult {
    let form = cx.form();
    let body = DisconnectReview {
        application: form.get("application").to_owned(),
        version: form.number("version")?,
    };
    let news = match form.get("decision") {
        "approve" => {
            cx.call(ApproveDisconnects { body }).await.map(|()| "Disconnects approved.")?
        }
        "dismiss" => cx
            .call(DismissDisconnects { body })
            .await
            .map(|()| "Disconnects dismissed. The users stay connected.")?,
        _ => return Err(PageError::refused("Unknown action.")),
    };
    cx.done(DISCONNECTS, news)
}

fn question(cx: &ConsoleRequest, waiting: &WaitingDisconnects, version: u64) -> Stack {
    let users = counted(waiting.users as u64, "user", "users");
    let strong = format!("Disconnecting {users} from {} requires approval.", waiting.application);
    let text = "If the cause was a mistake, fix it first, and then dismiss the disconnects.";
    let button = |label: String, decision| {
        Action::post(label, "applications/disconnects/review")
            .field("application", &waiting.application)
            .field("version", version.to_string())
            .field("decision", decision)
            .about(&waiting.application)
    };
    let buttons = [
        button(format!("Disconnect {users}"), "approve").dangerous(),
        button("Dismiss".to_owned(), "dismiss"),
    ];
    Stack::default()
        .with(Text::notice(Tone::Warn, strong, text))
        .with_all(cx.may::<ApproveDisconnects>().then(|| Actions::new(buttons)))
}
