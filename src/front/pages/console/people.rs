//! The list of people. Its filters are its address.

use futures::FutureExt;
use watchword_admin::{PeopleReport, UserStatus, UserView};

use super::desk::{Desk, Fields, View, address, segment};
use super::download::{self, Piece};
use super::part::{Action, Actions, Card, Cell, Field, Form, Table, counted, figure};
use super::{bulk, person};
use crate::nodes::{List, Problem};
use crate::page::Shown;

const ROWS: &str = "50";
/// The parameters that select people. The API calls them alike.
pub(super) const FILTERS: [&str; 3] = ["q", "status", "group"];
/// With more groups, people type the name of one.
const GROUPS_LISTED_MAX: usize = 200;

/// The page with the people of whom this is true, in one group or in all.
pub(super) fn page_of(status: UserStatus, group: &str) -> String {
    address("people", [("status", status.name()), ("group", group)])
}

pub(super) fn label(status: UserStatus) -> &'static str {
    match status {
        UserStatus::Enabled => "Can sign in",
        UserStatus::Disabled => "Disabled",
        UserStatus::Blocked => "Blocked",
        UserStatus::Locked => "Locked out",
        UserStatus::Fraud => "Reported a fraud",
        UserStatus::Unenrolled => "No method yet",
        UserStatus::Telephone => "Texts or calls only",
        UserStatus::Bypassed => "With a bypass",
        UserStatus::Invited => "Invited",
        UserStatus::Inactive => "Inactive for 30 days",
    }
}

/// One page of the people whom `filter` selects.
pub(super) async fn selected(
    desk: &Desk,
    filter: &Fields,
    after: &str,
    limit: &str,
) -> Result<List<UserView>, Problem> {
    desk.api()
        .get(&address("/users", filter.only(&FILTERS).chain([("after", after), ("limit", limit)])))
        .await
}

pub(super) async fn list(desk: Desk) -> Shown {
    if let Some(sought) = desk.query.given("find") {
        return find(&desk, sought).await;
    }
    let api = desk.api();
    let (people, report) = futures::try_join!(
        selected(&desk, &desk.query, desk.query.get("after"), ROWS),
        api.get::<PeopleReport>("/reports/people")
    )?;
    let (may_help, may_add) = (desk.may("users.help"), desk.may_add_people());
    let row = |user: &UserView| {
        let methods: Vec<_> = user.devices.iter().map(person::kind_of).collect();
        let name = Cell::text(person::shown_name(user)).to(person::page_of(&user.username));
        let name = if user.full_name.is_empty() { name } else { name.note(&user.username) };
        let row = [
            name,
            Cell::text(user.groups.join(", ")),
            Cell::text(methods.join(", ")),
            person::standing(user),
        ];
        may_help.then(|| Cell::choice(&user.username)).into_iter().chain(row).collect()
    };
    let columns: Vec<_> = ["Select", "Name", "Groups", "Methods", "State"]
        .into_iter()
        .skip(usize::from(!may_help))
        .collect();
    let table = Table::new(&columns, people.items.iter().map(row))
        .otherwise("Nobody matches. Try a part of the name, or other filters.");
    let next = people.next.as_deref().map(|after| {
        Actions::new([Action::link(
            "Next page",
            address("people", desk.query.only(&FILTERS).chain([("after", after)])),
        )])
    });
    let has_rows = may_help && !people.items.is_empty();
    let invite = Action::post("Invite these", address("people/bulk", desk.query.only(&FILTERS)))
        .field("act", "invite")
        .field("scope", "all");
    let needs_invitation = ["unenrolled", "telephone"].contains(&desk.query.get("status"));
    let card = Card::new(heading(&desk.query, &report))
        .offering(invite.when(has_rows && needs_invitation));
    let actions = [
        Some(Action::link("Export", address("people/export", desk.query.only(&FILTERS)))),
        Action::link("Import", "people/import").when(may_add),
        Action::link("Add a person", "people/add").when(may_add),
    ];
    let view =
        View::new("People").offering(actions.into_iter().flatten()).with(filter(&desk, &report));
    desk.show(
        view.with(card.with(table).with_all(next).with_all(has_rows.then(|| bulk::form(&desk)))),
    )
}

/// Opens the one person who is meant, or lists all who may be.
async fn find(desk: &Desk, sought: &str) -> Shown {
    let called = match desk.api().get::<UserView>(&format!("/users/{}", segment(sought))).await {
        Ok(user) => vec![user],
        Err(Problem::Gone(_) | Problem::Refused(_)) => {
            selected(desk, &Fields::of([("q", sought)]), "", "2").await?.items
        }
        Err(problem) => return Err(problem),
    };
    Ok(desk.visitor.go(&match &*called {
        [user] => person::page_of(&user.username),
        _ => address("people", [("q", sought)]),
    }))
}

fn filter(desk: &Desk, report: &PeopleReport) -> Form {
    let states = UserStatus::ALL
        .into_iter()
        .filter(|status| report.is_complete || *status != UserStatus::Inactive);
    let states = states.map(|status| {
        (status.name(), format!("{} ({})", label(status), figure(report.all.of(status))))
    });
    let all = ("", format!("All ({})", figure(report.all.total)));
    let groups = [("", "All groups")]
        .into_iter()
        .chain(report.groups.keys().map(|group| (&**group, &**group)));
    let group = match report.groups.len() {
        ..=GROUPS_LISTED_MAX => Field::choice("group", "Group", groups),
        _ => Field::text("group", "Group"),
    };
    Form::filter(
        desk,
        [
            Field::text("q", "Search"),
            Field::choice("status", "State", [all].into_iter().chain(states)),
            group,
        ],
    )
}

/// Says how many people the filters select, where that is known.
fn heading(query: &Fields, report: &PeopleReport) -> String {
    let all = query.given("group").map_or(Some(&report.all), |group| report.groups.get(group));
    let status = UserStatus::ALL.into_iter().find(|status| status.name() == query.get("status"));
    match (query.given("q"), status) {
        (Some(sought), _) => format!("Found for “{sought}”"),
        (None, Some(status)) => format!(
            "{}: {}",
            label(status),
            counted(all.map_or(0, |all| all.of(status)), "person", "people")
        ),
        (None, None) => counted(all.map_or(0, |all| all.total), "person", "people"),
    }
}

pub(super) async fn export(desk: Desk) -> Shown {
    download::list(desk, "people", |desk, after| piece(desk, after).boxed()).await
}

async fn piece(desk: &Desk, after: &str) -> Result<Piece, Problem> {
    let page = selected(desk, &desk.query, after, download::ROWS).await?;
    let row = |user: UserView| {
        let methods: Vec<_> = user.devices.iter().map(|device| &*device.kind).collect();
        let (methods, detail) =
            (methods.join(";"), user.state_detail.or(user.bypass_detail).unwrap_or_default());
        [
            user.username,
            user.full_name,
            user.mail,
            user.groups.join(";"),
            user.state.to_string(),
            detail,
            methods,
            user.created,
        ]
        .map(Cell::text)
        .into()
    };
    let columns =
        ["username", "full_name", "mail", "groups", "state", "detail", "methods", "added"];
    Ok((Table::new(&columns, page.items.into_iter().map(row)), page.next))
}
