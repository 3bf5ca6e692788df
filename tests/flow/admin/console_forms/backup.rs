//! Backups: on request, and on a schedule.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tempfile::TempDir;
use watchword_admin::backup::writer::{Prover, WriterSetup};
use watchword_api::{self as api, AlertKind, BackupScheduleSpec};
use watchword_backup::{Folder, SimulatedShare, backup_file};

use super::{assert_mistake, assert_says, follow, owner, send, value};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three, minutes};

const PASSPHRASE: &str = "correct horse";

/// Has this node follow the schedule, as `watchword serve` does.
pub(super) async fn write_into(at: &Scene, folder: &Path) {
    write_to(at, Folder::at(folder.to_owned())).await;
}

async fn write_to(at: &Scene, folder: Folder) {
    let setup = WriterSetup {
        folder,
        base_hook: None,
        journal_hook: None,
        prover: Prover::InProcess,
        data_dir: None,
    };
    at.run(async move |node| drop(tokio::spawn(node.admin.write_backups(setup)))).await;
}

/// Lets the nodes write what is due.
async fn moment(at: &Scene) {
    at.wait(minutes(1) / 12).await;
}

fn hourly(keep: u32, passphrase: Option<&str>) -> api::ScheduleBackups {
    let passphrase = passphrase.map(|it| it.to_owned().into());
    api::ScheduleBackups { body: BackupScheduleSpec { every_hours: 1, keep, passphrase } }
}

/// The bases in `folder`.
fn files(folder: &Path) -> Vec<PathBuf> {
    let all = fs::read_dir(folder).expect("the folder");
    let mut all: Vec<_> = all.map(|entry| entry.expect("an entry").path()).collect();
    all.retain(|path| path.extension().is_some_and(|extension| extension == "backup"));
    all.sort();
    all
}

fn users_in(file: &Path) -> usize {
    let bytes = fs::read(file).expect("the file");
    backup_file::read(&bytes, PASSPHRASE.as_bytes()).done().state.user_count()
}

async fn alerts(at: &Scene) -> Vec<String> {
    let all = at.perform(api::ListAlerts {}).await.done().into_iter();
    all.filter(|alert| alert.kind == AlertKind::Backup).map(|alert| alert.text).collect()
}

async fn gauge(at: &Scene, name: &str) -> Option<u64> {
    let all = at.run(async |node| node.admin.backup_gauges()).await;
    all.into_iter().find(|(one, _)| one.ends_with(name)).map(|(_, value)| value)
}

#[test]
fn an_owner_schedules_backups_and_downloads_one() {
    flow(async |at| {
        let (mut tab, folder) = (owner(&at).await, TempDir::new().done());
        at.perform(hourly(1, None)).await.done();
        at.perform(api::StopBackups {}).await.done();
        write_into(&at, folder.path()).await;
        tab.open("/backups").await;
        assert_says(&tab, "No backups are scheduled");
        follow(&mut tab, "Schedule backups").await;
        send(&mut tab, &[("passphrase", "short"), ("again", "short"), ("keep", "3")]).await;
        assert_mistake(&tab, "passphrase", "8 characters");
        send(&mut tab, &[("passphrase", PASSPHRASE)]).await;
        assert_mistake(&tab, "again", "do not match");
        send(&mut tab, &[("again", PASSPHRASE), ("hours", "0")]).await;
        assert_mistake(&tab, "hours", "between 1 and 168 hours");
        assert_eq!(value(&tab, "keep"), "3");
        send(&mut tab, &[("hours", "6")]).await;
        assert_says(
            &tab,
            "every 6 hours, saves each change in between, and keeps both for 18 hours",
        );
        moment(&at).await;
        tab.reload().await;
        let written = files(folder.path());
        assert_says(&tab, "Up to date");
        assert_says(&tab, &written[0].display().to_string());
        assert_eq!((written.len(), users_in(&written[0])), (1, 1));

        tab.open("/backups/download").await;
        send(&mut tab, &[("passphrase", PASSPHRASE), ("again", PASSPHRASE)]).await;
        assert!(tab.page.0.starts_with("watchword backup 1\n"), "{:?}", tab.page.news());
        tab.open("/backups/stop").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "No backups are scheduled");
        tab.open("/audit").await;
        assert_says(&tab, "ann set the backup schedule");
        assert_says(&tab, "ann downloaded a backup");
        assert_says(&tab, "ann stopped scheduled backups");
        assert!(!tab.page.0.contains(PASSPHRASE));
        at.pass(minutes(7 * 60)).await;
        assert_eq!((files(folder.path()), gauge(&at, "overdue").await), (written, None));
    });
}

