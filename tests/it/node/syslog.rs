//! Logins and changes reach rsyslog over TLS, whatever fails on the way.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::process::Command;

use serde_json::Value;

use crate::harness::{Certificates, Nas, Node, Process, Question, SECRET, free_port};

/// Starts rsyslog, which prints the parts of each message as it has understood them.
fn rsyslog(certificates: &Certificates, address: SocketAddr) -> Process {
    rsyslog_with(
        certificates,
        address,
        r#"StreamDriver.Name="ossl" StreamDriver.Mode="1" StreamDriver.AuthMode="anon""#,
    )
}

fn rsyslog_with(certificates: &Certificates, address: SocketAddr, driver: &str) -> Process {
    let [certificate, key, config, id] =
        ["server.pem", "server.key", "rsyslog.conf", "rsyslog.pid"]
            .map(|name| certificates.path(name));
    let text = format!(
        r#"global(DefaultNetstreamDriverCertFile={certificate:?} DefaultNetstreamDriverKeyFile={key:?} DefaultNetstreamDriverCAFile={:?})
module(load="imtcp" {driver})
template(name="parts" type="string" string="%syslogfacility-text% %app-name% %msgid% %msg%\n")
ruleset(name="ours") {{ action(type="omfile" file="/proc/self/fd/1" template="parts") }}
input(type="imtcp" address="127.0.0.1" port="{}" ruleset="ours")
"#,
        certificates.authority(),
        address.port()
    );
    std::fs::write(&config, text).expect("written");
    let process = Process::spawn(
        "rsyslog",
        Command::new("/usr/sbin/rsyslogd").arg("-n").arg("-f").arg(config).arg("-i").arg(id),
    );
    process.wait_for_listener(address);
    process
}

/// The names in the logins that have arrived.
fn names(lines: &[String]) -> BTreeSet<String> {
    let logins = lines.iter().filter_map(|line| line.strip_prefix("authpriv watchword login "));
    let name = |json| {
        serde_json::from_str::<Value>(json).expect("JSON")["login"]["username"]
            .as_str()
            .map(str::to_owned)
    };
    logins.filter_map(name).collect()
}

#[test]
fn no_record_is_missing_though_the_server_was_down_and_the_leader_has_died() {
    let ([leader, second, _third], certificates, address) =
        (Node::three(), Certificates::new(), free_port());
    leader.add_client("vpn", "127.0.0.1", &[]);
    leader.cli(&["settings", "set", "syslog.fingerprint", &certificates.fingerprint]).done();
    leader.cli(&["settings", "set", "syslog.server", &address.to_string()]).done();
    let mut nas = Nas::at("127.0.0.1", second.radius, SECRET);
    let mut log_in = |numbers: std::ops::Range<u32>| {
        let names: BTreeSet<_> = numbers.map(|number| format!("user{number}")).collect();
        names.iter().for_each(|name| drop(nas.ask(&Question::login(name, "wrong"))));
        names
    };
    let mut server = rsyslog(&certificates, address);
    let first = log_in(0..20);
    server.wait_for_lines("the first logins", |lines| names(lines) == first);
    // Each batch ends before the next begins. So when this has arrived, the log knows of the first.
    second.cli(&["settings", "set", "lockout.minutes", "19"]).done();
    server.wait_for_output("a change", |line| line.contains("lockout.minutes").then_some(()));
    server.signal("TERM");
    server.wait();
    let mut later = log_in(20..40);
    leader.wait_for_status("an alert", |status| status["alerts"][0]["kind"] == "syslog");
    leader.kill();
    second.wait_for_status("another leader", |status| {
        status["ready"] == true && status["leader"] != 1
    });
    later.extend(log_in(40..60));
    second.cli(&["settings", "set", "lockout.minutes", "20"]).done();
    let server = rsyslog(&certificates, address);
    let is_change = |line: &String| {
        line.starts_with("authpriv watchword change ") && line.contains(r#""after":"20""#)
    };
    server.wait_for_lines("the change", |lines| lines.iter().any(is_change));
    // The next leader goes on where the first has stopped.
    server.wait_for_lines("all later logins, and no earlier one", |lines| names(lines) == later);
}

#[test]
#[ignore = "slow"]
fn rsyslog_gets_records_with_an_old_certificate_and_without_tls_but_no_secret() {
    let (node, certificates, address) =
        (Node::start(), Certificates::of_old_appliance(), free_port());
    let set = |key: &str, value: &str| node.cli(&["settings", "set", key, value]).done();
    let arrives = |server: &Process, text: &str| {
        server.wait_for_output(text, |line| {
            let json = line.strip_prefix("authpriv watchword change ")?;
            (serde_json::from_str::<Value>(json).is_ok() && json.contains(text)).then_some(())
        });
    };
    let server = rsyslog(&certificates, address);
    set("syslog.server", &address.to_string());
    node.wait_for_status("an alert with the fingerprint", |status| {
        let text = status["alerts"][0]["text"].as_str().unwrap_or_default();
        text.contains(&certificates.fingerprint) && text.contains("syslog.fingerprint")
    });
    set("alert.webhook", "http://jo:hush@127.0.0.1:1/hush");
    set("syslog.fingerprint", &certificates.fingerprint);
    arrives(&server, "http://127.0.0.1:1/(secret)");
    assert!(!server.output().contains("hush"), "{}", server.output());
    drop(server);

    let (files, address) = (Certificates::new(), free_port());
    let server = rsyslog_with(&files, address, "");
    set("syslog.transport", "tcp");
    set("syslog.server", &address.to_string());
    arrives(&server, "syslog.server");
    set("syslog.framing", "lines");
    arrives(&server, "syslog.framing");
}
