//! Rules for the documents.

use crate::files::{Source, files};

#[test]
fn every_document_has_one_title() {
    // That page only includes another.
    for file in documents().iter().filter(|file| file.name() != "docs/changelog.md") {
        let titles = prose(&file.text).filter(|(_, line)| line.starts_with("# "));
        assert_eq!(titles.count(), 1, "titles of {}", file.name());
    }
}

pub(crate) fn documents() -> Vec<Source> {
    let mut found = files(&["docs", "src", "core", "cluster", "proto", "tests", "jepsen", "."]);
    found.retain(|file| file.name().ends_with(".md"));
    assert!(!found.is_empty(), "the check looks at nothing");
    found
}

/// The lines of a document that are no block of code, each with its number.
pub(crate) fn prose(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut is_code = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    })
}
