//! What expires when, in nodes and backups, and who is told.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::json;
use watchword_admin::BackgroundTask;
use watchword_admin::saved_logs::{LogFilter, LogFolder, SavedLogs};
use watchword_api::{self as api, DryRun, SettingsEdit};
use watchword_backup::backup_file::Backup;
use watchword_core::State;
use watchword_core::limits::MEASURED_TIME_STEP_MS;
use watchword_core::time::Timestamp;

use super::{changes, office, session};
use crate::harness::{Outcome as _, Scene, days, flow, minutes, text};

fn edit(key: &str, value: &str, dry_run: bool) -> api::EditSettings {
    let changes = [(key.to_owned(), text(value))].into();
    let body = SettingsEdit { changes, ..SettingsEdit::default() };
    api::EditSettings { query: DryRun { dry_run }, body }
}

/// Does what `watchword backup` does. All backups in `folder` share their logs.
async fn back_up(at: &Scene, folder: &Path) -> (PathBuf, Backup) {
    // Encrypting the file would take real time, during which the simulated clocks drift.
    let (state, data_keys) = at
        .run(async |node| {
            let state = node.cluster.state();
            let keys = node.keys.export(state.data_keys()).expect("the keys");
            (state.for_backup(), keys)
        })
        .await;
    let header = json!({"cluster": "test", "created": "", "release": "", "index": 0, "salt": ""});
    let backup =
        Backup { header: serde_json::from_value(header).expect("a header"), data_keys, state };
    let mut segments = BTreeMap::new();
    for (first, _) in backup.state.history().segments() {
        segments.insert(first, at.perform(api::DownloadLogSegment { first }).await.done());
    }
    let file = folder.join("backup");
    let logs = LogFolder::beside(&file, &backup.header.cluster);
    logs.update(backup.state.history(), |first| Ok(segments[&first].clone())).expect("it is saved");
    (file, backup)
}

/// How many sign-ins a backup has, and how many added users. Its logs must be intact.
fn saved((file, backup): &(PathBuf, Backup)) -> [usize; 2] {
    let mut logs = SavedLogs::find(file, backup).expect("they open").expect("there are logs");
    let report = logs.verify();
    assert!(report.problems.is_empty(), "{report:?}");
    let all = LogFilter { user: None, gateway: None, since: Timestamp(0) };
    let changes = logs.changes(&all).done().items;
    let sign_ins = logs.sign_ins(&all).done().items;
    [sign_ins.len(), changes.iter().filter(|it| it.action == "user.add").count()]
}

/// The same for the node.
async fn kept(at: &Scene) -> [usize; 2] {
    let found = at.perform(api::VerifyHistory {}).await.done();
    // The state of simulated nodes does not have their real keys.
    let is_intact = found.flaws.iter().all(|flaw| flaw.starts_with("the signature of node"));
    assert!(is_intact && found.missing == 0, "{found:?}");
    [at.attempts().await.len(), changes(at, "user.add").await.len()]
}

#[test]
fn wrong_clock_deletes_nothing_from_node_or_backup() {
    flow(async |at| {
        at.begin_time_lapse().await;
        let folder = tempfile::tempdir().expect("a folder");
        office(&at).await;
        at.skip(days(2)).await;
        let earlier = back_up(&at, folder.path()).await;

        at.put_ahead(days(500));
        at.run_timers(minutes(1)).await;
        let warning = at.perform(api::AcceptTime {}).await.done().warning.expect("a warning");
        assert!(warning.contains("500 days ahead"), "{warning}");
        at.user("kim").await;
        at.run_timers(minutes(2)).await;
        back_up(&at, folder.path()).await;
        assert_eq!(saved(&earlier), [1, 1]);

        at.put_back(days(500));
        at.run_timers(minutes(1)).await;
        at.perform(api::AcceptTime {}).await.done();
        assert_eq!(kept(&at).await, [1, 2]);
    });
}

#[test]
fn audit_log_stays_provable_after_sign_ins_expire() {
    flow(async |at| {
        at.begin_time_lapse().await;
        let folder = tempfile::tempdir().expect("a folder");
        office(&at).await;
        let warnings = at.perform(edit("history.days", "2", false)).await.done().warnings;
        assert!(warnings[0].starts_with("Sign-in log records older than 2 days"), "{warnings:?}");
        at.skip(days(6)).await;
        let earlier = back_up(&at, folder.path()).await;
        assert_eq!([kept(&at).await, saved(&earlier)], [[1, 1]; 2]);

        at.skip(days(2)).await;
        at.run_timers(minutes(1)).await;
        let later = back_up(&at, folder.path()).await;
        assert_eq!([kept(&at).await, saved(&earlier), saved(&later)], [[0, 1]; 3]);
        at.set("history.days", "90").await;
        at.restart().await;
        assert_eq!(kept(&at).await, [0, 1], "the sign-in is deleted, not hidden");

        let query = api::Deletion { erase: true };
        at.perform(api::DeleteUser { user: "jo".to_owned(), query }).await.done();
        at.run_timers(minutes(1)).await;
        let last = back_up(&at, folder.path()).await;
        assert_eq!([kept(&at).await, saved(&earlier), saved(&last)], [[0, 0]; 3]);
    });
}

#[test]
fn removed_recipient_is_told_who_removed_it() {
    flow(async |at| {
        let server = at.mail_server().await;
        at.set("alert.mail", "soc@example.org").await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        let mallory = session(&at, "mallory", "administrator").await;
        for dry_run in [true, false] {
            let refused = at.perform_as(&mallory, edit("alert.mail", "", dry_run)).await.refused();
            assert!(refused.contains("owner"), "{refused}");
        }
        let olga = session(&at, "olga", "owner").await;
        at.perform_as(&olga, edit("alert.mail", "", false)).await.done();
        at.wait(minutes(1)).await;
        let mut mails = server.mails();
        mails.retain(|mail| mail.contains("disabled or redirected by olga"));
        assert_eq!(mails.len(), 1, "{:?}", server.mails());
        assert_eq!(at.look(|state| state.audit_notices().count()), 0);
    });
}

#[test]
#[ignore = "slow"]
fn leader_advances_the_measured_time_by_its_steady_clock() {
    flow(async |at| {
        let measured = |state: &State| state.history().measured();
        let before = at.look(measured);
        at.pass(days(3)).await;
        assert_eq!(at.look(measured), before);
        at.wait(minutes(63)).await;
        let elapsed_ms = at.look(measured).ms_since(before);
        assert!((MEASURED_TIME_STEP_MS..MEASURED_TIME_STEP_MS * 11 / 10).contains(&elapsed_ms));
    });
}

#[test]
fn saved_sign_ins_are_filtered_by_gateway() {
    flow(async |at| {
        let folder = tempfile::tempdir().expect("a folder");
        let (vpn, _) = office(&at).await;
        let (file, backup) = back_up(&at, folder.path()).await;
        let mut logs = SavedLogs::find(&file, &backup).expect("they open").expect("there are logs");
        let network = format!("{}/32", vpn.address());
        for (gateway, count) in [(vpn.address(), 1), (&network, 1), ("203.0.113.9", 0), ("x", 0)] {
            let filter = LogFilter { user: None, gateway: text(gateway), since: Timestamp(0) };
            assert_eq!(logs.sign_ins(&filter).done().items.len(), count, "{gateway}");
        }
    });
}
