//! `support-bundle`: one readable file that describes a node, for a support request.
//!
//! It takes only fields that are listed here, so a new field of the API cannot leak into it. Logs and the
//! texts of alerts name users, and are left out.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use serde_json::{Map, Value, json};
use watchword_api::{
    CountLogins, ListAlerts, ListApplications, ListDirectories, ListMembers, ListProviders,
    ListSettings, ListSources, MemberQuery, Operation, Setting, SettingKind, SettingView,
    ShowStatus, UsageQuery,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::{print_line, print_note};
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_keys::create_private;
use watchword_node::config::Config;

const METRICS_TIMEOUT: Duration = Duration::from_secs(10);

const STATUS: &str = "version node is_witness role leader term voters failure_tolerance down ready \
    not_ready_code clock_error_ms states_equal_at states_differ_at last_log applied snapshot time users \
    devices clients attempts feature_level newest_feature_level rekey_unfinished disk_free_bytes \
    disk_latency_ms";
const MEMBER: &str = "node name site address is_witness is_outbound_only vote role priority term lag \
    version clock_offset_ms last_contact_ms round_trip_ms state";
const APPLICATION: &str = "kind catalogue_entry second_factor exempt require_user_match passcode_input \
    number_matching require_message_authenticator seen_signing shared_address remember_seconds \
    timeout_ms rate eap exceptions";
const SOURCE: &str = "kind state paused people leavers waiting passed_over failing_since";

#[derive(Args)]
#[command(after_help = "Example:\n  watchword support-bundle support.json\n\n\
                        The file contains no secrets, usernames or logs. It does contain the \
                        names and addresses of the nodes.")]
pub(crate) struct SupportArgs {
    /// JSON file to create; must not already exist
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &SupportArgs) -> Done {
    // A bundle is needed most when the node or its cluster is down.
    let node = Connection::open(&NodeArgs { last_state: true, ..args.node.clone() });
    let config = Config::read(&args.node.config).map_err(|error| chain(&error));
    let mut parts = match &node {
        Ok(node) => cluster_parts(node),
        Err(Failure(reason)) => vec![("status", Err(reason.clone()))],
    };
    parts.push(("configuration_file", config.as_ref().map(describe_config).map_err(Clone::clone)));
    parts
        .push(("metrics", config.and_then(|config| metrics(&config).map_err(|it| it.to_string()))));
    let mut bundle = Map::new();
    bundle.insert("created".to_owned(), rfc3339(clock::now()).into());
    bundle.insert("host".to_owned(), describe_host());
    for (name, part) in parts {
        let part = part.unwrap_or_else(|error| {
            print_note(&format!("watchword: warning: the bundle lacks {name}: {error}"));
            // The reason may quote the configuration file.
            "not available".into()
        });
        bundle.insert(name.to_owned(), part);
    }
    create_private(&args.file, &serde_json::to_vec_pretty(&bundle)?)?;
    print_line(&format!(
        "support bundle written to {}; review it before you send it",
        args.file.display()
    ))
}

fn cluster_parts(node: &Connection) -> Vec<(&'static str, Result<Value, String>)> {
    let settings = node.call(ListSettings {}).map_err(|Failure(reason)| reason);
    let usage = UsageQuery { periods: Some(7), daily: true };
    vec![
        ("status", fields(node, ShowStatus {}, STATUS)),
        ("members", fields(node, ListMembers { query: MemberQuery { known: false } }, MEMBER)),
        ("alerts", fields(node, ListAlerts {}, "kind code")),
        ("applications", fields(node, ListApplications {}, APPLICATION)),
        ("directories", fields(node, ListDirectories {}, "kind timeout_ms")),
        ("sources", fields(node, ListSources {}, SOURCE)),
        ("providers", fields(node, ListProviders {}, "carries protocol timeout_ms tls")),
        ("sign_ins_of_seven_days", fields(node, CountLogins { query: usage }, "reason_codes")),
        (
            "settings",
            settings.map(|view| view.settings.iter().filter_map(changed_setting).collect()),
        ),
    ]
}

/// The `wanted` fields of an answer, or of each of its items.
fn fields<O: Operation<Answer: serde::Serialize>>(
    node: &Connection,
    operation: O,
    wanted: &str,
) -> Result<Value, String> {
    let answer = node.call(operation).map_err(|Failure(reason)| reason)?;
    let pick = |record: &Value| -> Value {
        let found =
            wanted.split_whitespace().filter_map(|name| Some((name, record.get(name)?.clone())));
        found.collect()
    };
    Ok(match serde_json::to_value(answer).map_err(|error| error.to_string())? {
        Value::Array(items) => items.iter().map(pick).collect(),
        record => pick(&record),
    })
}

/// Free text may hold addresses and keys, and so may the group in a key.
fn changed_setting(view: &SettingView) -> Option<Value> {
    let setting = Setting::find(&view.key).ok().filter(|_| !view.is_default)?;
    let is_plain = matches!(
        setting.kind,
        SettingKind::Integer { .. } | SettingKind::Order { .. } | SettingKind::Words { .. }
    );
    let variant = if view.key == setting.key { "" } else { " (for a group or language)" };
    Some(
        format!("{}{variant} = {}", setting.key, if is_plain { &view.value } else { "(set)" })
            .into(),
    )
}

fn describe_host() -> Value {
    let line = |path: &str| {
        let text = std::fs::read_to_string(path).ok()?;
        text.lines().next().map(str::to_owned)
    };
    json!({
        "watchword": env!("CARGO_PKG_VERSION"),
        "architecture": std::env::consts::ARCH,
        "system": line("/etc/os-release"),
        "kernel": line("/proc/sys/kernel/osrelease"),
        "memory": line("/proc/meminfo"),
        "load": line("/proc/loadavg"),
        "processors": std::thread::available_parallelism().ok(),
        "clock_synchronised": clock::is_synchronised(),
    })
}

/// The arguments of hooks and the proxy's URL may hold secrets.
fn describe_config(config: &Config) -> Value {
    json!({
        "peers": format!("{:?}", config.peers),
        "radius": format!("{:?}", config.radius),
        "raft": format!("{:?}", config.raft),
        "radsec": config.radsec.as_ref().map(|it| &it.listen),
        "ldap": config.ldap.as_ref().map(|it| &it.listen),
        "https": config.https.as_ref().map(|it| it.listen),
        "bootstrap": config.bootstrap.is_some(),
        "outbound_proxy": config.outbound_proxy.is_some(),
        "backup_hook": config.hooks.backup.is_some(),
        "journal_hook": config.hooks.journal.is_some(),
        "acme_dns_hook": config.hooks.acme_dns.is_some(),
    })
}

/// The samples of `/metrics`, one line each.
fn metrics(config: &Config) -> std::io::Result<Value> {
    let mut address = config.metrics.listen;
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let mut stream = TcpStream::connect_timeout(&address, METRICS_TIMEOUT)?;
    stream.set_read_timeout(Some(METRICS_TIMEOUT))?;
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let is_sample = |line: &&str| line.starts_with("watchword_") || line.starts_with("process_");
    Ok(answer.lines().filter(is_sample).collect())
}
