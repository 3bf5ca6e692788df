//! Settings, by topic and in words. A change is reviewed, then applied, and can be rolled back.

mod control;
mod group;
mod history;
mod message;
pub(super) mod review;
mod topic;

use std::collections::{BTreeMap, BTreeSet};

use axum::routing::get;
use watchword_api::{
    EditSettings, ListMembers, ListSettings, ListSettingsHistory, MemberQuery, RollBackSettings,
    SettingView, SettingsView, TestAlerts,
};
use watchword_sign_in::{PageError, PageResult};

use self::control::{default, in_words};
use self::review::NewValues;
pub(super) use self::topic::LANGUAGES;
use self::topic::{ALERTS, Control, ORGANISATION, PORTAL, Row, TOPICS, Topic, label};
use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Tabs, Text, Tone, View, sentence,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

const MESSAGES_PAGE: &str = "settings/messages";
const KEYS_PAGE: &str = "settings/keys";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/settings", ListSettings::NEEDS, get(by_topic)),
        Route::new("/settings/change", EditSettings::NEEDS, get_or_post(by_topic)),
        Route::new("/settings/apply", EditSettings::NEEDS, get_or_post(review::apply)),
        Route::new("/settings/groups", EditSettings::NEEDS, get_or_post(group::list)),
        Route::new("/settings/messages", ListSettings::NEEDS, get(message::list)),
        Route::new("/settings/message", EditSettings::NEEDS, get_or_post(message::change)),
        Route::new("/settings/keys", ListSettings::NEEDS, get(by_key)),
        Route::new("/settings/history", ListSettingsHistory::NEEDS, get(history::list)),
        Route::new("/settings/roll-back", RollBackSettings::NEEDS, get_or_post(history::roll_back)),
        Route::new("/settings/test-alert", TestAlerts::NEEDS, get_or_post(test_alert)),
    ]
}

/// A change of the setting `key`, as a sentence. `None` stands for its default.
pub(super) fn change_in_words(key: &str, before: Option<&str>, after: Option<&str>) -> String {
    let [before, after] = [before, after]
        .map(|value| value.map_or_else(|| "the default".to_owned(), |value| in_words(key, value)));
    format!("Changed “{}” from {before} to {after}.", label(key))
}

/// A button that leads to the review of `values`, which a node has recommended.
pub(super) fn recommended(values: &BTreeMap<String, String>) -> Action {
    let values = values.iter().map(|(key, value)| (key.clone(), Some(value.clone())));
    review::button("Review recommended settings", &values.collect())
}

/// The heading and the tabs of the tab at `page`.
fn frame(page: &str) -> View {
    let topics = TOPICS.iter().map(|topic| (topic.title, topic.page()));
    let others = [("Messages", MESSAGES_PAGE.to_owned()), ("All settings", KEYS_PAGE.to_owned())];
    View::new("Settings")
        .offering([
            Action::link("Preview emails", "settings/mails"),
            Action::link("Change history", "settings/history"),
        ])
        .with(Tabs::new("Categories", topics.chain(others), page))
}

fn value_of<'a>(settings: &'a SettingsView, key: &str) -> Option<&'a str> {
    settings.settings.iter().find(|one| one.key == key).map(|one| &*one.value)
}

/// The page that shows the setting `key`.
pub(super) fn page_of(key: &str) -> String {
    match (Topic::of(key), key.split_once(':')) {
        (Some(_), Some((_, group))) => group::page(group),
        (Some((topic, _)), None) => topic.page(),
        (None, _) => MESSAGES_PAGE.to_owned(),
    }
}

