//! The list of people. Its filters are its address.

use std::collections::BTreeSet;

use axum::routing::get;
use futures::FutureExt;
use watchword_api::{
    CountPeople, CoverageFilter, ListAttempts, ListCampaigns, ListSources, ListUsers, MemberFilter,
    MethodType, Page, PeopleCount, PeopleReport, UserFilter, UserOrder, UserStatus, UserView,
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
use crate::console::{campaign, search};

const ROWS: usize = 50;
/// The parameters that select people.
pub(crate) const FILTERS: [&str; 11] = [
    "q",
    "status",
    "group",
    "method",
    "source",
    "campaign",
    "progress",
    "losing",
    "coverage",
    "unused_days",
    "inactive_days",
];
/// Those of them that are shown on demand.
const RARE_FILTERS: [&str; 7] =
    ["source", "campaign", "progress", "losing", "coverage", "unused_days", "inactive_days"];
/// The parameter that demands them.
const MORE: &str = "more";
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
        UserStatus::NotDisabled => "Not disabled",
        UserStatus::Synced => "Synced",
        UserStatus::Deprovisioned => "Deprovisioned",
    }
}

/// The page with the users in one part of the MFA coverage.
pub(crate) fn coverage_page(part: CoverageFilter) -> String {
    address("people", [("coverage", part.as_str())])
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
    let campaign = filter.text("campaign");
    Ok(UserFilter {
        q,
        group,
        source,
        status,
        method: filter.optional_choice("method")?,
        unused_days: filter.optional_parsed("unused_days")?,
        inactive_days: filter.optional_parsed("inactive_days")?,
        // These stay in the form when its campaign is cleared.
        progress: filter.optional_choice("progress")?.filter(|_| campaign.is_some()),
        losing: filter.text("losing").filter(|_| campaign.is_some()),
        coverage: filter.optional_choice("coverage")?,
        sort: sort.filter(|order| *order != UserOrder::Campaign || campaign.is_some()),
        campaign,
        descending,
        ..UserFilter::default()
    })
}

fn status_named(name: &str) -> Option<UserStatus> {
    UserStatus::ALL.into_iter().find(|status| status.name() == name)
}

async fn list(cx: ConsoleRequest) -> PageResult {
    if let Some(search) = cx.query.given("find") {
        return search::find(&cx, search).await;
    }
    let query = UserFilter {
        after: cx.query.text("after"),
        limit: Some(ROWS),
        count: !is_counted(&cx.query) && !cx.query.has("q"),
        ..user_filter(&cx.query)?
    };
    let (people, report, groups, rare) = futures::try_join!(
        cx.call(ListUsers { query }),
        cx.call(CountPeople {}),
        KnownGroups::load(&cx),
        rare_filters(&cx),
    )?;
    let may_help = bulk::is_offered(&cx);
    let may_add = cx.may_add_people();
    let table = table(&cx, &people.items)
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
    let more = Action::link("More filters", address("people", shown(&cx).chain([(MORE, "yes")])));
    let offered = [invite.when(has_rows && needs_invitation), more.when(rare.is_empty())];
    let card =
        Card::new(heading(&cx.query, &report, &people)).offering(offered.into_iter().flatten());
    let actions = [
        Some(Action::link("Export", address("people/export", shown(&cx)))),
        Some(Action::link("Paste a list", "people/list")),
        Action::link("Import", "people/import").when(may_add),
        job::link_to_list(&cx),
        Action::link("Deleted users", "people/deleted").when(may_add),
        Action::link("Add user", "people/add").first().when(may_add),
    ];
    let view =
        View::new("Users").offering(actions.into_iter().flatten()).with(filter(&cx, &report, rare));
    let card = card.with_all(has_rows.then(|| bulk::form(&cx, &groups)));
    cx.show(view.with(card.with(table).with_all(next)))
}

/// A column of the list.
struct Column {
    heading: &'static str,
    /// The value of the parameter `sort`.
    key: Option<&'static str>,
    cell: fn(&UserView, &FormData) -> Cell,
}

