//! All nodes lose their power under load, and are wiped. The cluster is restored from one node's
//! backup folder, or from the mirror. Then an old node returns, and the other hosts join again.
//!
//! Each round continues with the cluster of the one before, so later rounds restore across earlier
//! restores.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

use super::load::{Load, Mix};
use super::{Setting, finding};
use crate::checker::Finding;
use crate::checker::loss::{POWER_LOSS, Source};
use crate::db::backup::{copy, now};
use crate::nemesis::{Field, System};
use crate::wait;

pub(super) fn perform(setting: &Setting<'_>, findings: &mut Vec<Finding>) -> Result<()> {
    let db = setting.stage.db;
    db.setup()?;
    db.choose_recovery_key()?;
    let load = Load::new(&setting.stage)?;
    let mirror = setting.work.join("mirror");
    let _mirror = db.start_mirror(&mirror)?;
    for round in 0..setting.rounds {
        (setting.progress)(&format!("round {} of {}", round + 1, setting.rounds));
        let round = Round { setting, load: &load, mirror: &mirror, number: round };
        let context = || format!("round {}", round.number + 1);
        let hosts = round.restore().with_context(context)?;
        if let Err(error) = db.return_stale(hosts.returning) {
            findings.push(finding("fencing", Err(error.context(context()))));
            return Ok(());
        }
        round.rebuild(hosts.restored).with_context(context)?;
    }
    let summary = format!("each of {} old nodes stopped when it returned", setting.rounds);
    findings.push(finding("fencing", Ok(summary)));
    Ok(())
}

struct Round<'a> {
    setting: &'a Setting<'a>,
    load: &'a Load,
    mirror: &'a Path,
    number: u32,
}

/// The parts that the hosts play in a round.
struct Hosts {
    /// Its backup folder may be what survives.
    surviving: usize,
    /// It runs the restored node.
    restored: usize,
    /// It keeps its disk, of which the restore sees nothing, and returns afterwards.
    returning: usize,
}

impl Round<'_> {
    /// From a healthy cluster to a single restored node.
    fn restore(&self) -> Result<Hosts> {
        let Setting { stage, lab, work, .. } = self.setting;
        let db = stage.db;
        let mut all: Vec<usize> = (0..db.size()).collect();
        let mut rng = stage.rng.fork(&format!("round {}", self.number));
        rng.shuffle(&mut all);
        let [restored, returning, ..] = all[..] else { anyhow::bail!("this needs two nodes") };
        let hosts = Hosts { surviving: rng.below(all.len()), restored, returning };
        let source = if self.number.is_multiple_of(2) { Source::Folder } else { Source::Mirror };
        // A change is written at once, and takes the earlier sign-ins with it.
        let mix = if self.number % 4 < 2 { Mix::SignInsAndChanges } else { Mix::SignIns };

        db.wait_for_backups()?;
        let field = Field::new(lab, db);
        let stopped_at = self.load.during(stage, mix, || {
            // The cut must fall anywhere between two writes of the journal.
            wait::pause(self.setting.duration.mul_f64(1.0 + rng.unit() / 2.0));
            field.halt(&all)?;
            let evidence = json!({ "acted": all.len(), "source": source });
            self.setting.record_fault(POWER_LOSS, "start", evidence);
            field.cut_power(&all)?;
            now()
        })?;
        field.restore_power(&all)?;

        let survivor = work.join("survivor");
        match source {
            Source::Folder => copy(&db.backup_folder(hosts.surviving)?, &survivor)?,
            Source::Mirror => copy(self.mirror, &survivor)?,
        }
        for &host in all.iter().filter(|host| **host != returning) {
            db.wipe(host)?;
        }
        let said = db.restore(restored, &survivor, &stopped_at)?;
        fs::remove_dir_all(&survivor)?;
        self.setting.record_fault(POWER_LOSS, "stop", json!({ "said": said }));
        Load::read(stage, restored)?;
        Ok(hosts)
    }

    /// Joins the other hosts, and lets each user try a used passcode and then a new one.
    fn rebuild(&self, restored: usize) -> Result<()> {
        let stage = &self.setting.stage;
        for host in (0..stage.db.size()).filter(|host| *host != restored) {
            stage.db.add(host)?;
        }
        self.load.replay(stage)?;
        self.load.resume(stage)
    }
}
