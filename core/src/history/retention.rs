//! Forgets what is older than `history.days`, wherever the state has a copy of it.
//!
//! Checkpoints do this, so it also happens while nobody logs in. Backups are copies of the state,
//! and each node removes from its archive the segments that the state has forgotten.

use super::History;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};

impl State {
    /// The time of the oldest login or change that is kept. Nobody is shown an older one, even if
    /// it is still in a file.
    pub fn history_since(&self) -> Timestamp {
        match self.rules().keeps_history {
            true => {
                let kept_ms = self.settings.history_days().saturating_mul(DAY_MS);
                Timestamp(self.time.0.saturating_sub(kept_ms))
            }
            false => Timestamp(0),
        }
    }

    /// Forgets the logins and changes before [`State::history_since`].
    pub(crate) fn forget_expired(&mut self) {
        if self.rules().expires_all_copies {
            self.history.forget_days_before(self.history_since(), self.time);
            self.forget_expired_copies();
        }
    }

    /// This state without what has expired or was erased. The replicas themselves must keep some of
    /// that while nodes of release 06e0438 may be among them.
    #[must_use]
    pub fn for_backup(mut self) -> Self {
        self.forget_expired_copies();
        // They concern the old cluster's nodes, and may name an erased user.
        self.incidents = OrdMap::default();
        self.transactions.staged = None;
        let erased: Vec<_> = self.history.erased().collect();
        erased.into_iter().for_each(|(person, _)| self.forget_addresses_of(person));
        self
    }

    fn forget_expired_copies(&mut self) {
        let since = self.history_since();
        self.attempts.anonymise_before(since);
        self.events.forget_before(since);
        // These drop their old entries only when a new one comes, which may be never.
        self.notices.forget_expired(self.time);
        self.receipts.forget_expired(self.time);
        self.recent_logins.forget_old(since);
        self.browsers.forget_expired(self.time);
        self.burst_answers.forget_old(self.time);
        self.accesses.forget_old(since);
        self.held_replies.forget_old(since);
    }
}

impl History {
    /// Forgets the segments of the days before that of `since`. No segment outlasts its day.
    fn forget_days_before(&mut self, since: Timestamp, now: Timestamp) {
        let kept = Timestamp(since.0 - since.0 % DAY_MS)..=now;
        // A segment that a wrong clock has dated into the future goes with the next one.
        let before = self.segments().take_while(|(_, segment)| !kept.contains(&segment.since));
        let expired = before.filter(|(_, segment)| segment.since <= now).last();
        if let Some((last, _)) = expired {
            self.forget_through(last);
        }
    }

    /// Forgets each segment whose successor has begun before `since`, as release 06e0438 does.
    pub(super) fn forget_ended_before(&mut self, since: Timestamp) {
        let pairs = self.segments().zip(self.segments().skip(1));
        let ended = pairs.take_while(|(_, (_, next))| next.since < since).last();
        if let Some(((last, _), _)) = ended {
            self.forget_through(last);
        }
    }

    /// Forgets the segment that begins with record `last`, and all before it.
    fn forget_through(&mut self, last: u64) {
        while let Some(&first) = self.segments.first().map(|(first, _)| first)
            && first <= last
        {
            self.segments.remove(&first);
        }
        // Nothing is left to erase of the others.
        let first = self.first();
        self.erased = self.erased().filter(|(_, until)| *until > first).collect();
    }
}
