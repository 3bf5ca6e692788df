//! The keys in the files of nodes and delivery hosts.

use std::collections::BTreeSet;

use super::page::{Page, pages, spans};
use super::{Findings, assert_none, findings};
use crate::harness::Directory;

#[test]
fn the_manual_lists_what_the_files_may_hold() {
    let keys = &keys_of_file("check") | &keys_of_file("delivery");
    let mut pages = pages();
    // Its example is another kind of file.
    pages.retain(|page| page.name != "docs/deployment/config-as-code.md");
    let mut found = findings(&pages, |page| unknown(page, &keys));
    let list =
        pages.iter().find(|page| page.name == "docs/reference/configuration.md").expect("a page");
    let listed: BTreeSet<String> = in_tables(list).map(|(_, key)| key).collect();
    found.extend(keys.difference(&listed).map(|key| format!("{} does not list {key}", list.name)));
    assert_none(&found);
}

#[test]
fn a_key_that_does_not_exist_is_noticed() {
    let keys = ["data_dir", "[radius] listen", "[log] level"].map(str::to_owned);
    let page = Page::read(
        "made_up.md",
        "`[radius]`, `[radius] listen = []`, `[\"0.0.0.0:1812\"]`, `[::1]:1812`, `[radsec]`, `[radius] port`\n\
         | key | meaning |\n\
         |---|---|\n\
         | `data_dir`, `log_dir` | |\n\
         ```toml\n\
         data_dir = \"data\"\n\
         \"lockout.minutes\" = 30\n\
         [log]\n\
         levle = \"info\"\n\
         ```\n",
    );
    assert_eq!(
        findings(&[page], |page| unknown(page, &BTreeSet::from(keys.clone()))),
        [
            "made_up.md:1: there is no key [radius] port",
            "made_up.md:1: there is no key [radsec]",
            "made_up.md:4: there is no key log_dir",
            "made_up.md:9: there is no key [log] levle",
        ]
    );
}

/// Returns the keys that the file of `command` may contain, as the manual writes them: `data_dir`,
/// `[key] key_file`.
fn keys_of_file(command: &str) -> BTreeSet<String> {
    let directory = Directory::new();
    let (mut keys, mut waiting) = (BTreeSet::new(), vec![String::new()]);
    while let Some(path) = waiting.pop() {
        let (section, dot) = match path.is_empty() {
            true => (String::new(), ""),
            false => (format!("[{path}]\n"), "."),
        };
        directory.write_file("watchword.toml", &format!("{section}no_such_key = 1\n"));
        let said = directory.cli(&[command]).refused();
        // If a section does not know a key, its error message lists the keys that exist. For a key
        // that is no section, the message is another one.
        let below = said.split_once("unknown field `no_such_key`, expected ").map(|(_, rest)| rest);
        waiting.extend(spans(below.unwrap_or_default()).map(|key| format!("{path}{dot}{key}")));
        if let Some((section, key)) = path.rsplit_once('.') {
            keys.insert(format!("[{section}] {key}"));
        } else if below.is_none() {
            keys.insert(path);
        }
    }
    keys
}

/// Returns the keys and sections on `page` that do not exist.
fn unknown(page: &Page, keys: &BTreeSet<String>) -> Findings {
    let mut named: BTreeSet<(usize, String)> = in_tables(page).collect();
    // `[radius]` and `[radius] listen = []` name a section or a key. `[]`, `["0.0.0.0:1812"]` and
    // `[::1]:1812` are only values.
    let begins = |text: &str| {
        let section = text.strip_prefix('[').and_then(|text| text.split_once(']'));
        section.is_some_and(|(name, _)| {
            !name.is_empty()
                && name.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_')
        })
    };
    for (line, text) in page.spans.iter().filter(|(_, text)| begins(text)) {
        let key = text.split_once(" = ").map_or(&**text, |(key, _)| key);
        named.insert((*line, key.to_owned()));
    }
    // A key in quotes is a setting.
    let set = page.blocks.iter().flat_map(|block| block.keys());
    named.extend(set.filter(|(_, key)| !key.starts_with('"')));
    // A section exists if it has a key.
    let exists = |name: &str| {
        keys.contains(name) || keys.iter().any(|key| key.starts_with(&format!("{name} ")))
    };
    let unknown = named.into_iter().filter(|(_, name)| !exists(name));
    unknown.map(|(line, name)| (line, format!("there is no key {name}"))).collect()
}

/// Returns the keys that tables on `page` explain, each with its line.
fn in_tables(page: &Page) -> impl Iterator<Item = (usize, String)> {
    let rows = page.rows.iter().filter(|row| row.head == "key");
    rows.flat_map(|row| spans(&row.cells[0]).map(move |key| (row.line, key.to_owned())))
}
