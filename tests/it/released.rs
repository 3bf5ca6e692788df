//! Data of earlier releases, and programs that were made for them, still work: see
//! `released/README.md`.

mod app;
mod saved_logs;
mod sites;

use std::collections::HashMap;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use watchword_base::clock;
use watchword_radius::packet::Code;

use crate::cluster::time::set_clock;
use crate::delivery::app::address;
use crate::harness::{
    Certificates, Directory, Nas, Node, SECRET, in_namespaces, oathtool, run, watchword,
};
use crate::sdk::Program;

/// The lists that a node is asked for. `holds.json` has the answers of the release, in this order.
/// Earlier releases lack the later ones.
const LISTINGS: [&[&str]; 20] = [
    &["user", "list"],
    &["application", "list"],
    &["directory", "list"],
    &["provider", "list"],
    &["settings", "show"],
    &["sign-ins"],
    &["user", "history"],
    &["role", "list"],
    &["admin", "list"],
    &["key", "list"],
    &["audit", "--limit", "1000"],
    &["sync", "list"],
    &["signing-key", "list"],
    &["group", "list"],
    &["policy", "list"],
    &["user", "exemptions"],
    &["campaign", "list"],
    &["user", "deleted"],
    &["user", "show", "cleo"],
    &["user", "connections", "ann"],
];
/// The lists in which later entries may stand between those of a release, and the field that
/// identifies an entry.
const GROWING: [(&str, &str); 2] = [(".settings", "key"), ("audit --limit 1000", "number")];
/// The permissions that later releases have added. The built-in roles may have them, too.
const ADDED_PERMISSIONS: [&str; 1] = ["users.provision"];
/// Values that a backup does not know, or that a restore removes so that nothing is accepted twice:
/// see `docs/operations/backup.md`.
const CHANGED_BY_RESTORE: [&str; 9] = [
    "bypass_until",
    "bypass_detail",
    "codes_left",
    "next_counter",
    "used",
    "restored_from",
    "node_name",
    // An old server is no longer asked.
    "is_asked",
    "until",
];
/// What finishing the upgrade changes: unsafe defaults, and the advice about them. Each source syncs again.
const MOVED_BY_UPGRADE: [&str; 5] = [
    "require_tls",
    "last_run",
    // In the data of 1.1.0, a block has the former default end, and the portal is open beside a legacy server.
    "user list[4].restrictions[0].until",
    "user list[4].state_detail",
    "application list[5].findings",
];
/// The fields of an application that depend on whether its old server is still asked.
const FROM_OLD_SERVER: [&str; 2] = ["exceptions", "findings"];
/// Settings whose default moves to a safe value when the upgrade is finished.
const MOVED_DEFAULTS: [&str; 3] =
    ["block.days", "console.idle_minutes", "invitation.needs_password"];
/// Messages to users whose built-in words have been improved since a release.
const REWORDED: [&str; 13] = [
    "prompt.passcode_pin",
    "prompt.text_pin",
    "prompt.pin_differs",
    "prompt.pin_weak",
    "text.message",
    "text.reply_message",
    "app.invitation_message",
    "notify.fraud_message",
    "notify.change_message",
    "notify.added",
    "notify.removed",
    "notify.pin",
    "notify.bypass",
];
/// Fields with advice for people, which any release may reword.
const HELP_TEXTS: [&str; 3] = ["doc", "advice", "next_step"];
/// The password of the file of tokens that a node writes in the test.
const TOKENS_PASSWORD: &str = "made up for the tokens";

/// An earlier release, by the data that it has left.
struct Release {
    folder: PathBuf,
}

/// Returns all earlier releases that have left data.
fn releases() -> Vec<Release> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/released");
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry"));
    let folders = entries.map(|entry| entry.path()).filter(|path| path.is_dir());
    let releases: Vec<_> = folders.map(|folder| Release { folder }).collect();
    assert!(!releases.is_empty(), "there is a release");
    releases
}

/// Returns those that have left this file.
fn releases_with(file: &str) -> Vec<Release> {
    let mut releases = releases();
    releases.retain(|release| release.folder.join(file).exists());
    assert!(!releases.is_empty(), "a release has {file}");
    releases
}

impl Release {
    fn path(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }

    fn text(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("a text")
    }

