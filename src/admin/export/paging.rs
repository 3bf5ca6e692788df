//! Finds the requests that belong to one export, and tells an export from a look at a list.
//!
//! Each node knows only the requests that it has answered. A caller whose pages go to several nodes may get a
//! record from each.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::Deserialize;
use serde::de::IgnoredAny;
use watchword_base::clock;

use super::filter::Filter;

/// Records that a caller can read without exporting them, if all are on the first page of their list.
const VIEW_MAX: usize = 100;
/// How far behind the end of a log a caller who polls it may be.
const BACKLOG_MAX: u64 = 10_000;
/// After a longer pause, the next page begins a new export.
const PAUSE_MAX: Duration = Duration::from_secs(600);
const READINGS_MAX: usize = 1_000;

/// A digest of who reads which list.
pub(super) type ReadingKey = [u8; 32];

/// The lists that callers are paging through at this node.
#[derive(Default)]
pub(crate) struct Readings(Mutex<BTreeMap<ReadingKey, Reading>>);

struct Reading {
    /// That of its first request.
    filter: Filter,
    is_recorded: bool,
    /// Whether the last answer has named a further page.
    has_next: bool,
    /// On the monotonic clock.
    last_read: Duration,
}

/// One request with its answer.
pub(super) struct Step<'a> {
    pub(super) key: ReadingKey,
    pub(super) filter: &'a Filter,
    pub(super) answer: Answer,
    /// Whether it is an export, however short the answer.
    pub(super) is_export: bool,
    /// Whether its key stands for one page of the console, which never begins again.
    pub(super) is_of_page: bool,
}

/// What counts of a list's answer.
#[derive(Default, Deserialize)]
pub(super) struct Answer {
    /// The migration report calls them `users`. There is no default, so a list under a third name is not
    /// taken for an empty one.
    #[serde(alias = "users")]
    items: Vec<IgnoredAny>,
    next: Option<IgnoredAny>,
    /// The end of a log.
    end: Option<u64>,
}

impl Answer {
    /// An answer that cannot be counted is taken for a long one.
    pub(super) fn read(body: &[u8]) -> Self {
        serde_json::from_slice(body)
            .unwrap_or_else(|_| Self { items: vec![IgnoredAny; VIEW_MAX + 1], ..Self::default() })
    }
}

impl Readings {
    /// Returns the filter of the export if it needs its record now.
    pub(super) fn note(&self, step: &Step<'_>) -> Option<Filter> {
        let now = clock::monotonic();
        let mut readings = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        readings.retain(|_, reading| now.saturating_sub(reading.last_read) < PAUSE_MAX);
        let continues = step.is_of_page || step.filter.has_cursor();
        let earlier = readings.remove(&step.key).filter(|_| continues);
        if step.is_poll() && earlier.as_ref().is_none_or(|reading| !reading.has_next) {
            return None;
        }
        let is_export = step.is_export
            || step.answer.items.len() > VIEW_MAX
            || step.is_later_page(earlier.as_ref());
        let mut reading = earlier.unwrap_or_else(|| Reading {
            filter: step.filter.clone(),
            is_recorded: false,
            has_next: false,
            last_read: now,
        });
        reading.last_read = now;
        reading.has_next = step.answer.next.is_some();
        let is_due = is_export && !reading.is_recorded;
        reading.is_recorded |= is_due;
        let due = is_due.then(|| reading.filter.clone());
        if step.may_continue() {
            make_room(&mut readings);
            readings.insert(step.key, reading);
        }
        due
    }
}

impl Step<'_> {
    /// Whether it asks only for the newest records of a log. Most of a short log is not that.
    fn is_poll(&self) -> bool {
        let from = self.filter.get("from").and_then(|from| from.parse::<u64>().ok());
        let Some((from, end)) = from.zip(self.answer.end) else { return false };
        !self.is_export && end.saturating_sub(from) <= BACKLOG_MAX.min(from)
    }

    /// Whether it has read beyond the first page, whichever node has served that.
    fn is_later_page(&self, earlier: Option<&Reading>) -> bool {
        // `from` also follows a log that is too short for `is_poll`.
        let is_following =
            self.filter.get("from").is_some() && earlier.is_none_or(|reading| !reading.has_next);
        self.filter.has_cursor() && !is_following && !self.answer.items.is_empty()
    }

    /// A log is read forwards by `from`, and backwards by `before`. Only the former has a `next`.
    fn may_continue(&self) -> bool {
        let is_log = self.answer.end.is_some();
        let may_go_back = is_log && self.filter.get("from").is_none();
        self.is_of_page || self.answer.next.is_some() || may_go_back
    }
}

fn make_room(readings: &mut BTreeMap<ReadingKey, Reading>) {
    if readings.len() < READINGS_MAX {
        return;
    }
    let oldest = readings.iter().min_by_key(|(_, reading)| reading.last_read);
    if let Some(key) = oldest.map(|(key, _)| *key) {
        readings.remove(&key);
    }
}
