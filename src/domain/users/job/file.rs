//! Keeps a started job in a file, so that a restart loses neither its progress nor its undo.
//!
//! A file is a list of sealed lines: the job, then its rows. A later line about a row replaces an earlier
//! one. A row is appended before its change is proposed, so no change is made whose undoing is unknown.
//!
//! The fingerprint key seals the lines, because it outlives every data key. A cluster that has none yet uses
//! the data key, as release 1.1 does.

use std::fs::{DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use data_encoding::BASE64;
use serde::{Deserialize, Serialize};
use watchword_admin_kit::{AdminError, Replica, Result};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::sealed::KeyId;
use watchword_keys::{FingerprintKey, KeyError, Owner, replace_private};

use super::store::{Item, STARTED_KEPT, SavedJob};

const ROWS_PER_LINE: usize = 1_000;

/// The folder with the jobs of this node.
#[derive(Clone)]
pub(super) struct JobFiles {
    folder: Arc<Path>,
    replica: Replica,
    /// Rows are appended side by side.
    writing: Arc<Mutex<()>>,
}

/// What some files have.
#[derive(Default)]
pub(super) struct Loaded {
    pub(super) jobs: Vec<(SavedJob, Vec<Item>)>,
    /// Their key may still come, because a node that has just started is behind.
    pub(super) unopened: Vec<PathBuf>,
}

#[derive(Serialize, Deserialize)]
enum Line {
    Job(Box<SavedJob>),
    /// Rows from this place on.
    Rows(usize, Vec<Item>),
}

impl JobFiles {
    pub(super) fn new(data_dir: &Path, replica: Replica) -> Self {
        Self { folder: data_dir.join("jobs").into(), replica, writing: Arc::default() }
    }

    /// The id of the key that seals now.
    pub(super) fn key_id(&self) -> Result<KeyId> {
        Ok(self.lasting_key()?.map_or_else(|| self.replica.keys.current().id(), |key| key.id()))
    }

    /// Replaces the file of a job. Returns [`Self::key_id`] from before that.
    pub(super) async fn save(&self, job: SavedJob, items: Vec<Item>) -> Result<KeyId> {
        let key = self.key_id()?;
        self.write(move |files| {
            let path = files.path(&job.id);
            let mut text = files.sealed(&Line::Job(Box::new(job)))?;
            for (number, rows) in items.chunks(ROWS_PER_LINE).enumerate() {
                let rows = rows.iter().map(Item::for_file).collect();
                text += &files.sealed(&Line::Rows(number * ROWS_PER_LINE, rows))?;
            }
            DirBuilder::new().recursive(true).mode(0o700).create(&files.folder)?;
            replace_private(&path, text.as_bytes()).map_err(io::Error::other)
        })
        .await?;
        Ok(key)
    }

    /// Appends the row at `place`. It is not synced: that would take longer than the change itself, and only
    /// a power cut can lose it.
    pub(super) async fn append(&self, id: String, place: usize, item: &Item) -> Result<()> {
        let line = Line::Rows(place, vec![item.for_file()]);
        self.write(move |files| {
            let text = files.sealed(&line)?;
            File::options().append(true).open(files.path(&id))?.write_all(text.as_bytes())
        })
        .await
    }

    pub(super) fn remove(&self, id: &str) {
        let path = self.path(id);
        tokio::spawn(off_thread(move || remove(&path)));
    }

    /// The jobs in these `paths`, or in the whole folder. A file is removed only if it is damaged, or if
    /// it is so old that its job has expired.
    pub(super) async fn load(&self, paths: Option<Vec<PathBuf>>) -> io::Result<Loaded> {
        let files = self.clone();
        off_thread(move || {
            let mut loaded = Loaded::default();
            for path in paths.map_or_else(|| files.all_paths(), Ok)? {
                match files.read(&path) {
                    Ok(job) => loaded.jobs.push(job),
                    Err(error) if may_open_later(&error) && !has_expired(&path) => {
                        loaded.unopened.push(path);
                    }
                    Err(error) => {
                        tracing::warn!(error = chain(&error), file = %path.display(), "cannot restore a job");
                        remove(&path);
                    }
                }
            }
            Ok(loaded)
        })
        .await?
    }

    fn all_paths(&self) -> io::Result<Vec<PathBuf>> {
        match std::fs::read_dir(&self.folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            entries => entries?.map(|entry| Ok(entry?.path())).collect(),
        }
    }

    fn read(&self, path: &Path) -> io::Result<(SavedJob, Vec<Item>)> {
        let text = std::fs::read_to_string(path)?;
        // A crash may have cut the last line short.
        let mut lines = text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        let Some(Line::Job(job)) = lines.next().map(|line| self.opened(line)).transpose()? else {
            return Err(io::Error::other("the file does not begin with a job"));
        };
        let mut items = Vec::new();
        for line in lines {
            let Line::Rows(first, rows) = self.opened(line)? else { continue };
            for (place, row) in (first..).zip(rows) {
                match items.get_mut(place) {
                    Some(earlier) => *earlier = row,
                    None => items.push(row),
                }
            }
        }
        Ok((*job, items))
    }

    async fn write(
        &self,
        work: impl FnOnce(&Self) -> io::Result<()> + Send + 'static,
    ) -> Result<()> {
        let files = self.clone();
        let written = off_thread(move || {
            let _writing = files.writing.lock().unwrap_or_else(PoisonError::into_inner);
            work(&files)
        });
        written.await.flatten().map_err(AdminError::JobFile)
    }

    fn lasting_key(&self) -> Result<Option<FingerprintKey>, KeyError> {
        self.replica.cluster.look(|state| self.replica.keys.fingerprint_key(state))
    }

    fn sealed(&self, line: &Line) -> io::Result<String> {
        let text = serde_json::to_vec(line)?;
        let sealed = match self.lasting_key().map_err(io::Error::other)? {
            Some(key) => key.seal(Owner::Job, &text),
            None => self.replica.keys.seal(Owner::Job, &text),
        };
        Ok(BASE64.encode(sealed.map_err(io::Error::other)?.as_bytes()) + "\n")
    }

    fn opened(&self, line: &str) -> io::Result<Line> {
        let sealed = BASE64.decode(line.as_bytes()).map_err(io::Error::other)?;
        let text = self
            .replica
            .keys
            .open_bytes(Owner::Job, &sealed)
            .or_else(|error| self.lasting_key()?.ok_or(error)?.open(Owner::Job, &sealed));
        Ok(serde_json::from_slice(&text.map_err(io::Error::other)?)?)
    }

    fn path(&self, id: &str) -> PathBuf {
        self.folder.join(id)
    }
}

fn may_open_later(error: &io::Error) -> bool {
    let is_disk_error = error.raw_os_error().is_some() && error.kind() != io::ErrorKind::NotFound;
    is_disk_error || error.get_ref().is_some_and(|cause| cause.is::<KeyError>())
}

fn has_expired(path: &Path) -> bool {
    let written = std::fs::metadata(path).and_then(|file| file.modified());
    let now = UNIX_EPOCH + Duration::from_millis(clock::now().0);
    written.is_ok_and(|written| written + STARTED_KEPT <= now)
}

fn remove(path: &Path) {
    if let Err(error) = std::fs::remove_file(path)
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(%error, file = %path.display(), "cannot remove the file of a job");
    }
}
