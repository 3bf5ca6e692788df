//! The settings that all nodes share.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::access::permission::Permission;

use super::page::{Page, pages, spans};
use super::{Findings, assert_none, findings, reference};

/// Endings of file names. The manual writes these between backquotes, too, and they look like
/// settings.
const FILES: [&str; 18] = [
    "conf", "deb", "html", "json", "jsonl", "key", "lock", "log", "part", "pem", "php", "py", "rs",
    "secret", "sock", "toml", "ts", "yml",
];

#[test]
fn the_settings_that_the_manual_names_exist() {
    let defaults = reference::settings().into_iter().map(|setting| (setting.key, setting.value));
    let defaults = defaults.collect();
    assert_none(&findings(&pages(), |page| wrong(page, &defaults)));
}

#[test]
fn a_setting_that_does_not_exist_or_has_another_default_is_noticed() {
    let settings = [("app.url", ""), ("lockout.minutes", "15"), ("prompt.text", "Enter {to}:")];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let page = Page::read(
        "made_up.md",
        "`lockout.minutes`, `lockout.*`, `prompt.text.fr`, `lockout.rs`, `data.key`, `192.0.2.1`\n\
         `lockout.hours`, `lock.*`, `watchword settings get lockout.days`\n\
         | setting | default |\n\
         |---|---|\n\
         | `app.url` | – |\n\
         | `prompt.text` | Enter {to}: |\n\
         | `lockout.minutes` | 16 |\n\
         ```toml\n\
         \"lockout.minute\" = 30\n\
         ```\n",
    );
    assert_eq!(
        findings(&[page], |page| wrong(page, &BTreeMap::from(settings.clone()))),
        [
            "made_up.md:2: there is no setting lock.*",
            "made_up.md:2: there is no setting lockout.days",
            "made_up.md:2: there is no setting lockout.hours",
            "made_up.md:7: the default of lockout.minutes is \"15\", not \"16\"",
            "made_up.md:9: there is no setting lockout.minute",
        ]
    );
}

/// Returns the settings on `page` that do not exist, or have another default. `settings` has all
/// defaults.
fn wrong(page: &Page, settings: &BTreeMap<String, String>) -> Findings {
    let named = named(page).into_iter().filter(|(_, name)| !exists(name, settings));
    let mut wrong: Findings =
        named.map(|(line, name)| (line, format!("there is no setting {name}"))).collect();
    for (line, key, said) in in_tables(page) {
        if let Some(default) = settings.get(key).filter(|default| **default != said) {
            wrong.insert((line, format!("the default of {key} is {default:?}, not {said:?}")));
        }
    }
    wrong
}

/// Returns the settings that `page` names, each with its line.
fn named(page: &Page) -> BTreeSet<(usize, String)> {
    // Permissions look like settings, too.
    let is_one = |text: &str| is_setting(text) && Permission::parse(text).is_none();
    let spans = page.spans.iter().filter(|(_, text)| is_one(text)).cloned();
    let mut named: BTreeSet<(usize, String)> = spans.collect();
    for (line, text) in page.code() {
        let words: Vec<&str> = text.split_whitespace().collect();
        let typed = words.windows(3).filter(|words| {
            words[0] == "settings" && ["get", "set"].contains(&words[1]) && is_setting(words[2])
        });
        named.extend(typed.map(|words| (line, words[2].to_owned())));
    }
    for (line, key) in page.blocks.iter().flat_map(|block| block.keys()) {
        let key = key.strip_prefix('"').and_then(|key| key.strip_suffix('"'));
        named.extend(key.map(|key| (line, key.to_owned())));
    }
    named
}

/// Whether `text` looks like the name of a setting or of a group of settings: `lockout.minutes`,
/// `lockout.*`.
fn is_setting(text: &str) -> bool {
    let is_letter = |letter: char| letter.is_ascii_lowercase() || "._*…".contains(letter);
    let parts = text.rsplit_once('.').filter(|_| text.chars().all(is_letter));
    parts.is_some_and(|(group, key)| !group.is_empty() && !FILES.contains(&key))
}

fn exists(name: &str, settings: &BTreeMap<String, String>) -> bool {
    let Some((group, key)) = name.rsplit_once('.') else { return false };
    match key {
        "*" | "…" => settings.keys().any(|key| key.starts_with(&format!("{group}."))),
        // Messages have a name for each language, too: `prompt.text.fr`.
        _ => settings.contains_key(name) || key.len() == 2 && settings.contains_key(group),
    }
}

/// Returns the settings that tables on `page` explain, each with its line and the default in the
/// table.
fn in_tables(page: &Page) -> impl Iterator<Item = (usize, &str, String)> {
    page.rows.iter().filter(|row| row.head == "setting").filter_map(|row| {
        let default = row.cells[1].replace('`', "");
        let default = if default == "–" { String::new() } else { default };
        Some((row.line, spans(&row.cells[0]).next()?, default))
    })
}
