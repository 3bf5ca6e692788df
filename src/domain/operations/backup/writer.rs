//! Writes this node's scheduled backups, and tells the cluster how that went.

use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::sleep;
use watchword_admin_kit::hook::Hook;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::command::NoteBackup;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_keys::Owner;

use super::back_up;
use super::folder::BackupFolder;
use crate::saved_logs::folder::LogFolder;
use crate::saved_logs::segment::export_segment;

/// Pause between two looks at the schedule.
const LOOK: Duration = Duration::from_secs(1);
/// Pause after the cluster has not answered.
const RECOVERY: Duration = Duration::from_secs(60);
/// Pause after a backup has failed, in milliseconds.
const RETRY_MS: u64 = 10 * 60 * 1000;
/// How long a backup waits for the logs, in milliseconds.
const LOG_WAIT_MS: u64 = 30 * 60 * 1000;
/// How long the hook may take. A backup that is an hour late raises another alert.
const HOOK_TIMEOUT: Duration = Duration::from_secs(50 * 60);

/// Until the node stops, writes the backups that are due into `folder`, and runs `hook` after each.
#[compiled_here]
pub async fn write_backups(caller: Caller, folder: PathBuf, hook: Option<Hook>) {
    caller.stop.run_until_cancelled(write_when_due(&caller, &folder, hook.as_ref())).await;
}

async fn write_when_due(caller: &Caller, folder: &Path, hook: Option<&Hook>) {
    loop {
        sleep(LOOK).await;
        // With a wrong clock, a node would write one backup after the other.
        let is_due = caller.cluster.look(|state| is_due(state, caller.node()))
            && caller.cluster.time().is_ok();
        let is_due = is_due && !waits_for_logs(caller);
        if is_due && let Err(error) = write_backup(caller, folder, hook).await {
            tracing::warn!(error = chain(&error), "a backup was interrupted; will retry");
            sleep(RECOVERY).await;
        }
    }
}

/// A new node first fetches the logs. But a gap that no node can fill must not stop the backups.
fn waits_for_logs(caller: &Caller) -> bool {
    let due = caller.cluster.look(|state| state.backup_due(caller.node()));
    due.is_some_and(|due| clock::now().ms_since(due) < LOG_WAIT_MS)
        && caller.cluster.missing_history() > 0
}

async fn write_backup(caller: &Caller, folder: &Path, hook: Option<&Hook>) -> Result<()> {
    caller.follow_data_key().await?;
    let (state, node) = (caller.cluster.read_archived().await?, caller.node());
    let schedule = state.backup_schedule().filter(|_| is_due(&state, node)).cloned();
    let Some(schedule) = schedule else { return Ok(()) };
    let made = async {
        let passphrase = caller.keys.open(Owner::BackupPassphrase, &schedule.passphrase)?;
        back_up(caller, state.clone(), passphrase).await
    };
    let made = made.await.map_err(|error| chain(&error));
    let worker = caller.clone();
    let keep = schedule.keep as usize;
    let own = BackupFolder { path: folder.to_owned(), node };
    let storing = watchword_cluster::off_thread(move || store(&worker, &own, &made?, &state, keep));
    let (file, failure) = match storing.await.map_err(|_| AdminError::UnexpectedResult)? {
        Ok(Stored { file, bytes, logs, failure }) => {
            tracing::info!(file = %file.display(), bytes, "backup written");
            let paths = [("BACKUP_FILE", file.as_os_str()), ("BACKUP_LOGS", logs.as_os_str())];
            let copied = match hook {
                Some(hook) => hook.run(&[], &paths, HOOK_TIMEOUT).await,
                None => Ok(()),
            };
            let not_copied =
                |error| format!("the file was written, but not copied: {}", chain(&error));
            let failure = failure.or(copied.err().map(not_copied));
            (Some((file.display().to_string().into(), bytes)), failure)
        }
        Err(why) => (None, Some(why)),
    };
    if let Some(error) = &failure {
        tracing::error!(error, "a scheduled backup has failed");
    }
    let (revision, failure) = (schedule.revision, failure.map(Into::into));
    caller
        .replica
        .propose_alone(NoteBackup { node, revision, file, failure, is_proved: false }.into())
        .await
}

/// Writes `backup` of `state` and its logs, and deletes old backups. Blocks.
fn store(
    caller: &Caller,
    folder: &BackupFolder,
    backup: &[u8],
    state: &State,
    keep: usize,
) -> Result<Stored, String> {
    let file = folder.add(backup).map_err(|error| chain(&error))?;
    let cluster = state.nodes().cluster().to_string();
    let logs = LogFolder::of_node(&file, &cluster, folder.node);
    let saved = logs.update(state.history(), |first| {
        let bytes = export_segment(&caller.cluster, &caller.keys, state, first);
        let bytes = bytes.map_err(|error| chain(&error))?;
        folder.check_space(bytes.len()).map_err(|error| chain(&error))?;
        Ok(bytes)
    });
    let removed = state.nodes().iter().filter(|(_, node)| node.removed.is_some());
    let removed: Vec<NodeId> = removed.map(|(id, _)| id).collect();
    let pruned = folder.prune(&file, keep, &removed).map_err(|error| chain(&error));
    let failure = saved.map_err(|error| chain(&error)).and(pruned).and_then(|with_backups| {
        // Our folder has their records too, except for any that a recovery has lost. So theirs stays
        // as long as their backups, unless it may name an erased user.
        let has_erasures = state.history().erased().next().is_some();
        let mut obsolete = removed.iter().filter(|id| has_erasures || !with_backups.contains(id));
        obsolete.try_for_each(|id| {
            LogFolder::of_node(&file, &cluster, *id).remove().map_err(|error| chain(&error))
        })
    });
    let failure = failure.err();
    Ok(Stored { file, bytes: backup.len() as u64, logs: logs.path().to_owned(), failure })
}

/// A backup that was written.
struct Stored {
    file: PathBuf,
    bytes: u64,
    logs: PathBuf,
    /// What has failed after that.
    failure: Option<String>,
}

fn is_due(state: &State, node: NodeId) -> bool {
    let Some(due) = state.backup_due(node) else { return false };
    let failure = state.backups_of(node).and_then(|backups| backups.failure.as_ref());
    // A failure from before `due` delays nothing: a changed schedule tries at once.
    let retry = failure.filter(|(time, _)| *time >= due).map(|(time, _)| time.plus_ms(RETRY_MS));
    clock::now() >= retry.unwrap_or(due)
}
