//! The outbox with a real Postfix, which needs root.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::cluster::faults::by_role;
use crate::harness::{Directory, Node, Process, free_port};

const USERS: usize = 2_000;
const PATIENCE: Duration = Duration::from_secs(900);

const MAIN_CF: &str = "compatibility_level = 3.6
myhostname = mail.example.org
mydestination =
alias_maps =
inet_protocols = ipv4
mynetworks = 192.0.2.0/24
relay_domains = example.org
relay_transport = discard
default_transport = discard
smtpd_peername_lookup = no
smtpd_relay_restrictions = reject_unauth_destination
smtpd_client_message_rate_limit = 100
anvil_rate_time_unit = 2s
smtpd_end_of_data_restrictions = check_recipient_access regexp:{{/^slow/ sleep 25}}
";
const SERVICES: [&str; 11] = [
    "cleanup unix n - n - 0 cleanup",
    "qmgr unix n - n 300 1 qmgr",
    "rewrite unix - - n - - trivial-rewrite",
    "bounce unix - - n - 0 bounce",
    "defer unix - - n - 0 bounce",
    "trace unix - - n - 0 bounce",
    "discard unix - - n - - discard",
    "anvil unix - - n - 1 anvil",
    "proxymap unix - - n - - proxymap",
    "flush unix n - n 1000? 0 flush",
    "postlog unix-dgram n - n - 1 postlogd",
];

/// It limits the rate, relays only for one domain, and confirms some mails after 25 seconds.
struct Postfix {
    address: SocketAddr,
    _process: Process,
    directory: Directory,
}

impl Postfix {
    fn start() -> Self {
        let directory = Directory::new();
        let address = free_port();
        let root = directory.path("").display().to_string();
        fs::set_permissions(&root, fs::Permissions::from_mode(0o755)).expect("its user may enter");
        fs::create_dir(format!("{root}/queue")).expect("a queue");
        let places = format!(
            "queue_directory = {root}/queue\ndata_directory = {root}/data\n\
             maillog_file = {root}/log\nmaillog_file_prefixes = {root}\n"
        );
        directory.write_file("main.cf", &(MAIN_CF.to_owned() + &places));
        directory.write_file(
            "master.cf",
            &format!("{address} inet n - n - - smtpd\n{}\n", SERVICES.join("\n")),
        );
        let process = Process::spawn(
            "postfix",
            Command::new("/usr/sbin/postfix").args(["-c", &root, "start-fg"]),
        );
        process.wait_for_listener(address);
        Self { address, _process: process, directory }
    }

    fn log(&self) -> String {
        fs::read_to_string(self.directory.path("log")).expect("a log")
    }

    /// How many mails each address has got.
    fn copies(&self) -> BTreeMap<String, usize> {
        let mut copies = BTreeMap::new();
        for line in self.log().lines().filter(|line| line.contains("status=sent")) {
            let (_, rest) = line.split_once("to=<").expect("a recipient");
            *copies.entry(rest.split('>').next().unwrap_or_default().to_owned()).or_default() += 1;
        }
        copies
    }
}

impl Drop for Postfix {
    fn drop(&mut self) {
        drop(
            Command::new("/usr/sbin/postfix")
                .arg("-c")
                .arg(self.directory.path(""))
                .arg("abort")
                .output(),
        );
    }
}

fn address_of(number: usize) -> String {
    match number {
        _ if number % 20 == 7 => format!("user{number}@elsewhere.example"),
        _ if number % 400 == 3 => format!("slow{number}@example.org"),
        _ => format!("user{number}@example.org"),
    }
}

fn date_in_a_month() -> String {
    let output = Command::new("date").args(["--date", "30 days", "+%F"]).output().expect("a date");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

#[expect(
    clippy::disallowed_methods,
    reason = "neither the outbox nor the log of Postfix has an event"
)]
fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < PATIENCE, "{what}");
        std::thread::sleep(Duration::from_millis(500));
    }
}

#[test]
#[ignore = "slow"]
fn postfix_serves_or_refuses_each_user_across_a_killed_leader() {
    let postfix = Postfix::start();
    let (leader, [survivor, _third]) = by_role(Node::three());
    let rows: Vec<_> =
        (0..USERS).map(|number| format!("user{number},{}\n", address_of(number))).collect();
    let file =
        survivor.directory().write_file("users.csv", &format!("username,mail\n{}", rows.concat()));
    survivor.cli(&["user", "import", &file.display().to_string()]).done();
    survivor.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    let server = [
        "--address",
        &postfix.address.to_string(),
        "--security",
        "none",
        "--sender",
        "mfa@example.org",
    ];
    survivor.cli(&[&["provider", "add", "smtp", "mail"][..], &server].concat()).done();
    // Users whose password the portal cannot check get no email. Nobody signs in here.
    let directory = ["--server", "ldaps://127.0.0.1:1", "--template", "{user}@example.org"];
    survivor.cli(&[&["directory", "add", "ldap", "corp"][..], &directory].concat()).done();
    survivor.cli(&["application", "edit", "portal", "--first-factor", "corp"]).done();
    let goal = ["--goal", "enrol", "--deadline", &date_in_a_month()];
    survivor.cli(&[&["campaign", "add", "All", "--all-users"][..], &goal].concat()).done();

    wait_until("a third is sent", || postfix.copies().len() > USERS / 3);
    drop(leader.kill());
    let before = postfix.copies().len();
    survivor.wait_for_status("a new leader", |status| {
        status["ready"] == true && status["down"][0].is_u64()
    });
    let outbox = || survivor.cli(&["outbox", "--all", "--format", "json"]).json();
    wait_until("all is sent", || {
        let outbox = outbox();
        outbox["waiting"] == 0 && outbox["deferred"] == 0
    });

    let failed = outbox()["messages"].as_array().cloned().expect("a list");
    wait_until("Postfix has logged all", || postfix.copies().len() + failed.len() >= USERS);
    let copies = postfix.copies();
    let is_refused =
        |it: &Value| it["reason"].as_str().is_some_and(|it| it.contains("Relay access denied"));
    for address in (0..USERS).map(address_of) {
        let is_listed = failed.iter().any(|it| it["to"] == address && is_refused(it));
        let count = copies.get(&address).copied().unwrap_or(0);
        assert_eq!(is_listed, address.ends_with("elsewhere.example"), "{address}");
        assert!(
            if is_listed { count == 0 } else { (1..=2).contains(&count) },
            "{address}: {count}"
        );
    }
    let repeated = copies.values().filter(|count| **count == 2).count();
    let throttled = postfix.log().matches("rate limit exceeded").count();
    println!(
        "{} served ({before} before the kill, {repeated} twice), {} listed with {}; throttled {throttled} times",
        copies.len(),
        failed.len(),
        failed[0]["reason"]
    );
    // Only the mails that were under way at the kill may come twice.
    assert!(before < copies.len() && repeated <= 3 && throttled > 0);
}
