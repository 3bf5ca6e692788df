//! Settings: search, plan, difference, apply, history, roll back.

use std::collections::BTreeMap;

use serde_json::json;
use watchword_admin::{SettingView, SettingsChangeView, SettingsView};

use super::desk::{Desk, View, address};
use super::part::{Action, Actions, Card, Cell, Field, Form, Table, Text};
use crate::nodes::Problem;
use crate::page::Shown;

/// Letters of a value that a list shows. A logo has thousands.
const SHOWN_MAX: usize = 120;
/// The word in a plan that takes a value back.
const DEFAULT: &str = "default";

fn short(value: &str) -> String {
    match value.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", value.split_at(end).0),
        None if value.is_empty() => "–".to_owned(),
        None => value.to_owned(),
    }
}

pub(super) async fn list(desk: Desk) -> Shown {
    let all: SettingsView = desk.api().get("/settings").await?;
    let (sought, may_edit) = (desk.query.get("q").to_lowercase(), desk.may("settings.edit"));
    let is_wanted = |one: &&SettingView| {
        format!("{} {}", one.key, one.doc).to_lowercase().contains(&sought)
            && !(desk.query.has("only") && one.is_default)
    };
    let row = |one: &SettingView| {
        let key = Cell::text(&one.key)
            .to(may_edit.then(|| address("settings/change", [("key", &*one.key)])));
        vec![
            key.note(&one.doc),
            Cell::text(short(&one.value)).note(if one.is_default { "" } else { "changed" }),
        ]
    };
    let table = Table::new(&["Setting", "Value"], all.settings.iter().filter(is_wanted).map(row))
        .otherwise("No setting has these words.");
    let only = Field::choice("only", "Which", [("", "All"), ("changed", "Only changed ones")]);
    let actions = [
        Some(Action::link("History", "settings/history")),
        Action::link("Change several", "settings/change").when(may_edit),
    ];
    let view = View::new("Settings").offering(actions.into_iter().flatten());
    desk.show(
        view.with(Form::filter(&desk, [Field::text("q", "Search"), only])).with(Card::of(table)),
    )
}

/// Asks for one value or for a plan, shows the difference, and applies it unless somebody was quicker.
pub(super) async fn change(desk: Desk) -> Shown {
    let now: SettingsView = desk.api().get("/settings").await?;
    let (form, one) =
        (desk.form(), now.settings.iter().find(|one| one.key == desk.query.get("key")));
    let (view, fields) = match one {
        Some(one) => {
            let fields = vec![
                Field::text("value", "Value").hint(&one.range).value(&one.value),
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
    desk.ask(
        view.with(Card::of(Form::new(&desk, "Show the difference", fields).back("settings"))),
        async {
            let changes = match one {
                Some(one) => [(&*one.key, (!form.has(DEFAULT)).then(|| form.get("value")))].into(),
                None => plan(form.get("plan"))?,
            };
            if !form.has("revision") {
                desk.api().patch("/settings?dry_run=true", json!({"changes": changes})).await?;
                return difference(&desk, &now, &changes);
            }
            if form.number("revision")? != now.revision {
                let why = "nothing is applied, because somebody has changed a setting meanwhile. Look at the difference again";
                return Err(Problem::Refused(why.to_owned()));
            }
            desk.api()
                .patch(
                    "/settings",
                    json!({"changes": changes, "if_revision": form.number("revision")?}),
                )
                .await?;
            desk.done("settings/history", "It is applied at all nodes.")
        },
    )
    .await
}

/// The values of a plan by their keys. `None` is the default.
fn plan(text: &str) -> Result<BTreeMap<&str, Option<&str>>, Problem> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines
        .map(|line| {
            let (key, value) = line
                .split_once('=')
                .ok_or_else(|| Problem::Refused(format!("{line:?} has no \"=\"")))?;
            Ok((key.trim(), Some(value.trim()).filter(|value| *value != DEFAULT)))
        })
        .collect()
}

fn difference(desk: &Desk, now: &SettingsView, changes: &BTreeMap<&str, Option<&str>>) -> Shown {
    let rows = changes.iter().filter_map(|(key, new)| {
        let old = now.settings.iter().find(|one| one.key == *key);
        let is_same = new.map_or(old.is_none_or(|old| old.is_default), |new| {
            old.is_some_and(|old| old.value == new)
        });
        let [old, new] =
            [old.map_or("not set", |old| &old.value), new.unwrap_or("the default")].map(short);
        (!is_same).then(|| vec![Cell::text(*key), Cell::text(old), Cell::text(new)])
    });
    let rows: Vec<_> = rows.collect();
    let apply =
        Action::post("Apply", desk.here()).first().field("revision", now.revision.to_string());
    let apply = ["value", DEFAULT, "plan"]
        .into_iter()
        .fold(apply, |apply, name| apply.field(name, desk.form().get(name)));
    let actions = Actions::new(
        apply.when(!rows.is_empty()).into_iter().chain([Action::link("Cancel", "settings")]),
    );
    let table =
        Table::new(&["Setting", "Now", "Then"], rows).otherwise("This would change nothing.");
    desk.show(
        View::new("The difference")
            .lead("Nothing is changed yet.")
            .with(Card::of(table).with(actions)),
    )
}

async fn changes(desk: &Desk) -> Result<Vec<SettingsChangeView>, Problem> {
    let mut all: Vec<SettingsChangeView> = desk.api().list("/settings/history").await?;
    all.sort_by_key(|change| std::cmp::Reverse(change.revision));
    Ok(all)
}

fn described(change: &SettingsChangeView) -> Vec<Cell> {
    let what: Vec<_> =
        change.changes.iter().map(|one| short(&one.replace(" -> ", " → "))).collect();
    vec![Cell::text(&change.time).note(&change.by), Cell::text(what.join("; "))]
}

pub(super) async fn history(desk: Desk) -> Shown {
    let all = changes(&desk).await?;
    let row = |change: &SettingsChangeView| {
        let back =
            Action::link("Roll back", format!("settings/roll-back?change={}", change.revision));
        let back =
            back.about(format!("change {}", change.revision)).when(desk.may("settings.edit"));
        described(change).into_iter().chain([Cell::actions(back)]).collect()
    };
    let table = Table::new(&["When", "Change", "Actions"], all.iter().map(row))
        .otherwise("No setting was changed yet.");
    desk.show(
        View::new("History of the settings")
            .offering([Action::link("All settings", "settings")])
            .with(Card::of(table)),
    )
}

/// Undoes a change, and all that came after it.
pub(super) async fn roll_back(desk: Desk) -> Shown {
    let (first, all) = (desk.query.number("change")?, changes(&desk).await?);
    let (undone, earlier): (Vec<_>, Vec<_>) =
        all.iter().partition(|change| change.revision >= first);
    let table = Table::new(&["When", "Change"], undone.iter().map(|change| described(change)));
    let latest = all.first().map_or(0, |change| change.revision).to_string();
    let form =
        Form::new(&desk, "Roll back", [Field::hidden("latest", &latest)]).back("settings/history");
    let card = Card::of(Text::new(
        "These changes are undone by a new change, which you can roll back in turn.",
    ))
    .with(table)
    .with(form);
    desk.ask(View::new("Roll back?").with(card), async {
        if desk.form().get("latest") != latest {
            return Err(Problem::Refused(
                "somebody has changed a setting meanwhile; look at the list again".to_owned(),
            ));
        }
        let revision = earlier.first().map_or(0, |change| change.revision);
        desk.api().start::<SettingsView>(&format!("/settings/rollback/{revision}")).await?;
        desk.done("settings/history", "It is rolled back at all nodes.")
    })
    .await
}