    /// Returns the directory of its node: the file, the key and the data.
    fn directory(&self) -> Directory {
        let directory = Directory::new();
        let watched = "[metrics]\nlisten = \"127.0.0.1:0\"\n[log]\nformat = \"json\"\n";
        let file = format!("{}\n{watched}", self.text("watchword.toml"));
        directory.write_file("watchword.toml", &file);
        directory.write_file("data.key", &self.text("data.key"));
        let mut tar = Command::new("tar");
        tar.args(["--extract", "--no-same-owner", "--file", &self.path("data.tar.gz")]);
        run(tar.arg("--directory").arg(directory.path("")), "").done();
        directory
    }

    /// Returns the offset of a clock that shows the minute after the backup was made. At that time
    /// nothing has expired yet, and the node trusts the clock.
    fn clock(&self) -> String {
        let backup = fs::read(self.path("backup")).expect("a backup");
        let header = backup.split(|byte| *byte == b'\n').nth(1).expect("a header");
        let header: Value = serde_json::from_slice(header).expect("JSON");
        let made = humantime::parse_rfc3339(header["created"].as_str().expect("a time"));
        clock_after(made.expect("a time"))
    }

    /// Returns the answers in `holds.json`, each with its command.
    fn listings(&self) -> Vec<(&'static [&'static str], Value)> {
        let held = self.text("holds.json");
        let held = serde_json::Deserializer::from_str(&held).into_iter::<Value>();
        let held: Vec<Value> = held.collect::<Result<_, _>>().expect("JSON");
        assert!(
            [7, 11, 13, 16, LISTINGS.len()].contains(&held.len()),
            "an answer for each listing"
        );
        LISTINGS.into_iter().zip(held).collect()
    }

    /// Whether the folder of the audit and sign-in logs is beside its backup.
    fn has_saved_logs(&self) -> bool {
        let mut entries = fs::read_dir(&self.folder).expect("a folder");
        entries.any(|entry| {
            entry.expect("an entry").file_name().to_string_lossy().starts_with("watchword-logs-")
        })
    }

    /// Returns the arguments that open its backup. Copies the passphrase to `directory`, where it gets
    /// the mode that the program requires.
    fn backup_arguments(&self, directory: &Directory) -> [String; 3] {
        let passphrase = directory.write_file("backup.passphrase", &self.text("backup.passphrase"));
        [self.path("backup"), "--passphrase-file".to_owned(), passphrase.display().to_string()]
    }

    /// Checks that `node` has everything that the release had. Lists and values whose names or paths are in `changed`
    /// may differ.
    #[track_caller]
    fn assert_held_by(&self, node: &Node, changed: &[&str]) {
        let mut differences = Vec::new();
        let listings = self.listings().into_iter();
        for (words, held) in listings.filter(|(words, _)| !changed.contains(&words[0])) {
            let today = node.cli(&[words, &["--format", "json"]].concat()).json();
            compare(&words.join(" "), (&held, &today), changed, &mut differences);
        }
        let (release, differences) = (self.folder.display(), differences.join("\n"));
        assert!(differences.is_empty(), "it does not hold what {release} says:\n{differences}");
    }
}

/// Returns the offset of a clock that shows the minute after `time`.
fn clock_after(time: SystemTime) -> String {
    let time = time.duration_since(UNIX_EPOCH).expect("after 1970");
    format!("{:+}s", time.as_secs() as i64 + 60 - clock::now().seconds() as i64)
}

