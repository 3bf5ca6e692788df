//! Copies the bases, earlier journals, saved logs and wrapped keys, and then deletes what has expired.

use std::cmp::Reverse;
use std::convert::Infallible;
use std::error::Error;
use std::sync::atomic::Ordering;
use std::time::Duration;

use watchword_api::{BackupFileQuery, BackupFileView, Transport};
use watchword_backup::{MirroredFile, MirroredKind};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::time::Timestamp;

use crate::expiry::{self, JOURNAL_OVERLAP_MS};
use crate::store::{Contents, Store};
use crate::{MirrorError, Result, Session, follow, source};

/// Pause between two passes.
const PAUSE: Duration = Duration::from_secs(60);
/// The least pause, and that while a restore would lack something.
const SHORT_PAUSE: Duration = Duration::from_secs(2);
/// After so many failed passes in a row, another node is tried.
const FAILURES_MAX: u32 = 5;

/// A file of the node.
struct Listed {
    file: MirroredFile,
    view: BackupFileView,
}

/// Repeats [`pass`]. A failure leaves the journal's connection alone, unless it lasts.
pub(crate) async fn run<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
) -> Result<Infallible> {
    let mut failures = 0;
    loop {
        let result = pass(session).await;
        let is_complete = matches!(result, Ok(true));
        let was_complete = session.has_history.swap(is_complete, Ordering::Relaxed);
        if is_complete && !was_complete {
            tracing::info!(url = session.source.url, "the mirror is up to date");
        }
        failures = if result.is_ok() { 0 } else { failures + 1 };
        match result {
            Err(error) if failures >= FAILURES_MAX && session.has_alternative() => {
                return Err(error);
            }
            Err(error) => {
                let url = &session.source.url;
                tracing::warn!(url, error = chain(&error), "cannot copy a file; will retry");
            }
            Ok(_) => {}
        }
        tokio::time::sleep(SHORT_PAUSE).await;
        if is_complete || failures >= FAILURES_MAX {
            tokio::select! {
                () = tokio::time::sleep(PAUSE) => {}
                () = session.new_journal.notified() => {}
            }
        }
    }
}

/// Copies what the store lacks. Returns whether the node has a base at all.
async fn pass<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
) -> Result<bool> {
    // A later release may list other kinds of files.
    let listed = session.source.list().await?.into_iter();
    let listed =
        listed.filter_map(|view| Some(Listed { file: MirroredFile::parse(&view.name)?, view }));
    let contents = session.with_store(Store::scan).await?;
    let wanted = wanted(listed.collect(), &contents);
    let mut failure = None;
    for listed in &wanted {
        // One unreadable file must not keep the others from being copied.
        if let Err(error) = copy(session, listed, &contents).await {
            failure.get_or_insert(error);
        }
    }
    // Also after a failure: a full mirror needs the room.
    let keep = session.mirror.keep;
    session.with_store(move |store| expiry::prune(store, keep, clock::now())).await?;
    if let Some(error) = failure {
        return Err(error);
    }
    Ok(wanted.iter().any(|listed| listed.file.kind() == MirroredKind::Base))
}

/// The files to copy, the most urgent first.
///
/// They start at the newest base that the mirror or the node has, whichever is older. A copy is kept from
/// its arrival on, so earlier files would keep erased users for longer than promised.
fn wanted(mut listed: Vec<Listed>, contents: &Contents) -> Vec<Listed> {
    let of_node = newest_base(listed.iter().map(|listed| &listed.file));
    let of_mirror = newest_base(contents.copies.iter().map(|copy| &copy.file));
    let since = of_node.into_iter().chain(of_mirror).min().unwrap_or_default();
    listed.retain(|Listed { file, .. }| match file.kind() {
        MirroredKind::Base => file.time() >= since,
        MirroredKind::Journal => file.time().plus_ms(JOURNAL_OVERLAP_MS) >= since,
        MirroredKind::Key | MirroredKind::Log => true,
    });
    listed.sort_by_key(|it| (it.file.kind() == MirroredKind::Log, Reverse(it.file.time())));
    listed
}

fn newest_base<'a>(files: impl Iterator<Item = &'a MirroredFile>) -> Option<Timestamp> {
    files.filter(|file| file.kind() == MirroredKind::Base).map(MirroredFile::time).max()
}

async fn copy<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
    listed: &Listed,
    contents: &Contents,
) -> Result<()> {
    let Listed { file, view } = listed;
    if file.kind() == MirroredKind::Journal {
        if follow::copy_journal(session, &session.source.files, file, view.bytes).await?
            < view.bytes
        {
            return Err(cut_short(file));
        }
        return Ok(());
    }
    let Some(held) = contents.newest(file).cloned() else {
        return download(session, listed, 0).await;
    };
    if file.kind() == MirroredKind::Base {
        return Ok(());
    }
    let generation = held.generation;
    let version = if file.kind() == MirroredKind::Log { view.version.clone() } else { None };
    if session.with_store(move |_| held.renew_if_current(version.as_deref())).await? {
        return Ok(());
    }
    download(session, listed, generation + 1).await
}

/// Copies a file that must appear whole.
async fn download<T: Transport<Error: Error + 'static> + Sync>(
    session: &Session<'_, T>,
    Listed { file, view }: &Listed,
    generation: u32,
) -> Result<()> {
    let bytes = view.bytes;
    let mut partial = session.with_store(move |store| store.begin(bytes)).await?;
    let mut offset = 0;
    while offset < bytes {
        let query =
            BackupFileQuery { name: view.name.clone(), offset, version: view.version.clone() };
        let chunk = source::read(&session.source.files, query, bytes).await?;
        if chunk.is_empty() {
            return Err(cut_short(file));
        }
        offset += chunk.len() as u64;
        partial = session.with_store(move |store| store.extend(partial, &chunk)).await?;
    }
    let copy = file.clone();
    session.with_store(move |store| store.publish(&partial, &copy, generation)).await?;
    if file.kind() == MirroredKind::Base {
        tracing::info!(file = file.name(), bytes, "backup copied");
    }
    Ok(())
}

fn cut_short(file: &MirroredFile) -> MirrorError {
    MirrorError::Unexpected(format!("only a part of {}", file.name()))
}
