//! The changes of settings, and the way back.

use watchword_api::{ListSettingsHistory, RollBackSettings, SettingsChangeView};
use watchword_sign_in::{PageError, PageResult};

use super::control::in_words;
use super::topic::label;
use crate::console::component::{Action, Card, Cell, Field, Form, Table, Text, View};
use crate::console::shared::request::ConsoleRequest;

async fn changes(cx: &ConsoleRequest) -> Result<Vec<SettingsChangeView>, PageError> {
    let mut all = cx.call(ListSettingsHistory {}).await?;
    all.sort_by_key(|change| std::cmp::Reverse(change.revision));
    Ok(all)
}

fn described(change: &SettingsChangeView) -> Vec<Cell> {
    let what: Vec<_> = change.changes.iter().map(|line| in_sentence(line)).collect();
    vec![Cell::text(&change.time).note(&change.by), Cell::text(what.join(" "))]
}

/// Words a line of the form `key: before -> after`.
fn in_sentence(line: &str) -> String {
    let parts =
        line.split_once(": ").and_then(|(key, values)| Some((key, values.split_once(" -> ")?)));
    let Some((key, (before, after))) = parts else { return line.to_owned() };
    let [before, after] = [before, after].map(|value| match value {
        "(default)" => "default".to_owned(),
        _ => in_words(key, value),
    });
    format!("{}: {before} → {after}.", label(key))
}

pub(super) async fn list(cx: ConsoleRequest) -> PageResult {
    let all = changes(&cx).await?;
    let row = |change: &SettingsChangeView| {
        let back =
            Action::link("Roll back", format!("settings/roll-back?change={}", change.revision));
        let back =
            back.about(format!("change {}", change.revision)).when(cx.may::<RollBackSettings>());
        described(change).into_iter().chain([Cell::actions(back)]).collect()
    };
    let table = Table::new(&["Time", "Change", "Actions"], all.iter().map(row))
        .otherwise("No settings have been changed.");
    cx.show(
        View::new("Change history")
            .offering([Action::link("Back to settings", "settings")])
            .with(Card::of(table)),
    )
}

/// Undoes a change, and all that came after it.
pub(super) async fn roll_back(cx: ConsoleRequest) -> PageResult {
    let (first, all) = (cx.query.number("change")?, changes(&cx).await?);
    let (undone, earlier): (Vec<_>, Vec<_>) =
        all.iter().partition(|change| change.revision >= first);
    let table = Table::new(&["Time", "Change"], undone.iter().map(|change| described(change)));
    let latest = all.first().map_or(0, |change| change.revision).to_string();
    let form =
        Form::new(&cx, "Roll back", [Field::hidden("latest", &latest)]).back("settings/history");
    let card = Card::of(Text::new(
        "The following changes will be reverted. The rollback is recorded as a new change, \
         which you can also roll back.",
    ))
    .with(table)
    .with(form);
    cx.ask(View::new("Roll back settings?").with(card), async {
        if cx.form().get("latest") != latest {
            return Err(PageError::refused(
                "another administrator changed the settings; review the list and try again",
            ));
        }
        let revision = earlier.first().map_or(0, |change| change.revision);
        cx.call(RollBackSettings { revision }).await?;
        cx.done("settings/history", "Settings rolled back on all nodes.")
    })
    .await
}
