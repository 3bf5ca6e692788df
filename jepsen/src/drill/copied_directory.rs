//! An old copy of a single node's data directory is put back. No other node can notice that.
//!
//! While its backup folder is ahead, the node must refuse to start. If the folder went back, too,
//! it must start with a long gap, and accept no passcode that was used since the copy.

use std::fs;
use std::path::Path;

use anyhow::{Result, bail, ensure};

use super::load::{Load, Mix};
use super::{Setting, finding};
use crate::checker::Finding;
use crate::db::backup::copy;
use crate::nemesis::System;
use crate::wait;

const REVIEW_ALERT: &str = "restore_needs_review";

pub(super) fn perform(setting: &Setting<'_>, findings: &mut Vec<Finding>) -> Result<()> {
    let stage = &setting.stage;
    let db = stage.db;
    db.setup()?;
    let load = Load::new(stage)?;
    db.wait_for_backups()?;
    db.stop(0)?;
    let data = db.data_directory(0)?;
    let folder = db.backup_folder(0)?;
    let old_data = setting.work.join("old-data");
    let old_folder = setting.work.join("old-folder");
    copy(&data, &old_data)?;
    copy(&folder, &old_folder)?;

    db.start(0)?;
    db.wait_until_ready(0)?;
    ensure!(!setting.alerts()?.contains(REVIEW_ALERT), "a plain restart has opened a gap");
    load.during(stage, Mix::SignIns, || {
        wait::pause(setting.duration);
        Ok(())
    })?;
    db.stop(0)?;

    put_back(&old_data, &data)?;
    findings.push(finding("copy refused", refusal(db.start_refused(0)?)));
    db.kill(0)?;

    put_back(&old_data, &data)?;
    put_back(&old_folder, &folder)?;
    db.start(0)?;
    db.wait_until_ready(0)?;
    findings.push(finding("gap opened", gap(setting)));
    load.replay(stage)
}

fn put_back(old: &Path, place: &Path) -> Result<()> {
    fs::remove_dir_all(place)?;
    copy(old, place)
}

fn refusal(said: Option<String>) -> Result<String> {
    let Some(said) = said else { bail!("the node started, although its backup folder is ahead") };
    ensure!(said.contains("watchword restore"), "the node does not name the way back: {said}");
    Ok(said)
}

fn gap(setting: &Setting<'_>) -> Result<String> {
    let alerts = setting.alerts()?;
    ensure!(alerts.contains(REVIEW_ALERT), "the node asks for no review; it has {alerts:?}");
    Ok(format!("the node started with the alert {REVIEW_ALERT}"))
}
