//! Settings: search, plan, difference, apply, history, roll back.

use std::collections::BTreeMap;

use axum::routing::get;
use watchword_api::{
    DryRun, EditSettings, ListSettings, ListSettingsHistory, RollBackSettings, SettingView,
    SettingsChangeView, SettingsEdit, SettingsView, TestAlerts, without_secret,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View, sentence,
};
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};
use crate::console::url::address;

/// Letters of a value that a list shows. A logo has thousands.
const SHOWN_MAX: usize = 120;
/// The word in a plan that takes a value back.
const DEFAULT: &str = "default";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/settings", ListSettings::NEEDS, get(list)),
        Route::new("/settings/history", ListSettingsHistory::NEEDS, get(history)),
        Route::new("/settings/change", EditSettings::NEEDS, get_or_post(change)),
        Route::new("/settings/roll-back", RollBackSettings::NEEDS, get_or_post(roll_back)),
        Route::new("/settings/test-alert", TestAlerts::NEEDS, get_or_post(test_alert)),
    ]
}

fn short(value: &str) -> String {
    match value.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", value.split_at(end).0),
        None if value.is_empty() => "–".to_owned(),
        None => value.to_owned(),
    }
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListSettings {}).await?;
    let (search, may_edit) = (cx.query.get("q").to_lowercase(), cx.may::<EditSettings>());
    let is_wanted = |one: &&SettingView| {
        format!("{} {}", one.key, one.doc).to_lowercase().contains(&search)
            && !(cx.query.has("only") && one.is_default)
    };
    let row = |one: &SettingView| {
        let key = Cell::text(&one.key)
            .to(may_edit.then(|| address("settings/change", [("key", &*one.key)])));
        vec![
            key.note(&one.doc),
            Cell::text(short(&without_secret(&one.key, &one.value))).note(if one.is_default {
                ""
            } else {
                "changed"
            }),
        ]
    };
    let table = Table::new(&["Setting", "Value"], all.settings.iter().filter(is_wanted).map(row))
        .otherwise("No setting has these words.");
    let only = Field::choice("only", "Which", [("", "All"), ("changed", "Only changed ones")]);
    let actions = [
        Some(Action::link("History", "settings/history")),
        Some(Action::link("Mails", "settings/mails")),
        Action::link("Change several", "settings/change").when(may_edit),
        Action::link("Test the alerts", "settings/test-alert").when(cx.may::<TestAlerts>()),
    ];
    let view = View::new("Settings").offering(actions.into_iter().flatten());
    cx.show(view.with(Form::filter(&cx, [Field::text("q", "Search"), only])).with(Card::of(table)))
}

/// Asks for one value or for a plan, shows the difference, and applies it unless somebody was
/// quicker.
async fn change(cx: ConsoleRequest) -> PageResult {
    let now = cx.call(ListSettings {}).await?;
    let (form, one) = (cx.form(), now.settings.iter().find(|one| one.key == cx.query.get("key")));
    let (view, fields) = match one {
        Some(one) => {
            let is_secret = without_secret(&one.key, &one.value) != one.value;
            let value = if is_secret { "" } else { &one.value };
            let fields = vec![
                Field::text("value", "Value").hint(&one.range).value(value),
                Field::check(DEFAULT, "Go back to the default", false),
            ];
            (View::new(&one.key).lead(&one.doc), fields)
        }
        None => {
            let hint = "One a line, such as lockout.minutes = 30, or portal.open:sales = default. All are applied, or none.";
            (
                View::new("Change settings"),
                vec![Field::lines("plan", "New values").hint(hint).required()],
            )
        }
    };
    cx.ask(
        view.with(Card::of(Form::new(&cx, "Show the difference", fields).back("settings"))),
        async {
            let changes: BTreeMap<_, _> = match one {
                Some(one) => [(&*one.key, (!form.has(DEFAULT)).then(|| form.get("value")))].into(),
                None => plan(form.get("plan"))?,
            };
            let edit = |dry_run, if_revision| {
                let owned = changes.iter().map(|(key, value)| ((*key).into(), value.map(Into::into)));
                let body = SettingsEdit { changes: owned.collect(), if_revision };
                EditSettings { query: DryRun { dry_run }, body }
            };
            if !form.has("revision") {
                cx.call(edit(true, None)).await?;
                return difference(&cx, &now, &changes);
            }
            if form.number("revision")? != now.revision {
                let why = "nothing is applied, because somebody has changed a setting meanwhile. Look at the difference again";
                return Err(PageError::Refused(why.to_owned()));
            }
            cx.call(edit(false, Some(now.revision))).await?;
            cx.done("settings/history", "It is applied at all nodes.")
        },
    )
    .await
}