#[test]
fn a_node_keeps_its_newest_backups_and_deletes_no_other_file() {
    flow(async |at| {
        let folder = TempDir::new().done();
        write_into(&at, folder.path()).await;
        at.perform(hourly(2, Some(PASSPHRASE))).await.done();
        moment(&at).await;
        let first = files(folder.path()).remove(0);
        let name = first.display().to_string();
        // A copy, a backup of another node, and a file that only has a name like the node's own.
        let copy = folder.path().join("before-the-upgrade.backup");
        let neighbour = PathBuf::from(name.replace("-node1.", "-node2."));
        let own_name = first.file_name().expect("a name").to_string_lossy();
        let alike = folder.path().join(own_name.replacen("watchword-2", "watchword-1", 1));
        for other in [&copy, &neighbour] {
            fs::copy(&first, other).done();
        }
        fs::write(&alike, "notes").done();
        let others = [copy, neighbour, alike];

        at.pass(minutes(59)).await;
        assert_eq!(files(folder.path()).len(), 4, "the next one is not due yet");
        for name in ["ann", "bob"] {
            at.user(name).await;
            at.pass(minutes(60)).await;
            moment(&at).await;
        }
        let (foreign, own): (Vec<_>, Vec<_>) =
            files(folder.path()).into_iter().partition(|file| others.contains(file));
        assert_eq!(foreign.len(), others.len(), "{foreign:?}");
        assert_eq!(own.iter().map(|file| users_in(file)).collect::<Vec<_>>(), [1, 2]);
    });
}

#[test]
fn an_unchanged_schedule_pushes_out_no_backup() {
    flow(async |at| {
        let folder = TempDir::new().done();
        write_into(&at, folder.path()).await;
        at.perform(hourly(1, Some(PASSPHRASE))).await.done();
        moment(&at).await;
        let first = files(folder.path());
        for passphrase in [None, Some(PASSPHRASE)] {
            at.pass(minutes(1)).await;
            at.perform(hourly(1, passphrase)).await.done();
            moment(&at).await;
            assert_eq!(files(folder.path()), first, "{passphrase:?}");
        }
        at.perform(hourly(1, Some("another passphrase"))).await.done();
        moment(&at).await;
        assert_ne!(files(folder.path()), first);
    });
}

#[test]
fn new_recovery_key_comes_in_the_entry_that_begins_the_rotation() {
    flow(async |at| {
        let rotate =
            || api::ReplaceDataKey { body: api::RekeySpec { begin: true, new_recovery_key: true } };
        at.perform(hourly(9, Some(PASSPHRASE))).await.done();
        let before = at.look(|state| state.backup_schedule().cloned()).expect("a schedule");
        assert!(at.perform(rotate()).await.done().begun);
        let (after, keys) = at.look(|state| (state.backup_schedule().cloned(), *state.data_keys()));
        let after = after.expect("a schedule");
        assert_eq!((after.revision, after.passphrase.key()), (keys.revision, keys.current));
        assert!(after.is_key_unsaved && after.keep == before.keep);

        at.rekey().await;
        at.perform(api::StopBackups {}).await.done();
        assert!(at.perform(rotate()).await.refused().contains("no recovery key"));
    });
}

#[test]
fn the_passphrase_outlives_a_change_of_the_schedule_a_new_data_key_and_a_restore() {
    flow(async |at| {
        let folder = TempDir::new().done();
        at.perform(hourly(9, Some(PASSPHRASE))).await.done();
        at.perform(hourly(1, None)).await.done();
        at.rekey().await;
        write_into(&at, folder.path()).await;
        moment(&at).await;
        assert_eq!(users_in(&files(folder.path())[0]), 0);

        at.user("ann").await;
        at.restore(at.backup().await).await;
        let folder = TempDir::new().done();
        write_into(&at, folder.path()).await;
        moment(&at).await;
        assert_eq!(users_in(&files(folder.path())[0]), 1);
    });
}

