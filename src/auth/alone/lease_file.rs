//! What a deputy keeps on disk, so that the next process can resume its lease without the cluster.
//!
//! Each promise is here before anybody hears of it: a note, and a proposal to give something back. The file
//! also counts the lease down, so that no clock and no restart can lengthen it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;
use watchword_base::clock::{self, rfc3339};
use watchword_cluster::off_thread;
use watchword_core::alone::{JournalPlace, Lease, Resumption};
use watchword_core::format::codec;
use watchword_core::id::DeviceId;
use watchword_core::time::{DAY_MS, Timestamp};

use super::journal::Owner;
use super::{JournalStorage, StoredLease};

/// A longer time without power looks like an old copy of the disk.
const DOWNTIME_MAX_MS: u64 = DAY_MS;
/// A note for a step that begins within this time moves a bound for all tokens, so most notes need no write.
const COMMON_LEAD_MS: u64 = 30_000;
const BYTES_MAX: usize = 64 << 20;

/// The file, once the deputy has opened it.
#[derive(Default)]
pub(super) struct LeaseFile(Arc<Mutex<Option<OpenFile>>>);

struct OpenFile {
    storage: Arc<dyn JournalStorage>,
    record: LeaseRecord,
}

/// The content of the file.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct LeaseRecord {
    cluster: [u8; 16],
    node: u64,
    /// Counts the processes, which number their journal entries apart.
    starts: u64,
    /// The processes that may hold the lease, oldest first. This one is the last.
    processes: Vec<ProcessNotes>,
    given_up: GivenUp,
    /// The revision and number up to which the journal was emptied.
    handed_in: (u64, u64),
    last_seen: Option<LastSeen>,
    /// Whether the file has been found to be a copy since then.
    is_copy: bool,
}

/// What the deputy has proposed to give back. That may be committed at any time, without its
/// knowledge, until the lease has another revision.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct GivenUp {
    revision: u64,
    pub(super) tokens: Vec<[u8; 16]>,
    pub(super) is_whole_lease: bool,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct ProcessNotes {
    holder: u64,
    /// It may have given notes for all steps that begin before this time.
    until_ms: u64,
    /// Its notes for later steps, which only tokens that run ahead have.
    ahead: Vec<NoteAhead>,
    /// When it started, if it has resumed the lease. Its successors' clocks may be wrong.
    started_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct NoteAhead {
    token: [u8; 16],
    step: u64,
    begins_ms: u64,
}

/// The last time that a process was entitled to the lease.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct LastSeen {
    time_ms: u64,
    /// How much of the lease the next process may use.
    left: Duration,
}

/// The terms on which a process resumes a lease.
pub(super) struct Resumed {
    pub(super) left: Duration,
    pub(super) resumption: Resumption,
    /// The notes that `resumption` does not cover.
    pub(super) noted: Vec<(DeviceId, u64)>,
}

impl LeaseFile {
    /// Reads what earlier processes have left, and adds the process `holder`.
    pub(super) async fn open(
        &self,
        storage: Arc<dyn JournalStorage>,
        (cluster, node): Owner,
        holder: u64,
        lease: &Lease,
    ) -> io::Result<()> {
        let reading = storage.clone();
        let StoredLease { bytes, is_copy } = off_thread(move || reading.read_lease()).await??;
        let stored = codec::decode::<LeaseRecord, BYTES_MAX>(&bytes);
        if let (Err(error), false) = (&stored, bytes.is_empty()) {
            tracing::warn!(%error, "the deputy's lease file is unreadable");
        }
        let own = stored.ok().filter(|it| (it.cluster, it.node) == (cluster.0, node));
        let empty = || LeaseRecord { cluster: cluster.0, node, ..LeaseRecord::default() };
        let record = own.unwrap_or_else(empty);
        *self.0.lock().await = Some(OpenFile { storage, record });
        self.update(|record| {
            // A takeover has voided the notes of all processes before it.
            let void = record.position_of(lease.holder).unwrap_or(record.processes.len());
            record.processes.drain(..void);
            record.processes.push(ProcessNotes { holder, ..ProcessNotes::default() });
            record.starts += 1;
            record.is_copy |= is_copy;
        })
        .await
    }

    /// The record as it is on disk.
    pub(super) async fn record(&self) -> io::Result<LeaseRecord> {
        self.0.lock().await.as_ref().map(|file| file.record.clone()).ok_or_else(not_open)
    }

    /// Returns when the change is durable. If this is cancelled, the change is made or not.
    pub(super) async fn update(&self, change: impl FnOnce(&mut LeaseRecord)) -> io::Result<()> {
        let mut guard = self.0.clone().lock_owned().await;
        let stored = &guard.as_ref().ok_or_else(not_open)?.record;
        let mut record = stored.clone();
        change(&mut record);
        if record == *stored {
            return Ok(());
        }
        // The thread keeps the lock, so that an abandoned write cannot overtake a later one.
        off_thread(move || {
            let file = guard.as_mut().ok_or_else(not_open)?;
            file.storage.replace_lease(&codec::encode(&record).map_err(io::Error::other)?)?;
            file.record = record;
            Ok(())
        })
        .await?
    }
}

