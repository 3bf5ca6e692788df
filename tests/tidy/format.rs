//! Only `core/src/format` says how the state is stored, and what a feature level means.

use std::collections::BTreeSet;

use crate::files::sources;

/// The types of `core` that may derive serde's traits. None of them is stored that way.
const WITH_SERDE: &[&str] = &[
    // Plain values inside the messages of other crates.
    "$name",
    "Timestamp",
    "Digest",
    "Assurance",
    "ClaimValue",
    // Words in the JSON of the API.
    "Algorithm",
    "Contact",
    "Factor",
    "Medium",
    "Method",
    "PasscodeInput",
    "Probe",
    "Prompt",
    "Requirement",
    "Scope",
    "Security",
    // The JSON between nodes and delivery hosts.
    "Body",
    "Gateway",
    "OAuth",
    "OAuthGrant",
    "WebhookFormat",
    "Phone",
    "Trust",
];

/// The code of the product outside `core/src/format`, without its tests: name and text of each file.
fn other_code() -> impl Iterator<Item = (String, String)> {
    let files = sources(&["src", "core/src", "cluster/src"]).into_iter();
    let files = files.map(|file| (file.name(), file.code()));
    let files = files
        .filter(|(name, _)| !name.starts_with("core/src/format/") && !name.contains("/tests/"));
    files.map(|(name, code)| {
        (name, code.split("#[cfg(test)]\nmod ").next().unwrap_or_default().to_owned())
    })
}

/// Whether a line compares a feature level with a number, or passes a number as one.
fn names_a_level(line: &str) -> bool {
    let line = line.replace(' ', "");
    ["feature_level", "FeatureDisabled", "EnableFeature{level", "of_level", "Rules::at"].iter().any(
        |word| {
            line.split(word).skip(1).any(|rest| {
                let rest = rest.trim_start_matches(|sign| "()<>=!:".contains(sign));
                rest.starts_with(|digit: char| digit.is_ascii_digit())
            })
        },
    )
}

/// The names of the types in `code` that derive `Serialize`.
fn with_serde(code: &str) -> impl Iterator<Item = &str> {
    code.split("#[derive(").skip(1).filter_map(|item| {
        let (_, rest) = item.split_once(")]").filter(|(traits, _)| traits.contains("Serialize"))?;
        let mut words = rest.split([' ', '\n', '(']);
        words.find(|word| ["struct", "enum"].contains(word)).and_then(|_| words.next())
    })
}

#[test]
fn only_the_format_names_bincode_and_the_numbers_of_levels() {
    for (name, code) in other_code() {
        assert!(!code.contains("bincode"), "{name} names bincode: use format::codec");
        let line = code.lines().find(|line| names_a_level(line));
        assert_eq!(line, None, "{name} names a level: add a rule to core/src/format/rules.rs");
    }
}

#[test]
fn no_working_type_derives_its_layout() {
    let core: Vec<_> = other_code().filter(|(name, _)| name.starts_with("core/")).collect();
    let found: BTreeSet<_> = core.iter().flat_map(|(_, code)| with_serde(code)).collect();
    assert_eq!(found, WITH_SERDE.iter().copied().collect(), "declare layouts in core/src/format");
}

#[test]
fn the_rules_notice_what_breaks_them() {
    for line in [
        "if state.feature_level() >= 2 {",
        "Refusal::FeatureDisabled(3)",
        "EnableFeature { level: 3 }",
    ] {
        assert!(names_a_level(line), "{line}");
    }
    assert!(!names_a_level("feature_level: u32,"));
    assert!(!names_a_level("if state.feature_level() < FEATURE_LEVEL {"));
    let code = "#[derive(Clone, Serialize)]\npub struct User {}\n#[derive(Clone)]\nenum Plain {}";
    assert_eq!(with_serde(code).collect::<Vec<_>>(), ["User"]);
}