/// Notes each difference by its path. There may be more fields today, more settings and more
/// changes, but no other differences.
fn compare(
    path: &str,
    (held, today): (&Value, &Value),
    changed: &[&str],
    differences: &mut Vec<String>,
) {
    let mut descend = |path: String, held: &Value, today: Option<&Value>| match today {
        Some(today) => compare(&path, (held, today), changed, differences),
        None => differences.push(format!("{path} is gone")),
    };
    match (held, today) {
        (Value::Object(held), Value::Object(today)) => {
            let is_reworded = held.get("is_default") == Some(&Value::Bool(true))
                && held.get("key").is_some_and(|key| REWORDED.iter().any(|one| key == one));
            let had_unsafe_default = held.get("is_default") == Some(&Value::Bool(true))
                && held.get("key").is_some_and(|key| MOVED_DEFAULTS.iter().any(|one| key == one));
            let has_stopped_old_server = changed.contains(&"is_asked")
                && today.get("old_server").is_some_and(|server| server["is_asked"] == false);
            for (name, held) in held {
                if has_stopped_old_server && FROM_OLD_SERVER.contains(&name.as_str()) {
                    continue;
                }
                let field = format!("{path}.{name}");
                if changed.contains(&field.as_str()) {
                    continue;
                }
                let today = today.get(name);
                let name = name.as_str();
                let may_differ = changed.contains(&name)
                    || HELP_TEXTS.contains(&name)
                    || name == "range" && today.is_some_and(|today| keeps_bounds(held, today))
                    || is_reworded && name == "value"
                    || had_unsafe_default && name == "value";
                let held = if may_differ { today.unwrap_or(held) } else { held };
                descend(field, held, today);
            }
        }
        (Value::Array(held), Value::Array(today)) => {
            let growing = GROWING.iter().find(|(list, _)| path.ends_with(list));
            for (place, held) in held.iter().enumerate() {
                match growing {
                    Some((_, id)) => {
                        let same = today.iter().find(|one| one[id] == held[id]);
                        descend(format!("{path}[{}]", held[id]), held, same);
                    }
                    None => descend(format!("{path}[{place}]"), held, today.get(place)),
                }
            }
            let is_added = |one: &Value| {
                path.contains("role list") && ADDED_PERMISSIONS.iter().any(|added| one == added)
            };
            if growing.is_none() && !today.iter().skip(held.len()).all(is_added) {
                differences.push(format!("{path} has {} entries, not {}", today.len(), held.len()));
            }
        }
        _ if held == today => {}
        _ => differences.push(format!("{path} is {today}, not {held}")),
    }
}

/// Waits for the syncs that the end of an upgrade starts. No directory can be reached here.
fn sync_scim_sources(node: &Node) {
    let sources = node.cli(&["sync", "list", "--format", "json"]).json();
    for source in sources.as_array().expect("a list").iter().filter(|it| it["kind"] == "scim") {
        node.cli(&["sync", "run", source["name"].as_str().expect("a name")]).done();
    }
}

/// Logs ben in with the key of his token, which the node exports. The last passcode stays used up,
/// and the last of the next `needed` ones works.
fn log_in_with_the_old_token(node: &Node, needed: u64) {
    let file = |name, text| node.directory().write_file(name, text).display().to_string();
    let (secret, password) = (file("vpn.secret", SECRET), file("tokens.password", TOKENS_PASSWORD));
    let edit = ["application", "edit", "vpn", "--secret-file", &secret, "--first-factor", "none"];
    node.cli(&[&edit[..], &["--remember", "0s"]].concat()).done();
    let tokens = node.directory().path("tokens.pskc").display().to_string();
    node.cli(&["method", "export", &tokens, "--password-file", &password]).done();
    let mut read = Command::new("pskc2csv");
    read.args(["-c", "serial,secret", "-e", "base32", "-p", TOKENS_PASSWORD, &tokens]);
    let keys = run(&mut read, "").done();
    let token = &node.user("ben")["devices"][0];
    // A token without a serial number has its id there.
    let id = token["id"].as_str().expect("an id");
    let key = keys.lines().find_map(|line| line.strip_prefix(id)?.strip_prefix(','));
    let key = key.expect("its key").trim();
    let passcode = |counter: u64| oathtool(&["--hotp", "-b", "-c", &counter.to_string(), key]);
    let next = token["next_counter"].as_u64().expect("a counter");
    let mut nas = Nas::new(node);
    let last = next + needed - 1;
    for counter in next - 1..last {
        assert_eq!(nas.login("ben", &passcode(counter)), Code::AccessReject);
    }
    assert_eq!(nas.login("ben", &passcode(last)), Code::AccessAccept, "{}", node.last_reason());
}

/// The program `shop` asks for a login of cleo with its key, and she approves in her app.
fn approve_a_login_at_the_shop(
    release: &Release,
    node: &Node,
    certificates: &Certificates,
    clock: &str,
) {
    let shop = Program::with_key(certificates, release.text("shop.key").trim());
    let login = json!({ "username": "cleo" });
    let (status, open) = shop.post(node, "/authentications", &login);
    assert_eq!((status, &open["asks"]), (201, &json!("app")), "{open}");
    let mut phone: Value = serde_json::from_str(&release.text("phone.json")).expect("JSON");
    phone["authorities"] = fs::read_to_string(certificates.authority()).expect("a file").into();
    let phone = node.directory().write_file("phone.json", &phone.to_string());
    let mut approve = watchword();
    approve.args(["phone", "approve", "--wait", "30s", "--server", &address(node)]);
    approve.args(["--number", &open["number"].to_string()]).arg("--file").arg(phone);
    run(set_clock(&mut approve, clock), "").done();
    let id = open["id"].as_str().expect("an id");
    let (_, done) = shop.get(node, &format!("/authentications/{id}?wait=20"));
    assert_eq!(done["status"], "accepted", "{done}");
}

