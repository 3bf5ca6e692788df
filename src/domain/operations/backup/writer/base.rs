//! Writes and proves this node's bases, and tells the cluster how that went.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use watchword_admin_kit::{AdminError, Caller};
use watchword_backup::backup_file::{self, Header, Origin};
use watchword_backup::proof::Proof;
use watchword_backup::{FileKind, FileName, Folder, FolderThread};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_cluster::LogTail;
use watchword_core::State;
use watchword_core::command::NoteBackup;
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;
use watchword_keys::Owner;
use zeroize::Zeroizing;

use super::pruning::{Pruning, header_of};
use super::report::run_hook;
use super::{Coverage, WriteError, Writer, start_default_backups};
use crate::saved_logs::LogFolder;
use crate::saved_logs::segment::export_segment;

/// Pause between two looks at the schedule.
const LOOK: Duration = Duration::from_secs(1);
/// Pause after the cluster has not answered.
const RECOVERY: Duration = Duration::from_secs(10);
/// Pause after a base has failed.
const RETRY: Duration = Duration::from_secs(10 * 60);
/// Pause between two rounds of pruning without a new base.
const PRUNING_PAUSE: Duration = Duration::from_secs(30);
/// How long a base waits for the logs.
const LOG_WAIT: Duration = Duration::from_secs(30 * 60);
/// How long a proof waits until the journal has reached its base.
const JOURNAL_WAIT: Duration = Duration::from_secs(30);
/// A replay of so many entries takes about a minute.
const ENTRIES_PER_BASE: u64 = 5_000_000;
/// Where release 1.1 wrote backups by default, in the data directory.
const FORMER_FOLDER: &str = "backups";

/// A base in the folder.
#[derive(Clone)]
struct WrittenBase {
    name: FileName,
    index: u64,
    epoch: Option<u64>,
}

/// A base that was just written.
struct NewBase {
    written: WrittenBase,
    bytes: u64,
    digest: [u8; 32],
    /// Why its logs are incomplete.
    log_failure: Option<String>,
}

/// A try that has failed.
struct FailedTry {
    at: Instant,
    /// A new schedule, and a journal that was opened again, are tried at once.
    circumstances: (Option<u64>, Option<u64>),
}

struct Bases<'a> {
    writer: &'a Writer,
    thread: FolderThread,
    latest: Option<WrittenBase>,
    /// The opening of the journal at which `latest` was read from the folder.
    listed_at: Option<u64>,
    failed: Option<FailedTry>,
    lacks_logs_since: Option<Instant>,
    pruned: Instant,
}

pub(super) async fn write_when_due(writer: &Writer) {
    let mut bases = Bases {
        writer,
        thread: FolderThread::new(writer.setup.folder.clone()),
        latest: None,
        listed_at: None,
        failed: None,
        lacks_logs_since: None,
        pruned: tokio::time::Instant::now(),
    };
    loop {
        sleep(LOOK).await;
        // With a wrong clock, a node would write one base after the other.
        if writer.caller.cluster.time().is_ok()
            && let Err(error) = bases.step().await
        {
            tracing::warn!(error = chain(&error), "a backup was interrupted; will retry");
            sleep(RECOVERY).await;
        }
    }
}

