//! The messages to people: one text for each language.

use watchword_api::{EditSettings, ListSettings, Setting, SettingKind, SettingView};
use watchword_sign_in::{PageError, PageResult};

use super::review::{self, NewValues};
use super::topic::{LANGUAGES, MESSAGES, label, label_in};
use super::{MESSAGES_PAGE, frame, value_of};
use crate::console::component::{Card, Cell, Field, Form, Table, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The languages with built-in texts come first in [`LANGUAGES`].
const BUILT_IN: usize = 4;

/// The language of `one`, if it is the message `key` in one language.
fn language_of<'a>(one: &'a SettingView, key: &str) -> Option<&'a str> {
    one.key.strip_prefix(key)?.strip_prefix('.')
}

pub(super) async fn list(cx: ConsoleRequest) -> PageResult {
    let now = cx.call(ListSettings {}).await?;
    let row = |&(key, label): &(&str, &str)| {
        let page = cx.may::<EditSettings>().then(|| address("settings/message", [("key", key)]));
        let text = value_of(&now, &format!("{key}.en")).or(value_of(&now, key)).unwrap_or_default();
        let mut own = now.settings.iter().filter(|one| !one.is_default);
        let is_changed = own.any(|one| one.key == key || language_of(one, key).is_some());
        vec![
            Cell::text(label).to(page).note(key),
            Cell::text(text).note(if is_changed { "Modified" } else { "" }),
        ]
    };
    let cards = MESSAGES.iter().map(|(title, messages)| {
        Card::new(*title).with(Table::new(&["Message", "English text"], messages.iter().map(row)))
    });
    cx.show(frame(MESSAGES_PAGE).with_all(cards))
}

pub(super) async fn change(cx: ConsoleRequest) -> PageResult {
    let Ok(Setting { key, kind: SettingKind::Message(words), doc }) =
        Setting::find(cx.query.get("key"))
    else {
        return Err(PageError::refused("message not found; select one under Settings > Messages"));
    };
    let now = cx.call(ListSettings {}).await?;
    let for_all = now.settings.iter().find(|one| one.key == *key && !one.is_default);
    let built_in = [words.english, words.german, words.spanish, words.french];
    // The key, the label and the present text of each field.
    let mut texts =
        Vec::from_iter(for_all.map(|one| (one.key.clone(), "All other languages", &*one.value)));
    for ((language, name), usual) in LANGUAGES.iter().zip(built_in) {
        let own = format!("{key}.{language}");
        let text = value_of(&now, &own).or(for_all.map(|one| &*one.value)).unwrap_or(usual);
        texts.push((own, name, text));
    }
    for one in &now.settings {
        if let Some(language) =
            language_of(one, key).filter(|_| texts.iter().all(|(own, ..)| *own != one.key))
        {
            texts.push((one.key.clone(), label_in(LANGUAGES, language), &one.value));
        }
    }

    let others = [("", "None")].into_iter().chain(LANGUAGES.iter().copied().skip(BUILT_IN));
    let another = [Field::choice("language", "Language", others), Field::lines("text", "Text")];
    let fields = texts.iter().map(|(own, name, text)| Field::lines(own, name).value(*text));
    let (form, edit) = Form::editing(&cx, fields.chain(Field::folded("Add language", another)));
    // The other sentences of `doc` refer to settings by their keys.
    let placeholders = String::from_iter(doc.split_inclusive(". ").filter(|one| one.contains('{')));
    let view = View::new(label(key))
        .lead(format!("Clear a field to restore the default text. {placeholders}"))
        .with(Card::of(form.button("Review and apply").back(MESSAGES_PAGE)));
    cx.ask(view, async {
        let (changes, mut values) = (edit.changes(cx.form())?, NewValues::new());
        let mut set = |key: String, text: &str| {
            let line = Vec::from_iter(text.lines().map(str::trim)).join(" ");
            values.insert(key, Some(line).filter(|line| !line.is_empty()));
        };
        for (own, ..) in &texts {
            if let Some(text) = changes.text(own) {
                set(own.clone(), &text);
            }
        }
        if let Some(text) = cx.form().given("text") {
            let language = cx.form().given("language");
            let language =
                language.ok_or_else(|| PageError::refused("select a language for the new text"))?;
            set(format!("{key}.{language}"), text);
        }
        review::show(&cx, &now, &values).await
    })
    .await
}
