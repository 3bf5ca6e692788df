//! The search in the header: users, groups and applications.

use watchword_api::{
    ClientView, GroupQuery, GroupView, ListApplications, ListGroups, ShowUser, UserView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Table, View, headcount};
use crate::console::people::{list, person};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{application, group};

/// Results of each kind on the page.
const RESULTS_MAX: usize = 10;

/// Opens the one record that is meant, or lists all that may be.
pub(super) async fn find(cx: &ConsoleRequest, search: &str) -> PageResult {
    let (named, groups, applications) =
        futures::try_join!(named_user(cx, search), groups(cx, search), applications(cx, search))?;
    let others = || {
        let groups = groups.iter().map(|it| (&it.name, group::page_of(&it.name)));
        groups.chain(applications.iter().map(|it| (&it.name, application::page_of(&it.name))))
    };
    if let Some(user) = &named
        && others().all(|(name, _)| !name.eq_ignore_ascii_case(search))
    {
        return Ok(cx.visitor.redirect(&person::page_of(&user.username)));
    }
    let users = match named {
        Some(user) => vec![user],
        None => list::selected(cx, &FormData::of([("q", search)]), None, RESULTS_MAX).await?.items,
    };
    let all_users = address("people", [("q", search)]);
    let other_pages: Vec<_> = others().map(|(_, page)| page).collect();
    match (&*users, &*other_pages) {
        ([user], []) => return Ok(cx.visitor.redirect(&person::page_of(&user.username))),
        ([], [page]) => return Ok(cx.visitor.redirect(page)),
        (_, []) => return Ok(cx.visitor.redirect(&all_users)),
        _ => {}
    }
    let user = |it: &UserView| {
        Cell::text(person::shown_name(it)).to(person::page_of(&it.username)).aside(&it.username)
    };
    let group = |it: &GroupView| {
        Cell::text(&it.name).to(group::page_of(&it.name)).aside(headcount(it.members))
    };
    let application = |it: &ClientView| {
        Cell::text(&it.name).to(application::page_of(&it.name)).aside(&it.application)
    };
    let cards = [
        card("Users", users.iter().map(user), all_users),
        card("Groups", groups.iter().map(group), address("groups", [("q", search)])),
        card("Applications", applications.iter().map(application), "applications".to_owned()),
    ];
    cx.show(View::new(format!("Results for “{search}”")).with_all(cards.into_iter().flatten()))
}

/// `None`: there are no results of this kind. `list` is the page with all of them.
fn card(title: &str, results: impl Iterator<Item = Cell>, list: String) -> Option<Card> {
    let rows: Vec<_> = results.take(RESULTS_MAX).map(|cell| vec![cell]).collect();
    let all = Action::link("View all", list).about(title).when(rows.len() == RESULTS_MAX);
    (!rows.is_empty()).then(|| Card::new(title).offering(all).with(Table::new(&["Name"], rows)))
}

async fn named_user(cx: &ConsoleRequest, name: &str) -> Result<Option<UserView>, PageError> {
    match cx.call(ShowUser { user: name.into() }).await {
        Ok(user) => Ok(Some(user.record)),
        Err(PageError::NotFound(_) | PageError::Refused { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn groups(cx: &ConsoleRequest, words: &str) -> Result<Vec<GroupView>, PageError> {
    let query =
        GroupQuery { q: Some(words.to_owned()), limit: Some(RESULTS_MAX), ..GroupQuery::default() };
    Ok(cx.call_if_allowed(ListGroups { query }).await?.map_or_else(Vec::new, |page| page.items))
}

async fn applications(cx: &ConsoleRequest, words: &str) -> Result<Vec<ClientView>, PageError> {
    let mut all = cx.call_if_allowed(ListApplications {}).await?.unwrap_or_default();
    let words = words.to_lowercase();
    all.retain(|it| {
        let names = format!("{} {}", it.name, it.application).to_lowercase();
        words.split_whitespace().all(|word| names.contains(word))
    });
    Ok(all)
}
