//! Fields that offer what exists: people, groups, and some of very many things.

use watchword_api::{CountPeople, ListUsers, UserFilter, UserView};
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
    let q = cx.form().text("user-search");
    let query = UserFilter { q, limit: Some(FOUND_MAX), ..UserFilter::default() };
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
    let all = cx.call_if_allowed(CountPeople {}).await?.unwrap_or_default().groups;
    let option = |name: &str| match all.get(name) {
        Some(count) => FieldOption::from((name, name, headcount(count.total))),
        None => FieldOption::from((name, name, "No members")),
    };
    let mut shown = [now.to_vec(), cx.form().ticked("groups")].concat();
    let is_long = all.len() > TICKS_MAX;
    shown.extend(all.keys().filter(|_| !is_long).cloned());
    shown.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
    shown.dedup();
    let ticks = Field::ticks("groups", "Groups", shown.iter().map(|name| option(name)));
    let ticks = ticks.value(now.join("\n"));
    let words = cx.form().search("groups-more").to_lowercase();
    let found = all.keys().filter(|name| name.to_lowercase().contains(&words));
    // A browser cannot take a choice back.
    let none = FieldOption::from(("", "None"));
    let found = [none].into_iter().chain(found.take(FOUND_MAX).map(|name| option(name))).collect();
    let picked = cx.form().given("groups-more").map(option);
    let more = is_long.then(|| Field::picker("groups-more", "Add group", picked, found));
    let options = [("everybody", "All users"), ("groups", "Selected groups")];
    let scope = Field::radios("scope", "Scope", options);
    let scope = scope.value(if now.is_empty() { "everybody" } else { "groups" });
    let groups = [ticks].into_iter().chain(more).map(|field| field.only_if("scope", "groups"));
    Ok([scope].into_iter().chain(groups).collect())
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