fn table(cx: &ConsoleRequest, users: &[UserView]) -> Table {
    let column = |heading, order: Option<UserOrder>, cell: fn(&UserView, &FormData) -> Cell| {
        Some(Column { heading, key: order.map(UserOrder::name), cell })
    };
    let is_wanted = |filter: &str, order: UserOrder| {
        cx.query.has(filter) || cx.query.has(MORE) || cx.query.get("sort") == order.name()
    };
    let sign_in_order = cx.may::<ListAttempts>().then_some(UserOrder::LastSignIn);
    let columns = [
        column("Select", None, |user, _| Cell::choice(&user.username))
            .filter(|_| bulk::is_offered(cx)),
        column("Name", Some(UserOrder::Name), |user, _| {
            Cell::text(person::shown_name(user)).to(person::page_of(&user.username))
        }),
        // Any other key is the usual order.
        Some(Column {
            heading: "Username",
            key: Some("username"),
            cell: |user, _| Cell::text(&user.username),
        }),
        column("Email", None, |user, _| Cell::text(&user.mail)).filter(|_| !has_rare_filters(cx)),
        column("Groups", Some(UserOrder::Groups), |user, _| Cell::text(few(&user.groups))),
        column("Source", Some(UserOrder::Source), |user, _| {
            Cell::text(user.source.as_ref().map_or("Local", |source| &source.name))
        })
        .filter(|_| is_wanted("source", UserOrder::Source)),
        column("Methods", Some(UserOrder::Method), |user, _| {
            Cell::text(capital(&few(&Vec::from_iter(user.devices.iter().map(person::kind_of)))))
        }),
        column("Oldest use", Some(UserOrder::LastUse), least_used)
            .filter(|_| is_wanted("unused_days", UserOrder::LastUse)),
        column("Status", None, |user, _| person::state_pill(user)),
        column("Campaign", Some(UserOrder::Campaign), campaign_progress)
            .filter(|_| cx.query.has("campaign")),
        column("Last sign-in", sign_in_order, |user, _| {
            user.last_sign_in.as_deref().map(Cell::day).unwrap_or_default()
        }),
        column("Created", Some(UserOrder::Added), |user, _| Cell::day(&user.created)),
    ];
    let columns: Vec<_> = columns.into_iter().flatten().collect();
    let headings: Vec<_> = columns.iter().map(|column| column.heading).collect();
    let row = |user| columns.iter().map(|column| (column.cell)(user, &cx.query)).collect();
    Table::new(&headings, users.iter().map(row))
        .sorted_by_nodes(cx, columns.iter().map(|it| it.key))
}

/// When the user's least used method was last used.
fn least_used(user: &UserView, _: &FormData) -> Cell {
    let everyday = user.devices.iter().filter(|it| person::is_everyday(it));
    let Some(least) = everyday.min_by_key(|it| it.last_used.as_ref().unwrap_or(&it.created)) else {
        return Cell::default();
    };
    least.last_used.as_deref().map_or_else(|| Cell::text("None"), Cell::day)
}

fn campaign_progress(user: &UserView, filter: &FormData) -> Cell {
    let own = user.campaigns.iter().find(|it| it.name.eq_ignore_ascii_case(filter.get("campaign")));
    match own {
        Some(own) if own.done => Cell::text("Done"),
        Some(own) => Cell::text("Remaining").note(campaign::email_problem(own)),
        None => Cell::default(),
    }
}

fn has_rare_filters(cx: &ConsoleRequest) -> bool {
    cx.query.has(MORE) || RARE_FILTERS.iter().any(|name| cx.query.has(name))
}

