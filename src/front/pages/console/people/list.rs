//! The list of people. Its filters are its address.

use axum::routing::get;
use futures::FutureExt;
use watchword_api::{
    CountPeople, InviteUser, ListUsers, Page, PeopleCount, PeopleReport, ShowUser, UserFilter,
    UserOrder, UserStatus, UserView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, SORTING, Table, View, capital, figure, headcount,
    is_descending,
};
use crate::console::people::groups::KnownGroups;
use crate::console::people::{bulk, job, person};
use crate::console::shared::csv_export;
use crate::console::shared::csv_export::CsvChunk;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

const ROWS: usize = 50;
/// The parameters that select people.
pub(crate) const FILTERS: [&str; 4] = ["q", "status", "group", "source"];
/// With more groups, people type the name of one.
const GROUPS_LISTED_MAX: usize = 200;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people", ListUsers::NEEDS, get(list)),
        Route::new("/people/export", ListUsers::NEEDS, get(export)),
    ]
}

/// The page with the people of whom this is true, in one group or in all.
pub(crate) fn page_of(status: UserStatus, group: &str) -> String {
    address("people", [("status", status.name()), ("group", group)])
}

pub(crate) fn label(status: UserStatus) -> &'static str {
    match status {
        UserStatus::Ready => "Active",
        UserStatus::Enabled => "Enabled (not blocked or locked out)",
        UserStatus::Unreachable => "No SMS or voice provider",
        UserStatus::Disabled => "Disabled",
        UserStatus::Blocked => "Blocked",
        UserStatus::Locked => "Locked out",
        UserStatus::Fraud => "Blocked for fraud",
        UserStatus::Unenrolled => "Not enrolled",
        UserStatus::Telephone => "SMS or voice only",
        UserStatus::Bypassed => "Bypass active",
        UserStatus::Invited => "Invited",
        UserStatus::Inactive => "Inactive for 30 days",
        UserStatus::Guessed => "Passcode guessing detected",
        UserStatus::Dormant => "Disabled for inactivity",
    }
}

/// One page of the people whom `filter` selects.
pub(crate) async fn selected(
    cx: &ConsoleRequest,
    filter: &FormData,
    after: Option<String>,
    limit: usize,
) -> Result<Page<UserView>, PageError> {
    let query = UserFilter { after, limit: Some(limit), ..user_filter(filter)? };
    cx.call(ListUsers { query }).await
}

/// What the nodes are asked for a list with these parameters.
pub(crate) fn user_filter(filter: &FormData) -> Result<UserFilter, PageError> {
    let unknown = |name| PageError::refused(format!("unknown status {name:?}"));
    let status = filter.given("status").map(|name| status_named(name).ok_or_else(|| unknown(name)));
    let (q, group, status) = (filter.text("q"), filter.text("group"), status.transpose()?);
    let source = filter.text("source");
    let sort = UserOrder::ALL.into_iter().find(|order| order.name() == filter.get("sort"));
    let descending = is_descending(filter);
    Ok(UserFilter { q, group, source, status, sort, descending, ..UserFilter::default() })
}

fn status_named(name: &str) -> Option<UserStatus> {
    UserStatus::ALL.into_iter().find(|status| status.name() == name)
}

async fn list(cx: ConsoleRequest) -> PageResult {
    if let Some(search) = cx.query.given("find") {
        return find(&cx, search).await;
    }
    let (people, report, groups) = futures::try_join!(
        selected(&cx, &cx.query, cx.query.text("after"), ROWS),
        cx.call(CountPeople {}),
        KnownGroups::load(&cx)
    )?;
    let (may_help, may_add) = (cx.may::<InviteUser>(), cx.may_add_people());
    let row = |user: &UserView| {
        let methods: Vec<_> = user.devices.iter().map(person::kind_of).collect();
        let day = |time: &str| Cell::time(time.split('T').next().unwrap_or_default());
        let row = [
            Cell::text(person::shown_name(user)).to(person::page_of(&user.username)),
            Cell::text(&user.username),
            Cell::text(&user.mail),
            Cell::text(few(&user.groups)),
            Cell::text(capital(&few(&methods))),
            person::state_pill(user),
            user.last_sign_in.as_deref().map(day).unwrap_or_default(),
            day(&user.created),
        ];
        may_help.then(|| Cell::choice(&user.username)).into_iter().chain(row).collect()
    };
    let columns = [
        ("Select", None),
        ("Name", Some(UserOrder::Name.name())),
        // Any other key is the usual order.
        ("Username", Some("username")),
        ("Email", None),
        ("Groups", Some(UserOrder::Groups.name())),
        ("Methods", None),
        ("Status", None),
        ("Last sign-in", None),
        ("Created", Some(UserOrder::Added.name())),
    ];
    let (columns, keys): (Vec<_>, Vec<_>) =
        columns.into_iter().skip(usize::from(!may_help)).unzip();
    let table = Table::new(&columns, people.items.iter().map(row))
        .sorted_by_nodes(&cx, keys)
        .otherwise("No users found. Try a partial name or different filters.");
    let next = people.next.as_deref().map(|after| {
        Actions::new([Action::link(
            "Next page",
            address("people", shown(&cx).chain([("after", after)])),
        )])
    });
    let has_rows = may_help && !people.items.is_empty();
    let invite = Action::post("Send invitations", address("people/bulk", cx.query.only(&FILTERS)))
        .field("act", "invite")
        .field("scope", "all");
    let needs_invitation = matches!(
        status_named(cx.query.get("status")),
        Some(UserStatus::Unenrolled | UserStatus::Telephone)
    );
    let card =
        Card::new(heading(&cx.query, &report)).offering(invite.when(has_rows && needs_invitation));
    let actions = [
        Some(Action::link("Export", address("people/export", shown(&cx)))),
        Action::link("Import", "people/import").when(may_add),
        job::link_to_list(&cx),
        Action::link("Deleted users", "people/deleted").when(may_add),
        Action::link("Add user", "people/add").first().when(may_add),
    ];
    let view =
        View::new("Users").offering(actions.into_iter().flatten()).with(filter(&cx, &report));
    let card = card.with_all(has_rows.then(|| bulk::form(&cx, &groups)));
    cx.show(view.with(card.with(table).with_all(next)))
}