impl Bases<'_> {
    async fn step(&mut self) -> Result<(), WriteError> {
        let caller = &self.writer.caller;
        if caller.cluster.look(State::awaits_default_backups) {
            return Ok(start_default_backups(caller).await?);
        }
        let coverage = *self.writer.coverage.borrow();
        if let Some(coverage) = coverage.filter(|it| self.listed_at != Some(it.opening)) {
            let latest = self.find_latest().await?;
            self.set_latest(latest);
            self.listed_at = Some(coverage.opening);
        }
        if self.is_due(coverage) && !self.waits_for_logs() {
            return self.write_and_report().await;
        }
        if self.pruned.elapsed() >= PRUNING_PAUSE {
            self.pruned = tokio::time::Instant::now();
            self.prune_for_space().await?;
        }
        Ok(())
    }

    fn is_due(&self, coverage: Option<Coverage>) -> bool {
        let caller = &self.writer.caller;
        if let Some(failed) = &self.failed
            && failed.at.elapsed() < RETRY
            && failed.circumstances == self.circumstances()
        {
            return false;
        }
        let is_journal_failing = self.writer.monitor.status().failure.is_some();
        caller.cluster.look(|state| {
            let Some(due) = state.backup_due(caller.node()) else { return false };
            let is_scheduled = clock::now() >= due;
            if !state.rules().backs_up_continuously || is_journal_failing {
                return is_scheduled;
            }
            // A base before the journal would need another one at once.
            let Some(coverage) = coverage else { return false };
            let is_continued = self.latest.as_ref().is_some_and(|latest| {
                latest.epoch == Some(state.nodes().epoch())
                    && latest.index >= coverage.after
                    && coverage.until < latest.index + ENTRIES_PER_BASE
            });
            is_scheduled || !is_continued
        })
    }

    /// A node that got a snapshot first fetches the logs. But a gap that no node can fill must not stop the
    /// backups.
    fn waits_for_logs(&mut self) -> bool {
        if self.writer.caller.cluster.missing_history() == 0 {
            self.lacks_logs_since = None;
            return false;
        }
        self.lacks_logs_since.get_or_insert_with(tokio::time::Instant::now).elapsed() < LOG_WAIT
    }

    fn circumstances(&self) -> (Option<u64>, Option<u64>) {
        let cluster = &self.writer.caller.cluster;
        (cluster.look(|state| state.backup_schedule().map(|it| it.revision)), self.listed_at)
    }

    async fn write_and_report(&mut self) -> Result<(), WriteError> {
        let caller = &self.writer.caller;
        let (index, state) = exact_state(caller).await?;
        let Some(schedule) = state.backup_schedule().cloned() else { return Ok(()) };
        let node = caller.node();
        let has_proofs = state.rules().backs_up_continuously;
        let key = caller.keys.open(Owner::BackupPassphrase, &schedule.passphrase)?;
        let mut note = NoteBackup {
            node,
            revision: schedule.revision,
            file: None,
            failure: None,
            is_proved: false,
        };
        let failure = match self.write(index, state, key.clone()).await {
            Ok(base) => {
                let path = self.thread.folder().path_of(&base.written.name);
                tracing::info!(file = %path.display(), bytes = base.bytes, "backup written");
                let previous = self.latest.clone();
                self.set_latest(Some(base.written.clone()));
                note.file = Some((path.display().to_string().into(), base.bytes));
                // Only a proved base replaces earlier ones.
                let mut kept = self.prove(&base, previous, key).await;
                if kept.is_ok() {
                    note.is_proved = has_proofs;
                    kept = self.prune(base.written.name.created).await;
                }
                let hook = self.writer.setup.base_hook.as_ref();
                let copied = run_hook(self.writer, hook, &path).await;
                kept.err().or(base.log_failure).or(copied.err())
            }
            Err(error) => Some(chain(&error)),
        };
        self.failed = None;
        if note.file.is_none() {
            let at = tokio::time::Instant::now();
            self.failed = Some(FailedTry { at, circumstances: self.circumstances() });
        }
        if let Some(error) = &failure {
            tracing::error!(error, "a scheduled backup has failed");
        }
        note.failure = failure.map(Into::into);
        Ok(caller.replica.propose_alone(note.into()).await?)
    }

    /// Writes the logs of `state`, and then its base. So every base in the folder has its logs.
    async fn write(
        &self,
        index: u64,
        state: State,
        key: Zeroizing<Vec<u8>>,
    ) -> Result<NewBase, WriteError> {
        let caller = self.writer.caller.clone();
        let setup = self.writer.setup.clone();
        let writing = self.thread.run(move |folder| {
            setup.enter_folder()?;
            let cluster = state.nodes().cluster().to_string();
            let log_failure = save_logs(&caller, folder, &state).err();
            let name = FileName::new(FileKind::Base, &cluster, caller.node(), clock::now());
            let origin = Origin { cluster, created: rfc3339(name.created), index };
            let data_keys = caller.keys.export(state.data_keys())?;
            let state = state.into_saved();
            let bytes = backup_file::write(origin, &key, &data_keys, &state)?;
            folder.create(&name, &bytes)?;
            Ok(NewBase {
                written: WrittenBase::of(name, &backup_file::header(&bytes)?),
                bytes: bytes.len() as u64,
                digest: state.digest().map_err(backup_file::BackupError::from)?,
                log_failure,
            })
        });
        writing.await
    }

    async fn prove(
        &self,
        base: &NewBase,
        previous: Option<WrittenBase>,
        key: Zeroizing<Vec<u8>>,
    ) -> Result<(), String> {
        let folder = self.thread.folder();
        let mut proof = Proof {
            base: folder.path_of(&base.written.name),
            previous: None,
            digest: base.digest,
            key,
        };
        if let Some(previous) = previous
            && self.is_journal_between(&previous, &base.written).await
        {
            proof.previous = Some(folder.path_of(&previous.name));
        }
        let prover = self.writer.setup.prover;
        let bytes = base.bytes;
        let proving = self.thread.run(move |_| Ok::<_, WriteError>(prover.prove(&proof, bytes)));
        let proved = proving.await.unwrap_or_else(|error| Err(chain(&error)));
        proved.map_err(|reason| format!("a test restore has not proved the file: {reason}"))
    }

    /// Deletes what has expired, now that the base of the time `proved` is proved.
    async fn prune(&self, proved: Timestamp) -> Result<(), String> {
        let Some(pruning) = self.pruning() else { return Ok(()) };
        let former = self.writer.setup.data_dir.as_ref().map(|dir| dir.join(FORMER_FOLDER));
        let pruned = self.thread.run(move |folder| {
            pruning.run(folder, proved)?;
            match former {
                Some(former) if former.is_dir() && former != folder.path() => {
                    pruning.run_on_former(&Folder::at(former))
                }
                Some(_) | None => Ok(()),
            }
        });
        pruned.await.map_err(|error| chain(&error))
    }

    /// Whether the journal should lead from `previous` to `base`. Waits a moment for it.
    async fn is_journal_between(&self, previous: &WrittenBase, base: &WrittenBase) -> bool {
        if previous.epoch.is_none() {
            return false;
        }
        let mut coverage = self.writer.coverage.subscribe();
        let reaching = coverage.wait_for(|it| it.is_none_or(|it| it.until >= base.index));
        let Ok(Ok(reached)) = timeout(JOURNAL_WAIT, reaching).await else { return false };
        reached.is_some_and(|coverage| coverage.after <= previous.index)
    }

    /// A full folder drops its oldest days.
    async fn prune_for_space(&self) -> Result<(), WriteError> {
        let caller = &self.writer.caller;
        let proved = caller.cluster.look(|state| state.backups_of(caller.node())?.proved);
        let (Some(proved), Some(pruning)) = (proved, self.pruning()) else { return Ok(()) };
        let pruning = self.thread.run(move |folder| match folder.check_mounted() {
            Ok(()) => pruning.run(folder, proved),
            // The journal reports that.
            Err(_) => Ok(()),
        });
        pruning.await
    }

    fn pruning(&self) -> Option<Pruning> {
        let caller = &self.writer.caller;
        caller.cluster.look(|state| Pruning::of(state, caller.node()))
    }

    async fn find_latest(&self) -> Result<Option<WrittenBase>, WriteError> {
        let caller = &self.writer.caller;
        let cluster = caller.cluster.look(|state| state.nodes().cluster()).to_string();
        let node = caller.node();
        self.thread.run(move |folder| latest_base(folder, &cluster, node)).await
    }

    fn set_latest(&mut self, latest: Option<WrittenBase>) {
        let continued = latest.as_ref().filter(|base| base.epoch.is_some());
        self.writer.base_index.send_replace(continued.map(|base| base.index));
        self.latest = latest;
    }
}

