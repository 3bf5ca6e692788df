//! The checks when a store is opened: every record is complete, the log has no gap, and nothing is
//! older than the sidecar says.
//!
//! A store that fails here is refused, never repaired: the other members have the missing data.

use std::cmp::Ordering;
use watchword_core::mutant::Mutant;

use super::OpenError;
use super::error::damaged;
use super::records::Records;
use crate::log::block::{self, Frame};
use crate::log::medium::{RecoveredStore, up_to_end};
use crate::log::sidecar::Marks;
use crate::raft_types::Vote;

/// Walks over the whole log: every block whole, no gap, terms that never go back.
pub(super) fn scan_log(records: &Records, recovered: &mut RecoveredStore) -> Result<(), OpenError> {
    recovered.last = recovered.purged;
    for pair in records.blocks() {
        let (key, value) = pair.map_err(|error| damaged("log block", error))?;
        let first = <[u8; 8]>::try_from(key.as_ref()).map(u64::from_be_bytes);
        let first = first.map_err(|_| damaged("log block", "malformed key"))?;
        let name = || format!("log block starting at entry {first}");
        let frames = block::frames(&value).map_err(|error| damaged(&name(), error))?;
        if frames.first().map(|frame| frame.id.index) != Some(first) {
            return Err(damaged(&name(), "stored under the wrong index"));
        }
        for frame in &frames {
            scan_entry(frame, recovered).map_err(|error| match error {
                Scan::Gap(error) => error,
                Scan::Damaged(detail) => damaged(&name(), detail),
            })?;
        }
    }
    // An earlier release marked entries as committed that were not written yet.
    recovered.committed = up_to_end(recovered.committed, recovered.last);
    // A snapshot must cover the purged entries.
    let covered = recovered.covered();
    if recovered.purged > covered {
        let expected = covered.map_or(0, |id| id.index + 1);
        let found = match recovered.purged {
            Some(purged) => format!("the purged entry {}", purged.index),
            None => "nothing".to_owned(),
        };
        return Err(OpenError::Gap { expected, found });
    }
    Ok(())
}

enum Scan {
    Gap(OpenError),
    Damaged(String),
}

fn scan_entry(frame: &Frame<'_>, recovered: &mut RecoveredStore) -> Result<(), Scan> {
    // A purge leaves whole blocks for some time, and the rest of a block for ever.
    if recovered.purged.is_some_and(|purged| frame.id.index <= purged.index) {
        return Ok(());
    }
    let expected = recovered.last.map_or(0, |last| last.index + 1);
    if frame.id.index != expected {
        let found = format!("entry {}", frame.id.index);
        return Err(Scan::Gap(OpenError::Gap { expected, found }));
    }
    if Some(frame.id.leader_id) < recovered.last.map(|last| last.leader_id) {
        return Err(Scan::Damaged(format!("the term decreases at entry {}", frame.id.index)));
    }
    recovered.last = Some(frame.id);
    if let Some(found) = frame.membership().map_err(|error| Scan::Damaged(error.to_string()))? {
        recovered.membership = Some(found);
    }
    let key = frame.sealed_under().map_err(|error| Scan::Damaged(error.to_string()))?;
    recovered.sealed_under.extend(key.map(|key| (key, frame.id.index)));
    Ok(())
}

/// Checks every piece of the current snapshot.
pub(super) fn scan_snapshot(
    records: &Records,
    recovered: &RecoveredStore,
) -> Result<(), OpenError> {
    let Some(snapshot) = &recovered.snapshot else { return Ok(()) };
    records.visit_snapshot(snapshot, |_| ()).map_err(|error| damaged("the snapshot", error))
}

/// Compares the store with what this node has promised.
pub(super) fn check_age(found: Marks, promised: Marks) -> Result<(), OpenError> {
    if Mutant::AcceptRolledBack.is_active() {
        return Ok(());
    }
    let text = |record: Option<String>| record.unwrap_or_else(|| "none".to_owned());
    let behind =
        |found: Vote, promised: &Vote| found.partial_cmp(promised).is_none_or(Ordering::is_lt);
    if promised.vote.is_some_and(|vote| found.vote.is_none_or(|found| behind(found, &vote))) {
        return Err(OpenError::RolledBack {
            record: "vote",
            found: text(found.vote.map(|vote| vote.to_string())),
            promised: text(promised.vote.map(|vote| vote.to_string())),
        });
    }
    if found.last < promised.last {
        return Err(OpenError::RolledBack {
            record: "last entry",
            found: text(found.last.map(|last| last.to_string())),
            promised: text(promised.last.map(|last| last.to_string())),
        });
    }
    Ok(())
}