impl LeaseRecord {
    /// Records this process's note for `step` of `token`, which `begins` at that time.
    pub(super) fn add_note(&mut self, token: DeviceId, step: u64, begins: Timestamp) {
        let Some(own) = self.processes.last_mut().filter(|own| begins.0 >= own.until_ms) else {
            return;
        };
        let note = NoteAhead { token: token.0, step, begins_ms: begins.0 };
        if begins <= clock::now().plus_ms(COMMON_LEAD_MS) {
            own.until_ms = begins.0 + 1;
            own.ahead.retain(|other| other.begins_ms > begins.0);
        } else if !own.ahead.contains(&note) {
            own.ahead.push(note);
        }
    }

    /// What was given up under this `revision` of the lease.
    pub(super) fn give_up(&mut self, revision: u64) -> &mut GivenUp {
        if self.given_up.revision != revision {
            self.given_up = GivenUp { revision, ..GivenUp::default() };
        }
        &mut self.given_up
    }

    /// What was given up, and may not show in `lease` yet.
    pub(super) fn pending(&self, lease: &Lease) -> Option<&GivenUp> {
        (self.given_up.revision == lease.revision).then_some(&self.given_up)
    }

    pub(super) fn note_handed_in(&mut self, place: JournalPlace) {
        self.handed_in = (place.revision, place.number);
    }

    /// Notes that the lease is this process's at `now`, and what is `left` of it for the next one.
    pub(super) fn note_alive(&mut self, now: Timestamp, left: Duration) {
        self.is_copy = false;
        self.last_seen = Some(LastSeen { time_ms: now.0, left });
    }

    /// The same without a time.
    pub(super) fn count_down(&mut self, left: Duration) {
        self.last_seen.iter_mut().for_each(|seen| seen.left = left);
    }

    /// The place behind which this process numbers its journal entries under `lease`.
    pub(super) fn first_place(&self, lease: &Lease) -> JournalPlace {
        JournalPlace { revision: lease.revision, number: self.starts << 32 }.max(lease.handed_in)
    }

    /// Whether a process that `started` at that time may resume `lease`. The error is a doubt that only an
    /// administrator can remove. `now` may be `tolerance_ms` behind.
    pub(super) fn resume(
        &self,
        lease: &Lease,
        started: Timestamp,
        now: Timestamp,
        tolerance_ms: u64,
    ) -> Result<Resumed, String> {
        let Some((first, seen)) = self.position_of(lease.holder).zip(self.last_seen) else {
            return Err("it has no record of its lease".to_owned());
        };
        let last_ran = rfc3339(Timestamp(seen.time_ms));
        if self.is_copy {
            return Err("its data directory is a copy".to_owned());
        }
        if started.0 > seen.time_ms.saturating_add(DOWNTIME_MAX_MS) {
            return Err(format!("it last ran at {last_ran}, so its disk may be an old copy"));
        }
        if now.0.saturating_add(tolerance_ms) < seen.time_ms {
            return Err(format!("its clock is earlier than when it last ran, at {last_ran}"));
        }
        let handed_in = (lease.handed_in.revision, lease.handed_in.number);
        if lease.revision < self.given_up.revision || handed_in < self.handed_in {
            return Err("its log lacks the latest changes to its lease".to_owned());
        }
        let processes = || self.processes.iter().skip(first);
        let noted_until = Timestamp(processes().map(|it| it.until_ms).fold(0, u64::max));
        let started = Timestamp(processes().map(|it| it.started_ms).fold(started.0, u64::max));
        let ahead = processes().flat_map(|it| &it.ahead);
        let noted = ahead.map(|note| (DeviceId(note.token), note.step)).collect();
        Ok(Resumed { left: seen.left, resumption: Resumption { noted_until, started }, noted })
    }

    pub(super) fn note_resumed(&mut self, resumption: Resumption) {
        if let Some(own) = self.processes.last_mut() {
            own.started_ms = resumption.started.0;
        }
    }

    /// Removes the doubts of [`Self::resume`]. A lease of this `length` does not grow by that.
    pub(super) fn confirm(&mut self, lease: &Lease, length: Duration, now: Timestamp) {
        if let Some(holder) = lease.holder.filter(|_| self.position_of(lease.holder).is_none()) {
            self.processes.insert(0, ProcessNotes { holder, ..ProcessNotes::default() });
        }
        self.given_up.revision = self.given_up.revision.min(lease.revision);
        self.processes.iter_mut().for_each(|it| it.started_ms = it.started_ms.min(now.0));
        self.note_handed_in(lease.handed_in);
        self.note_alive(now, self.last_seen.map_or(length, |seen| seen.left));
    }

    fn position_of(&self, holder: Option<u64>) -> Option<usize> {
        self.processes.iter().position(|process| Some(process.holder) == holder)
    }
}

fn not_open() -> io::Error {
    io::Error::other("this node is not a deputy node")
}
