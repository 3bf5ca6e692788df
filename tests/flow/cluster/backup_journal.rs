//! A node keeps its backup folder up to date, whatever happens to the folder, and a restore loses nothing.

use std::fs;
use std::slice;
use std::time::Duration;

use tokio::time::Instant;
use watchword_api::{self as api, AlertCode, BackupScheduleSpec, UpgradeEnd};
use watchword_backup::Folder;
use watchword_core::backup::NodeBackups;
use watchword_core::format::FEATURE_LEVEL;
use watchword_keys::RecoveryKey;
use watchword_sim::backup::{BackupFolder, LiveStates};
use watchword_sim::cluster_setup::wait_until;

use crate::harness::{
    Accepted, GapLength, Nas, Outcome as _, Rejected, Scene, User, flow, flow_at_level,
    flow_of_three, minutes,
};

const LAG_MAX: Duration = Duration::from_secs(2);
/// The default of `hotp.look_ahead`: so many passcodes a restore skips.
const SKIPPED: u64 = 10;

/// A user who signs in with one passcode after the other.
struct Regular {
    vpn: Nas,
    user: User,
    counter: u64,
}

impl Regular {
    async fn add(at: &Scene) -> Self {
        let vpn = at.client("vpn").await;
        let user = at.user("jo").with_password("correct horse").with_hotp().await;
        Self { vpn, user, counter: 0 }
    }

    /// Returns how long it took.
    async fn sign_in(&mut self) -> Duration {
        let begun = Instant::now();
        assert_eq!(self.vpn.login("jo", &self.user.both(self.counter)).await, Accepted);
        self.counter += 1;
        begun.elapsed()
    }

    /// The window of passcodes has moved on from the very last sign-in, so that one was restored.
    async fn sign_in_after_restore(&mut self) {
        self.counter += SKIPPED;
        assert_eq!(self.vpn.login("jo", &self.user.both(self.counter - 1)).await, Rejected);
        self.sign_in().await;
    }
}

fn backups(at: &Scene) -> NodeBackups {
    at.look(|state| state.backups_of(at.node_id()).cloned()).unwrap_or_default()
}

async fn journal_alert(at: &Scene) -> Option<String> {
    let mut alerts = at.perform(api::ListAlerts {}).await.done().into_iter();
    alerts.find(|alert| alert.code == Some(AlertCode::BackupJournalBehind)).map(|alert| alert.text)
}

/// Lets less than two minutes pass, and returns the alert.
async fn expect_alert(at: &Scene) -> String {
    at.wait(LAG_MAX).await;
    assert_eq!(journal_alert(at).await, None, "a short fault is no alert");
    at.pass(minutes(1)).await;
    wait_until(|| backups(at).journal_failure.is_some()).await.expect("the node reports it");
    journal_alert(at).await.expect("an alert")
}

async fn expect_healing(at: &Scene, folder: &BackupFolder) {
    let applied = at.applied();
    wait_until(|| backups(at).journal_failure.is_none()).await.expect("the journal catches up");
    at.wait(LAG_MAX).await;
    assert_eq!(journal_alert(at).await, None);
    assert!(folder.restores(applied, &at.recovery_key()).done());
}

async fn set_new_recovery_key(at: &Scene) {
    let key = RecoveryKey::generate().done();
    let passphrase = Some(String::from_utf8(key.as_bytes().to_vec()).done().into());
    let body = BackupScheduleSpec { every_hours: 6, keep: 28, passphrase };
    at.perform(api::ScheduleBackups { body }).await.done();
    at.wait_for_base().await;
}

#[test]
fn backups_start_by_themselves_keep_up_and_replay_to_every_live_state() {
    flow(async |at| {
        let live = LiveStates::default();
        at.note_states(&live);
        let folder = at.start_backups();
        at.wait_for_base().await;
        let key = at.recovery_key();
        assert!(key.is_generated() && backups(&at).proved.is_some());

        let mut jo = Regular::add(&at).await;
        let mut applied: Vec<(Instant, u64)> = Vec::new();
        for round in 0..20 {
            jo.sign_in().await;
            at.user(&format!("user{round}")).await;
            applied.push((Instant::now(), at.applied()));
            at.wait(Duration::from_millis(15 * round)).await;
            // These are changes, which may lag only half as long as sign-ins.
            let due = applied.iter().rfind(|(time, _)| time.elapsed() >= LAG_MAX / 2);
            assert!(folder.journal_end(&key).done() >= due.map_or(0, |(_, index)| *index));
        }
        at.wait(LAG_MAX / 2).await;
        let compared = live.compare(slice::from_ref(&folder), &key).done();
        assert!(applied.iter().all(|(_, index)| compared.contains(index)), "{compared:?}");

        jo.sign_in().await;
        let cluster = at.look(|state| state.nodes().cluster());
        at.restore_from(&folder, GapLength::Short).await;
        assert_eq!((at.look(|state| state.nodes().cluster()), at.node_id()), (cluster, 101));
        assert_eq!(at.look(|state| state.user_count()), 21);
        jo.sign_in_after_restore().await;
    });
}

