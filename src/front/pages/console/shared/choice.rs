//! Fields that offer what exists: people, groups, and some of very many things.

use watchword_api::{GroupQuery, GroupView, ListGroups, ListUsers, Page, UserFilter, UserView};
use watchword_sign_in::PageError;

use crate::console::component::{Field, FieldOption, headcount};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// The most things that are offered as ticks. A longer list is searched.
const TICKS_MAX: usize = 100;
/// One more than a picker shows, so that it can say that there are more.
const FOUND_MAX: usize = 21;

/// Picks a person. The field `user` has the name.
pub(in crate::console) async fn person(cx: &ConsoleRequest) -> Result<Field, PageError> {
    person_in(cx, None).await
}

/// The same among the members of a group.
pub(in crate::console) async fn member(
    cx: &ConsoleRequest,
    group: &str,
) -> Result<Field, PageError> {
    person_in(cx, Some(group.to_owned())).await
}

async fn person_in(cx: &ConsoleRequest, group: Option<String>) -> Result<Field, PageError> {
    let q = cx.form().text("user-search");
    let query = UserFilter { q, group, limit: Some(FOUND_MAX), ..UserFilter::default() };
    let option = |user: UserView| match user.full_name.is_empty() {
        true => FieldOption::from((&user.username, &user.username)),
        false => FieldOption::from((&user.username, &user.full_name, &user.username)),
    };
    let found = cx.call(ListUsers { query }).await?.items.into_iter().map(option).collect();
    let chosen = cx.form().given("user").map(|name| (name, name).into());
    Ok(Field::picker("user", "User", chosen, found))
}

/// The name that [`person`] was sent with.
pub(in crate::console) fn chosen_person(form: &FormData) -> Result<String, PageError> {
    form.text("user").ok_or_else(|| PageError::refused("select a user").in_field("user"))
}

/// Asks whether something is for everybody or for some groups. `now` are the present groups.
pub(in crate::console) async fn scope(
    cx: &ConsoleRequest,
    now: &[String],
) -> Result<Vec<Field>, PageError> {
    let options = [("everybody", "All users"), ("groups", "Selected groups")];
    let scope = Field::radios("scope", "Scope", options);
    let scope = scope.value(if now.is_empty() { "everybody" } else { "groups" });
    let groups = some_groups(cx, now).await?.into_iter();
    Ok([scope].into_iter().chain(groups.map(|field| field.only_if("scope", "groups"))).collect())
}

/// Asks for groups. [`chosen`] reads them from the field `groups`.
pub(in crate::console) async fn some_groups(
    cx: &ConsoleRequest,
    now: &[String],
) -> Result<Vec<Field>, PageError> {
    let first = groups(cx, None, TICKS_MAX).await?;
    let is_long = first.next.is_some();
    let found = match cx.form().text("groups-more-search").filter(|_| is_long) {
        Some(words) => groups(cx, Some(words), FOUND_MAX).await?.items,
        None => first.items.clone(),
    };
    let option = |name: &str| {
        let group = first.items.iter().chain(&found).find(|group| group.name == name);
        let note = match group.map(|group| group.members) {
            // Of very many groups, only some were read.
            None if is_long => String::new(),
            None | Some(0) => "No members".to_owned(),
            Some(members) => headcount(members),
        };
        FieldOption::from((name, name, note))
    };
    let mut shown = [now.to_vec(), cx.form().ticked("groups")].concat();
    shown.extend(first.items.iter().filter(|_| !is_long).map(|group| group.name.clone()));
    shown.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
    shown.dedup();
    let ticks = Field::ticks("groups", "Groups", shown.iter().map(|name| option(name)));
    let ticks = ticks.value(now.join("\n"));
    // A browser cannot take a choice back.
    let none = FieldOption::from(("", "None"));
    let offered = found.iter().take(FOUND_MAX).map(|group| option(&group.name));
    let found = [none].into_iter().chain(offered).collect();
    let picked = cx.form().given("groups-more").map(option);
    let more = is_long.then(|| Field::picker("groups-more", "Add group", picked, found));
    Ok([ticks].into_iter().chain(more).collect())
}

/// The first groups with the words `q` in their names. None for a role that may not see groups.
async fn groups(
    cx: &ConsoleRequest,
    q: Option<String>,
    limit: usize,
) -> Result<Page<GroupView>, PageError> {
    let query = GroupQuery { q, limit: Some(limit), ..GroupQuery::default() };
    let page = cx.call_if_allowed(ListGroups { query }).await?;
    Ok(page.unwrap_or(Page { items: Vec::new(), next: None, total: None }))
}

/// The groups that [`scope`] was sent with. None stands for everybody.
pub(in crate::console) fn chosen_groups(form: &FormData) -> Result<Vec<String>, PageError> {
    if form.get("scope") == "everybody" {
        return Ok(Vec::new());
    }
    // Taking the last tick away must not widen a right to everybody.
    let groups = Some(chosen(form, "groups")).filter(|groups| !groups.is_empty());
    groups.ok_or_else(|| {
        PageError::refused("select at least one group, or “All users”").in_field("groups")
    })
}

/// What is ticked in the field `name`, and what was picked in the field `NAME-more`.
pub(in crate::console) fn chosen(form: &FormData, name: &str) -> Vec<String> {
    let mut all = form.ticked(name);
    all.extend(form.text(&format!("{name}-more")));
    all.sort_unstable();
    all.dedup();
    all
}
