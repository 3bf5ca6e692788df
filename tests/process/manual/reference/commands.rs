//! The command reference: the program's help, with one page for each of its topics.

use std::collections::BTreeMap;

use super::{assert_current, section};
use crate::harness::help::{Commands, every_command};

/// An option that so many commands of a page share is explained once.
const SHARED_FROM: usize = 3;

#[test]
fn the_command_reference_is_current() {
    let commands = every_command();
    let mut overview = Vec::new();
    // After the usage, each paragraph of the program's own help lists the commands of one topic.
    let paragraphs = commands[&Vec::new()].text.split("\n\n");
    let topics = paragraphs.filter_map(|paragraph| paragraph.split_once(":\n"));
    for (topic, lines) in topics.filter(|(topic, _)| *topic != "Options") {
        let file = format!("{}.md", topic.to_lowercase().replace(' ', "-"));
        let listed = lines.lines().map(|line| line.trim().split_once(' ').expect("a summary"));
        let names: Vec<_> = listed.clone().map(|(name, _)| name).collect();
        assert_current(&format!("commands/{file}"), &page(&names, commands));
        let rows = listed.map(|(name, summary)| {
            format!("| [`{name}`]({file}#watchword-{name}) | {} |", summary.trim())
        });
        overview.push(section(topic, "| Command | Purpose |", rows));
    }
    assert_current("commands/overview.md", &overview.join("\n"));
}

/// The help of the commands `names`, and of those below them that do something.
fn page(names: &[&str], commands: &Commands) -> String {
    let shown = names.iter().flat_map(|name| {
        let below =
            commands.iter().filter(move |(path, _)| path.first().is_some_and(|it| it == name));
        below.filter(|(path, help)| path.len() == 1 || help.commands.is_empty())
    });
    let shown: Vec<_> = shown.map(|(path, help)| (path, items(&help.text))).collect();

    let mut uses = BTreeMap::<&str, usize>::new();
    for item in shown.iter().flat_map(|(_, items)| items).filter(|item| flag(item).is_some()) {
        *uses.entry(item).or_default() += 1;
    }
    // A flag can have several explanations. Only the most frequent one is shared.
    let mut frequent = Vec::from_iter(uses.into_iter().filter(|(_, count)| *count >= SHARED_FROM));
    frequent.sort_by_key(|(_, count)| *count);
    let shared: BTreeMap<_, _> = frequent.into_iter().map(|(item, _)| (flag(item), item)).collect();
    let shared: Vec<&str> = shared.into_values().collect();

    let sections = shown.iter().map(|(path, items)| {
        let (common, own): (Vec<_>, _) =
            items.iter().map(String::as_str).partition(|item| shared.contains(item));
        let flags: Vec<_> = common.into_iter().filter_map(flag).collect();
        let level = if path.len() == 1 { "##" } else { "###" };
        let mut text = format!("{level} watchword {}\n\n{}", path.join(" "), block(&own));
        if !flags.is_empty() {
            text += &format!("\n[Shared options](#shared-options): `{}`\n", flags.join("`, `"));
        }
        text
    });
    let last = format!("## Shared options\n\n{}", block(&shared));
    sections.chain((!shared.is_empty()).then_some(last)).collect::<Vec<_>>().join("\n")
}

/// Splits help into its options, each with its explanation, and its other lines. It leaves out empty
/// lines, `--help` and `--version`.
fn items(help: &str) -> Vec<String> {
    let (explained, examples) = help.split_at(help.find("\nExample").unwrap_or(help.len()));
    let mut items: Vec<String> = Vec::new();
    for line in explained.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
        match items.last_mut() {
            Some(item) if line.starts_with("          ") => *item += &format!("\n{line}"),
            _ => items.push(line.to_owned()),
        }
    }
    items.retain(|item| !matches!(flag(item), Some("--help" | "--version")));
    items.extend((!examples.is_empty()).then(|| examples.trim().to_owned()));
    items
}

fn flag(item: &str) -> Option<&str> {
    let is_option = item.starts_with("      --") || item.starts_with("  -");
    item.split([' ', '\n', '[', '=']).find(|word| is_option && word.starts_with("--"))
}

/// A block of code with an empty line before each heading. A heading without items is left out.
fn block(items: &[&str]) -> String {
    let mut text = String::new();
    for (at, item) in items.iter().enumerate() {
        let is_heading = !item.starts_with(' ') && item.ends_with(':');
        if is_heading && items.get(at + 1).is_none_or(|next| !next.starts_with(' ')) {
            continue;
        }
        let has_gap = is_heading || item.starts_with("Usage:") || item.starts_with("Example");
        text += &format!("{}{item}\n", if has_gap { "\n" } else { "" });
    }
    format!("```text\n{text}```\n")
}
