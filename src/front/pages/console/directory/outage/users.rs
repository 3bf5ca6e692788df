//! The users of an outage plan, with the reason why one could not sign in.

use axum::extract::Path;
use watchword_api::{ListOutageUsers, OutageUser, OutageUserQuery, OutageUserStatus};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Tone, View, capital,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// An empty `application` stands for all of the plan.
pub(super) fn page_of(directory: &str, status: OutageUserStatus, application: &str) -> String {
    let page = format!("{}/users", super::page_of(directory));
    address(&page, [("status", status.as_str()), ("application", application)])
}

pub(super) async fn list(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let query = OutageUserQuery {
        application: cx.query.text("application"),
        status: cx.query.optional_choice("status")?,
        after: cx.query.text("after"),
        limit: None,
    };
    let (plan, users) = futures::try_join!(
        super::existing_plan(&cx, &name),
        cx.call(ListOutageUsers { name: name.clone(), query }),
    )?;
    let columns = ["User", "Status", "Applications", "Hash expires", "Reason"];
    let table = Table::new(&columns, users.items.iter().map(row)).otherwise("No matching users.");
    let next = users.next.map(|after| {
        let filters = ["status", "application"].map(|name| (name, cx.query.get(name)));
        let page = address(&cx.path, filters.into_iter().chain([("after", after.as_str())]));
        Actions::new([Action::link("Next page", page)])
    });
    let view = View::new(format!("Users in the outage plan for {name}"))
        .lead("Ready users could sign in if an emergency started now.")
        .offering([Action::link("Back to outage plan", super::page_of(&name))])
        .with(filter(&cx, &plan.applications));
    cx.show(view.with(Card::of(table)).with_all(next))
}

fn filter(cx: &ConsoleRequest, applications: &[String]) -> Form {
    let statuses = [OutageUserStatus::Ready, OutageUserStatus::NotReady];
    let statuses = [("", "All")].into_iter().chain(statuses.map(|it| (it.as_str(), it.label())));
    let names = applications.iter().map(|name| (name.as_str(), name.as_str()));
    let fields = [
        Field::choice("status", "Status", statuses),
        Field::choice("application", "Application", [("", "All")].into_iter().chain(names)),
    ];
    Form::filter(cx, fields)
}

fn row(user: &OutageUser) -> Vec<Cell> {
    let tone = if user.status == OutageUserStatus::Ready { Tone::Good } else { Tone::Warn };
    vec![
        Cell::text(&user.username).to(person::page_of(&user.username)).note(&user.full_name),
        Cell::pill(tone, user.status.label()),
        Cell::text(user.applications.join(", ")),
        user.password_expires.as_deref().map(Cell::time).unwrap_or_default(),
        Cell::text(capital(&user.reasons())),
    ]
}
