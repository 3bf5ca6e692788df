//! The file of a job, which keeps its undo across restarts and new data keys.

use std::fs::File;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use tempfile::TempDir;
use watchword_admin::{Admin, Host};
use watchword_api::{self as api, BulkAction, JobState, JobView, NoFields, UserState};

use crate::harness::{Outcome as _, Scene, flow, flow_at_level};

/// Runs `work` as a process that has just started, and so knows only the jobs in `folder`.
async fn after_start<T: 'static>(
    at: &Scene,
    folder: &Path,
    work: impl AsyncFnOnce(Admin) -> T + 'static,
) -> T {
    let host = Host { data_dir: Some(folder.to_owned()), ..Host::default() };
    at.run(async move |node| work(node.admin_on(host)).await).await
}

async fn disable_jo(at: &Scene, folder: &Path) -> JobView {
    at.user("jo").await;
    after_start(at, folder, async |admin| {
        let body = api::BulkSpec {
            action: BulkAction::Disable,
            group: None,
            users: vec!["jo".to_owned()],
            filter: None,
            options: Default::default(),
        };
        let id = admin.call(api::PrepareBulkAction { body }).await.done().id;
        admin.call(api::StartJob { id, body: Default::default() }).await.done()
    })
    .await
}

async fn assert_undone(at: &Scene, folder: &Path, job: JobView) {
    assert_eq!(at.view("jo").await.state, UserState::Disabled);
    let undo = api::UndoJob { id: job.id, body: NoFields {} };
    let undone = after_start(at, folder, async |admin| admin.call(undo).await.done()).await;
    assert_eq!(undone.state, JobState::Done);
    assert_eq!(at.view("jo").await.state, UserState::Enabled);
}

#[test]
fn undo_survives_new_data_keys_and_restarts() {
    flow(async |at| {
        let folder = TempDir::new().done();
        let job = disable_jo(&at, folder.path()).await;
        at.rekey().await;
        at.rekey().await;
        assert_undone(&at, folder.path(), job).await;
    });
}

#[test]
fn file_that_is_sealed_with_the_data_key_opens_after_the_upgrade() {
    flow_at_level(5, async |at| {
        let folder = TempDir::new().done();
        let job = disable_jo(&at, folder.path()).await;
        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
        assert_undone(&at, folder.path(), job).await;
    });
}

#[test]
fn file_with_an_unknown_key_is_kept_until_its_job_would_have_expired() {
    flow(async |at| {
        let folder = TempDir::new().done();
        let path = folder.path().join("jobs/1-0000000000000000");
        std::fs::create_dir(folder.path().join("jobs")).done();
        std::fs::write(&path, "AAAA".repeat(20) + "\n").done();
        let now = UNIX_EPOCH + Duration::from_millis(at.look(|state| state.time().0));
        for (hours, is_kept) in [(23, true), (25, false)] {
            File::open(&path).done().set_modified(now - Duration::from_hours(hours)).done();
            let list = async |admin: Admin| admin.call(api::ListJobs {}).await.done();
            assert!(after_start(&at, folder.path(), list).await.jobs.is_empty());
            assert_eq!(path.exists(), is_kept, "{hours} hours");
        }
    });
}
