//! Every audit record reads as English: those of a request for each operation, and those of the logs
//! that the releases have left.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use watchword_api::{self as api, AuditQuery, AuditView, FieldView, PAGE_MAX};
use watchword_core::command::Entry;
use watchword_core::history::record::Record;
use watchword_core::state::State;
use watchword_front_pages::audit_text;

use crate::admin::repetition::script::{Script, lines};
use crate::harness::{Outcome as _, flow_of_three};

/// What no sentence has outside quotation marks.
const UNWANTED: [&str; 12] = [
    "unknown action",
    "unknown field",
    "_",
    "{",
    "(secret)",
    "octets",
    "  ",
    " .",
    ": .",
    " to.",
    " of.",
    "1970-",
];

#[test]
#[ignore = "slow"]
fn the_record_of_every_operation_is_in_words() {
    flow_of_three(async |at| {
        at.carrier().await;
        let mut script = Script::set_up(&at).await;
        for line in lines().iter().filter(|line| !line.operation.is_safe() || line.has_results()) {
            let call = script.call(&at, line).await;
            let reply = at.send(&call).await;
            assert_eq!(script.take(line, &reply), None);
        }
        let query = AuditQuery { limit: Some(PAGE_MAX), ..AuditQuery::default() };
        let records = at.perform(api::ListChanges { query }).await.done().items;
        assert!((200..PAGE_MAX).contains(&records.len()), "{} records", records.len());
        check(&records);
    });
}

#[test]
fn the_records_of_released_logs_are_in_words() {
    let mut records = Vec::new();
    for file in files(&core().join("tests/golden")).iter().filter(|it| it.ends_with("logs.txt")) {
        let logs = std::fs::read_to_string(file).expect("text");
        records.extend(logs.split("# ").skip(1).flat_map(replay));
    }
    assert!(records.len() > 500, "{} records", records.len());
    check(&records);
}

/// A command that no log has yet needs words, too.
#[test]
fn every_audited_command_has_words() {
    let mut actions = BTreeSet::new();
    for file in files(&core().join("src/command")) {
        let source = std::fs::read_to_string(&file).expect("text");
        for rest in source.split("fn action(&self) -> &'static str {").skip(1) {
            let (body, _) = rest.split_once("\n    }").expect("the end of the function");
            actions.extend(body.split('"').skip(1).step_by(2).map(str::to_owned));
        }
        for rest in source.split("const ACTION").skip(1) {
            actions.extend(rest.split('"').nth(1).map(str::to_owned));
        }
    }
    assert!(actions.len() > 100, "{actions:?}");
    let records: Vec<_> = actions.iter().map(|action| record(action, &[])).collect();
    check(&records);
}

#[test]
fn a_text_says_what_has_happened_whatever_people_have_typed() {
    for (action, field, before, after, wanted) in [
        ("user.note", "notes.1245", None, Some("ticket"), "Note: “ticket”."),
        ("user.remove_note", "notes.7", Some("ticket"), None, "Note: “ticket”."),
        ("user.edit", "profile.full_name", None, Some("yes"), "Set the full name to “yes”."),
        (
            "user.edit",
            "profile.mail",
            Some("a@b.c"),
            Some(""),
            "Removed the email address (was “a@b.c”).",
        ),
        ("user.return", "enabled", Some("no"), Some("yes"), ""),
        ("group.roles", "roles.until", None, Some("everybody"), "Assigned the until role."),
        (
            "provider.edit",
            "fields.limits.per_day",
            Some("5"),
            Some("9"),
            "Changed the daily sending limit from 5 to 9.",
        ),
        (
            "client.edit",
            "kind.value.launch_url",
            None,
            Some("https://a"),
            "Set the launch URL to “https://a”.",
        ),
        ("source.run", "failure", None, Some("timeout"), "Error: “timeout”."),
        ("user.leave", "source", None, Some("corp"), "Sync source: “corp”."),
        ("access.end", "until", None, Some("2027-01-01T00:00:00Z"), ""),
        (
            "key.add",
            "holder.permissions",
            None,
            Some("see users"),
            "Permissions: View users and tokens.",
        ),
        ("settings.set", "reverts", None, Some("12"), "Reverts audit log entry 12."),
    ] {
        let text = audit_text(&record(action, &[(field, before, after)]));
        assert_eq!(text[1..].join(" "), wanted, "{action} {field}");
    }
}

