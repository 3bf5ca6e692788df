//! The list of groups. Its filters are its address.

use axum::routing::get;
use watchword_api::{
    AddGroup, GroupOrder, GroupQuery, GroupView, ListGroups, ListSources, SourceView, SyncGroups,
    UserStatus,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, SORTING, Table, Tone, View, counted, figure,
    is_descending,
};
use crate::console::group::page_of;
use crate::console::people;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

const ROWS: usize = 50;
/// The parameters that select groups.
const FILTERS: [&str; 2] = ["q", "source"];
/// So many applications are named in a row.
const NAMED_MAX: usize = 2;
/// The headings, in the order of [`GroupOrder::ALL`].
const COLUMNS: [&str; 6] = ["Name", "Source", "Members", "Enrolled", "Applications", "Role"];

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/groups", ListGroups::NEEDS, get(list))]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let query = GroupQuery {
        after: cx.query.text("after"),
        limit: Some(ROWS),
        q: cx.query.text("q"),
        source: cx.query.text("source"),
        enrolled: true,
        sort: GroupOrder::ALL.into_iter().find(|order| order.name() == cx.query.get("sort")),
        descending: is_descending(&cx.query),
    };
    let (groups, sources) =
        futures::try_join!(cx.call(ListGroups { query }), cx.call_if_allowed(ListSources {}))?;
    let is_filtered = FILTERS.iter().any(|name| cx.query.has(name));
    let table = Table::new(&COLUMNS, groups.items.iter().map(row))
        .sorted_by_nodes(&cx, GroupOrder::ALL.map(|order| Some(order.name())))
        .otherwise(if is_filtered {
            "No groups found. Try a partial name or different filters."
        } else {
            "No groups yet. Sync groups from a directory, or create one."
        });
    let next = groups.next.as_deref().map(|after| {
        let shown = cx.query.only(&FILTERS).chain(cx.query.only(&SORTING));
        Actions::new([Action::link(
            "Next page",
            address("groups", shown.chain([("after", after)])),
        )])
    });
    let actions = [
        Action::link("Sync from directory", "groups/sync")
            .first()
            .when(cx.may_for_all::<SyncGroups>()),
        Action::link("Create group", "groups/add").when(cx.may_for_all::<AddGroup>()),
    ];
    let view = View::new("Groups").offering(actions.into_iter().flatten());
    let card = Card::new(counted(groups.total.unwrap_or_default() as u64, "group", "groups"));
    let filter = filter(&cx, &sources.unwrap_or_default());
    cx.show(view.with(filter).with(card.with(table).with_all(next)))
}

fn filter(cx: &ConsoleRequest, sources: &[SourceView]) -> Form {
    let names = sources.iter().map(|source| (source.name.as_str(), source.name.as_str()));
    let source = (!sources.is_empty())
        .then(|| Field::choice("source", "Source", [("", "All")].into_iter().chain(names)));
    let sorting = SORTING.into_iter().filter(|name| cx.query.has(name));
    let fields = [Field::text("q", "Search")].into_iter().chain(source);
    Form::filter(cx, fields.chain(sorting.map(|name| Field::hidden(name, ""))))
}

fn row(group: &GroupView) -> Vec<Cell> {
    let source = match &group.origin {
        Some(origin) if origin.missing => Cell::pill(Tone::Bad, "Missing").aside(&origin.source),
        Some(origin) => Cell::text(&origin.source),
        None => Cell::text("Local"),
    };
    let members =
        Cell::number(group.members).to(people::list::page_of(UserStatus::NotDisabled, &group.name));
    let members = match group.waiting {
        0 => members,
        waiting => members.note(format!("{} pending removal", figure(waiting))),
    };
    let applications: Vec<_> = group.applications().collect();
    let roles: Vec<_> = group.roles.iter().map(|grant| grant.role.as_str()).collect();
    vec![
        Cell::text(&group.name).to(page_of(&group.name)),
        source,
        members,
        exemption_pill(group).or(group.enrolled_percent().map(Cell::percent)).unwrap_or_default(),
        Cell::text(first_few(&applications)),
        Cell::text(roles.join(", ")),
    ]
}

/// Says until when the last of the group's exemptions lasts, if it has any.
pub(super) fn exemption_pill(group: &GroupView) -> Option<Cell> {
    let ends: Option<Vec<_>> = group.exemptions.iter().map(|it| it.until.as_deref()).collect();
    let text = match ends {
        Some(ends) => format!("Exempt until {}", ends.into_iter().max()?),
        None => "Exempt".to_owned(),
    };
    Some(Cell::pill(Tone::Warn, &text))
}

/// Such as "Wiki, Wi-Fi, 6 more".
fn first_few(names: &[&str]) -> String {
    match names.split_at_checked(NAMED_MAX) {
        Some((first, rest)) if rest.len() > 1 => {
            format!("{}, {} more", first.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}
