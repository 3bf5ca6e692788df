//! Applies the entries of journals to a state, as far as they continue it.
//!
//! Files of another branch may use the same indexes. So the entries of a file count only once one of its
//! marks has matched the state.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, SyncSender};
use std::thread;

use watchword_base::clock::rfc3339;
use watchword_core::time::Timestamp;
use watchword_core::{Entry, State};

use super::{RecordSink, ReplayLimit, Replayed};
use crate::RestoreError;
use crate::inventory::OpenJournal;
use crate::journal::{Frame, JournalError, Mark, Position, Reader};

/// Frames that are decoded while earlier ones are applied.
const FRAMES_AHEAD: usize = 2;

/// A frame, decoded.
enum Step {
    Entries { first: u64, entries: Vec<Option<Entry>> },
    Mark(Mark),
}

/// What a replay knew at one entry.
struct Savepoint<'a> {
    state: State,
    index: u64,
    complete_until: Timestamp,
    ends: Vec<&'a OpenJournal>,
    doubts: usize,
}

/// How the replay of one file has ended.
enum Ending {
    /// It has no more entries that can be used.
    Exhausted,
    /// The replay has reached its limit.
    AtLimit,
}

pub(super) struct Follower<'a, 'b> {
    replayed: Replayed,
    limit: ReplayLimit,
    sink: &'a mut RecordSink<'b>,
    /// The journals whose ends lie ahead, the nearest last.
    ends: Vec<&'a OpenJournal>,
    /// The state before the current file, until one of its marks has matched.
    unconfirmed: Option<Savepoint<'a>>,
    /// The state at the limit, while the current file is read on to its next mark.
    at_limit: Option<Savepoint<'a>>,
    /// Whether the replay has given another result than the nodes had. Then no mark can match any more.
    has_diverged: bool,
}

impl<'a, 'b> Follower<'a, 'b> {
    pub(super) fn new(
        replayed: Replayed,
        limit: ReplayLimit,
        journals: &'a [OpenJournal],
        sink: &'a mut RecordSink<'b>,
    ) -> Self {
        let mut ends: Vec<_> =
            journals.iter().filter(|it| it.span.end.position.index >= replayed.index).collect();
        ends.sort_by_key(|journal| std::cmp::Reverse(journal.span.end.position.index));
        Self { replayed, limit, sink, ends, unconfirmed: None, at_limit: None, has_diverged: false }
    }

    pub(super) fn index(&self) -> u64 {
        self.replayed.index
    }

    pub(super) fn finish(mut self) -> Replayed {
        self.compare_ends();
        self.replayed
    }

    /// Applies what `journal` has beyond the state. Breaks at the limit.
    pub(super) fn follow(
        &mut self,
        journal: &OpenJournal,
    ) -> Result<ControlFlow<()>, RestoreError> {
        self.compare_ends();
        self.unconfirmed = Some(self.savepoint());
        let from = self.index() + 1;
        let (ending, read) = thread::scope(|scope| {
            let (sender, steps) = mpsc::sync_channel(FRAMES_AHEAD);
            let reading = scope.spawn(move || decode(journal, from, &sender));
            (self.apply_steps(journal, steps), reading.join())
        });
        let path = journal.file.path.display();
        match read {
            Ok(Ok(())) => {}
            Ok(Err(error)) => self.replayed.notes.push(format!("{path}: {error}")),
            Err(_) => self.replayed.notes.push(format!("{path}: cannot be decoded")),
        }
        let ending = ending?;
        if let Some(before) = self.unconfirmed.take() {
            self.at_limit = None;
            self.return_to(before);
            return Ok(ControlFlow::Continue(()));
        }
        if self.index() >= from {
            self.replayed.source.clone_from(&journal.file.path);
        }
        if let Some(at_limit) = self.at_limit.take() {
            self.return_to(at_limit);
            self.replayed.is_at_limit = true;
        }
        Ok(match ending {
            Ending::Exhausted => ControlFlow::Continue(()),
            Ending::AtLimit => ControlFlow::Break(()),
        })
    }

    fn apply_steps(
        &mut self,
        journal: &OpenJournal,
        steps: mpsc::Receiver<Step>,
    ) -> Result<Ending, RestoreError> {
        for step in steps {
            let is_continuing = match step {
                Step::Entries { first, entries } => self.apply_entries(first, &entries),
                Step::Mark(mark) => self.compare_mark(journal, mark),
            };
            if !is_continuing {
                break;
            }
            if self.unconfirmed.is_some() {
                continue;
            }
            if self.at_limit.is_some() {
                return Ok(Ending::AtLimit);
            }
            (self.sink)(self.replayed.state.take_records()).map_err(RestoreError::Records)?;
        }
        Ok(Ending::Exhausted)
    }