/// The fields of [`RARE_FILTERS`]. Empty unless they are in use, because their options take further requests.
async fn rare_filters(cx: &ConsoleRequest) -> Result<Vec<Field>, PageError> {
    if !has_rare_filters(cx) {
        return Ok(Vec::new());
    }
    let (sources, campaigns) =
        futures::try_join!(cx.call_if_allowed(ListSources {}), cx.call(ListCampaigns {}))?;
    let mut sources: BTreeSet<_> = sources.into_iter().flatten().map(|it| it.name).collect();
    sources.extend(cx.query.text("source").filter(|name| name != "local"));
    let sources = sources.iter().map(|name| (name.as_str(), name.as_str()));
    let campaigns = campaigns.iter().map(|it| (it.name.as_str(), it.name.as_str()));
    let progress = MemberFilter::ALL.map(|it| (it.as_str(), it.label()));
    let coverage = CoverageFilter::ALL.map(|it| (it.as_str(), coverage_label(it)));
    let losing = cx
        .query
        .given("losing")
        .map(|name| Field::choice("losing", "Would lose access to", [("", "Any"), (name, name)]));
    let inactive = days_field("inactive_days", "No sign-in for");
    let fields = [
        Field::choice(
            "source",
            "Source",
            [("", "All"), ("local", "Local")].into_iter().chain(sources),
        ),
        Field::choice("campaign", "Campaign", [("", "Any")].into_iter().chain(campaigns)),
        Field::choice("progress", "Progress", [("", "Any")].into_iter().chain(progress)),
        Field::choice("coverage", "Strongest method", [("", "All")].into_iter().chain(coverage)),
        days_field("unused_days", "Method unused for"),
        Field::hidden(MORE, "yes"),
    ];
    Ok(fields
        .into_iter()
        .chain(losing)
        .chain(cx.may::<ListAttempts>().then_some(inactive))
        .collect())
}

pub(super) fn days_field(name: &str, label: &str) -> Field {
    Field::number(name, label, 1..=u16::MAX.into(), "days").optional()
}

fn coverage_label(part: CoverageFilter) -> &'static str {
    match part {
        CoverageFilter::Enrolled => "Any method",
        CoverageFilter::Passkey => "Passkey",
        CoverageFilter::App => "Push, authenticator app or token",
        CoverageFilter::Phone => "SMS or voice only",
        CoverageFilter::Unenrolled => "Not enrolled",
    }
}

/// Whether only the status and the group select the list. The nodes count by these.
fn is_counted(query: &FormData) -> bool {
    FILTERS.iter().all(|name| ["status", "group"].contains(name) || !query.has(name))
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
    cx.query.only(&FILTERS).chain(cx.query.only(&SORTING)).chain(cx.query.only(&[MORE]))
}

fn filter(cx: &ConsoleRequest, report: &PeopleReport, rare: Vec<Field>) -> Form {
    let states = UserStatus::ALL.into_iter().filter(|status| match status {
        UserStatus::Inactive => report.is_complete,
        // It is for programs. People want to know who can sign in.
        UserStatus::Enabled => cx.query.get("status") == status.name(),
        _ => true,
    });
    let counts = counts(&cx.query, report).filter(|_| is_counted(&cx.query));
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
    let methods = MethodType::ALL.map(|it| (it.as_str(), capital(it.label())));
    let method =
        Field::choice("method", "Method", [("", "Any".to_owned())].into_iter().chain(methods));
    let state = Field::choice("status", "Status", [all].into_iter().chain(states));
    let sorting = SORTING.into_iter().filter(|name| cx.query.has(name));
    let fields = [Field::text("q", "Search"), state, group, method].into_iter().chain(rare);
    Form::filter(cx, fields.chain(sorting.map(|name| Field::hidden(name, ""))))
}

/// The counts for the group that is chosen, or for everybody.
fn counts<'a>(query: &FormData, report: &'a PeopleReport) -> Option<&'a PeopleCount> {
    query.given("group").map_or(Some(&report.all), |group| report.groups.get(group))
}

/// Says how many people the filters select, where that is known.
fn heading(query: &FormData, report: &PeopleReport, page: &Page<UserView>) -> String {
    let all = counts(query, report);
    let status = status_named(query.get("status"));
    match (query.given("q"), status) {
        (Some(search), _) => format!("Results for “{search}”"),
        (None, _) if !is_counted(query) => {
            page.total.map_or_else(|| "Users".to_owned(), |total| headcount(total as u64))
        }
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
            watchword_base::list::write(&user.groups),
            user.state.to_string(),
            detail,
            methods,
        ];
        let last_sign_in = user.last_sign_in.as_deref().map(Cell::time).unwrap_or_default();
        let dates = [
            Cell::time(&user.created),
            Cell::text(user.valid_until.unwrap_or_default()),
            last_sign_in,
        ];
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
        "last_sign_in",
    ];
    Ok((Table::new(&columns, page.items.into_iter().map(row)), page.next))
}
