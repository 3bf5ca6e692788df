//! A restore is rehearsed on a spare host that could reach everything: the running nodes, and their
//! heartbeat URL, syslog server, mail server and directory. It must send no packet at all.
//!
//! Two controls show that a packet would be noticed: the cluster itself calls each of these
//! services, and the switch counts a packet that the spare host sends on purpose.

use std::net::TcpListener;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::load::{Load, Mix};
use super::{Setting, finding};
use crate::checker::Finding;
use crate::lab;
use crate::wait;

/// How long the cluster may take to call a service.
const CALL_TIMEOUT: Duration = Duration::from_secs(90);
/// How long the switch may take to count a packet.
const COUNT_TIMEOUT: Duration = Duration::from_secs(5);

/// A service on the control host. It answers nobody, so its clients keep trying.
struct Service {
    name: &'static str,
    listener: TcpListener,
}

pub(super) fn perform(setting: &Setting<'_>, findings: &mut Vec<Finding>) -> Result<()> {
    let Setting { stage, lab, .. } = setting;
    let db = stage.db;
    db.setup()?;
    db.choose_recovery_key()?;
    let load = Load::new(stage)?;
    let _directory = db.add_directory(&["jo"])?;
    let services = add_services(setting)?;
    db.wait_for_backups()?;
    load.during(stage, Mix::SignInsAndChanges, || {
        wait::pause(Duration::from_secs(3));
        Ok(())
    })?;

    // With a default route, a packet for any address reaches the switch. The control host does not
    // forward it.
    let spare = db.hosts();
    let control = db.control().to_string();
    lab::run(lab.command(spare, "ip")?.args(["route", "add", "default", "via", &control]))?;
    let before = packets_from(setting, spare);
    let (mut rehearsal, copy) = db.rehearse(spare, &db.backup_folder(0)?)?;
    // An operator tries these, too. Whatever they answer, they must reach nobody.
    for command in [&["alert", "test"][..], &["sync", "run", "people"]] {
        copy.run(command)?;
    }
    let ended = rehearsal.wait(setting.duration)?;
    ensure!(ended.is_none(), "the rehearsal ended by itself: {ended:?}");
    rehearsal.terminate(CALL_TIMEOUT)?.context("the rehearsal does not stop")?;
    let sent = packets_from(setting, spare) - before;
    findings.push(finding("rehearsal", silence(sent, setting.duration)));

    for Service { name, listener } in &services {
        wait::until(CALL_TIMEOUT, || listener.accept())
            .with_context(|| format!("the cluster itself does not call the {name}"))?;
    }
    lab::run(lab.command(spare, "ping")?.args(["-c", "1", &control]))?;
    let is_counted = wait::holds(COUNT_TIMEOUT, || packets_from(setting, spare) > before + sent);
    ensure!(is_counted, "the switch does not count the packets of the spare host");
    (0..db.size()).try_for_each(|host| db.wait_until_ready(host))
}

/// Gives the cluster the settings with which a production cluster calls other hosts by itself.
fn add_services(setting: &Setting<'_>) -> Result<Vec<Service>> {
    let db = setting.stage.db;
    let mut commands = vec![
        "settings set syslog.transport tcp".to_owned(),
        "settings set alert.mail ops@example.org".to_owned(),
        "sync add people --preset openldap --every 1m".to_owned(),
        "sync rule add people --everybody --no-preview".to_owned(),
    ];
    let mut services = Vec::new();
    for (name, command) in [
        ("heartbeat URL", "settings set alert.heartbeat_url http://ADDRESS/ping"),
        ("syslog server", "settings set syslog.server ADDRESS"),
        (
            "mail server",
            "provider add smtp mail --address ADDRESS --security none --sender mfa@example.org",
        ),
    ] {
        let listener = TcpListener::bind((db.control(), 0))?;
        listener.set_nonblocking(true)?;
        commands.push(command.replace("ADDRESS", &listener.local_addr()?.to_string()));
        services.push(Service { name, listener });
    }
    for command in commands {
        db.order(0, &command.split(' ').collect::<Vec<_>>())?;
    }
    Ok(services)
}

fn packets_from(setting: &Setting<'_>, host: usize) -> u64 {
    let ports = (0..=setting.lab.control()).filter(|port| *port != host);
    ports.map(|port| setting.lab.switch().counters(host, port).received).sum()
}

fn silence(sent: u64, duration: Duration) -> Result<String> {
    let summary = format!("it sent {sent} packets in {} s", duration.as_secs());
    ensure!(sent == 0, summary);
    Ok(summary)
}