async fn test_alert(cx: ConsoleRequest) -> PageResult {
    let view = || View::new("Test the alerts");
    let form = Form::new(&cx, "Send a test alert", []).back("settings");
    let lead =
        "It goes to every mail address and webhook that gets alerts. PagerDuty opens an incident.";
    cx.ask(view().lead(lead).with(Card::of(form)), async {
        let reports = cx.call(TestAlerts {}).await?;
        let results = reports
            .iter()
            .map(|report| Text::notice(Tone::of(report.delivered), "", sentence(&report.detail)));
        let back = Actions::new([Action::link("Back to the settings", "settings")]);
        cx.show(view().with_all(results).with(back))
    })
    .await
}

/// The values of a plan by their keys. `None` is the default.
fn plan(text: &str) -> Result<BTreeMap<&str, Option<&str>>, PageError> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines
        .map(|line| {
            let (key, value) = line
                .split_once('=')
                .ok_or_else(|| PageError::Refused(format!("{line:?} has no \"=\"")))?;
            Ok((key.trim(), Some(value.trim()).filter(|value| *value != DEFAULT)))
        })
        .collect()
}

fn difference(
    cx: &ConsoleRequest,
    now: &SettingsView,
    changes: &BTreeMap<&str, Option<&str>>,
) -> PageResult {
    let rows = changes.iter().filter_map(|(key, new)| {
        let old = now.settings.iter().find(|one| one.key == *key);
        let is_same = new.map_or(old.is_none_or(|old| old.is_default), |new| {
            old.is_some_and(|old| old.value == new)
        });
        let shown = |value: &str| short(&without_secret(key, value));
        let old = old.map_or_else(|| "not set".to_owned(), |old| shown(&old.value));
        let new = new.map_or_else(|| "the default".to_owned(), shown);
        (!is_same).then(|| vec![Cell::text(*key), Cell::text(old), Cell::text(new)])
    });
    let rows: Vec<_> = rows.collect();
    let apply =
        Action::post("Apply", cx.here()).first().field("revision", now.revision.to_string());
    let apply = ["value", DEFAULT, "plan"]
        .into_iter()
        .fold(apply, |apply, name| apply.field(name, cx.form().get(name)));
    let actions = Actions::new(
        apply.when(!rows.is_empty()).into_iter().chain([Action::link("Cancel", "settings")]),
    );
    let table =
        Table::new(&["Setting", "Now", "Then"], rows).otherwise("This would change nothing.");
    cx.show(
        View::new("The difference")
            .lead("Nothing is changed yet.")
            .with(Card::of(table).with(actions)),
    )
}

async fn changes(cx: &ConsoleRequest) -> Result<Vec<SettingsChangeView>, PageError> {
    let mut all = cx.call(ListSettingsHistory {}).await?;
    all.sort_by_key(|change| std::cmp::Reverse(change.revision));
    Ok(all)
}

fn described(change: &SettingsChangeView) -> Vec<Cell> {
    let what: Vec<_> =
        change.changes.iter().map(|one| short(&one.replace(" -> ", " → "))).collect();
    vec![Cell::text(&change.time).note(&change.by), Cell::text(what.join("; "))]
}

async fn history(cx: ConsoleRequest) -> PageResult {
    let all = changes(&cx).await?;
    let row = |change: &SettingsChangeView| {
        let back =
            Action::link("Roll back", format!("settings/roll-back?change={}", change.revision));
        let back =
            back.about(format!("change {}", change.revision)).when(cx.may::<RollBackSettings>());
        described(change).into_iter().chain([Cell::actions(back)]).collect()
    };
    let table = Table::new(&["When", "Change", "Actions"], all.iter().map(row))
        .otherwise("No setting was changed yet.");
    cx.show(
        View::new("History of the settings")
            .offering([Action::link("All settings", "settings")])
            .with(Card::of(table)),
    )
}

/// Undoes a change, and all that came after it.
async fn roll_back(cx: ConsoleRequest) -> PageResult {
    let (first, all) = (cx.query.number("change")?, changes(&cx).await?);
    let (undone, earlier): (Vec<_>, Vec<_>) =
        all.iter().partition(|change| change.revision >= first);
    let table = Table::new(&["When", "Change"], undone.iter().map(|change| described(change)));
    let latest = all.first().map_or(0, |change| change.revision).to_string();
    let form =
        Form::new(&cx, "Roll back", [Field::hidden("latest", &latest)]).back("settings/history");
    let card = Card::of(Text::new(
        "These changes are undone by a new change, which you can roll back in turn.",
    ))
    .with(table)
    .with(form);
    cx.ask(View::new("Roll back?").with(card), async {
        if cx.form().get("latest") != latest {
            return Err(PageError::Refused(
                "somebody has changed a setting meanwhile; look at the list again".to_owned(),
            ));
        }
        let revision = earlier.first().map_or(0, |change| change.revision);
        cx.call(RollBackSettings { revision }).await?;
        cx.done("settings/history", "It is rolled back at all nodes.")
    })
    .await
}
