//! Erases what the state knows of a person who asks for that.
//!
//! The state forgets at once. In its archive, each node then replaces the records about the person
//! by [tombstones](crate::history::tombstone). What the person has changed as an administrator
//! stays in the record.

use crate::id::UserId;
use crate::state::State;

impl State {
    /// Forgets a person who is no user any more.
    pub(crate) fn forget_person(&mut self, id: UserId) {
        self.purge_deleted_user(id);
        self.privileges.forget_user(id);
        self.totals.last_sign_ins.remove(&id);
        self.attempts.forget_names_of(id);
        self.events.forget(id);
        self.receipts.erase(id);
        self.history.erase(id);
        self.forget_application_names(id);
        self.forget_former_owner(id);
        if !self.rules().expires_all_copies {
            return;
        }
        // Nobody knows whose these texts are.
        self.attempts.forget_stray_explanations();
        self.forget_addresses_of(id);
        // A directory's reply may say anything about the person.
        self.held_replies.retain(|reply| {
            let attempt = self.attempts.of_request(reply.request);
            attempt.is_none_or(|(_, attempt)| attempt.user != Some(id))
        });
    }

    /// Drops the sessions and remembered logins of a person, which say where the person was.
    pub(crate) fn forget_addresses_of(&mut self, id: UserId) {
        let sessions: Vec<_> = self.accesses.sessions_of(id).collect();
        sessions.into_iter().for_each(|session| drop(self.accesses.remove(session)));
        self.recent_logins.forget_user(id);
        self.burst_answers.forget_user(id);
    }
}