    /// Returns false if the entries do not follow the state's.
    fn apply_entries(&mut self, first: u64, entries: &[Option<Entry>]) -> bool {
        if first != self.index() + 1 {
            return false;
        }
        for (index, entry) in (first..).zip(entries) {
            if self.at_limit.is_none() && self.is_beyond_limit(index, entry.as_ref()) {
                self.at_limit = Some(self.savepoint());
            }
            if let Some(entry) = entry {
                let state = &mut self.replayed.state;
                if catch_unwind(AssertUnwindSafe(|| state.apply(index, entry))).is_err() {
                    self.note_poison(entry.time);
                }
            }
            self.replayed.index = index;
            self.replayed.complete_until = self.replayed.state.time();
            self.compare_ends();
        }
        true
    }

    fn is_beyond_limit(&self, index: u64, entry: Option<&Entry>) -> bool {
        match self.limit {
            ReplayLimit::End => false,
            ReplayLimit::Time(limit) => entry.is_some_and(|entry| entry.time > limit),
            ReplayLimit::Index(limit) => index > limit,
        }
    }

    /// The nodes had another result, so their marks say nothing from here on.
    fn note_poison(&mut self, time: Timestamp) {
        if self.at_limit.is_none() {
            self.replayed.poisoned.get_or_insert(time);
        }
        self.has_diverged = true;
    }

    /// Returns false if the file is of another branch.
    fn compare_mark(&mut self, journal: &OpenJournal, mark: Mark) -> bool {
        if mark.position.index != self.index() {
            return mark.position.index < self.index();
        }
        if mark.position != self.position() && !self.has_diverged {
            if self.unconfirmed.is_some() {
                return false;
            }
            // The entries are authentic, so nothing knows better what has happened.
            self.has_diverged = true;
            self.replayed.doubts.push(format!(
                "the replay of {} differs from what the cluster had at {}",
                journal.file.path.display(),
                rfc3339(mark.position.time)
            ));
        }
        self.unconfirmed = None;
        self.replayed.complete_until = self.replayed.complete_until.max(mark.complete_until);
        true
    }

    /// Compares the state with the journals that end here. An idle node goes on writing marks.
    fn compare_ends(&mut self) {
        let index = self.index();
        while let Some(journal) = self.ends.pop_if(|it| it.span.end.position.index <= index) {
            let end = journal.span.end;
            let position = self.position();
            if end.position == position {
                self.replayed.complete_until = self.replayed.complete_until.max(end.complete_until);
            } else if end.position.index == index
                && end.position.epoch == position.epoch
                && !self.has_diverged
            {
                let path = journal.file.path.display();
                self.replayed
                    .doubts
                    .push(format!("{path} has other changes than the restored files"));
            }
        }
    }

    fn position(&self) -> Position {
        Position::of(self.index(), &self.replayed.state)
    }

    fn savepoint(&self) -> Savepoint<'a> {
        Savepoint {
            state: self.replayed.state.clone(),
            index: self.index(),
            complete_until: self.replayed.complete_until,
            ends: self.ends.clone(),
            doubts: self.replayed.doubts.len(),
        }
    }

    fn return_to(&mut self, savepoint: Savepoint<'a>) {
        self.replayed.state = savepoint.state;
        self.replayed.index = savepoint.index;
        self.replayed.complete_until = savepoint.complete_until;
        self.replayed.doubts.truncate(savepoint.doubts);
        self.ends = savepoint.ends;
    }
}

/// Sends the marks of `journal`, and its entries from the index `from` on, until nobody takes them.
fn decode(journal: &OpenJournal, from: u64, steps: &SyncSender<Step>) -> Result<(), JournalError> {
    let (mut reader, _) = Reader::open(&journal.file.path, &journal.key)?;
    while let Some(frame) = reader.next_frame()? {
        let step = match frame {
            Frame::Mark(mark) if mark.position.index + 1 < from => continue,
            Frame::Mark(mark) => Step::Mark(mark),
            Frame::Entries { first, bytes } => {
                let wanted =
                    (first..).zip(Frame::pieces(&bytes)).filter(|(index, _)| *index >= from);
                let entries = wanted.map(decode_entry).collect::<Result<Vec<_>, _>>()?;
                if entries.is_empty() {
                    continue;
                }
                Step::Entries { first: first.max(from), entries }
            }
        };
        if steps.send(step).is_err() {
            break;
        }
    }
    Ok(())
}

fn decode_entry((index, bytes): (u64, &[u8])) -> Result<Option<Entry>, JournalError> {
    if bytes.is_empty() {
        return Ok(None);
    }
    Entry::decode(bytes).map(Some).map_err(|_| JournalError::Newer(index))
}
