//! The idle timeout of console sessions.
//!
//! The log has the time of each session's latest use, so all nodes agree on when it ends. That costs an
//! entry a minute for each administrator at work, and nothing without a timeout.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use watchword_base::clock;
use watchword_core::access::Access;
use watchword_core::access::actor::Actor;
use watchword_core::id::AccessId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::{PresentedSecret, SESSION_MS};
use crate::Caller;

/// How often the use of a session is recorded at most, in milliseconds.
const NOTE_MS: u64 = 60_000;
/// A short timeout gets this many notes, so that none comes much too early.
const NOTES_PER_TIMEOUT: u64 = 4;

/// When this node last had a use of each session to record. Without a quorum, the log does not get it.
#[derive(Default)]
pub(crate) struct SessionUses(Mutex<HashMap<AccessId, Timestamp>>);

impl SessionUses {
    fn note(&self, session: AccessId, now: Timestamp) {
        let mut uses = self.lock();
        uses.retain(|_, used| now.ms_since(*used) < SESSION_MS);
        uses.insert(session, now);
    }

    fn latest(&self, session: AccessId) -> Option<Timestamp> {
        self.lock().get(&session).copied()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<AccessId, Timestamp>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Caller {
    /// Restarts the idle timeout of `actor`, if it has one. It is for requests that a person has caused.
    pub fn note_activity(&self, actor: &Actor) {
        let &Actor::Session { session, .. } = actor else { return };
        let now = clock::now();
        let is_due = |state: &State| {
            state.accesses().get(session).is_some_and(|access| is_note_due(state, access, now))
        };
        if self.cluster.look(is_due) {
            self.session_uses.note(session, now);
            self.record_use(session);
        }
    }

    /// Whether `secret` is that of a session which the idle timeout has ended.
    pub fn has_timed_out(&self, secret: &str) -> bool {
        let Some(shown) = PresentedSecret::parse(secret) else { return false };
        self.cluster.look(|state| {
            let access = state.accesses().get(shown.id).filter(|it| it.digest == shown.digest);
            access.is_some_and(|access| state.has_timed_out(access, clock::now()))
        })
    }

    /// Whether a request for the last state of this node may go on with `session`, which has timed out
    /// in that `state` only because the log could not record its use here.
    pub(crate) fn is_in_use_without_quorum(&self, state: &State, session: AccessId) -> bool {
        let used = self.session_uses.latest(session);
        let access = state.valid_access(session, state.time());
        let (Some(access), Some(_), Some(_)) = (access, used, self.freshness.state_age()) else {
            return false;
        };
        let (access, now) = (Access { used, ..Access::clone(access) }, clock::now());
        access.is_open(now)
            && !state.has_timed_out(&access, now)
            && state.upholds_access(&access, now)
    }
}

/// Whether `access` has an idle timeout, and its recorded use is too old.
fn is_note_due(state: &State, access: &Access, now: Timestamp) -> bool {
    let used = access.used.unwrap_or(access.since);
    state.idle_end(access).is_some_and(|end| {
        now.ms_since(used) >= NOTE_MS.min(end.ms_since(used) / NOTES_PER_TIMEOUT)
    })
}
