//! Hands closed journals to the hook, and tells the cluster when that fails or the journal is behind.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::watch;
use tokio::time::sleep;
use watchword_admin_kit::hook::Hook;
use watchword_backup::FileName;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::command::NoteJournal;

use super::Writer;
use crate::saved_logs::LogFolder;

const LOOK: Duration = Duration::from_secs(5);
/// A journal that is so far behind raises an alert, in milliseconds.
const LAG_MS_MAX: u64 = 60_000;
/// How long the hook may take. A backup that is an hour late raises another alert.
const HOOK_TIMEOUT: Duration = Duration::from_secs(50 * 60);
const HOOK_RETRY: Duration = Duration::from_secs(10 * 60);
/// Journals that wait for a hook that fails. The next base makes older ones less important.
const UNCOPIED_MAX: usize = 12;

pub(super) async fn report_failures(writer: &Writer, closed: UnboundedReceiver<FileName>) {
    let copy_failure = watch::Sender::new(None);
    futures::join!(copy_journals(writer, closed, &copy_failure), report(writer, &copy_failure));
}

async fn report(writer: &Writer, copy_failure: &watch::Sender<Option<String>>) {
    let caller = &writer.caller;
    let node = caller.node();
    loop {
        sleep(LOOK).await;
        let failure = lag(writer).or_else(|| copy_failure.borrow().clone());
        let is_known = caller.cluster.look(|state| {
            let noted = state.backups_of(node).and_then(|it| it.journal_failure.as_ref());
            // The text may change with each try, as the free space does.
            state.backup_due(node).is_none() || noted.is_some() == failure.is_some()
        });
        if is_known {
            continue;
        }
        let note = NoteJournal { node, failure: failure.map(Arc::from) };
        if let Err(error) = caller.replica.propose_alone(note.into()).await {
            tracing::debug!(error = chain(&error), "cannot report the state of the backup journal");
        }
    }
}

fn lag(writer: &Writer) -> Option<String> {
    let status = writer.monitor.status();
    if clock::now().ms_since(status.behind_since?) < LAG_MS_MAX {
        return None;
    }
    let silent = format!("{} is not responding", writer.setup.folder.path().display());
    Some(status.failure.unwrap_or(silent))
}

async fn copy_journals(
    writer: &Writer,
    mut closed: UnboundedReceiver<FileName>,
    failure: &watch::Sender<Option<String>>,
) {
    let mut waiting = VecDeque::new();
    loop {
        if waiting.is_empty() {
            let Some(name) = closed.recv().await else { return };
            waiting.push_back(name);
        }
        while let Ok(name) = closed.try_recv() {
            waiting.push_back(name);
        }
        waiting.drain(..waiting.len().saturating_sub(UNCOPIED_MAX));
        let Some(name) = waiting.pop_front() else { continue };
        let copied = run_hook(
            writer,
            writer.setup.journal_hook.as_ref(),
            &writer.setup.folder.path_of(&name),
        )
        .await;
        failure.send_replace(copied.clone().err());
        if copied.is_err() {
            waiting.push_back(name);
            sleep(HOOK_RETRY).await;
        }
    }
}

/// Runs `hook` for `file`, if there is one.
pub(super) async fn run_hook(
    writer: &Writer,
    hook: Option<&Hook>,
    file: &Path,
) -> Result<(), String> {
    let Some(hook) = hook else { return Ok(()) };
    let cluster = writer.caller.cluster.look(|state| state.nodes().cluster()).to_string();
    let logs = LogFolder::in_folder(writer.setup.folder.path(), &cluster, writer.caller.node());
    let variables = [("BACKUP_FILE", file.as_os_str()), ("BACKUP_LOGS", logs.path().as_os_str())];
    let copied = hook.run(&[], &variables, HOOK_TIMEOUT).await;
    copied.map_err(|error| format!("the file was written, but not copied: {}", chain(&error)))
}
