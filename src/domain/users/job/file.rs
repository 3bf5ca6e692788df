//! Keeps a started job in a file, so that a restart loses neither its progress nor its undo.
//!
//! A file is a list of sealed lines: the job, then its rows. A later line about a row replaces an earlier
//! one. A row is appended before its change is proposed, so no change is made whose undoing is unknown.

use std::fs::{DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use data_encoding::BASE64;
use serde::{Deserialize, Serialize};
use watchword_admin_kit::{AdminError, Result};
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_keys::{Keyring, Owner, replace_private};

use super::store::{Item, SavedJob};

const ROWS_PER_LINE: usize = 1_000;

/// The folder with the jobs of this node.
#[derive(Clone)]
pub(super) struct JobFiles {
    folder: Arc<Path>,
    keys: Arc<Keyring>,
    /// Rows are appended side by side.
    writing: Arc<Mutex<()>>,
}

#[derive(Serialize, Deserialize)]
enum Line {
    Job(Box<SavedJob>),
    /// Rows from this place on.
    Rows(usize, Vec<Item>),
}

impl JobFiles {
    pub(super) fn new(data_dir: &Path, keys: Arc<Keyring>) -> Self {
        Self { folder: data_dir.join("jobs").into(), keys, writing: Arc::default() }
    }

    /// Replaces the file of a job.
    pub(super) async fn save(&self, job: SavedJob, items: Vec<Item>) -> Result<()> {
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
        .await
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

    /// All jobs in the folder. A file that cannot be read is removed: its data key may have been retired.
    pub(super) async fn load(&self) -> io::Result<Vec<(SavedJob, Vec<Item>)>> {
        let files = self.clone();
        off_thread(move || {
            let entries = match std::fs::read_dir(&files.folder) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
                entries => entries?,
            };
            let mut jobs = Vec::new();
            for entry in entries {
                let path = entry?.path();
                match files.read(&path) {
                    Ok(job) => jobs.push(job),
                    Err(error) => {
                        tracing::warn!(error = chain(&error), file = %path.display(), "cannot restore a job");
                        remove(&path);
                    }
                }
            }
            Ok(jobs)
        })
        .await?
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

    fn sealed(&self, line: &Line) -> io::Result<String> {
        let sealed =
            self.keys.seal(Owner::Job, &serde_json::to_vec(line)?).map_err(io::Error::other)?;
        Ok(BASE64.encode(sealed.as_bytes()) + "\n")
    }

    fn opened(&self, line: &str) -> io::Result<Line> {
        let sealed = BASE64.decode(line.as_bytes()).map_err(io::Error::other)?;
        Ok(serde_json::from_slice(
            &self.keys.open_bytes(Owner::Job, &sealed).map_err(io::Error::other)?,
        )?)
    }

    fn path(&self, id: &str) -> PathBuf {
        self.folder.join(id)
    }
}

fn remove(path: &Path) {
    if let Err(error) = std::fs::remove_file(path)
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(%error, file = %path.display(), "cannot remove the file of a job");
    }
}
