//! Appends the entries that this node has applied to its journal.

use std::time::Duration;

use tokio::sync::mpsc::UnboundedSender;
use tokio::time::{Instant, sleep, timeout};
use watchword_backup::journal::{
    Encoder, JournalHeader, JournalKey, JournalKeys, JournalSpan, Mark, Position,
};
use watchword_backup::{FileName, FolderThread, ListedFile};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_base::random;
use watchword_cluster::LogTail;
use watchword_core::data_key::DataKeys;
use watchword_core::mutant::Mutant;
use watchword_core::sealed::Sealed;
use watchword_keys::{KeyError, Owner, RecoveryKey};

use super::guard::reverted_message;
use super::own_files::OwnFiles;
use super::{Coverage, WriteError, Writer};

/// Pause after a batch. A busy node loses about this much, and syncs no more often.
const BATCH_PAUSE: Duration = Duration::from_millis(200);
/// An idle node writes a mark this often: it says that nothing is missing, and that the node is alive.
const IDLE_MARK: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// How long one file grows.
const FILE_TIME: Duration = Duration::from_secs(60 * 60);
/// How long a node that stops waits for its last batch.
const LAST_BATCH_TIMEOUT: Duration = Duration::from_secs(1);

/// The state that the next batch leads to.
struct Target {
    mark: Mark,
    cluster: String,
    data_keys: DataKeys,
    /// `None` while backups are stopped.
    recovery_key: Option<Sealed>,
}

/// The file that grows.
struct OpenFile {
    name: FileName,
    encoder: Encoder,
    begun: Instant,
    last: Mark,
    key: RecoveryKey,
    /// The seal of `key` in the state. It changes with that key, and with the data key.
    sealed_key: Sealed,
    key_generation: u64,
}

struct Journal<'a> {
    writer: &'a Writer,
    tail: LogTail,
    thread: FolderThread,
    file: Option<OpenFile>,
    openings: u64,
    /// Gets the files that are complete.
    closed: UnboundedSender<FileName>,
}

/// Writes batches until the node stops.
pub(super) async fn keep(writer: &Writer, closed: UnboundedSender<FileName>) {
    let mut journal = Journal {
        writer,
        tail: LogTail::of(&writer.caller.cluster),
        thread: FolderThread::new(writer.setup.folder.clone()),
        file: None,
        openings: 0,
        closed,
    };
    let stop = &writer.caller.stop;
    let overdue = async {
        stop.cancelled().await;
        sleep(LAST_BATCH_TIMEOUT).await;
    };
    let writing = async {
        while !stop.is_cancelled() {
            let pause = journal.write_or_note_failure().await;
            stop.run_until_cancelled(journal.wait_for_entries(pause)).await;
        }
        if journal.file.is_some() {
            journal.write_or_note_failure().await;
        }
    };
    tokio::select! {
        biased;
        () = writing => {}
        () = overdue => {}
    }
}

