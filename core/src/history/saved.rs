//! The history of a backup, whose records are saved beside it.

use super::Segment;
use super::record::{Event, Record};
use crate::id::UserId;
use crate::node::NodeId;
use crate::state::State;

/// The action of the audit record that follows the records of a backup.
pub(super) const RESTORE: &str = "cluster.restore";

/// The end of the records that are saved beside a backup. A replay of its journal makes the later ones.
#[derive(Clone, Copy, Debug)]
pub struct SavedEnd {
    /// The number of the first later record.
    pub number: u64,
    /// The segment that would begin there.
    segment: Option<Segment>,
}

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

    /// Where the saved records of this state end.
    pub fn saved_end(&self) -> SavedEnd {
        let history = &self.history;
        let segment = history.last_segment().map(|(_, last)| Segment {
            before: history.digest,
            attempts: self.attempts.next(),
            audit_before: last.audit_before.map(|_| history.audit_digest),
            ..last
        });
        SavedEnd { number: history.next, segment }
    }

    /// Begins a segment at the `end` of an earlier state, so that the records since then can be proved
    /// without the saved ones.
    pub fn split_history(&mut self, end: &SavedEnd) {
        let history = &mut self.history;
        let Some(segment) = end.segment else { return };
        let Some((first, whole)) = history.segments().take_while(|it| it.0 <= end.number).last()
        else {
            return;
        };
        if first < end.number && end.number < history.next {
            let measured_until = whole.measured_until;
            history.segments.insert(end.number, Segment { measured_until, ..segment });
        }
    }

    /// Forgets the records before `first`, which begins a segment, because no backup has them. Repeats the
    /// erasures that the saved records know of.
    pub fn keep_history_from(&mut self, first: u64) {
        let erased: Vec<_> = self.history.erased().collect();
        for &(person, _) in &erased {
            self.purge_deleted_user(person);
            self.forget_former_owner(person);
        }
        let history = &mut self.history;
        history.segments = history.segments().filter(|(start, _)| *start >= first).collect();
        history.erased = erased.into_iter().filter(|(_, until)| *until > first).collect();
    }

    /// Records that `node` has restored the state of the time `restored_to`. That begins a segment.
    pub(crate) fn record_restore(&mut self, node: NodeId, restored_to: &str) {
        let event = Event { about: restored_to.into(), ..Event::by_node(node, RESTORE, self.time) };
        self.add_record(Record::Event(Box::new(event)));
    }
}
