//! Stops a node whose backup folder knows more than the node: its data was put back, or the cluster was
//! restored elsewhere.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use watchword_backup::journal::{self, JournalKey, JournalSpan, Position};
use watchword_backup::{FileName, Folder, FolderThread, ListedFile};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::{Cluster, LogTail};
use watchword_core::State;
use watchword_core::node::NodeId;
use watchword_keys::{Keyring, Owner, RecoveryKey};

use super::{WriteError, Writer};

/// How long a start waits for the folder. If it answers later, the journal makes the same check.
const START_TIMEOUT: Duration = Duration::from_secs(3);
/// Pause between two looks for a restored cluster.
const LOOK: Duration = Duration::from_secs(10);

/// Refuses a node that has lost entries which its own journal has.
///
/// # Errors
/// Says what the operator must do.
#[compiled_here]
pub async fn check_not_reverted(
    cluster: &Cluster,
    keys: &Keyring,
    folder: Folder,
) -> Result<(), String> {
    let node = cluster.node_id();
    let thread = FolderThread::new(folder);
    let state = cluster.state();
    let reading = read_journals(&thread, &state, keys, move |writer| writer == node);
    let Ok(Ok(spans)) = timeout(START_TIMEOUT, reading).await else { return Ok(()) };
    let Some((_, last)) = spans.last() else { return Ok(()) };
    let Position { index, records, digest, .. } = last.end.position;
    if LogTail::of(cluster).has_lost(index, records, digest).await {
        return Err(reverted_message(thread.folder(), last.end.position));
    }
    Ok(())
}

pub(super) fn reverted_message(folder: &Folder, journal_end: Position) -> String {
    let folder = folder.path().display();
    format!(
        "this node's data is an old copy: its backups in {folder} have later changes, up to {}. If \
         other nodes have a quorum, replace this one with `watchword replace`; otherwise move its \
         data directory away and run: watchword restore {folder} --lost-nodes all",
        rfc3339(journal_end.time)
    )
}

/// Stops this node when the journal of another one shows a later epoch. That needs a shared folder, but no
/// connection between the two.
pub(super) async fn watch_for_restores(writer: &Writer) {
    let caller = &writer.caller;
    let thread = FolderThread::new(writer.setup.folder.clone());
    loop {
        let state = caller.cluster.state();
        let nodes = state.nodes().clone();
        // A restored node has an id that no earlier state knows.
        let is_stranger = move |node| nodes.get(node).is_none();
        let epoch = state.nodes().epoch();
        let source = JournalSource::of(&state, &caller.keys);
        drop(state);
        if let Ok(Some(source)) = source
            && let Ok(spans) = thread.run(move |folder| source.spans(folder, is_stranger)).await
            && let Some((name, last)) = spans.last()
            && last.end.position.epoch > epoch
        {
            LogTail::of(&caller.cluster).note_epoch(last.end.position.epoch);
            // A node that has just joined has a later epoch than its state.
            if caller.cluster.is_left_behind() {
                return tracing::error!(file = %name, "the cluster was restored without this node");
            }
        }
        sleep(LOOK).await;
    }
}

/// The journals that the recovery key of `state` opens, of the nodes that are `wanted`. The latest is last.
///
/// # Errors
/// When the folder cannot be read.
pub async fn read_journals(
    thread: &FolderThread,
    state: &State,
    keys: &Keyring,
    wanted: impl Fn(NodeId) -> bool + Send + 'static,
) -> Result<Vec<(FileName, JournalSpan)>, String> {
    let source = JournalSource::of(state, keys).map_err(|error| chain(&error))?;
    let Some(source) = source else { return Ok(Vec::new()) };
    thread.run(move |folder| source.spans(folder, wanted)).await.map_err(|error| chain(&error))
}

/// What it takes to read a cluster's journals.
struct JournalSource {
    cluster: String,
    key: RecoveryKey,
}

impl JournalSource {
    fn of(state: &State, keys: &Keyring) -> Result<Option<Self>, WriteError> {
        let Some(schedule) = state.backup_schedule() else { return Ok(None) };
        let key = keys.open(Owner::BackupPassphrase, &schedule.passphrase)?;
        let cluster = state.nodes().cluster().to_string();
        Ok(Some(Self { cluster, key: RecoveryKey::from_passphrase(&key) }))
    }

    /// Blocks.
    fn spans(
        &self,
        folder: &Folder,
        wanted: impl Fn(NodeId) -> bool,
    ) -> Result<Vec<(FileName, JournalSpan)>, WriteError> {
        if !folder.path().exists() {
            return Ok(Vec::new());
        }
        let mut files = folder.list()?;
        files.retain(|ListedFile { name, .. }| {
            name.is_journal() && name.is_of(&self.cluster) && wanted(name.node)
        });
        // A passphrase takes argon2's time.
        if files.is_empty() {
            return Ok(Vec::new());
        }
        Ok(journal::spans(folder, &files, &JournalKey::derive(&self.key, &self.cluster)?)?)
    }
}