impl WrittenBase {
    fn of(name: FileName, header: &Header) -> Self {
        Self { name, index: header.index, epoch: header.epoch }
    }
}

/// A state with everything that was committed before this call, and with all its records in the archive.
/// Returns it with the index of exactly its last entry.
async fn exact_state(caller: &Caller) -> Result<(u64, State), AdminError> {
    caller.follow_data_key().await?;
    let exact = LogTail::of(&caller.cluster).look(|index, state| (index, state.clone()));
    caller.cluster.catch_up().await?;
    exact.ok_or(AdminError::UnexpectedResult)
}

/// Blocks.
fn save_logs(caller: &Caller, folder: &Folder, state: &State) -> Result<usize, String> {
    let cluster = state.nodes().cluster().to_string();
    let logs = LogFolder::in_folder(folder.path(), &cluster, caller.node());
    let saved = logs.update(state.history(), |first| {
        let bytes = export_segment(&caller.cluster, &caller.keys, state, first);
        let bytes = bytes.map_err(|error| chain(&error))?;
        folder.check_space(bytes.len()).map_err(|error| chain(&error))?;
        Ok(bytes)
    });
    saved.map_err(|error| chain(&error))
}

/// Blocks.
fn latest_base(
    folder: &Folder,
    cluster: &str,
    node: NodeId,
) -> Result<Option<WrittenBase>, WriteError> {
    let names = folder.list()?.into_iter().map(|file| file.name);
    let own = names
        .filter(|name| name.kind == FileKind::Base && name.is_of(cluster) && name.node == node);
    let bases = own
        .filter_map(|name| header_of(folder, &name).map(|header| WrittenBase::of(name, &header)));
    Ok(bases.max_by_key(|base| (base.epoch, base.index)))
}
