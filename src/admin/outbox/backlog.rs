//! What the leader has found to send. It is only a shortcut: each message is checked again in its turn.

use std::collections::{BTreeMap, VecDeque};

use watchword_admin_kit::outbox::{Recipient, version_of};
use watchword_admin_kit::{AdminError, Result};
use watchword_cluster::off_thread;
use watchword_core::outbox::{MessageId, Priority};
use watchword_core::provider::Medium;
use watchword_core::time::Timestamp;

use super::scan::{Found, Snapshot};

/// What only time makes due is found after a pause of 3 ms for each user, within these bounds.
const RESCAN_MS: [u64; 2] = [5_000, 300_000];
/// After a change, the next scan waits a millisecond for so many of the messages that the last one has read.
const SCANNED_PER_MS: usize = 50;
const PROBES: usize = 3;

/// Messages that compete for the same providers, and are equally urgent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lane {
    pub priority: Priority,
    pub medium: Medium,
}

/// Where messages were found.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    Records,
    /// The source at this place in the list.
    Source(usize),
}

struct LastScan {
    version: u64,
    time: Timestamp,
    size: usize,
}

struct Queue {
    origin: Origin,
    ids: VecDeque<MessageId>,
}

#[derive(Default)]
pub(super) struct Backlog {
    scans: BTreeMap<Origin, LastScan>,
    /// The queues of a lane take turns.
    lanes: BTreeMap<Lane, VecDeque<Queue>>,
    unneeded: BTreeMap<Origin, Vec<MessageId>>,
    /// When the next record becomes due.
    next_due: Option<Timestamp>,
}

impl Backlog {
    /// Reads again whatever may have new messages.
    pub(super) async fn refresh(&mut self, snapshot: &Snapshot) -> Result<()> {
        let outbox = &snapshot.outbox;
        let of_records = version_of(&(outbox.queued_count(), outbox.retried().map(|time| time.0)));
        self.refresh_origin(snapshot, Origin::Records, of_records).await?;
        for (place, source) in snapshot.sources.iter().enumerate() {
            self.refresh_origin(snapshot, Origin::Source(place), source.version(&snapshot.state))
                .await?;
        }
        Ok(())
    }

    /// The lanes with messages, the most urgent first.
    pub(super) fn lanes(&self) -> Vec<Lane> {
        self.lanes.iter().filter(|(_, queues)| !queues.is_empty()).map(|(lane, _)| *lane).collect()
    }

    pub(super) fn pop(&mut self, lane: Lane) -> Option<MessageId> {
        let queues = self.lanes.get_mut(&lane)?;
        let mut queue = queues.pop_front()?;
        let id = queue.ids.pop_front();
        queues.extend((!queue.ids.is_empty()).then_some(queue));
        id
    }

    /// The same while the provider fails. If a few messages have failed with it, these try it again, because
    /// each new one would get a record and a code in vain.
    pub(super) fn pop_probe(&mut self, lane: Lane) -> Option<MessageId> {
        let queues = self.lanes.get_mut(&lane)?;
        let has_enough =
            |queue: &&mut Queue| queue.origin == Origin::Records && queue.ids.len() >= PROBES;
        match queues.iter_mut().find(has_enough) {
            Some(queue) => queue.ids.pop_front(),
            None => self.pop(lane),
        }
    }

    /// A message that was no longer needed at its scan.
    pub(super) fn pop_unneeded(&mut self) -> Option<MessageId> {
        self.unneeded.values_mut().find_map(Vec::pop)
    }

    /// Plans the next try of a message whose record has changed.
    pub(super) fn follow(&mut self, snapshot: &Snapshot, id: MessageId) {
        let Some(due) = snapshot.outbox.get(id).and_then(|record| snapshot.outbox.due(record))
        else {
            return;
        };
        if due <= snapshot.now {
            self.push(Origin::Records, (id, snapshot.due_recipient(id)));
        } else {
            self.next_due = Some(self.next_due.map_or(due, |earlier| earlier.min(due)));
        }
    }

    async fn refresh_origin(
        &mut self,
        snapshot: &Snapshot,
        origin: Origin,
        version: u64,
    ) -> Result<()> {
        if !self.is_stale(snapshot, origin, version) {
            return Ok(());
        }
        let copy = snapshot.clone();
        let scan = off_thread(move || scan(&copy, origin))
            .await
            .map_err(|_| AdminError::UnexpectedResult)?;
        let size = scan.size + snapshot.state.user_count() / 10;
        self.scans.insert(origin, LastScan { version, time: snapshot.now, size });
        if origin == Origin::Records {
            self.next_due = scan.next_due;
        }
        self.unneeded.remove(&origin);
        self.lanes.values_mut().for_each(|queues| queues.retain(|queue| queue.origin != origin));
        scan.found.into_iter().for_each(|found| self.push(origin, found));
        Ok(())
    }

    fn is_stale(&self, snapshot: &Snapshot, origin: Origin, version: u64) -> bool {
        let Some(last) = self.scans.get(&origin) else { return true };
        let [shortest, longest] = RESCAN_MS;
        let age_ms = last.time.0.abs_diff(snapshot.now.0);
        let has_due =
            origin == Origin::Records && self.next_due.is_some_and(|due| due <= snapshot.now);
        if has_due || last.version != version {
            return age_ms >= (last.size / SCANNED_PER_MS) as u64;
        }
        age_ms >= (3 * snapshot.state.user_count() as u64).clamp(shortest, longest)
    }

    fn push(&mut self, origin: Origin, (id, recipient): Found) {
        let Some(Recipient { priority, medium, .. }) = recipient else {
            return self.unneeded.entry(origin).or_default().push(id);
        };
        let queues = self.lanes.entry(Lane { priority, medium }).or_default();
        match queues.iter_mut().find(|queue| queue.origin == origin) {
            Some(queue) => queue.ids.push_back(id),
            None => queues.push_back(Queue { origin, ids: VecDeque::from([id]) }),
        }
    }
}

#[derive(Default)]
struct Scan {
    found: Vec<Found>,
    size: usize,
    next_due: Option<Timestamp>,
}

/// Blocks.
fn scan(snapshot: &Snapshot, origin: Origin) -> Scan {
    let Origin::Source(place) = origin else { return scan_records(snapshot) };
    let found =
        snapshot.sources.get(place).map(|source| snapshot.unstarted(&**source)).unwrap_or_default();
    Scan { size: found.len(), found, next_due: None }
}

/// Those that have waited longest go first, so that messages that keep failing starve no others.
fn scan_records(snapshot: &Snapshot) -> Scan {
    let mut all: Vec<_> = snapshot.recorded().collect();
    all.sort_by_key(|(_, record)| record.updated);
    let dues = all.iter().filter_map(|(_, record)| snapshot.outbox.due(record));
    let next_due = dues.filter(|due| *due > snapshot.now).min();
    let size = all.len();
    all.retain(|((_, recipient), record)| recipient.is_none() || snapshot.is_record_due(record));
    Scan { found: all.into_iter().map(|(found, _)| found).collect(), size, next_due }
}
