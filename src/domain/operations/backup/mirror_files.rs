//! Serves this node's own backup files to mirrors. They are encrypted, and nothing else in the folder is served.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, BACKUP_CHUNK_BYTES, BackupFileQuery, BackupFileView, BackupFiles,
};
use watchword_backup::{Folder, FolderError, FolderThread, MirroredFile, content_version};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::node::NodeId;

use crate::Backups;

/// A hung share never answers.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Reads the folder on a thread other than the writer's, which no mirror must delay.
#[derive(Default)]
pub(crate) struct FolderReader(Mutex<Option<FolderThread>>);

#[compiled_here]
impl Handler<api::ListBackupFiles> for Backups {
    async fn handle(&self, caller: &Caller, _: api::ListBackupFiles) -> Result<BackupFiles> {
        let Some(folder) = self.monitor.status().folder else { return Ok(BackupFiles::default()) };
        let cluster = cluster_id(caller);
        let node = caller.node();
        let mut files = self.reader.run(folder, move |folder| list(folder, &cluster, node)).await?;
        // What lies beyond may be half a frame.
        if let Some(journal) = self.monitor.status().journal {
            let name = journal.name.to_string();
            for file in files.iter_mut().filter(|file| file.name == name) {
                file.bytes = journal.bytes;
            }
        }
        Ok(BackupFiles { files })
    }
}

#[compiled_here]
impl Handler<api::ReadBackupFile> for Backups {
    async fn handle(&self, caller: &Caller, op: api::ReadBackupFile) -> Result<Vec<u8>> {
        let missing = AdminError::NotFound { what: "backup file", name: op.query.name.clone() };
        let file = MirroredFile::parse(&op.query.name);
        let is_own = file.is_some_and(|file| file.is_of(&cluster_id(caller), caller.node()));
        let folder = if is_own { self.monitor.status().folder } else { None };
        let Some(folder) = folder else { return Err(missing) };
        let query = op.query;
        let chunk = self.reader.run(folder, move |folder| {
            let path = folder.path().join(&query.name);
            unless_missing(read(&path, &query), &path).map(Option::flatten)
        });
        chunk.await?.ok_or(missing)
    }
}

impl FolderReader {
    async fn run<T: Send + 'static>(
        &self,
        folder: Folder,
        work: impl FnOnce(&Folder) -> Result<T, FolderError> + Send + 'static,
    ) -> Result<T> {
        let thread = self.thread_for(folder);
        let reason = match tokio::time::timeout(TIMEOUT, thread.run(work)).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(error)) => chain(&error),
            Err(_) => "the node's backup folder is not responding".to_owned(),
        };
        Err(AdminError::Conflict(reason))
    }

    fn thread_for(&self, folder: Folder) -> FolderThread {
        let mut thread = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        thread.take_if(|thread| thread.folder().path() != folder.path());
        thread.get_or_insert_with(|| FolderThread::new(folder)).clone()
    }
}

fn cluster_id(caller: &Caller) -> String {
    caller.cluster.look(|state| state.nodes().cluster()).to_string()
}

fn list(folder: &Folder, cluster: &str, node: NodeId) -> Result<Vec<BackupFileView>, FolderError> {
    let mut files = Vec::new();
    for file in folder.list()?.iter().filter(|it| it.name.is_of(cluster) && it.name.node == node) {
        files.push(BackupFileView {
            name: file.name.to_string(),
            bytes: file.bytes,
            version: None,
        });
    }
    let logs = MirroredFile::log_folder(cluster, node);
    let path = folder.path().join(&logs);
    let entries = fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    for entry in unless_missing(entries, &path)?.unwrap_or_default() {
        let name = format!("{logs}/{}", entry.file_name().display());
        if MirroredFile::parse(&name).is_some() {
            files.extend(unless_missing(describe_log(&entry.path(), name), &entry.path())?);
        }
    }
    Ok(files)
}

fn describe_log(path: &Path, name: String) -> io::Result<BackupFileView> {
    let file = open(path)?;
    Ok(BackupFileView {
        name,
        bytes: file.metadata()?.len(),
        version: Some(content_version(&file)?),
    })
}

/// `None`: the file has another version by now.
fn read(path: &Path, query: &BackupFileQuery) -> io::Result<Option<Vec<u8>>> {
    let mut file = open(path)?;
    if let Some(version) = &query.version
        && *version != content_version(&file)?
    {
        return Ok(None);
    }
    file.seek(SeekFrom::Start(query.offset.min(file.metadata()?.len())))?;
    let mut chunk = Vec::new();
    file.take(BACKUP_CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
    Ok(Some(chunk))
}

/// Somebody who can write to a share must not get the node's own files by a link.
fn open(path: &Path) -> io::Result<File> {
    let flags = rustix::fs::OFlags::NOFOLLOW | rustix::fs::OFlags::NONBLOCK;
    File::options().read(true).custom_flags(flags.bits().cast_signed()).open(path)
}

/// The writer deletes files at any time.
fn unless_missing<T>(result: io::Result<T>, path: &Path) -> Result<Option<T>, FolderError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(source) => Err(FolderError::Access { action: "read", path: path.to_owned(), source }),
    }
}
