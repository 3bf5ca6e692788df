//! A person's data: to hand it out, and to erase it. Only a download reads the person's records.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{DeleteUser, Deletion, PersonalDataQuery, ShowPersonalData};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, View, counted, sentence,
};
use crate::console::people::person::{PersonRecord, page_of};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

const ERASURE: &str = "This deletes the person, and all records of their sign-ins and changes, on all \
    nodes. It cannot be undone. Earlier backups and your syslog server still hold the person.";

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
    let export = Card::new("Export it")
        .with(Text::new(
            "One JSON file has the account, its methods, sessions, sign-ins and changes. It has no secret.",
        ))
        .with(Actions::new([person.link("Download the data", "data/file").first()]));
    let erasure = Card::new("Erase it").with(Text::new(ERASURE));
    let erasure = match person.user.source.as_ref().filter(|source| source.left.is_none()) {
        Some(source) => erasure.with(Text::new(format!(
            "First remove the person from {}: otherwise the person would come back.",
            source.name
        ))),
        None => erasure.with(Actions::new(
            person.link("Erase", "erase").dangerous().when(cx.may::<DeleteUser>()),
        )),
    };
    let view = View::new(format!("Data of {}", person.name())).offering([
        Action::link("Back to the person", &person.page),
        Action::link("Find a deleted person", "people/former"),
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
    let (shown, back) = match cx.query.given("was") {
        Some(was) => (format!("{was} ({name})"), address("people/former", [("name", was)])),
        None => (name.clone(), format!("{}/data", page_of(&name))),
    };
    let sure = Field::check("sure", "I understand that nobody can bring this data back", false);
    let form = Form::new(&cx, "Erase the person", [sure.required()]);
    let card = Card::of(Text::new(ERASURE)).with(form.dangerous().back(back));
    cx.ask(View::new(format!("Erase {shown}?")).with(card), async {
        if !cx.form().has("sure") {
            return Err(PageError::refused("tick the box to confirm it").in_field("sure"));
        }
        cx.call(DeleteUser { user: name.clone(), query: Deletion { erase: true } }).await?;
        cx.done("people", "The person is erased.")
    })
    .await
}

/// Finds people who were deleted, but are still in the records.
async fn former(cx: ConsoleRequest) -> PageResult {
    let view = View::new("Data of a deleted person")
        .lead("The records of sign-ins and changes outlive an account. A search reads all of them.")
        .with(Form::filter(&cx, [Field::text("name", "Name that the person signed in with")]));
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
            Some(Action::link("Download the data", format!("{}/data/file", page_of(&id)))),
            Action::link("Erase", erase).dangerous().when(cx.may::<DeleteUser>()),
        ];
        let actions = actions.into_iter().flatten().map(|action| action.about(&id));
        vec![Cell::text(name).note(note), Cell::text(&id), Cell::actions(actions)]
    };
    let table = Table::new(&["Name", "Id", "Actions"], found.into_iter().map(row));
    cx.show(view.with(Card::of(table.otherwise("No deleted person had this name."))))
}
