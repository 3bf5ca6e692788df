//! Checks the manual: the commands, flags, keys and settings that it names exist, and it lists
//! every key. The tests ask the program itself what exists, and generate the reference from that.
//!
//! The manual is README.md, ARCHITECTURE.md, jepsen/README.md and docs/. `tests/tidy` checks its
//! links, because that does not need the program.

mod command;
mod key;
mod page;
mod reference;
mod setting;

use std::collections::BTreeSet;

use page::Page;

/// The errors on a page, each with its line.
type Findings = BTreeSet<(usize, String)>;

/// The code blocks in this language, without their indentation.
pub(crate) fn examples(language: &str) -> Vec<String> {
    let blocks = page::pages().into_iter().flat_map(|page| page.blocks);
    let blocks = blocks.filter(|block| block.language == language);
    blocks
        .map(|block| block.text.lines().map(|line| format!("{}\n", line.trim_start())).collect())
        .collect()
}

/// Returns the errors that `check` finds on `pages`, each with its page and line.
fn findings(pages: &[Page], check: impl Fn(&Page) -> Findings) -> Vec<String> {
    let mut found = Vec::new();
    for page in pages {
        let on_page = check(page).into_iter();
        found.extend(on_page.map(|(line, what)| format!("{}:{line}: {what}", page.name)));
    }
    found
}

/// Fails if there are errors, and prints each on a line.
#[track_caller]
fn assert_none(found: &[String]) {
    assert!(found.is_empty(), "the manual is wrong:\n{}", found.join("\n"));
}
