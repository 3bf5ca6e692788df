//! Shows what new values would change, and for whom. Then it applies them, unless somebody was quicker.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use watchword_api::{CountPeople, DryRun, EditSettings, ListSettings, SettingsEdit, SettingsView};
use watchword_sign_in::{PageError, PageResult};

use super::control::in_words;
use super::topic::{ALERTS, Topic, label};
use super::{page_of, value_of};
use crate::console::component::{Action, Actions, Card, Cell, Table, Text, Tone, View, headcount};
use crate::console::shared::request::ConsoleRequest;

/// New values by their keys. `None` is the default.
pub(in crate::console) type NewValues = BTreeMap<String, Option<String>>;

/// The page that asks whether to apply `values`.
pub(in crate::console) async fn show(
    cx: &ConsoleRequest,
    now: &SettingsView,
    values: &NewValues,
) -> PageResult {
    cx.show(difference(cx, now, values).await?)
}

/// A button that leads to that page.
pub(super) fn button(label: &str, values: &NewValues) -> Action {
    Action::post(label, "settings/apply").field("values", json!(values).to_string())
}

pub(super) async fn apply(cx: ConsoleRequest) -> PageResult {
    let Ok(values) = serde_json::from_str::<NewValues>(cx.form().get("values")) else {
        return Err(PageError::refused(
            "no changes to review; edit a setting under Settings first",
        ));
    };
    let now = cx.call(ListSettings {}).await?;
    let view = difference(&cx, &now, &values).await?;
    let Some(revision) = cx.form().optional_number("revision")? else { return cx.show(view) };
    cx.ask(view, async {
        if revision != now.revision {
            let why = "your changes were not applied because another administrator changed the settings. \
             Review the values and try again";
            return Err(PageError::refused(why.to_owned()));
        }
        cx.call(edit(&values, false, Some(revision))).await?;
        cx.done(&origin(&values), "Settings applied to all nodes.")
    })
    .await
}

fn edit(values: &NewValues, dry_run: bool, if_revision: Option<u64>) -> EditSettings {
    let body = SettingsEdit { changes: values.clone(), if_revision };
    EditSettings { query: DryRun { dry_run }, body }
}

/// The page from which `values` come.
fn origin(values: &NewValues) -> String {
    values.keys().next().map_or_else(|| "settings".to_owned(), |key| page_of(key))
}

/// The nodes try the change, so the page shows the values as they would store them.
async fn difference(
    cx: &ConsoleRequest,
    now: &SettingsView,
    values: &NewValues,
) -> Result<View, PageError> {
    if values.is_empty() {
        return Err(PageError::refused("no changes to apply"));
    }
    let (then, audience) =
        futures::try_join!(cx.call(edit(values, true, None)), audience(cx, values))?;
    let shown = |settings: &SettingsView, key: &str| match value_of(settings, key) {
        Some(value) => Cell::text(in_words(key, value)),
        None => Cell::text("Default"),
    };
    let changed = values.keys().filter(|key| value_of(now, key) != value_of(&then, key));
    let rows = Vec::from_iter(
        changed
            .map(|key| vec![Cell::text(label(key)).note(key), shown(now, key), shown(&then, key)]),
    );
    let apply =
        button("Apply", values).confirming(cx).first().field("revision", now.revision.to_string());
    let actions =
        apply.when(!rows.is_empty()).into_iter().chain([Action::link("Cancel", origin(values))]);
    let audience = (!rows.is_empty()).then(|| Text::new(audience));
    let table = Table::new(&["Setting", "Current value", "New value"], rows)
        .otherwise("No changes to apply.");
    let warnings = then.warnings.iter().map(|warning| Text::notice(Tone::Warn, "", warning));
    let card = Card::of(table).with_all(audience).with(Actions::new(actions));
    let view = View::new("Review changes").lead("These changes have not been applied yet.");
    Ok(view.with_all(warnings).with_all(keep_url(cx, now, &then, values)).with(card))
}

/// A button that adds the present public URL to `values`, as the previous one.
fn keep_url(
    cx: &ConsoleRequest,
    now: &SettingsView,
    then: &SettingsView,
    values: &NewValues,
) -> Option<Actions> {
    let has_moved = value_of(now, "app.url") != value_of(then, "app.url");
    let url = value_of(now, "app.url").filter(|_| has_moved && !then.warnings.is_empty())?;
    let mut values = values.clone();
    values.insert("app.previous_url".to_owned(), Some(url.to_owned()));
    Some(Actions::small([button("Keep serving the current URL", &values).confirming(cx)]))
}

/// Says whom the change affects.
async fn audience(cx: &ConsoleRequest, values: &NewValues) -> Result<String, PageError> {
    if values.keys().all(|key| Topic::of(key).is_some_and(|(topic, _)| topic.name == ALERTS.name)) {
        return Ok("This change does not affect user sign-ins.".to_owned());
    }
    let groups =
        BTreeSet::from_iter(values.keys().map(|key| key.split_once(':').map(|(_, group)| group)));
    let group = groups.first().copied().flatten().filter(|_| groups.len() == 1);
    let people = cx.call_if_allowed(CountPeople {}).await?.map(|report| match group {
        Some(group) => report.groups.get(group).map_or(0, |count| count.total),
        None => report.all.total,
    });
    let people = people.map(|count| format!(" ({})", headcount(count)));
    let whom = group.map_or_else(|| "all users".to_owned(), |group| format!("the group {group}"));
    Ok(format!("This change applies to {whom}{}.", people.unwrap_or_default()))
}
