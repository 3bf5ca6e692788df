//! The recovery key, the recovery point, and what a mirror's API key allows.

use std::fs;
use std::path::Path;

use tempfile::TempDir;
use watchword_api::{self as api, AlertCode, BackupCopyKind, SetupStepKind, SetupStepState};

use super::backup::write_into;
use super::{assert_mistake, assert_says, follow, owner, send};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three, minutes};

fn schedule(passphrase: Option<&str>) -> api::ScheduleBackups {
    let passphrase = passphrase.map(|it| it.to_owned().into());
    api::ScheduleBackups { body: api::BackupScheduleSpec { every_hours: 6, keep: 28, passphrase } }
}

/// Has this node write backups under a generated key.
async fn back_up_into(at: &Scene, folder: &Path) {
    at.perform(schedule(None)).await.done();
    write_into(at, folder).await;
    at.wait(minutes(1) / 6).await;
}

async fn has_alert(at: &Scene, code: AlertCode) -> bool {
    at.perform(api::ListAlerts {}).await.done().iter().any(|alert| alert.code == Some(code))
}

async fn setup_step(at: &Scene) -> SetupStepState {
    let steps = at.perform(api::ShowSetup {}).await.done().steps;
    steps.iter().find(|step| step.kind == SetupStepKind::Backups).expect("the step").state
}

async fn add_mirror(at: &Scene, secret: &str) -> api::NewMirror {
    let body = api::MirrorSpec { name: "vault".to_owned() };
    at.perform_as(secret, api::AddMirror { body }).await.done()
}

async fn mirror_loss(at: &Scene) -> Option<u64> {
    let copies = at.perform(api::ShowRecoveryPoint {}).await.done().copies;
    copies.iter().find(|copy| copy.kind == BackupCopyKind::Mirror).expect("a mirror").loss_seconds
}

/// Tells the node what a mirror does that has copied everything.
async fn report_current(at: &Scene, key: &str) {
    let ask = |query| at.perform_as(key, api::WaitForJournal { query });
    let end = ask(api::JournalQuery::default()).await.done();
    ask(api::JournalQuery { complete_until_ms: end.complete_until_ms, ..Default::default() })
        .await
        .done();
    at.wait(minutes(1) / 60).await;
}

#[test]
fn recovery_key_is_an_alert_until_an_owner_types_it_back() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let folder = TempDir::new().done();
        back_up_into(&at, folder.path()).await;
        assert!(has_alert(&at, AlertCode::RecoveryKeyUnsaved).await);
        assert_eq!(setup_step(&at).await, SetupStepState::Begun);
        let key = at.perform(api::ShowRecoveryKey {}).await.done().key;

        tab.open("/backups").await;
        follow(&mut tab, "Save recovery key").await;
        assert!(!tab.page.0.contains(key.as_str()));
        send(&mut tab, &[]).await;
        assert_says(&tab, &key);
        follow(&mut tab, "Confirm recovery key").await;
        send(&mut tab, &[("key", "WWRK-AAAA")]).await;
        assert_mistake(&tab, "key", "not the current recovery key");
        send(&mut tab, &[("key", &key.to_lowercase().replace('-', " "))]).await;
        assert_says(&tab, "Recovery key confirmed");
        assert!(!has_alert(&at, AlertCode::RecoveryKeyUnsaved).await);
        assert_eq!(setup_step(&at).await, SetupStepState::Done);
        tab.open("/audit").await;
        assert_says(&tab, "ann viewed the recovery key");
        assert!(!tab.page.0.contains(key.as_str()));

        tab.open("/backups/recovery-key/replace").await;
        send(&mut tab, &[]).await;
        assert!(has_alert(&at, AlertCode::RecoveryKeyUnsaved).await);
        let body = api::RecoveryKeyText { key };
        assert!(at.perform(api::ConfirmRecoveryKey { body }).await.is_err());
    });
}

#[test]
fn guessable_passphrases_are_refused() {
    flow(async |at| {
        for weak in ["password", "12345678", "Watchword1", "aaaaaaaaaaaaaaaa"] {
            assert!(at.perform(schedule(Some(weak))).await.refused().contains("easy to guess"));
            let body = api::BackupSpec { passphrase: weak.to_owned().into() };
            assert!(at.perform(api::TakeBackup { body }).await.refused().contains("easy to guess"));
        }
    });
}

