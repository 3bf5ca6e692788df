//! A user's sessions at gateways.

use axum::extract::Path;
use watchword_api::{ConnectionStatus, ConnectionView, DisconnectUser};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Card, Cell, Table, Tone, capital};
use crate::console::people::person::PersonRecord;
use crate::console::shared::request::ConsoleRequest;

/// The card on the user's page. `None`: no session is on record.
pub(in crate::console) fn card(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    connections: &[ConnectionView],
) -> Option<Card> {
    let is_open = |it: &ConnectionView| {
        !it.status.has_ended() && it.status != ConnectionStatus::Disconnecting
    };
    let may_disconnect = cx.may::<DisconnectUser>() && connections.iter().any(is_open);
    let disconnect =
        Action::post("Disconnect", format!("{}/disconnect", person.page)).when(may_disconnect);
    let table = Table::new(&COLUMNS, connections.iter().map(|connection| cells(connection).into()));
    (!connections.is_empty())
        .then(|| Card::new("VPN and network connections").offering(disconnect).with(table))
}

pub(super) async fn disconnect(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    cx.call(DisconnectUser { user: person.username() }).await?;
    cx.done(
        &person.page,
        "Disconnect requested. The user can reconnect unless you also block the account.",
    )
}

/// The headings of [`cells`].
pub(super) const COLUMNS: [&str; 4] = ["Application", "From", "Signed in", "Status"];

pub(super) fn cells(connection: &ConnectionView) -> [Cell; 4] {
    let tone = match connection.status {
        ConnectionStatus::Connected => Tone::Good,
        ConnectionStatus::Disconnected | ConnectionStatus::NotFound => Tone::Plain,
        ConnectionStatus::AwaitingApproval
        | ConnectionStatus::Disconnecting
        | ConnectionStatus::Dismissed => Tone::Warn,
        ConnectionStatus::Rejected
        | ConnectionStatus::NoAnswer
        | ConnectionStatus::Unidentified => Tone::Bad,
    };
    let since =
        (connection.status != ConnectionStatus::Connected).then(|| connection.updated.clone());
    let note = Some(capital(&connection.note())).filter(|note| !note.is_empty());
    let assigned =
        connection.assigned_address.as_ref().map(|address| format!("Assigned {address}"));
    [
        Cell::text(&connection.application).note(&connection.gateway),
        Cell::text(&connection.remote).note(assigned.unwrap_or_default()),
        Cell::time(&connection.since),
        Cell::pill(tone, connection.status.label())
            .note(since.into_iter().chain(note).collect::<Vec<_>>().join(" · ")),
    ]
}
