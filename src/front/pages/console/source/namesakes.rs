//! Gives other usernames to directory entries whose own are taken.

use axum::extract::Path;
use watchword_api::{
    EntryUsernames, Namesake, PreviewSource, PreviewSpec, PreviewView, RenameEntries, RunSource,
    RunSpec,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Text, Tone, View, counted, sentence};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

/// Begins the name of each field, before the id of its entry.
const FIELD: &str = "username-";

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(
        "/directories/source/{name}/namesakes",
        RenameEntries::NEEDS,
        get_or_post(show),
    )]
}

/// Says that a run would skip namesakes.
pub(super) fn notice(preview: &PreviewView) -> Option<Text> {
    let count = preview.namesakes.iter().filter(|it| !it.is_renamed).count() as u64;
    let what = format!("{} already in use.", counted(count, "username is", "usernames are"));
    let next = "These entries will be skipped. After saving, select Resolve namesakes on the sync \
                source's page.";
    (count > 0).then(|| Text::notice(Tone::Warn, what, next))
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = super::page_of(&name);
    let preview =
        cx.call(PreviewSource { name: name.clone(), body: PreviewSpec::default() }).await?;
    if let Some(failure) = &preview.failure {
        return Err(PageError::refused(sentence(failure)));
    }
    let view = View::new(format!("Namesakes in {name}"));
    if preview.namesakes.is_empty() {
        let text = Text::new("No directory entry has a username that is already in use.");
        return cx.show(view.with(Card::of(text.link("Back to sync source", page))));
    }
    let lead = "Each of these users signs in with the new username and their own directory \
                password. The existing user keeps the username. Clear a field to skip the entry.";
    let form = Form::new(&cx, "Save and sync", preview.namesakes.iter().map(field)).back(&page);
    cx.ask(view.lead(lead).with(Card::of(form)), async {
        let sent = cx.form().pairs().filter_map(|(field, username)| {
            Some((field.strip_prefix(FIELD)?.to_owned(), username.trim().to_owned()))
        });
        let body = EntryUsernames { usernames: sent.collect() };
        cx.call(RenameEntries { name: name.clone(), body }).await?;
        let body = RunSpec { full: true, background: true, ..RunSpec::default() };
        cx.call(RunSource { name, body }).await?;
        cx.done(&page, "Usernames saved. Sync started.")
    })
    .await
}

fn field(namesake: &Namesake) -> Field {
    let Namesake { entry, dn, full_name, username, holder, new_username, is_renamed } = namesake;
    let hint = if *is_renamed {
        format!("{dn}. Already renamed.")
    } else {
        format!("{dn}. The username {username} belongs to {holder}.")
    };
    let label = if full_name.is_empty() { dn } else { full_name };
    Field::text(&format!("{FIELD}{entry}"), label).hint(hint).value(new_username)
}