impl Journal<'_> {
    async fn wait_for_entries(&self, pause: Duration) {
        sleep(pause).await;
        let cluster = &self.writer.caller.cluster;
        let mut changes = cluster.changes();
        let saved = self.file.as_ref().map_or(*changes.borrow(), |it| it.last.position.index);
        let idle = if self.file.is_some() { IDLE_MARK } else { BATCH_PAUSE * 5 };
        let grown = async { drop(changes.wait_for(|applied| *applied > saved).await) };
        drop(timeout(idle.saturating_sub(pause), grown).await);
    }

    /// Returns the pause before the next batch.
    async fn write_or_note_failure(&mut self) -> Duration {
        let Err(error) = self.write().await else { return BATCH_PAUSE };
        let failure = chain(&error);
        if self.writer.monitor.status().failure.as_ref() != Some(&failure) {
            tracing::error!(error = failure, "cannot write the backup journal");
        }
        self.close();
        self.writer.monitor.update(|status| status.failure = Some(failure));
        RETRY_PAUSE
    }

    async fn write(&mut self) -> Result<(), WriteError> {
        if self.file.is_none() {
            if self.target().is_none_or(|target| target.recovery_key.is_none()) {
                self.note_stopped();
                return Ok(());
            }
            // After a start, the state may be older than this node's own journal, and have an earlier key.
            if self.writer.caller.cluster.catch_up().await.is_err() {
                return Ok(());
            }
        }
        let Some(target) = self.target() else {
            self.close();
            return Ok(());
        };
        self.writer.monitor.update(|status| {
            status.behind_since.get_or_insert_with(clock::now);
        });
        let mut file = match self.file.take() {
            Some(file) if self.can_continue(file.last, &target) => {
                self.rotated(file, &target).await?
            }
            Some(_) | None => self.open(&target).await?,
        };
        if let Err(error) = self.write_batch(&mut file, target.mark).await {
            if self.can_continue(file.last, &target) {
                return Err(error);
            }
            // A snapshot from the leader has just replaced the log. The next file asks for a new base.
            self.close();
            return Ok(());
        }
        self.note_progress(&file);
        self.file = Some(file);
        // The last batch has the entry that has stopped the backups.
        if target.recovery_key.is_none() {
            self.close();
        }
        Ok(())
    }

    /// `None` if this node has no state that a journal can continue.
    fn target(&self) -> Option<Target> {
        let cluster = &self.writer.caller.cluster;
        // Before the state, which then has at least what this time promises.
        let complete_until = cluster.state_complete_until()?;
        let log_end =
            if Mutant::ShipUncommitted.is_active() { cluster.status().last_log } else { None };
        let target = self.tail.look(|index, state| {
            if !state.rules().backs_up_continuously {
                return None;
            }
            let position = Position::of(log_end.unwrap_or(index), state);
            Some(Target {
                mark: Mark { position, complete_until: complete_until.max(position.time) },
                cluster: state.nodes().cluster().to_string(),
                data_keys: *state.data_keys(),
                recovery_key: state.backup_schedule().map(|it| it.passphrase.clone()),
            })
        });
        target.flatten()
    }

    /// Whether the log still has the entries after `last`.
    fn can_continue(&self, last: Mark, target: &Target) -> bool {
        let index = last.position.index;
        index == target.mark.position.index || self.tail.has(index + 1)
    }

    /// Begins a file after those in the folder. If the log does not continue them, a new base must follow.
    async fn open(&mut self, target: &Target) -> Result<OpenFile, WriteError> {
        let key = self.recovery_key(target)?;
        let setup = self.writer.setup.clone();
        let own = OwnFiles {
            cluster: target.cluster.clone(),
            node: self.writer.caller.node(),
            key,
            keyring: self.writer.caller.keys.clone(),
        };
        let reading = self.thread.run(move |folder| {
            setup.enter_folder()?;
            Ok::<_, WriteError>((own.spans(folder)?, folder.is_remote()))
        });
        let (spans, is_remote) = reading.await?;
        self.writer.monitor.update(|status| status.is_remote = is_remote);
        let mut start = target.mark;
        let mut after = start.position.index;
        if let Some((name, JournalSpan { end, .. })) = spans.last() {
            let Position { index, records, digest, .. } = end.position;
            if self.tail.has_lost(index, records, digest).await {
                let message = reverted_message(self.thread.folder(), end.position);
                self.tail.fail(message.clone());
                return Err(WriteError::Other(message));
            }
            if self.can_continue(*end, target) {
                start = *end;
                after = unbroken_since(&spans);
            }
            drop(self.closed.send(name.clone()));
        }
        // After a power cut, a journal that is ahead of the store would stop this node.
        self.tail.wait_until_durable(start.position.index).await?;
        let file = self.begin(start, target, None).await?;
        self.openings += 1;
        let coverage = Coverage { opening: self.openings, after, until: start.position.index };
        self.writer.coverage.send_replace(Some(coverage));
        Ok(file)
    }

    /// `file`, or a new one after it. No entry that follows a new recovery key is written under the old one.
    async fn rotated(&self, file: OpenFile, target: &Target) -> Result<OpenFile, WriteError> {
        let Some(sealed_key) = &target.recovery_key else { return Ok(file) };
        let has_same_keys =
            *sealed_key == file.sealed_key && target.data_keys.generation == file.key_generation;
        if has_same_keys && file.begun.elapsed() < FILE_TIME {
            return Ok(file);
        }
        let next = self.begin(file.last, target, Some(file.key)).await?;
        drop(self.closed.send(file.name));
        Ok(next)
    }

    /// Creates a file that begins at `start`. The file before it has the key `earlier`.
    async fn begin(
        &self,
        start: Mark,
        target: &Target,
        earlier: Option<RecoveryKey>,
    ) -> Result<OpenFile, WriteError> {
        let caller = &self.writer.caller;
        let key = self.recovery_key(target)?;
        let header = JournalHeader {
            cluster: target.cluster.clone(),
            node: caller.node(),
            created: rfc3339(clock::now()),
            number: u32::from_be_bytes(random::bytes().map_err(KeyError::from)?),
        };
        let name = header.file_name();
        let keys = JournalKeys {
            data_keys: caller.keys.export(&target.data_keys)?,
            earlier: earlier.filter(|earlier| !earlier.matches(key.as_bytes())),
        };
        let own = OwnFiles {
            cluster: target.cluster.clone(),
            node: caller.node(),
            key: key.clone(),
            keyring: caller.keys.clone(),
        };
        let setup = self.writer.setup.clone();
        let file_name = name.clone();
        let creating = self.thread.run(move |folder| {
            setup.enter_folder()?;
            own.keep_wrapped_key(folder)?;
            let journal_key = JournalKey::derive(&own.key, &own.cluster)?;
            let mut encoder = Encoder::begin(journal_key, &header, &keys, start)?;
            folder.create(&file_name, &encoder.take())?;
            Ok::<_, WriteError>(encoder)
        });
        Ok(OpenFile {
            name,
            encoder: creating.await?,
            begun: tokio::time::Instant::now(),
            last: start,
            key,
            sealed_key: sealed_key(target)?.clone(),
            key_generation: target.data_keys.generation,
        })
    }

    async fn write_batch(&self, file: &mut OpenFile, mark: Mark) -> Result<(), WriteError> {
        let last = mark.position.index;
        let mut next = file.last.position.index + 1;
        while next <= last {
            let entries = self.tail.read(next, last).await?;
            file.encoder.add_entries(next, entries.commands())?;
            next += entries.commands().len() as u64;
            if next <= last {
                self.flush(file).await?;
            }
        }
        file.encoder.add_mark(mark)?;
        self.flush(file).await?;
        file.last = mark;
        Ok(())
    }

    async fn flush(&self, file: &mut OpenFile) -> Result<(), WriteError> {
        let name = file.name.clone();
        let offset = file.encoder.offset();
        let bytes = file.encoder.take();
        Ok(self.thread.run(move |folder| folder.append(&name, offset, &bytes)).await?)
    }

    fn recovery_key(&self, target: &Target) -> Result<RecoveryKey, WriteError> {
        let opened = self.writer.caller.keys.open(Owner::BackupPassphrase, sealed_key(target)?)?;
        Ok(RecoveryKey::from_passphrase(&opened))
    }

    fn note_progress(&self, file: &OpenFile) {
        let index = file.last.position.index;
        self.tail.note_saved(Some(index));
        self.writer.coverage.send_modify(|coverage| {
            coverage.iter_mut().for_each(|coverage| coverage.until = index);
        });
        let after = self.writer.coverage.borrow().map(|coverage| coverage.after);
        let has_base = *self.writer.base_index.borrow() >= after;
        self.writer.monitor.update(|status| {
            status.behind_since = None;
            status.failure = None;
            status.journal =
                Some(ListedFile { name: file.name.clone(), bytes: file.encoder.offset() });
            if has_base {
                status.complete_until = Some(file.last.complete_until);
            }
        });
    }

    fn note_stopped(&self) {
        if self.writer.monitor.status().behind_since.is_some() {
            self.writer.monitor.update(|status| {
                status.behind_since = None;
                status.failure = None;
            });
        }
    }

    fn close(&mut self) {
        self.file = None;
        self.tail.note_saved(None);
        self.writer.coverage.send_replace(None);
        self.writer.monitor.update(|status| status.journal = None);
    }
}

fn sealed_key(target: &Target) -> Result<&Sealed, WriteError> {
    target.recovery_key.as_ref().ok_or_else(|| WriteError::Other("backups were stopped".to_owned()))
}

/// The index after which `spans` have all entries.
fn unbroken_since(spans: &[(FileName, JournalSpan)]) -> u64 {
    let mut since = u64::MAX;
    for (_, span) in spans.iter().rev() {
        if since != u64::MAX && span.end.position.index < since {
            break;
        }
        since = span.start.position.index;
    }
    since
}
