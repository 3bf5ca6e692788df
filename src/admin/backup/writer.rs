//! Writes this node's scheduled backups, and tells the cluster how that went.

use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::command::NoteBackup;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_keys::Owner;

use super::folder::BackupFolder;
use crate::{Admin, AdminError};

/// Pause between two looks at the schedule.
const LOOK: Duration = Duration::from_secs(1);
/// Pause after the cluster has not answered.
const RECOVERY: Duration = Duration::from_secs(60);
/// Pause after a backup has failed, in milliseconds.
const RETRY_MS: u64 = 10 * 60 * 1000;

impl Admin {
    /// Until `stop`, writes the backups that are due into `folder`.
    #[compiled_here]
    pub async fn write_backups(self, folder: PathBuf, stop: CancellationToken) {
        let writing = async {
            loop {
                sleep(LOOK).await;
                // With a wrong clock, a node would write one backup after the other.
                let is_due = self.cluster.look(|state| is_due(state, self.node()))
                    && self.cluster.time().is_ok();
                if is_due && let Err(error) = self.write_backup(&folder).await {
                    tracing::warn!(error = chain(&error), "a backup was interrupted; will retry");
                    sleep(RECOVERY).await;
                }
            }
        };
        tokio::select! {
            () = stop.cancelled() => {}
            () = writing => {}
        }
    }

    async fn write_backup(&self, folder: &Path) -> Result<(), AdminError> {
        let (state, node) = (self.state().await?, self.node());
        let schedule = state.backup_schedule().filter(|_| is_due(&state, node)).cloned();
        let Some(schedule) = schedule else { return Ok(()) };
        let folder = BackupFolder { path: folder.to_owned(), node };
        let made = async {
            let passphrase = self.keys.open(Owner::BackupPassphrase, &schedule.passphrase)?;
            self.back_up(state, passphrase).await
        };
        let made = made.await.map_err(|error| chain(&error));
        let keep = schedule.keep as usize;
        let storing = watchword_cluster::off_thread(move || {
            let bytes = made?;
            let file = folder.add(&bytes).map_err(|error| chain(&error))?;
            let failure = folder.prune(&file, keep).err().map(|error| chain(&error));
            Ok::<_, String>((file.display().to_string(), bytes.len() as u64, failure))
        });
        let (file, failure) = match storing.await.map_err(|_| AdminError::UnexpectedResult)? {
            Ok((file, bytes, failure)) => {
                tracing::info!(file, bytes, "backup written");
                (Some((file.into(), bytes)), failure)
            }
            Err(why) => (None, Some(why)),
        };
        if let Some(error) = &failure {
            tracing::error!(error, "a scheduled backup has failed");
        }
        let (revision, failure) = (schedule.revision, failure.map(Into::into));
        self.replica.propose_alone(NoteBackup { node, revision, file, failure }.into()).await
    }
}

fn is_due(state: &State, node: NodeId) -> bool {
    let Some(due) = state.backup_due(node) else { return false };
    let failure = state.backups_of(node).and_then(|backups| backups.failure.as_ref());
    // A failure from before `due` delays nothing: a changed schedule tries at once.
    let retry = failure.filter(|(time, _)| *time >= due).map(|(time, _)| time.plus_ms(RETRY_MS));
    clock::now() >= retry.unwrap_or(due)
}
