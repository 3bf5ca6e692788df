//! The history of a backup, whose records are saved beside it.

use super::record::{Event, Record};
use super::{EncodedRecord, History};
use crate::id::UserId;
use crate::node::FOUNDER;
use crate::state::State;

/// The action of the audit record that follows the records of a backup.
pub(super) const RESTORE: &str = "cluster.restore";

impl State {
    /// Notes an erasure that the saved records know of. Backups share those records, so it may be later
    /// than this state.
    pub fn note_saved_erasure(&mut self, person: UserId, until: u64) {
        let known = self.history.erased.get(&person).copied();
        if known.is_none_or(|known| known < until) {
            self.history.erased.insert(person, until.min(self.history.next));
        }
    }

    /// Notes that the saved records before `until` have lost their sign-ins since this state was saved.
    pub fn note_saved_thinning(&mut self, until: u64) {
        self.history.sign_ins_from = self.history.sign_ins_from.max(until.min(self.history.next));
    }

    /// Continues `saved` from record `first` on, in a state that was just [restored](State::restored).
    /// The caller puts those records into the new archive.
    pub fn resume_history(&mut self, saved: &History, first: u64) {
        for (person, _) in saved.erased() {
            self.purge_deleted_user(person);
            self.forget_former_owner(person);
        }
        let history = &mut self.history;
        history.segments = saved.segments().filter(|(start, _)| *start >= first).collect();
        history.erased = saved.erased().filter(|(_, until)| *until > first).collect();
        history.sign_ins_from = saved.sign_ins_from;
        // The new cluster does not have the keys of the nodes that signed.
        history.signed = history.next;
    }

    /// Records that the backup of the time `created` was restored. The caller puts the record into the
    /// new archive, where it begins a segment. Earlier segments may expire.
    pub fn record_restore(&mut self, created: &str) -> Option<EncodedRecord> {
        if !self.rules().audits_cluster_recovery {
            return None;
        }
        let event = Event { about: created.into(), ..Event::by_node(FOUNDER, RESTORE, self.time) };
        self.add_record(Record::Event(Box::new(event)));
        self.take_records().pop()
    }
}