async fn by_topic(cx: ConsoleRequest) -> PageResult {
    let topic =
        TOPICS.iter().find(|topic| topic.name == cx.query.get("topic")).unwrap_or(&ORGANISATION);
    let group = cx.query.given("group").filter(|_| topic.name == PORTAL.name);
    let (now, sites) = futures::try_join!(cx.call(ListSettings {}), sites(&cx, topic))?;
    let key = |row: &Row| group.map_or(row.key.to_owned(), |group| format!("{}:{group}", row.key));
    let value =
        |row: &Row| value_of(&now, &key(row)).or(value_of(&now, row.key)).unwrap_or_default();
    let card = match group {
        Some(group) => Card::new(format!("Overrides for group {group}")),
        None => Card::default(),
    };
    if !cx.may::<EditSettings>() {
        let line = |row: &Row| {
            vec![Cell::text(row.label).note(row.key), Cell::text(in_words(row.key, value(row)))]
        };
        let table = Table::new(&["Setting", "Value"], topic.rows().map(line));
        return cx.show(frame(&topic.page()).with(card.with(table)));
    }

    let fields = topic.sections.iter().flat_map(|(title, rows)| {
        Field::section(title, rows.iter().flat_map(|row| row.fields(value(row), cx.form(), &sites)))
    });
    let (form, edit) = Form::editing(&cx, fields);
    let form = form.button("Review and apply").to(address("settings/change", cx.query.pairs()));
    let related = [
        Action::link("Group overrides", "settings/groups").when(topic.name == PORTAL.name),
        Action::link("Test alerts", "settings/test-alert").when(topic.name == ALERTS.name),
    ];
    let related = related.into_iter().flatten().map(|action| Actions::new([action]));
    let hold = now.retention_hold.as_ref().filter(|_| topic.name == ALERTS.name);
    let hold = hold.map(|hold| Text::notice(Tone::Warn, "", hold.summary()));
    let view = frame(&topic.page()).with_all(hold).with(card.with(form)).with_all(related);
    cx.ask(view, async {
        let (changes, mut values) = (edit.changes(cx.form())?, NewValues::new());
        for row in topic.rows() {
            if let Some(new) = row.read(&cx, &changes, value(row))? {
                // A group's value that equals the default may still differ from everybody else's.
                let is_default = group.is_none() && new == default(row.key);
                values.insert(key(row), (!is_default).then_some(new));
            }
        }
        review::show(&cx, &now, &values).await
    })
    .await
}

/// The sites that have a full node, if the topic asks for one.
async fn sites(cx: &ConsoleRequest, topic: &Topic) -> Result<Vec<String>, PageError> {
    if !topic.rows().any(|row| matches!(row.control, Control::Site)) {
        return Ok(Vec::new());
    }
    let members = cx.call_if_allowed(ListMembers { query: MemberQuery { known: true } }).await?;
    let sites =
        members.into_iter().flatten().filter(|one| !one.is_witness).filter_map(|one| one.site);
    Ok(BTreeSet::from_iter(sites).into_iter().collect())
}

/// For those who come from the manual or the command line.
async fn by_key(cx: ConsoleRequest) -> PageResult {
    let (all, search) = (cx.call(ListSettings {}).await?, cx.query.get("q").to_lowercase());
    let is_wanted = |one: &&SettingView| {
        format!("{} {} {}", one.key, label(&one.key), one.doc).to_lowercase().contains(&search)
            && !(cx.query.has("only") && one.is_default)
    };
    let row = |one: &SettingView| {
        let note = if one.is_default { "" } else { "Modified" };
        vec![
            Cell::text(&one.key).to(Some(page_of(&one.key))).note(label(&one.key)),
            Cell::text(in_words(&one.key, &one.value)).note(note),
        ]
    };
    let table = Table::new(&["Setting", "Value"], all.settings.iter().filter(is_wanted).map(row))
        .otherwise("No matching settings found.");
    let only = Field::choice("only", "Show", [("", "All"), ("changed", "Modified only")]);
    cx.show(
        frame(KEYS_PAGE)
            .with(Form::filter(&cx, [Field::text("q", "Search"), only]))
            .with(Card::of(table)),
    )
}

async fn test_alert(cx: ConsoleRequest) -> PageResult {
    let view = || View::new("Test alerts");
    let form = Form::new(&cx, "Send test alert", []).back(ALERTS.page());
    let lead = "The test alert is sent to all alert recipients and webhooks. In PagerDuty, it opens an \
         incident.";
    cx.ask(view().lead(lead).with(Card::of(form)), async {
        let reports = cx.call(TestAlerts {}).await?;
        let results = reports
            .iter()
            .map(|report| Text::notice(Tone::of(report.delivered), "", sentence(&report.detail)));
        let back = Actions::new([Action::link("Back to settings", ALERTS.page())]);
        cx.show(view().with_all(results).with(back))
    })
    .await
}