#[test]
#[ignore = "slow"]
fn a_backup_that_fails_or_is_overdue_is_an_alert_at_every_node() {
    flow_of_three(async |at| {
        let root = TempDir::new().done();
        let share = root.path().join("share");
        write_into(&at, root.path()).await;
        write_into(&at.node(1), &share.join("backups")).await;
        at.perform(hourly(2, Some(PASSPHRASE))).await.done();
        moment(&at).await;
        let failed = alerts(&at).await;
        let is_it = |text: &String| text.contains("node 2 failed: cannot create");
        assert!(matches!(&failed[..], [only] if is_it(only)), "{failed:?}");
        let gauges = [gauge(&at, "failed").await, gauge(&at.node(1), "failed").await];
        assert_eq!(gauges, [Some(0), Some(1)]);

        fs::create_dir(&share).done();
        at.pass(minutes(11)).await;
        moment(&at).await;
        assert_eq!((alerts(&at).await.len(), files(&share.join("backups")).len()), (0, 1));

        // The third node has never written one.
        at.pass(minutes(50)).await;
        let late = alerts(&at).await;
        assert!(matches!(&late[..], [only] if only.starts_with("Node 3 missed")), "{late:?}");
        assert_eq!(gauge(&at.node(2), "overdue").await, Some(1));
        let mut tab = owner(&at).await;
        tab.open("/").await;
        follow(&mut tab, "View backups").await;
        assert_says(&tab, "Overdue");
    });
}

#[test]
fn hung_or_full_folder_is_an_alert_within_two_minutes() {
    flow(async |at| {
        let folder = TempDir::new().done();
        let share = Arc::new(SimulatedShare::default());
        at.perform(hourly(2, Some(PASSPHRASE))).await.done();
        write_to(&at, Folder::simulated(folder.path().to_owned(), share.clone())).await;
        moment(&at).await;
        for (name, fault) in [("ann", &share.is_stalled), ("bob", &share.is_full)] {
            fault.store(true, Ordering::Relaxed);
            at.user(name).await;
            at.wait(minutes(3) / 2).await;
            let raised = alerts(&at).await;
            assert!(raised.iter().any(|text| text.contains("lacks recent changes")), "{raised:?}");
            assert!(gauge(&at, "loss_seconds").await.is_some_and(|loss| loss >= 85));
            fault.store(false, Ordering::Relaxed);
            at.wait(minutes(1) / 3).await;
            assert_eq!((alerts(&at).await, gauge(&at, "loss_seconds").await), (vec![], Some(1)));
        }
    });
}

#[test]
fn each_download_and_each_backup_on_the_host_is_in_the_audit_log() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        for _ in 0..2 {
            tab.open("/backups/download").await;
            send(&mut tab, &[("passphrase", PASSPHRASE), ("again", PASSPHRASE)]).await;
            assert!(tab.page.0.starts_with("watchword backup 1\n"), "{:?}", tab.page.news());
        }
        let body = api::BackupSpec { passphrase: PASSPHRASE.to_owned().into() };
        at.perform_on_host(api::TakeBackup { body }).await.done();
        let query = api::AuditQuery::default();
        let changes = at.perform(api::ListChanges { query }).await.done().items;
        let downloads = changes.iter().filter(|change| change.action == "backup.download");
        let authors: Vec<_> = downloads.map(|change| &*change.by).collect();
        assert_eq!((authors.len(), authors.iter().filter(|by| **by == "ann").count()), (3, 2));
    });
}

#[test]
#[ignore = "slow"]
fn the_backups_and_logs_of_a_removed_node_are_rotated() {
    flow_of_three(async |at| {
        let folder = TempDir::new().done();
        let of_node = |id: u64| {
            let names = fs::read_dir(folder.path()).done().map(|entry| entry.done().file_name());
            names.filter(|name| name.to_string_lossy().contains(&format!("-node{id}"))).count()
        };
        at.lead().await;
        for node in [0, 2] {
            write_into(&at.node(node), folder.path()).await;
        }
        at.perform(hourly(3, Some(PASSPHRASE))).await.done();
        moment(&at).await;
        at.node(2).kill().await;
        at.perform(api::RemoveMember { id: 3 }).await.done();
        let left = of_node(3);
        at.perform(hourly(2, None)).await.done();
        moment(&at).await;
        assert!(left >= 3 && of_node(3) == left, "its base, journal and logs have not expired");
        for _ in 0..3 {
            at.pass(minutes(60)).await;
            moment(&at).await;
        }
        assert_eq!((of_node(3), files(folder.path()).len()), (0, 2));
    });
}

#[test]
#[ignore = "slow"]
fn the_last_survivor_is_backed_up_on_its_host() {
    flow_of_three(async |at| {
        at.user("alice").await;
        for node in [1, 2] {
            at.node(node).kill().await;
        }
        at.wait(minutes(1)).await;
        let body = api::BackupSpec { passphrase: PASSPHRASE.to_owned().into() };
        let bytes = at.perform_on_host(api::TakeBackup { body }).await.done();
        let state = backup_file::read(&bytes, PASSPHRASE.as_bytes()).done().state;
        assert_eq!(state.user_count(), 1);
        at.perform_on_host(api::DownloadLogSegment { first: state.history().first() }).await.done();
    });
}
