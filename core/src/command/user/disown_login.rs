//! Reports a login as somebody else's.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject};
use crate::command::login::challenge::block_for_fraud;
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// A user says that a login was somebody else's. That counts like a fraud reported in the app.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisownLogin {
    /// The user.
    pub user: UserId,
    /// The session in which the user says so. All others end.
    pub session: AccessId,
    /// Which login it was, for the record.
    pub reason: Arc<str>,
}

impl Apply for DisownLogin {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, session, .. } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        state.accesses.end_others_of(user, Some(session), at.now);
        block_for_fraud(state, at, user, Some(session));
        Ok(())
    }
}

impl Audited for DisownLogin {
    fn authorize(&self, _: &State, _: &Actor) -> Result<(), Refusal> {
        // Only people themselves do this.
        Err(Refusal::NoChange)
    }

    fn action(&self) -> &'static str {
        "user.report_fraud"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }

    fn reason(&self) -> Option<&Arc<str>> {
        Some(&self.reason)
    }

    fn self_service(&self, _: &State, user: UserId, session: AccessId) -> Option<SelfService> {
        ((self.user, self.session) == (user, session)).then(|| SelfService::harmless(None))
    }
}