// These tests run in namespaces: a node, and also `restore`, looks for other nodes at the recorded
// addresses. No other program may use these addresses.

#[test]
fn what_a_release_has_stored_is_there_and_stays_after_an_upgrade() {
    in_namespaces(|| {
        for release in releases() {
            let clock = release.clock();
            let node = release.directory().serve_by(|command| set_clock(command, &clock));
            release.assert_held_by(&node, &[]);
            node.cli(&["audit", "verify"]).done();
            let upgrade = node.cli(&["upgrade", "--finish", "--format", "json"]).json();
            assert_eq!(upgrade["feature_level"], upgrade["newest"]);
            sync_scim_sources(&node);
            release.assert_held_by(&node, &MOVED_BY_UPGRADE);
            // The data must also be the same after a restart with the new rules.
            let (directory, _) = node.stop();
            let node = directory.serve_by(|command| set_clock(command, &clock));
            release.assert_held_by(&node, &MOVED_BY_UPGRADE);
            node.cli(&["audit", "verify"]).done();
            log_in_with_the_old_token(&node, 1);
        }
    });
}

#[test]
fn what_a_release_has_backed_up_is_restored() {
    in_namespaces(|| {
        for release in releases() {
            let (clock, directory) = (release.clock(), Directory::for_peers());
            let mut restore = directory.command(&["restore"]);
            restore.args(release.backup_arguments(&directory));
            run(set_clock(&mut restore, &clock), "").done();
            let node = directory.serve_by(|command| set_clock(command, &clock));
            sync_scim_sources(&node);
            // A restore also finishes the upgrade.
            let mut changed = [&CHANGED_BY_RESTORE[..], &MOVED_BY_UPGRADE].concat();
            if release.has_saved_logs() {
                node.cli(&["audit", "verify"]).done();
            } else {
                changed.push("audit");
            }
            release.assert_held_by(&node, &changed);
            // The gap is long.
            log_in_with_the_old_token(&node, 2);
        }
    });
}

#[test]
fn exported_configuration_of_a_release_plans_no_change() {
    in_namespaces(|| {
        for release in releases_with("config.toml") {
            let clock = release.clock();
            let node = release.directory().serve_by(|command| set_clock(command, &clock));
            let plan = ["config", "plan", "--delete", &release.path("config.toml")];
            assert_eq!(node.cli(&plan).done(), "no changes");
            node.cli(&["upgrade", "--finish"]).done();
            assert_eq!(node.cli(&plan).done(), "no changes");
        }
    });
}

#[test]
fn the_api_key_and_the_app_of_a_release_still_work() {
    in_namespaces(|| {
        for release in releases_with("shop.key") {
            let (clock, certificates) = (release.clock(), Certificates::new());
            let directory = release.directory().with_https(&certificates);
            let node = directory.serve_by(|command| set_clock(command, &clock));
            node.cli(&["user", "bypass", "cleo", "--withdraw"]).done();
            // With a temporary access pass, she would be asked for that first.
            if !node.user("cleo")["access_pass"].is_null() {
                node.cli(&["user", "pass", "cleo", "--revoke"]).done();
            }
            // The folder has neither her password nor her PIN.
            node.cli(&["application", "edit", "shop", "--first-factor", "none"]).done();
            node.cli(&["user", "pin", "cleo", "--remove"]).done();
            approve_a_login_at_the_shop(&release, &node, &certificates, &clock);
            node.cli(&["upgrade", "--finish"]).done();
            let (directory, _) = node.stop();
            let node = directory.serve_by(|command| set_clock(command, &clock));
            approve_a_login_at_the_shop(&release, &node, &certificates, &clock);
        }
    });
}

