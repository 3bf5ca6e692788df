//! The calls to one node, each with a timeout.

use std::error::Error;
use std::time::Duration;

use watchword_api::{
    BackupFileQuery, BackupFileView, Client, JournalEnd, JournalQuery, ListBackupFiles, Operation,
    ReadBackupFile, Transport, WaitForJournal,
};
use watchword_base::error_chain::chain;

use crate::{MirrorError, Result};

/// The node waits up to five seconds for a change.
const JOURNAL_TIMEOUT: Duration = Duration::from_secs(8);
/// A chunk needs this long at 300 kbit/s.
const FILE_TIMEOUT: Duration = Duration::from_secs(30);

/// A node, with the mirror's API key.
pub struct Source<T> {
    /// Its address, for the log.
    pub url: String,
    /// The connection that follows the journal.
    pub journal: Client<T>,
    /// The connection for all other files.
    pub files: Client<T>,
}

impl<T: Transport<Error: Error + 'static> + Sync> Source<T> {
    pub(crate) async fn journal_end(&self, query: JournalQuery) -> Result<JournalEnd> {
        call(&self.journal, WaitForJournal { query }, JOURNAL_TIMEOUT).await
    }

    pub(crate) async fn list(&self) -> Result<Vec<BackupFileView>> {
        Ok(call(&self.files, ListBackupFiles {}, FILE_TIMEOUT).await?.files)
    }
}

/// Reads a chunk, and cuts off what lies beyond `end`.
pub(crate) async fn read<T: Transport<Error: Error + 'static> + Sync>(
    client: &Client<T>,
    query: BackupFileQuery,
    end: u64,
) -> Result<Vec<u8>> {
    let wanted = usize::try_from(end.saturating_sub(query.offset)).unwrap_or(usize::MAX);
    let mut chunk = call(client, ReadBackupFile { query }, FILE_TIMEOUT).await?;
    chunk.truncate(wanted);
    Ok(chunk)
}

async fn call<T: Transport<Error: Error + 'static> + Sync, O: Operation>(
    client: &Client<T>,
    operation: O,
    timeout: Duration,
) -> Result<O::Answer> {
    match tokio::time::timeout(timeout, client.call(operation)).await {
        Ok(answer) => answer.map_err(|error| MirrorError::Call(chain(&error))),
        Err(_) => Err(MirrorError::Call(format!("no response in {} s", timeout.as_secs()))),
    }
}
