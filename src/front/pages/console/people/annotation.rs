//! Notes on a user, and the hold against deletion.

use axum::extract::Path;
use axum::routing::post;
use watchword_api::{AddNote, HoldUser, NoteSpec, NoteView, ReleaseUser, RemoveNote};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Card, Cell, Field, Table, Text, Tone};
use crate::console::people::help_desk::page;
use crate::console::people::person::{PersonRecord, page_of};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/note", AddNote::NEEDS, get_or_post(add_note)),
        Route::new("/people/named/{name}/remove-note", RemoveNote::NEEDS, post(remove_note)),
        Route::new("/people/named/{name}/hold", HoldUser::NEEDS, get_or_post(hold)),
        Route::new("/people/named/{name}/release", ReleaseUser::NEEDS, get_or_post(release)),
    ]
}

pub(super) fn actions(cx: &ConsoleRequest, person: &PersonRecord) -> impl Iterator<Item = Action> {
    let hold = match person.user.hold {
        Some(_) => person.link("Release hold", "release").when(cx.may::<ReleaseUser>()),
        None => person.link("Put on hold", "hold").when(cx.may::<HoldUser>()),
    };
    person.link("Add note", "note").when(cx.may::<AddNote>()).into_iter().chain(hold)
}

pub(super) fn hold_notice(person: &PersonRecord) -> Option<Text> {
    let NoteView { text, by, time, .. } = person.user.hold.as_ref()?;
    Some(Text::notice(
        Tone::Plain,
        "On hold: this user cannot be deleted.",
        format!("Reason: {text} ({by}, {time})"),
    ))
}

pub(super) fn card(cx: &ConsoleRequest, person: &PersonRecord) -> Option<Card> {
    let row = |note: &NoteView| {
        let remove = person.post("Remove", "remove-note").field("id", &note.id).about(&note.text);
        vec![
            Cell::text(&note.text).note(format!("{}, {}", note.by, note.time)),
            Cell::actions(remove.when(cx.may::<RemoveNote>())),
        ]
    };
    let notes = &person.user.notes;
    let table = Table::new(&["Note", "Actions"], notes.iter().rev().map(row));
    (!notes.is_empty()).then(|| Card::new("Notes").with(table))
}

fn text(cx: &ConsoleRequest) -> NoteSpec {
    NoteSpec { text: cx.form().get("text").to_owned() }
}

async fn add_note(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let field = Field::text("text", "Note").hint("For example, a ticket number.").required();
    let lead =
        "Administrators see notes on the user's page. They are part of the user's data export.";
    cx.ask(page(&cx, &person, ("Add note", lead), "Add note", [field]), async {
        cx.call(AddNote { user: person.username(), body: text(&cx) }).await?;
        cx.done(&person.page, "Note added.")
    })
    .await
}

async fn remove_note(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let user = cx.call(RemoveNote { user: name, id: cx.form().get("id").to_owned() }).await?;
    cx.done(&page_of(&user.username), "Note removed.")
}

async fn hold(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let field = Field::text("text", "Reason").hint("For example, parental leave.").required();
    let lead = "Neither an administrator nor a sync can delete a user on hold. The user can still \
                be disabled.";
    cx.ask(page(&cx, &person, ("Put on hold", lead), "Put on hold", [field]), async {
        cx.call(HoldUser { user: person.username(), body: text(&cx) }).await?;
        cx.done(&person.page, "User put on hold.")
    })
    .await
}

async fn release(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let question = format!("Release the hold on {}?", person.name());
    let what =
        "If the user is deprovisioned and the retention period is over, the user will be deleted.";
    cx.ask(cx.warning(question, what, "Release hold", &person.page), async {
        cx.call(ReleaseUser { user: person.username() }).await?;
        cx.done(&person.page, "Hold released.")
    })
    .await
}
