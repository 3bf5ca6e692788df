//! Links in the documents lead to files that exist, and to headings that are there. Links to other sites are not followed.

use std::collections::BTreeSet;
use std::fs;
use std::iter::once;
use std::path::Path;

use crate::document::{documents, prose};
use crate::files::{root, sources};

#[test]
fn every_link_leads_somewhere() {
    let documents = documents();
    let broken = documents.iter().flat_map(|file| broken_links(&file.name(), &file.text));
    let broken: Vec<String> = broken.collect();
    assert!(broken.is_empty(), "links lead nowhere:\n{}", broken.join("\n"));
}

#[test]
fn a_broken_link_is_noticed() {
    let page = "# Made up\n\
        ## `[key]`: what, and why?\n\
        ## Twice\n\
        ## Twice\n\
        [a](#key-what-and-why), [b](#twice-1), [c](../README.md#watchword), [`d`](https://example.org/#d)\n\
        [e](#twice-2), `[f](no.md)`\n\
        ```\n\
        [g](no.md)\n\
        ```\n\
        [h](no.md), [`i`](../README.md#made-up)\n";
    assert_eq!(
        broken_links("docs/made_up.md", page),
        [
            "docs/made_up.md:6: #twice-2: there is no such heading",
            "docs/made_up.md:10: no.md: there is no such file",
            "docs/made_up.md:10: ../README.md#made-up: there is no such heading",
        ]
    );
}

#[test]
fn every_source_file_that_a_document_names_exists() {
    let sources = sources(&["src", "core", "cluster", "proto", "tests", "jepsen"]);
    let paths: Vec<String> = sources.iter().map(|file| format!("/{}", file.name())).collect();
    for document in documents() {
        assert_eq!(missing_sources(&document.text, &paths), [""; 0], "in {}", document.name());
    }
    let control = "`log/block.rs`, `lock.rs`, `set_example.rs`";
    assert_eq!(missing_sources(control, &paths), ["lock.rs", "set_example.rs"]);
}

/// The Rust files that `text` names between backquotes, and with which none of `paths` ends.
fn missing_sources<'t>(text: &'t str, paths: &[String]) -> Vec<&'t str> {
    let named = prose(text).flat_map(|(_, line)| line.split('`').skip(1).step_by(2));
    let exists = |name: &str| paths.iter().any(|path| path.ends_with(&format!("/{name}")));
    named.filter(|name| name.ends_with(".rs") && !name.contains(' ') && !exists(name)).collect()
}

/// The links of the document `name` that lead nowhere.
fn broken_links(name: &str, text: &str) -> Vec<String> {
    let describe = |(number, link): (usize, String)| {
        flaw(name, text, &link).map(|flaw| format!("{name}:{number}: {link}: {flaw}"))
    };
    links(text).into_iter().filter_map(describe).collect()
}

/// The links in `text`, each with the number of its line.
pub(crate) fn links(text: &str) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    for (number, line) in prose(text) {
        // A link between backquotes is an example.
        let line: String = line.split('`').step_by(2).collect();
        let links = line.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        found.extend(links.map(|link| (number, link.to_owned())));
    }
    found
}

/// Why `link` in the document `name`, which holds `text`, leads nowhere.
fn flaw(name: &str, text: &str, link: &str) -> Option<&'static str> {
    if link.contains("://") || link.starts_with("mailto:") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let folder = Path::new(name).parent().unwrap_or(Path::new(""));
    let path = root().join(folder).join(file);
    if !path.exists() {
        return Some("there is no such file");
    }
    let target = match file {
        "" => text.to_owned(),
        _ => fs::read_to_string(path).unwrap_or_default(),
    };
    let leads = anchor.is_empty() || anchors(&target).contains(anchor);
    (!leads).then_some("there is no such heading")
}

/// The anchors that GitHub gives to the headings of a document: letters, digits, hyphens and underscores, with hyphens for
/// blanks. An anchor that is taken gets a number.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::<String>::new();
    for (_, line) in prose(text) {
        let heading = line.split_once("# ").filter(|(level, _)| level.chars().all(|c| c == '#'));
        let Some((_, heading)) = heading else { continue };
        let mut name = heading.trim().to_lowercase().replace(' ', "-");
        name.retain(|letter| letter.is_alphanumeric() || letter == '-' || letter == '_');
        let numbered = (1..).map(|number| format!("{name}-{number}"));
        let free = once(name.clone()).chain(numbered).find(|name| !anchors.contains(name));
        anchors.extend(free);
    }
    anchors
}
