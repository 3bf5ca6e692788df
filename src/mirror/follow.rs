//! Follows the journal that a node is writing.

use std::convert::Infallible;
use std::error::Error;
use std::sync::atomic::Ordering;
use std::time::Duration;

use watchword_api::{BackupFileQuery, Client, JournalEnd, JournalQuery, Transport};
use watchword_backup::{MirroredFile, MirroredKind};

use crate::{MirrorError, Result, Session, source};

/// Pause between two requests, so that a node that never waits cannot keep this host busy.
const PAUSE: Duration = Duration::from_millis(50);
/// The same while the node has no journal.
const IDLE_PAUSE: Duration = Duration::from_secs(1);

/// Copies each new part of the journal, starting with `end`, and tells the node how far the copy is.
pub(crate) async fn run<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
    mut end: JournalEnd,
) -> Result<Infallible> {
    loop {
        copy_to_end(session, &end).await?;
        if end.is_behind && session.has_alternative() {
            return Err(MirrorError::Behind);
        }
        tokio::time::sleep(if end.file.is_some() { PAUSE } else { IDLE_PAUSE }).await;
        let has_history = session.has_history.load(Ordering::Relaxed);
        let query = JournalQuery {
            file: end.file.clone(),
            bytes: end.bytes,
            complete_until_ms: if has_history { end.complete_until_ms } else { None },
        };
        let next = session.source.journal_end(query).await?;
        if next.file != end.file {
            session.new_journal.notify_one();
            if let Some(closed) = &end.file {
                copy_journal(session, &session.source.journal, &journal(closed)?, u64::MAX).await?;
            }
        }
        end = next;
    }
}

/// Copies the journal that `end` names, if it names one.
pub(crate) async fn copy_to_end<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
    end: &JournalEnd,
) -> Result<()> {
    let Some(name) = &end.file else { return Ok(()) };
    let length = copy_journal(session, &session.source.journal, &journal(name)?, end.bytes).await?;
    if length < end.bytes {
        return Err(MirrorError::Unexpected(format!("only a part of {name}")));
    }
    Ok(())
}

/// Appends what the copy of `file` lacks, up to `end` or the file's end. Returns the copy's length.
pub(crate) async fn copy_journal<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
    client: &Client<T>,
    file: &MirroredFile,
    end: u64,
) -> Result<u64> {
    let copy = file.clone();
    let mut offset = session.with_store(move |store| store.journal_length(&copy)).await?;
    while offset < end {
        let query = BackupFileQuery { name: file.name().to_owned(), offset, version: None };
        let chunk = source::read(client, query, end).await?;
        if chunk.is_empty() {
            break;
        }
        let copy = file.clone();
        offset = session.with_store(move |store| store.append(&copy, offset, &chunk)).await?;
    }
    Ok(offset)
}

fn journal(name: &str) -> Result<MirroredFile> {
    let file = MirroredFile::parse(name).filter(|file| file.kind() == MirroredKind::Journal);
    file.ok_or_else(|| MirrorError::Unexpected(format!("the invalid journal name {name:.100?}")))
}
