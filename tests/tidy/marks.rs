//! There is one way to mark a slow test, and a module is in the file that its name says.
//!
//! The release gate runs every ignored test, so `ignore` can mean nothing but "slow". Code that
//! several crates need belongs in a library, such as `tests/harness`, which is compiled once.

use crate::files::sources;

const SLOW: &str = r#"#[ignore = "slow"]"#;

#[test]
fn slow_tests_have_one_mark_and_no_module_has_a_path() {
    let mut faults = Vec::new();
    for file in sources(&["src", "core", "cluster", "proto", "tests", "fuzz", "jepsen"]) {
        for line in file.text.lines() {
            faults.extend(fault(line).map(|fault| format!("{}: {line}: {fault}", file.name())));
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn other_marks_and_paths_are_noticed() {
    for line in [
        "#[ignore]",
        r#"    #[ignore = "flaky"]"#,
        "#[cfg_attr(debug_assertions, ignore)]",
        "mod slow {",
        "pub(crate) mod slow;",
        r#"#[path = "../other.rs"]"#,
        r#"#[cfg_attr(test, path = "other.rs")]"#,
    ] {
        assert!(fault(line).is_some(), "{line}");
    }
    for line in [SLOW, "mod slow_link;", r#"#[template(path = "page.html")]"#] {
        assert_eq!(fault(line), None, "{line}");
    }
}

/// Says how to fix a line that breaks a rule.
fn fault(line: &str) -> Option<String> {
    let line = line.trim();
    let has_attribute = |name: &str| {
        let is_conditional = line.starts_with("#[cfg_attr(") && line.contains(&format!(", {name}"));
        is_conditional || line.starts_with(&format!("#[{name}"))
    };
    let item = match line.split_once(' ') {
        Some((visibility, item)) if visibility.starts_with("pub") => item,
        _ => line,
    };
    let is_slow_module = ["mod slow;", "mod slow {"].contains(&item);
    if is_slow_module || (has_attribute("ignore") && line != SLOW) {
        return Some(format!("mark each slow test with {SLOW}"));
    }
    has_attribute("path").then(|| "move the module, or share it through a library".to_owned())
}
