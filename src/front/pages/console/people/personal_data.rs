//! A person's data: to hand it out, and to erase it. Only a download reads the person's records.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{DeleteUser, Deletion, PersonalDataQuery, ShowPersonalData};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, View, counted, sentence,
};
use crate::console::people::deleted;
use crate::console::people::person::{PersonRecord, page_of};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

const ERASURE: &str = "This permanently deletes the user, their earlier deleted accounts and all their sign-in and audit log entries \
 from all nodes. This cannot be undone. The user's data remains in backups until they expire, and on your syslog server. \
 Mentions in other users' notes and reasons also remain, as do the user's changes as an administrator.";

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/data", ShowPersonalData::NEEDS, get(show)),
        Route::new("/people/named/{name}/data/file", ShowPersonalData::NEEDS, get(file)),
        Route::new("/people/named/{name}/erase", DeleteUser::NEEDS, get_or_post(erase)),
        Route::new("/people/former", ShowPersonalData::NEEDS, get(former)),
    ]
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let export = Card::new("Export data")
        .with(Text::new(
            "Download the user's profile, methods, sessions, sign-ins and audit log entries as \
             a JSON file. Secrets are not included.",
        ))
        .with(Actions::new([person.link("Download data", "data/file").first()]));
    let erasure = Card::new("Erase data").with(Text::new(ERASURE));
    let erasure = match person.user.source.as_ref().filter(|source| source.left.is_none()) {
        Some(source) => erasure.with(Text::new(format!(
            "Remove the user from {} first. Otherwise, directory sync will recreate the user.",
            source.name
        ))),
        None => erasure.with(Actions::new(
            person.link("Erase", "erase").dangerous().when(cx.may::<DeleteUser>()),
        )),
    };
    let view = View::new(format!("Personal data: {}", person.name())).offering([
        Action::link("Back to user", &person.page),
        Action::link("Find deleted user", "people/former"),
    ]);
    cx.show(view.with(export).with(erasure))
}

/// `name` may also be the id of somebody who was deleted.
async fn file(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    // Namesakes are other people, and finding them would read the records of everybody.
    let query = PersonalDataQuery { namesakes: Some(false) };
    let data = cx.call(ShowPersonalData { user: name.clone(), query }).await?;
    let json = serde_json::to_vec_pretty(&data).map_err(PageError::internal)?;
    Ok(download::file(&format!("{name}.json"), "application/json", json))
}

/// `name` may also be the id of somebody who was deleted, whose name the address has as `was`.
async fn erase(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let is_from_list = cx.query.given("from").is_some();
    let (shown, back) = match cx.query.given("was") {
        Some(was) if is_from_list => (was.to_owned(), deleted::PAGE.to_owned()),
        Some(was) => (format!("{was} ({name})"), address("people/former", [("name", was)])),
        None => (name.clone(), format!("{}/data", page_of(&name))),
    };
    let sure = Field::check("sure", "I understand that this data cannot be recovered", false);
    let form = Form::new(&cx, "Erase user", [sure.required()]);
    let card = Card::of(Text::new(ERASURE)).with(form.dangerous().back(back));
    cx.ask(View::new(format!("Erase {shown}?")).with(card), async {
        if !cx.form().has("sure") {
            return Err(PageError::refused("select the checkbox to confirm").in_field("sure"));
        }
        cx.call(DeleteUser { user: name.clone(), query: Deletion { erase: true } }).await?;
        cx.done(if is_from_list { deleted::PAGE } else { "people" }, "User erased.")
    })
    .await
}

/// Finds people who were deleted, but are still in the records.
async fn former(cx: ConsoleRequest) -> PageResult {
    let view = View::new("Deleted user data")
        .lead(
            "Sign-in and audit log entries are retained after a user is deleted. This search scans \
         both logs in full.",
        )
        .with(Form::filter(&cx, [Field::text("name", "Username")]));
    let Some(name) = cx.query.given("name") else { return cx.show(view) };
    let search = ShowPersonalData { user: name.to_owned(), query: PersonalDataQuery::default() };
    let mut found = Vec::new();
    match cx.call(search).await {
        Ok(data) if data.user.is_none() => {
            found.push((data.id, counted(data.logins.len() as u64, "sign-in", "sign-ins")));
        }
        Ok(data) => found.extend(data.namesakes.into_iter().map(|one| (one.id, one.deleted))),
        Err(PageError::NotFound(_)) => {}
        Err(PageError::Refused { reason: why, .. }) => {
            return cx.show(View { form_error: Some(sentence(&why)), ..view });
        }
        Err(error) => return Err(error),
    }
    let row = |(id, note): (String, String)| {
        let erase = address(&format!("{}/erase", page_of(&id)), [("was", name)]);
        let actions = [
            Some(Action::link("Download data", format!("{}/data/file", page_of(&id)))),
            Action::link("Erase", erase).dangerous().when(cx.may::<DeleteUser>()),
        ];
        let actions = actions.into_iter().flatten().map(|action| action.about(&id));
        vec![Cell::text(name).note(note), Cell::text(&id), Cell::actions(actions)]
    };
    let table = Table::new(&["Name", "ID", "Actions"], found.into_iter().map(row));
    cx.show(view.with(Card::of(table.otherwise("No deleted user found with this username."))))
}
