//! Compares the end of a replay with what the other files claim.

use std::collections::BTreeMap;
use std::path::Path;

use watchword_base::clock::rfc3339;
use watchword_core::gap::Gap;
use watchword_core::time::Timestamp;

use super::Replayed;
use crate::backup_file::BackupError;
use crate::inventory::OpenJournal;
use crate::journal::{JournalError, Position};
use crate::retention::JOURNAL_MS_MAX;
use crate::{Backups, FileName, FoundBase, RestoreError};

/// By so many milliseconds, one healthy copy of a journal may be ahead of another.
const COPY_LAG_MS: u64 = 3000;

/// Adds the doubts about `replayed`. `skipped` are the later bases that did not open.
pub(super) fn add(
    backups: &Backups,
    skipped: &[(&FoundBase, RestoreError)],
    replayed: &mut Replayed,
) {
    let reached = Position::of(replayed.index, &replayed.state);
    for (base, error) in skipped {
        let is_covered = base
            .header
            .epoch
            .is_some_and(|epoch| (epoch, base.header.index) <= (reached.epoch, reached.index));
        if is_covered {
            replayed.notes.push(error.to_string());
            continue;
        }
        if matches!(error, RestoreError::Base { error: BackupError::Passphrase, .. }) {
            replayed.locked.get_or_insert_with(|| base.path.clone());
        }
        replayed.doubts.push(error.to_string());
    }
    for file in &backups.unusable {
        let problem = format!("{}: {}", file.path.display(), file.error);
        let is_locked = matches!(file.error, JournalError::OtherKey);
        let is_later = file.name.created.seconds() >= replayed.complete_until.seconds();
        if is_later || may_have_more(&file.name, &backups.journals, replayed.complete_until) {
            replayed.doubts.push(problem);
            if is_later && is_locked {
                replayed.locked.get_or_insert_with(|| file.path.clone());
            }
        } else if !is_locked {
            replayed.notes.push(problem);
        }
    }
    replayed.doubts.extend(unreached(&backups.journals, reached, replayed.complete_until));
    replayed.doubts.extend(fork(&backups.journals, reached.epoch));
    add_abandoned(&backups.journals, replayed);
    // Several folders may have copies of one file.
    replayed.notes.dedup();
}

/// Whether the unreadable part of `file` may reach beyond `time`, because its node has not gone on to another.
fn may_have_more(file: &FileName, journals: &[OpenJournal], time: Timestamp) -> bool {
    let is_successor = |journal: &OpenJournal| {
        let name = journal.file.header.file_name();
        name.node == file.node && name.created > file.created
    };
    file.created.plus_ms(JOURNAL_MS_MAX) >= time && !journals.iter().any(is_successor)
}

/// Adds the journals of earlier epochs with entries that the state does not descend from. Each epoch counts
/// once.
fn add_abandoned(journals: &[OpenJournal], replayed: &mut Replayed) {
    let mut with_entries: Vec<_> = journals.iter().filter(|it| it.span.has_entries()).collect();
    with_entries.sort_by_key(|it| (it.span.end.position.epoch, it.span.end.position.time));
    let latest: BTreeMap<_, _> =
        with_entries.into_iter().map(|it| (it.span.end.position.epoch, it)).collect();
    for (&epoch, journal) in latest.range(..replayed.state.nodes().epoch()) {
        let time = journal.span.end.position.time;
        let problem = format!(
            "{} has changes up to {} that another restore or recovery has lost",
            journal.file.path.display(),
            rfc3339(time)
        );
        match replayed.state.gap_after_epoch(epoch) {
            Some(gap) if time <= gap.last_known => {}
            Some(gap) if is_expected_loss(gap, time) => replayed.notes.push(problem),
            Some(_) | None => replayed.doubts.push(problem),
        }
    }
}

/// Whether it is no news that `gap` has lost entries up to `time`. Any restore loses what only another copy
/// had in its last moments, and a long gap has warned of its whole period.
fn is_expected_loss(gap: &Gap, time: Timestamp) -> bool {
    time <= gap.last_known.plus_ms(COPY_LAG_MS) || (gap.is_long() && time <= gap.period().end)
}

/// A journal that has more than the replay could use.
fn unreached(journals: &[OpenJournal], reached: Position, time: Timestamp) -> Option<String> {
    let is_later = |journal: &&OpenJournal| journal.span.end.position.is_after(&reached);
    if let Some(later) = journals.iter().filter(is_later).max_by_key(|it| it.span.end.position.time)
    {
        return Some(format!(
            "{} has changes up to {}, but does not continue the restored files",
            later.file.path.display(),
            rfc3339(later.span.end.position.time)
        ));
    }
    journals.iter().find_map(|journal| {
        let offset = journal.span.damaged_at?;
        let name = journal.file.header.file_name();
        if reached.is_after(&journal.span.end.position) && !may_have_more(&name, journals, time) {
            return None;
        }
        Some(format!("{}: {}", journal.file.path.display(), JournalError::Damaged(offset)))
    })
}

/// A node never writes an entry twice, unless it was reverted or cloned.
fn fork(journals: &[OpenJournal], epoch: u64) -> Option<String> {
    let mut with_entries: Vec<_> = journals
        .iter()
        .filter(|it| it.span.start.position.epoch == epoch)
        .filter(|it| it.span.has_entries())
        .collect();
    with_entries.sort_by_key(|it| {
        (it.file.header.node, it.span.start.position.index, it.span.end.position.index)
    });
    with_entries.array_windows().find_map(|[one, next]| {
        let is_copy = one.file.header == next.file.header;
        let overlaps = one.file.header.node == next.file.header.node
            && next.span.start.position.index < one.span.end.position.index;
        if is_copy || !overlaps {
            return None;
        }
        Some(describe_fork(&one.file.path, &next.file.path))
    })
}

fn describe_fork(one: &Path, other: &Path) -> String {
    format!(
        "{} and {} continue the same state differently, because their node was reverted or cloned",
        one.display(),
        other.display()
    )
}