fn check_faulty_folder(set_fault: fn(&BackupFolder, bool), reason: &'static str) {
    flow(async move |at| {
        // For its frequent snapshots.
        at.begin_time_lapse().await;
        let mut jo = Regular::add(&at).await;
        let usual = jo.sign_in().await;
        let folder = at.start_backups();
        at.wait_for_base().await;
        for is_purged in [false, true] {
            let base = backups(&at).written;
            set_fault(&folder, true);
            assert!(jo.sign_in().await <= 2 * usual);
            if is_purged {
                at.wait(LAG_MAX).await;
                at.lengthen_log(600).await;
            }
            assert!(jo.sign_in().await <= 2 * usual);
            let alert = expect_alert(&at).await;
            assert!(alert.contains(reason), "{alert}");
            assert!(jo.sign_in().await <= 2 * usual);
            let journal_end = folder.journal_end(&at.recovery_key()).done();
            assert_eq!(at.replica_status().purged > Some(journal_end), is_purged);

            set_fault(&folder, false);
            expect_healing(&at, &folder).await;
            assert_eq!(backups(&at).written != base, is_purged, "only a hole needs a new base");
        }
        jo.sign_in().await;
        at.restore_from(&folder, GapLength::Short).await;
        jo.sign_in_after_restore().await;
    });
}

#[test]
fn stalled_folder_delays_no_sign_in_raises_an_alert_and_heals() {
    check_faulty_folder(BackupFolder::set_stalled, "is not responding");
}

#[test]
fn full_folder_delays_no_sign_in_raises_an_alert_and_heals() {
    check_faulty_folder(BackupFolder::set_full, "not enough disk space");
}

#[test]
fn empty_mount_point_gets_no_file_and_raises_an_alert() {
    flow(async |at| {
        let folder = at.start_backups();
        at.wait_for_base().await;
        let share = folder.path().with_extension("unmounted");
        fs::rename(folder.path(), &share).done();
        fs::create_dir(folder.path()).done();
        at.user("ann").await;
        at.restart().await;
        let alert = expect_alert(&at).await;
        assert!(alert.contains("mount its share"), "{alert}");

        fs::remove_dir(folder.path()).expect("it is still empty");
        fs::rename(&share, folder.path()).done();
        expect_healing(&at, &folder).await;
    });
}

#[test]
fn journal_goes_on_across_an_upgrade_a_new_data_key_and_a_new_recovery_key() {
    flow_at_level(FEATURE_LEVEL - 1, async |at| {
        let mut jo = Regular::add(&at).await;
        let folder = at.start_backups();
        set_new_recovery_key(&at).await;
        assert!(folder.journals(&at.recovery_key()).done().is_empty(), "not before the upgrade");
        let live = LiveStates::default();
        at.note_states(&live);
        at.perform(api::FinishUpgrade { body: UpgradeEnd::default() }).await.done();
        wait_until(|| backups(&at).proved.is_some()).await.expect("a base follows the upgrade");

        let mut applied = Vec::new();
        jo.sign_in().await;
        applied.push(at.applied());
        at.rekey().await;
        at.note_states(&live);
        jo.sign_in().await;
        applied.push(at.applied());
        at.wait(LAG_MAX).await;
        set_new_recovery_key(&at).await;
        jo.sign_in().await;
        applied.push(at.applied());
        at.wait(LAG_MAX).await;
        let compared = live.compare(slice::from_ref(&folder), &at.recovery_key()).done();
        assert!(applied.iter().all(|index| compared.contains(index)), "{applied:?}: {compared:?}");

        // No base has this data key.
        at.rekey().await;
        jo.sign_in().await;
        at.restore_from(&folder, GapLength::Short).await;
        jo.sign_in_after_restore().await;
    });
}

#[test]
fn node_whose_journal_is_ahead_of_its_store_stops() {
    flow(async |at| {
        let folder = at.start_backups();
        at.wait_for_base().await;
        let copy = at.copy_disk().await;
        at.user("ann").await;
        at.wait(LAG_MAX).await;
        assert_eq!(at.replica_status().fault, None);
        let key = at.recovery_key();

        at.put_disk_back(copy).await;
        let journals = folder.journals(&key).done();
        wait_until(|| at.replica_status().fault.is_some()).await.expect("it stops");
        let fault = at.replica_status().fault.unwrap_or_default();
        assert!(fault.contains("old copy") && fault.contains("watchword restore"), "{fault}");
        assert_eq!(folder.journals(&key).done(), journals);
    });
}

#[test]
fn later_epoch_in_a_shared_folder_stops_nodes_that_the_restored_one_cannot_reach() {
    flow_of_three(async |at| {
        let folder = at.start_backups();
        let old = [at.node(1), at.node(2)];
        for node in &old {
            node.start_backups_into(&folder);
        }
        at.wait_for_base().await;
        old.iter().for_each(Scene::cut_off);
        old[0].keep_link_to(&old[1]);
        at.restore_from(&folder, GapLength::Long).await;
        assert!(old.iter().all(|node| node.replica_status().fault.is_none()));

        at.start_backups_into(&folder);
        let have_stopped = || old.iter().all(|node| node.replica_status().fault.is_some());
        wait_until(have_stopped).await.expect("the old nodes stop");
        at.wait_for_base().await;
        assert_eq!(at.replica_status().fault, None);
    });
}

#[test]
fn stopped_backups_stay_off() {
    flow(async |at| {
        let folder = at.start_backups();
        at.wait_for_base().await;
        let key = at.recovery_key();
        at.perform(api::StopBackups {}).await.done();
        let stopped = at.applied();
        at.wait(LAG_MAX).await;
        assert!(folder.restores(stopped, &key).done());
        let list = || Folder::at(folder.path().to_owned()).list().done();
        let files = list();

        at.user("ann").await;
        at.restart().await;
        at.pass(minutes(7 * 60)).await;
        at.wait(LAG_MAX).await;
        assert!(at.look(|state| state.backup_schedule().is_none()));
        assert_eq!((list(), journal_alert(&at).await), (files, None));
    });
}
