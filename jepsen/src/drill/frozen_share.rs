//! Each node's backup folder is a file system of its own, on which every write hangs, as on a
//! share whose server is gone. Sign-ins must not notice, and an administrator must.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use serde_json::json;

use super::load::{Load, Mix};
use super::{Setting, finding};
use crate::checker::Finding;
use crate::lab::{Disk, process};
use crate::nemesis::System;
use crate::wait;

const FAULT: &str = "frozen-share";
const ALERT_TIMEOUT: Duration = Duration::from_secs(120);
/// Each look at the alerts takes processor time from the sign-ins.
const LOOK_PAUSE: Duration = Duration::from_secs(2);

pub(super) fn perform(setting: &Setting<'_>, findings: &mut Vec<Finding>) -> Result<()> {
    let db = setting.stage.db;
    let mut shares = Vec::new();
    for host in 0..db.size() {
        shares.push(setting.lab.add_disk(&format!("share{host}"), db.backup_folder(host)?)?);
    }
    db.setup()?;
    let load = Load::new(&setting.stage)?;
    db.wait_for_backups()?;
    let usual = setting.alerts()?;
    load.during(&setting.stage, Mix::SignIns, || {
        wait::pause(setting.duration);
        let frozen = shares.iter().map(Disk::freeze).collect::<Result<Vec<_>>>()?;
        setting.record_fault(FAULT, "start", json!({}));
        let raised = wait_for_alerts(setting, &usual, |new| !new.is_empty());
        findings.push(finding("alert raised", raised));
        let hanging = (0..db.size()).filter(|host| db.pid(*host).is_some_and(hangs)).count();
        setting.record_fault(FAULT, "stop", json!({ "acted": hanging }));
        drop(frozen);
        Ok(())
    })?;
    findings.push(finding("alert resolved", wait_for_alerts(setting, &usual, <[_]>::is_empty)));
    Ok(())
}

/// Waits until the alerts about backups, apart from the `usual` ones, are as expected.
fn wait_for_alerts(
    setting: &Setting<'_>,
    usual: &BTreeSet<String>,
    is_expected: fn(&[String]) -> bool,
) -> Result<String> {
    let begun = Instant::now();
    loop {
        let mut new: Vec<String> = setting.alerts()?.difference(usual).cloned().collect();
        new.retain(|code| code.starts_with("backup"));
        let summary = format!("after {} s, the new alerts are {new:?}", begun.elapsed().as_secs());
        if begun.elapsed() > ALERT_TIMEOUT {
            bail!(summary);
        }
        if is_expected(&new) {
            return Ok(summary);
        }
        wait::pause(LOOK_PAUSE);
    }
}

/// Whether a thread of the process waits for a disk.
fn hangs(pid: u32) -> bool {
    process::states(pid).is_some_and(|states| states.contains(&'D'))
}
