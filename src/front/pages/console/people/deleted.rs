//! Lists and restores deleted users.

use axum::routing::get;
use watchword_api::{
    DeleteUser, DeletedUserQuery, DeletedUserView, ListDeletedUsers, RestoreSpec, RestoreUser,
    listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Field, Form, Table, Text, View};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) const PAGE: &str = "people/deleted";
const ROWS_MAX: usize = 100;

pub(in crate::console) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/deleted", ListDeletedUsers::NEEDS, get(list)),
        Route::new("/people/deleted/restore", RestoreUser::NEEDS, get_or_post(restore)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let query = DeletedUserQuery { search: cx.query.text("find"), limit: Some(ROWS_MAX) };
    let users = cx.call(ListDeletedUsers { query }).await?;
    let row = |user: &DeletedUserView| {
        let to = address("people/deleted/restore", [("id", &*user.id), ("user", &user.username)]);
        let restore =
            Action::link("Restore", to).about(&user.username).when(cx.may::<RestoreUser>());
        let to = format!("{}/erase", person::page_of(&user.id));
        let to = address(&to, [("was", &*user.username), ("from", "deleted")]);
        let erase = Action::link("Erase", to)
            .about(&user.username)
            .dangerous()
            .when(cx.may::<DeleteUser>());
        vec![
            Cell::text(&user.username).note(&user.full_name),
            Cell::text(&user.mail).note(user.groups.join(", ")),
            Cell::number(user.methods),
            Cell::text(user.roles.join(", ")),
            Cell::text(&user.deleted),
            Cell::text(&user.restorable_until),
            Cell::actions([restore, erase].into_iter().flatten()),
        ]
    };
    let columns = [
        "Username",
        "Email and groups",
        "Methods",
        "Roles",
        "Deleted",
        "Restorable until",
        "Actions",
    ];
    let table = Table::new(&columns, users.iter().map(row)).otherwise("No deleted users found.");
    let more = (users.len() == ROWS_MAX)
        .then(|| Text::quiet(format!("Showing the latest {ROWS_MAX}. Search to find others.")));
    let view = View::new("Deleted users")
        .lead("Deleted users can be restored for 30 days, unless they were erased.");
    cx.show(
        view.with(Form::filter(&cx, [Field::text("find", "Name or email")]))
            .with(Card::of(table).with_all(more)),
    )
}

async fn restore(cx: ConsoleRequest) -> PageResult {
    let former = cx
        .query
        .given("user")
        .ok_or_else(|| PageError::NotFound("Deleted user not found.".to_owned()))?;
    let name = Field::text("username", "Username")
        .value(former)
        .hint("Change it if another user has this name now.");
    let view = View::new(format!("Restore {former}?")).lead(
        "The user gets their methods, password, groups, roles and exemptions back, and must sign in again.",
    );
    cx.ask(view.with(Card::of(Form::new(&cx, "Restore user", [name]).back(PAGE))), async {
        let body =
            RestoreSpec { username: cx.form().text("username").filter(|name| name != former) };
        let restored = cx.call(RestoreUser { user: cx.query.get("id").to_owned(), body }).await?;
        let lost = (!restored.not_restored.is_empty())
            .then(|| format!(" Not restored: {}.", listed(&restored.not_restored, "and")));
        let news = format!("{} restored.{}", restored.user.username, lost.unwrap_or_default());
        cx.done(&person::page_of(&restored.user.username), &news)
    })
    .await
}
