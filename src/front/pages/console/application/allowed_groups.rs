//! Who may use an application: its part of every form.

use watchword_api::PolicyChange;
use watchword_sign_in::PageError;

use crate::console::component::{Changes, Field, Mistake};
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;

/// The fields that say who may sign in. `now` are the present groups.
pub(super) async fn fields(cx: &ConsoleRequest, now: &[String]) -> Result<Vec<Field>, PageError> {
    // In the order of the ticks, or an unchanged form would seem changed.
    let mut now = now.to_vec();
    now.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
    let options = [("everybody", "All users"), ("groups", "Only these groups")];
    let scope = Field::radios("scope", "Allowed users", options);
    let scope = scope.value(if now.is_empty() { "everybody" } else { "groups" });
    let groups = choice::scope(cx, &now).await?.into_iter().filter(|it| it.name() != "scope");
    Ok([scope].into_iter().chain(groups.map(|it| it.sent_as(&["allowed_groups"]))).collect())
}

/// The groups in these fields; none for "All users". `None`: they are unchanged, or not in the form.
pub(super) fn chosen(changes: &Changes<'_>) -> Result<Option<Vec<String>>, Mistake> {
    let is_changed = ["scope", "groups", "groups-more"].iter().any(|it| changes.text(it).is_some());
    let groups = (is_changed && changes.form.has("scope"))
        .then(|| choice::chosen_groups(changes.form))
        .transpose();
    groups.map_err(|_| Mistake { field: "groups", text: "Select a group or “All users”" })
}

/// The change that these fields make.
pub(super) fn read(changes: &Changes<'_>) -> Result<PolicyChange, Mistake> {
    let allowed_groups = chosen(changes)?;
    let allow_all_users = allowed_groups.as_ref().map(Vec::is_empty);
    Ok(PolicyChange { allowed_groups, allow_all_users, ..PolicyChange::default() })
}
