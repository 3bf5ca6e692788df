//! Keeps this node's archive as the state says that it should be.
//!
//! One task removes and thins what has expired, fetches what is missing, makes indexes, and erases. It trusts
//! no other node: it stores the records of a segment only when they lead to the digest in its state.
//!
//! Records can be lost for good, if the only nodes that had them are. A gap would hold up syslog,
//! indexes, erasures and new nodes until it expires. So when all other members have said for a
//! while that they lack the same records, [`LOST`] takes their places.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::{ControlFlow, Range};
use std::path::PathBuf;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_archive::{EraseOutcome, Error, LOST, Order, Record};
use watchword_core::history::proof::{Mark, SegmentProof};
use watchword_core::id::UserId;
use watchword_core::state::State;

use crate::blocking::off_thread;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::transfer::archive::HistoryAnswer;
use crate::{Cluster, HistoryKey, history_folder};

/// Pause between two steps of work on the archive.
const PAUSE: Duration = Duration::from_millis(30);
/// Pause between two looks at an archive that needs nothing.
const LOOK: Duration = Duration::from_secs(2);
/// How often the members are asked again before a gap is given up.
const RETRIES: u32 = 60;

/// Looks after the archive, as long as the replica runs. Gives records up that nobody has had for
/// `grace`. A simulation has no `data_dir`.
pub(crate) async fn keep(cluster: Cluster, data_dir: Option<PathBuf>, grace: Duration) {
    let (fetched, erasures) = Default::default();
    let mut upkeep = Upkeep {
        cluster,
        data_dir,
        oldest: 0,
        thinned: 0,
        fetched,
        grace,
        unanswered: None,
        erasures,
    };
    let mut has_failed = false;
    while upkeep.cluster.inner.raft.metrics().borrow_watched().running_state.is_ok() {
        let step = upkeep.step().await;
        if let (Err(error), false) = (&step, has_failed) {
            tracing::warn!(%error, "cannot maintain the history archive");
        }
        has_failed = step.is_err();
        TypeConfig::sleep(if matches!(step, Ok(true)) { PAUSE } else { LOOK }).await;
    }
}

struct Upkeep {
    cluster: Cluster,
    data_dir: Option<PathBuf>,
    /// Where the archive began when that was last noted in `data_dir`.
    oldest: u64,
    /// The files before this record have no expired sign-ins.
    thinned: u64,
    fetched: Fetched,
    grace: Duration,
    unanswered: Option<Unanswered>,
    /// How far each erasure has come. Those that are not here have not begun. A name can be erased again with
    /// another person, so the key has the number of the first record that stays.
    erasures: BTreeMap<(UserId, u64), ErasureProgress>,
}

/// A gap that all other members have too.
#[derive(Clone, Copy)]
struct Unanswered {
    /// The number behind it. Its beginning moves while it is given up, segment by segment.
    end: u64,
    since: Instant,
    /// When to ask the members again.
    retry: Instant,
}

/// Records of other nodes that are not checked yet.
#[derive(Default)]
struct Fetched {
    /// The number of the first.
    from: u64,
    /// By number. A segment can have several gaps, and is checked when all are filled.
    records: BTreeMap<u64, Vec<u8>>,
    senders: BTreeSet<NodeId>,
    /// Nodes that have sent wrong records for this segment.
    distrusted: BTreeSet<NodeId>,
    /// Nobody has all the right records of this segment. That must not keep later ones away.
    is_beyond_repair: bool,
}