#[test]
fn the_scim_token_of_a_release_still_works() {
    in_namespaces(|| {
        for release in releases_with("scim.key") {
            let (clock, certificates) = (release.clock(), Certificates::new());
            let directory = release.directory().with_https(&certificates);
            let node = directory.serve_by(|command| set_clock(command, &clock));
            let mut curl = Command::new("curl");
            curl.args(["--silent", "--fail", "--cacert", &certificates.authority()]);
            curl.args(["--oauth2-bearer", release.text("scim.key").trim()]);
            let users = run(curl.arg(format!("{}/scim/v2/Users", address(&node))), "").json();
            assert!(users["totalResults"].as_u64() > Some(0), "{users}");
        }
    });
}

#[test]
fn the_version_is_not_that_of_an_earlier_release() {
    let today = run(watchword().arg("--version"), "").done();
    for release in releases() {
        assert_ne!(today, release.text("version").trim(), "raise it in Cargo.toml");
    }
}

#[test]
fn a_difference_is_named_by_its_path() {
    let held = json!({"users": [{"name": "jo", "groups": ["staff"], "pin": true, "until": 1}],
        "settings": [{"key": "b", "value": 1, "doc": "old", "range": "0 to 9"}, {"key": "c", "value": 1}]});
    let today = json!({"users": [{"name": "jo", "groups": ["staff", "vpn"], "until": 2, "new": 3}],
        "settings": [{"key": "a", "value": 0}, {"key": "b", "value": 2, "doc": "new", "range": "1 to 10"}]});
    let mut differences = Vec::new();
    compare("all", (&held, &today), &["until"], &mut differences);
    differences.sort();
    let expected = [
        "all.settings[\"b\"].range is \"1 to 10\", not \"0 to 9\"",
        "all.settings[\"b\"].value is 2, not 1",
        "all.settings[\"c\"] is gone",
        "all.users[0].groups has 2 entries, not 1",
        "all.users[0].pin is gone",
    ];
    assert_eq!(differences, expected);
}

/// Whether a setting still takes each number that it took. Any other range is a description.
fn keeps_bounds(held: &Value, today: &Value) -> bool {
    let bounds = |range: &Value| {
        let (min, max) = range.as_str()?.split_once(" to ")?;
        Some(min.parse::<i64>().ok()?..=max.parse().ok()?)
    };
    let Some(held) = bounds(held) else { return true };
    bounds(today).is_some_and(|today| today.contains(held.start()) && today.contains(held.end()))
}

/// Returns the lines that explain an argument in the help of the command at `path`. There are none
/// if the command does not exist.
fn arguments_of(path: &[&str]) -> Vec<String> {
    let help = run(watchword().args(path).arg("--help"), "");
    let explained = help.stdout.split("\nExample").next().unwrap_or_default();
    let lines = explained.lines().map(|line| match line.trim_start().split_once(", ") {
        // This line has a short form and a long form of the same flag.
        Some((short, long)) if short.len() == 2 => long,
        _ => line.trim_start(),
    });
    lines.filter(|line| line.starts_with(['-', '<', '['])).map(str::to_owned).collect()
}

#[test]
fn no_command_flag_or_value_of_a_release_is_gone() {
    for release in releases_with("cli.txt") {
        let text = release.text("cli.txt");
        let (mut commands, mut gone) = (HashMap::new(), Vec::new());
        for line in text.lines() {
            let words: Vec<&str> = line.split(' ').skip(1).collect();
            let at = words.iter().position(|word| word.starts_with(['-', '<', '[']));
            let (path, argument) = words.split_at(at.expect("an argument"));
            let argument = argument.join(" ");
            let goes_on = |rest: &str| rest.starts_with(|c: char| c.is_alphanumeric() || c == '-');
            let is_it =
                |known: &String| known.strip_prefix(&argument).is_some_and(|rest| !goes_on(rest));
            let known = commands.entry(path.to_vec()).or_insert_with(|| arguments_of(path));
            // An argument that has become optional can still be given.
            let optional =
                argument.strip_prefix('<').map(|name| format!("[{}", name.replace('>', "]")));
            let is_optional =
                |known: &String| optional.as_ref().is_some_and(|it| known.starts_with(it));
            // A path is a file or a folder.
            let is_widened = |known: &String| argument == "<FILE>" && known.starts_with("<PATH>");
            if !known.iter().any(|known| is_it(known) || is_optional(known) || is_widened(known)) {
                gone.push(line);
            }
        }
        assert!(gone.is_empty(), "{}:\n{}", release.folder.display(), gone.join("\n"));
    }
}