/// The first item, and how many follow. A row has one line.
fn few(items: &[impl AsRef<str>]) -> String {
    match items {
        [] => String::new(),
        [only] => only.as_ref().to_owned(),
        [first, rest @ ..] => format!("{} +{}", first.as_ref(), rest.len()),
    }
}

/// The parameters that select and sort the list.
fn shown(cx: &ConsoleRequest) -> impl Iterator<Item = (&str, &str)> {
    cx.query.only(&FILTERS).chain(cx.query.only(&SORTING))
}

/// Opens the one person who is meant, or lists all who may be.
async fn find(cx: &ConsoleRequest, search: &str) -> PageResult {
    let called = match cx.call(ShowUser { user: search.into() }).await {
        Ok(user) => vec![user.record],
        Err(PageError::NotFound(_) | PageError::Refused { .. }) => {
            selected(cx, &FormData::of([("q", search)]), None, 2).await?.items
        }
        Err(error) => return Err(error),
    };
    Ok(cx.visitor.redirect(&match &*called {
        [user] => person::page_of(&user.username),
        _ => address("people", [("q", search)]),
    }))
}

fn filter(cx: &ConsoleRequest, report: &PeopleReport) -> Form {
    let states = UserStatus::ALL.into_iter().filter(|status| match status {
        UserStatus::Inactive => report.is_complete,
        // It is for programs. People want to know who can sign in.
        UserStatus::Enabled => cx.query.get("status") == status.name(),
        _ => true,
    });
    // The nodes count by group. Beside a search or a source, those numbers would mislead.
    let counts =
        counts(&cx.query, report).filter(|_| !cx.query.has("q") && !cx.query.has("source"));
    let option = |label: &str, count: Option<u64>| match count {
        Some(count) => format!("{label} ({})", figure(count)),
        None => label.to_owned(),
    };
    let states = states
        .map(|status| (status.name(), option(label(status), counts.map(|all| all.of(status)))));
    let all = ("", option("All", counts.map(|all| all.total)));
    let groups = [("", "All groups")]
        .into_iter()
        .chain(report.groups.keys().map(|group| (&**group, &**group)));
    let group = match report.groups.len() {
        ..=GROUPS_LISTED_MAX => Field::choice("group", "Group", groups),
        _ => Field::text("group", "Group"),
    };
    let source = cx.query.given("source");
    let source = source.map(|name| Field::choice("source", "Source", [("", "All"), (name, name)]));
    let state = Field::choice("status", "Status", [all].into_iter().chain(states));
    let sorting = SORTING.into_iter().filter(|name| cx.query.has(name));
    let fields = [Field::text("q", "Search"), state, group].into_iter().chain(source);
    Form::filter(cx, fields.chain(sorting.map(|name| Field::hidden(name, ""))))
}

/// The counts for the group that is chosen, or for everybody.
fn counts<'a>(query: &FormData, report: &'a PeopleReport) -> Option<&'a PeopleCount> {
    query.given("group").map_or(Some(&report.all), |group| report.groups.get(group))
}

/// Says how many people the filters select, where that is known.
fn heading(query: &FormData, report: &PeopleReport) -> String {
    let all = counts(query, report);
    let status = status_named(query.get("status"));
    match (query.given("q"), status) {
        (Some(search), _) => format!("Results for “{search}”"),
        (None, _) if query.has("source") => format!("Synced from {}", query.get("source")),
        (None, Some(status)) => {
            format!("{}: {}", label(status), headcount(all.map_or(0, |all| all.of(status))))
        }
        (None, None) => headcount(all.map_or(0, |all| all.total)),
    }
}

async fn export(cx: ConsoleRequest) -> PageResult {
    csv_export::list(cx, "people", |cx, after| chunk(cx, after).boxed()).await
}

async fn chunk(cx: &ConsoleRequest, after: Option<String>) -> Result<CsvChunk<String>, PageError> {
    let page = selected(cx, &cx.query, after, csv_export::ROWS).await?;
    let row = |user: UserView| {
        let methods: Vec<_> = user.devices.iter().map(|device| device.kind.as_str()).collect();
        let (methods, detail) =
            (methods.join(";"), user.state_detail.or(user.bypass_detail).unwrap_or_default());
        let texts = [
            user.username,
            user.full_name,
            user.mail,
            user.groups.join(";"),
            user.state.to_string(),
            detail,
            methods,
        ];
        let dates = [Cell::time(&user.created), Cell::text(user.valid_until.unwrap_or_default())];
        texts.into_iter().map(Cell::text).chain(dates).collect()
    };
    let columns = [
        "username",
        "full_name",
        "mail",
        "groups",
        "state",
        "detail",
        "methods",
        "added",
        "valid_until",
    ];
    Ok((Table::new(&columns, page.items.into_iter().map(row)), page.next))
}