impl Fetched {
    /// The records of a gap that are still to be fetched.
    fn rest_of(&self, gap: Range<u64>) -> Range<u64> {
        let last = self.records.range(gap.clone()).next_back();
        last.map_or(gap.start, |(number, _)| number + 1)..gap.end
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ErasureProgress {
    /// The records that are left are in the segment that begins with this one, which still grows.
    Waiting(Option<u64>),
    Done,
}

impl Upkeep {
    /// Does one step of what the archive needs. Returns whether there may be more to do.
    async fn step(&mut self) -> io::Result<bool> {
        let first = self.cluster.look(|state| state.history().first());
        self.blocking(move |cluster| cluster.remove_history_before(first)).await?;
        let oldest = first.min(self.cluster.inner.archive.first());
        if oldest > self.oldest
            && let Some(dir) = self.data_dir.clone()
        {
            // No retry: an outdated note is harmless, and must not hold up erasures.
            self.oldest = oldest;
            off_thread(move || history_folder::note_oldest(&dir, oldest)).await??;
        }
        Ok(self.fetch().await?
            || self.blocking(|cluster| cluster.inner.archive.tidy()).await?
            || self.erase().await?
            || self.thin().await?)
    }

    /// Removes the expired sign-ins from one file.
    async fn thin(&mut self) -> io::Result<bool> {
        let from = self.thinned;
        let is_due = |state: &State| {
            let history = state.history();
            from.max(history.first()) < history.first_whole()
        };
        let Some(state) = self.cluster.look(|state| is_due(state).then(|| state.clone())) else {
            return Ok(false);
        };
        let until = state.history().first_whole();
        if state.history().thinning().records().is_empty() {
            self.thinned = until;
            return Ok(false);
        }
        let thinned = self.blocking(move |cluster| {
            cluster.inner.archive.end_segment(until)?;
            cluster.inner.archive.thin(from, &cluster.erasures(&state)?)
        });
        let Some(next) = thinned.await? else { return Ok(false) };
        self.thinned = next;
        Ok(true)
    }

    /// Gets more of the missing records, and stores those of a segment when all are there.
    async fn fetch(&mut self) -> io::Result<bool> {
        let Some(from) = self.cluster.missing(0..u64::MAX).first().map(|gap| gap.start) else {
            (self.fetched, self.unanswered) = (Fetched::default(), None);
            return Ok(false);
        };
        if self.fetched.from != from {
            self.fetched = Fetched { from, ..Fetched::default() };
        }
        let (_, end) = self.cluster.look(|state| segment_of(state, from));
        let gaps = self.cluster.missing(from..end.number).into_iter();
        let Some(wanted) = gaps.map(|gap| self.fetched.rest_of(gap)).find(|rest| !rest.is_empty())
        else {
            return self.store().await;
        };
        if self.unanswered.is_some_and(|gap| TypeConfig::now() < gap.retry) {
            return Ok(false);
        }
        let (fetched, before) = (&mut self.fetched, self.unanswered.take());
        match self.cluster.ask_for_history(wanted.start, &fetched.distrusted).await {
            HistoryAnswer::Later => return Ok(false),
            HistoryAnswer::Records(sender, chunk) => {
                fetched.senders.insert(sender);
                let records = chunk.into_iter().map(|(_, bytes)| bytes);
                fetched.records.extend((wanted.start..).zip(records));
            }
            HistoryAnswer::NobodyHas(_) if !fetched.distrusted.is_empty() => {
                fetched.distrusted.clear();
                fetched.is_beyond_repair = true;
            }
            HistoryAnswer::NobodyHas(until) => {
                // A node that is cut off may not know all members.
                if self.cluster.catch_up().await.is_err() {
                    return Ok(false);
                }
                // Somebody may be about to put files back, and this cannot be undone.
                let now = TypeConfig::now();
                let since = before.filter(|gap| gap.end == until).map_or(now, |gap| gap.since);
                let gap = self.unanswered.insert(Unanswered { end: until, since, retry: now });
                if now - since <= self.grace {
                    gap.retry = now + self.grace / RETRIES;
                    return Ok(false);
                }
                let lost = wanted.start..until.min(wanted.end);
                tracing::warn!(records = ?lost, "no node has these records of the history any more");
                fetched.records.extend(lost.map(|number| (number, LOST.to_vec())));
                fetched.is_beyond_repair = true;
            }
        }
        Ok(true)
    }

    /// Stores the fetched records of the first segment that has gaps, if they are right.
    async fn store(&mut self) -> io::Result<bool> {
        // The sender may have carried out an erasure that this node does not know yet.
        let Ok(state) = self.cluster.read_archived().await else { return Ok(false) };
        let from = self.fetched.from;
        let (start, end) = segment_of(&state, from);
        if from < state.history().first() {
            return Ok(true);
        }
        let mut runs = Vec::new();
        for gap in self.cluster.missing(from..end.number) {
            let records = gap.clone().map(|number| self.fetched.records.remove(&number));
            let Some(records) = records.collect::<Option<Vec<_>>>() else {
                // A snapshot has left another gap meanwhile.
                self.fetched = Fetched::default();
                return Ok(true);
            };
            runs.push((gap.start, records));
        }
        let checked = self
            .blocking(move |cluster| Ok((cluster.completes_segment(&state, from, &runs)?, runs)));
        let (is_right, runs) = checked.await?;
        if !is_right && !self.fetched.is_beyond_repair {
            let senders = std::mem::take(&mut self.fetched.senders);
            tracing::warn!(
                ?senders,
                segment = start.number,
                "records from other nodes do not match the digest of the history; \
                 run on each node: watchword audit verify"
            );
            self.fetched.distrusted.extend(senders);
            self.fetched.records.clear();
            return Ok(true);
        }
        let stored = self.blocking(move |cluster| {
            let record = |(number, bytes)| Record { begins_segment: number == start.number, bytes };
            runs.into_iter().try_for_each(|(first, records)| {
                cluster.inner.archive.append(first, (first..).zip(records).map(record))?;
                // The log may no longer have the entries that made them.
                cluster.inner.archive.sync()
            })
        });
        stored.await?;
        let Fetched { records, senders, .. } = std::mem::take(&mut self.fetched);
        self.fetched = Fetched { from: end.number, records, senders, ..Fetched::default() };
        // The sender may not have erased everything yet.
        self.erasures.clear();
        self.thinned = self.thinned.min(start.number);
        Ok(true)
    }

    /// Erases records in one file.
    async fn erase(&mut self) -> io::Result<bool> {
        let end = self.cluster.inner.archive.end();
        let due = self.cluster.look(|state| {
            let mut erased = state.history().erased().peekable();
            erased.peek()?;
            let begun = state.history().segments().map(|(first, _)| first);
            let waiting = ErasureProgress::Waiting(begun.take_while(|first| *first < end).last());
            let is_due = |(user, until): &(UserId, u64)| {
                let progress = self.erasures.get(&(*user, *until));
                *until <= end && ![Some(&waiting), Some(&ErasureProgress::Done)].contains(&progress)
            };
            erased.find(is_due).map(|erasure| (erasure, waiting, state.clone()))
        });
        let Some((erasure @ (user, _), waiting, state)) = due else { return Ok(false) };
        let erased = self.blocking(move |cluster| {
            let ((segments, _), erasures) = (state.history().marks(), cluster.erasures(&state)?);
            cluster.inner.archive.erase(HistoryKey::id(user.0).0, &segments, &erasures)
        });
        let progress = match erased.await? {
            EraseOutcome::Some => return Ok(true),
            EraseOutcome::Waiting => waiting,
            EraseOutcome::All => ErasureProgress::Done,
        };
        self.erasures.insert(erasure, progress);
        Ok(true)
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Cluster) -> Result<T, Error> + Send + 'static,
    ) -> io::Result<T> {
        let cluster = self.cluster.clone();
        off_thread(move || work(&cluster)).await?.map_err(io::Error::other)
    }
}

impl Cluster {
    /// Whether `runs` of records, each with the number of its first, and those that the archive has
    /// around them, are the segment in which `state` has record `number`. Blocks.
    fn completes_segment(
        &self,
        state: &State,
        number: u64,
        runs: &[(u64, Vec<Vec<u8>>)],
    ) -> Result<bool, Error> {
        let ((start, end), erasures) = (segment_of(state, number), self.erasures(state)?);
        let add_own = |proof: &mut SegmentProof<'_>, numbers| {
            self.inner.archive.visit(numbers, Order::OldestFirst, None, |_, bytes| {
                proof.add(bytes);
                ControlFlow::Continue(())
            })
        };
        let (mut proof, mut next) = (SegmentProof::new(start, &erasures), start.number);
        for (first, records) in runs {
            add_own(&mut proof, next..*first)?;
            records.iter().for_each(|record| proof.add(record));
            next = first + records.len() as u64;
        }
        add_own(&mut proof, next..end.number)?;
        Ok(proof.finish(end, &|_| false).is_some())
    }
}

/// The beginning and the end of the segment that holds record `number`.
fn segment_of(state: &State, number: u64) -> (Mark, Mark) {
    let (starts, end) = state.history().marks();
    let (before, behind) = starts.split_at(starts.partition_point(|start| start.number <= number));
    (before.last().copied().unwrap_or(end), behind.first().copied().unwrap_or(end))
}
