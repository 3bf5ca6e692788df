//! Which records may be shown. Files lag behind the state: they may still have what has expired or was erased.

use super::record::Record;
use super::retention::Log;
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;

/// The filter for every reader of an archive or of a backup's logs.
pub struct Visibility {
    erased: OrdMap<UserId, u64>,
    sign_ins: Start,
    audit: Start,
}

/// Where a log begins.
#[derive(Clone, Copy)]
struct Start {
    number: u64,
    time: Timestamp,
}

impl Visibility {
    /// What `state` shows.
    pub fn of(state: &State) -> Self {
        let history = &state.history;
        Self {
            erased: history.erased.clone(),
            sign_ins: Start {
                number: history.first_whole(),
                time: state.shown_since(Log::SignIns),
            },
            audit: Start { number: history.first(), time: state.shown_since(Log::Audit) },
        }
    }

    /// The same with the records that only the clock hides. A reader that passes each record once needs
    /// those, or a wrong clock would make it skip them for good.
    #[must_use]
    pub fn with_any_time(mut self) -> Self {
        self.sign_ins.time = Timestamp(0);
        self.audit.time = Timestamp(0);
        self
    }

    /// The number of the oldest record that it may show.
    pub fn first(&self) -> u64 {
        self.audit.number
    }

    /// `record`, which has this number, as it may be shown.
    pub fn shown(&self, number: u64, mut record: Record) -> Option<Record> {
        if !self.shows(number, &record) {
            return None;
        }
        if let Record::Event(event) = &mut record
            && !self.erased.is_empty()
        {
            event.hide_erased_names(number, &self.erased);
        }
        Some(record)
    }

    /// Whether it shows `record`, which has this number.
    pub fn shows(&self, number: u64, record: &Record) -> bool {
        let start = match Log::of(record) {
            Log::SignIns => self.sign_ins,
            Log::Audit => self.audit,
        };
        let person = if self.erased.is_empty() {
            None
        } else {
            record.person().or_else(|| record.typed_name())
        };
        let erased_until = person.and_then(|user| self.erased.get(&user));
        number >= start.number
            && record.time().is_none_or(|time| time >= start.time)
            && erased_until.is_none_or(|until| number >= *until)
    }
}
