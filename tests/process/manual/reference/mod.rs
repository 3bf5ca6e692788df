//! Generates the reference for commands, settings and reason codes. A test fails if its page is out
//! of date, unless `WRITE_MANUAL` is set: then it updates the page.

mod commands;

use std::path::Path;
use std::{env, fs};

use watchword_admin::refusal_advice;
use watchword_api::{ReasonCode, SettingView, SettingsView, SignInStage};

use crate::harness::Node;

/// The text above this line is written by hand.
const MARK: &str = "<!-- The rest is generated: WRITE_MANUAL=1 cargo test manual -->\n";

#[test]
fn the_settings_reference_is_current() {
    let mut settings = settings();
    settings.sort_by(|one, other| one.key.cmp(&other.key));
    let group = |setting: &SettingView| setting.key.split('.').next().expect("a key").to_owned();
    let row = |SettingView { key, value, range, doc, .. }: &SettingView| {
        let default = if value.is_empty() { "–".to_owned() } else { format!("`{value}`") };
        format!("| `{key}` | {} Allowed: {}. | {default} |", escaped(doc), escaped(range))
    };
    let groups = settings.chunk_by(|one, other| group(one) == group(other));
    let sections = groups.map(|members| {
        section(&group(&members[0]), "| Setting | Effect | Default |", members.iter().map(row))
    });
    assert_current("settings.md", &sections.collect::<Vec<_>>().join("\n"));
}

/// Customers' SIEM rules depend on the codes, so a changed one must not go unnoticed.
#[test]
fn the_reason_code_reference_is_current() {
    let row = |code: &ReasonCode| {
        let advice = code.denial().map(|reason| format!(" {} |", refusal_advice(None, reason)));
        format!("| {} | `{code}` |{}", code.label(), advice.as_deref().unwrap_or(""))
    };
    let rows = |stage| ReasonCode::ALL.iter().filter(move |it| it.failed_at() == stage).map(row);
    let denied = [
        (SignInStage::Lookup, "Denied: username"),
        (SignInStage::Account, "Denied: account"),
        (SignInStage::Primary, "Denied: primary authentication"),
        (SignInStage::Access, "Denied: access policy"),
        (SignInStage::SecondFactor, "Denied: second factor"),
        (SignInStage::Request, "Denied: request"),
    ]
    .map(|(stage, title)| section(title, "| Reason | Code | What to do |", rows(Some(stage))));
    let text = [denied.join("\n"), section("Allowed", "| Reason | Code |", rows(None))].join("\n");
    assert_eq!(text.matches(" | `").count(), ReasonCode::ALL.len(), "a stage is missing");
    assert_current("reason-codes.md", &text);
}

/// The settings of a new cluster.
pub(super) fn settings() -> Vec<SettingView> {
    let shown = Node::start().cli(&["settings", "show", "--format", "json"]).json();
    serde_json::from_value::<SettingsView>(shown).expect("the settings").settings
}

pub(super) fn written_part(page: &str) -> &str {
    page.split_once(MARK).map_or(page, |(written, _)| written)
}

#[track_caller]
fn assert_current(name: &str, generated: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference").join(name);
    let page = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{name}: {error}"));
    let wanted = format!("{}{MARK}\n{generated}", written_part(&page));
    if env::var_os("WRITE_MANUAL").is_some() {
        return fs::write(path, wanted).expect("the page is writable");
    }
    let differs = page.lines().zip(wanted.lines()).find(|(one, other)| one != other);
    assert!(page == wanted, "{name} is out of date: run with WRITE_MANUAL=1. {differs:?}");
}

fn section(title: &str, header: &str, rows: impl Iterator<Item = String>) -> String {
    let rule = "---|".repeat(header.matches('|').count() - 1);
    format!("## {title}\n\n{header}\n|{rule}\n{}\n", rows.collect::<Vec<_>>().join("\n"))
}

fn escaped(text: &str) -> String {
    ["\\", "|", "<", "*"]
        .iter()
        .fold(text.to_owned(), |text, it| text.replace(it, &format!("\\{it}")))
}