#[test]
fn a_record_without_words_is_noticed() {
    assert!(!flaws(&record("user.levitate", &[])).is_empty());
    assert!(!flaws(&record("client.edit", &[("kind.novel", None, Some("1"))])).is_empty());
}

fn check(records: &[AuditView]) {
    // With --nocapture, this lists all texts.
    let listed = |it: &AuditView| format!("{}: {}", it.action, audit_text(it).join(" "));
    records.iter().map(listed).collect::<BTreeSet<_>>().iter().for_each(|it| println!("{it}"));
    let edits: Vec<_> = records.iter().filter_map(as_edit).collect();
    let flaws: BTreeSet<_> = records.iter().chain(&edits).flat_map(flaws).collect();
    assert!(flaws.is_empty(), "{flaws:#?}");
}

/// The text of a new record leaves most fields out. Any of them may be edited later.
fn as_edit(record: &AuditView) -> Option<AuditView> {
    let thing = record.action.strip_suffix(".add")?;
    let is_edited = ["client", "directory", "provider", "source", "user"].contains(&thing);
    is_edited.then(|| AuditView { action: format!("{thing}.edit"), ..record.clone() })
}

fn flaws(record: &AuditView) -> Vec<String> {
    let mut flaws = Vec::new();
    for sentence in audit_text(record) {
        // What people have chosen may look like anything.
        let mut own = outside_quotes(&sentence);
        for name in chosen(record).into_iter().filter(|name| name.len() > 2) {
            own = own.replace(name, "X");
        }
        let is_id = |word: &str| word.len() == 32 && word.bytes().all(|it| it.is_ascii_hexdigit());
        // Vendors publish the IDs of their passkey models.
        let is_about_a_model = own.contains("AAGUID") || own.contains("passkey model");
        let has_id = own.split([' ', '.', ',']).any(is_id) && !is_about_a_model;
        let has_path =
            record.fields.iter().any(|it| it.field.contains('.') && own.contains(&it.field));
        let is_empty = sentence.contains("“”");
        let is_unwanted = UNWANTED.iter().any(|unwanted| own.contains(unwanted));
        if has_id || has_path || is_empty || is_unwanted || !own.ends_with('.') {
            flaws.push(format!("{}: {sentence}", record.action));
        }
    }
    flaws
}

/// What people have typed, and sentences have without quotation marks.
fn chosen(record: &AuditView) -> Vec<&str> {
    let mut texts = Vec::new();
    for FieldView { field, before, after } in &record.fields {
        texts.extend(field.strip_prefix("roles."));
        if record.action == "settings.set" {
            texts.extend(before.iter().chain(after).map(String::as_str));
        }
    }
    texts.extend([&*record.about, &*record.by]);
    texts
}

fn outside_quotes(sentence: &str) -> String {
    sentence.split(['“', '”']).step_by(2).collect::<Vec<_>>().join("X")
}

fn record(action: &str, fields: &[(&str, Option<&str>, Option<&str>)]) -> AuditView {
    let field = |&(field, before, after): &(&str, Option<&str>, Option<&str>)| FieldView {
        field: field.to_owned(),
        before: before.map(str::to_owned),
        after: after.map(str::to_owned),
    };
    let fields: Vec<_> = fields.iter().map(field).collect();
    let record = serde_json::json!({
        "number": 1, "time": "2027-01-01T00:00:00Z", "by": "ann", "actor": "administrator", "from": "",
        "action": action, "about": "subject", "fields": fields, "request": "",
    });
    serde_json::from_value(record).expect("a record")
}

/// The audit records of a golden log. Each line after its name begins with an entry.
fn replay(log: &str) -> Vec<AuditView> {
    let mut state = State::default();
    let mut views = Vec::new();
    for (index, line) in (1..).zip(log.lines().skip(1)) {
        let (entry, _) = line.split_once(' ').expect("columns");
        let entry = HEXLOWER.decode(entry.as_bytes()).expect("hex");
        state.apply(index, &Entry::decode(&entry).expect("an entry"));
        for record in state.take_records() {
            if let Record::Event(event) = Record::decode(&record.bytes).expect("a record") {
                views.push(watchword_admin::audit_view(&state, record.number, &event));
            }
        }
    }
    views
}

fn core() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../core")
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).expect("a folder").map(|it| it.expect("a file").path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}