#[test]
fn mirror_key_reads_only_the_own_backup_files_and_outlasts_its_creator() {
    flow(async |at| {
        let folder = TempDir::new().done();
        back_up_into(&at, folder.path()).await;
        let creator = at.shop_key(&["backup"]).await;
        let key = add_mirror(&at, &creator).await.key;
        let files = at.perform_as(&key, api::ListBackupFiles {}).await.done().files;
        let read = |name: &str, offset| {
            let query = api::BackupFileQuery { name: name.to_owned(), offset, version: None };
            at.perform_as(&key, api::ReadBackupFile { query })
        };
        let base = &files.iter().find(|file| file.name.ends_with(".backup")).expect("a base").name;
        assert_eq!(read(base, 7).await.done(), fs::read(folder.path().join(base)).done()[7..]);
        assert!(read(base, u64::MAX).await.done().is_empty());

        let link = base.replace(".backup", ".00000000.journal");
        std::os::unix::fs::symlink("notes", folder.path().join(&link)).done();
        let of_neighbour = base.replace("-node1.", "-node2.");
        for name in ["notes", &of_neighbour] {
            fs::write(folder.path().join(name), "private").done();
        }
        for name in ["notes", &of_neighbour, &link, &format!("./{base}")] {
            assert!(read(name, 0).await.is_err(), "{name}");
        }

        let permissions = at.perform(api::ListKeys {}).await.done();
        let permissions =
            permissions.iter().find(|it| it.label == "vault").map(|it| &it.permissions);
        assert_eq!(permissions.expect("the key"), &["backup.mirror"]);
        assert!(at.perform_as(&key, api::ShowRecoveryKey {}).await.is_err());
        assert!(at.perform_as(&key, api::StopBackups {}).await.is_err());

        let mut tab = owner(&at).await;
        tab.open("/backups/mirrors/add").await;
        send(&mut tab, &[("name", "dmz")]).await;
        let mut words = tab.page.0.split(['"', '<', '>']);
        let of_ann = words.find(|word| word.starts_with("wwk_")).expect("a key").to_owned();
        drop(at.console("bob", "owner", &[]).await);
        at.edit_user("ann", |it| it.enabled = Some(false)).await.done();
        assert!(has_alert(&at, AlertCode::ApiKeyHeld).await);
        at.perform_as(&of_ann, api::ListBackupFiles {}).await.done();
    });
}

#[test]
fn mirror_that_is_silent_or_only_connects_is_an_alert() {
    flow(async |at| {
        let folder = TempDir::new().done();
        back_up_into(&at, folder.path()).await;
        let key = add_mirror(&at, &at.shop_key(&["backup"]).await).await.key;
        assert_eq!(mirror_loss(&at).await, None);
        report_current(&at, &key).await;
        assert!(mirror_loss(&at).await.is_some_and(|loss| loss <= 12));

        at.pass(minutes(16)).await;
        at.perform_as(&key, api::ListBackupFiles {}).await.done();
        assert!(has_alert(&at, AlertCode::MirrorBehind).await);
        assert!(mirror_loss(&at).await.is_some_and(|loss| loss >= 16 * 60));
        at.wait(minutes(1) / 4).await;
        report_current(&at, &key).await;
        assert!(!has_alert(&at, AlertCode::MirrorBehind).await);

        let mut tab = owner(&at).await;
        tab.open("/backups").await;
        follow(&mut tab, "Revoke").await;
        send(&mut tab, &[]).await;
        assert!(at.perform_as(&key, api::ListBackupFiles {}).await.is_err());
    });
}

#[test]
#[ignore = "slow"]
fn recovery_point_of_a_silent_node_is_unknown() {
    flow_of_three(async |at| {
        let folder = TempDir::new().done();
        at.lead().await;
        write_into(&at.node(1), folder.path()).await;
        back_up_into(&at, folder.path()).await;
        let point = at.perform(api::ShowRecoveryPoint {}).await.done();
        let losses: Vec<_> = point.copies.iter().map(|copy| copy.loss_seconds).collect();
        assert_eq!(losses, [Some(1), Some(1), None]);
        assert_eq!(point.best_on_another_host().map(|copy| &*copy.id), Some("2"));

        at.node(1).kill().await;
        let point = at.perform(api::ShowRecoveryPoint {}).await.done();
        assert_eq!(
            point.best_on_another_host().map(|copy| copy.loss()).as_deref(),
            Some("unknown")
        );
    });
}
