//! Opens a session.

use std::sync::Arc;

use crate::access::{Access, Holder};
use crate::client::{PORTAL, built_in};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::{DECISION_MS, SESSION_MS_MAX};
use crate::login::attempt::{Acceptance, Asker, Verdict};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::Timestamp;

/// Opens a session for somebody who has just been let in. The attempt shows that, so no node can open
/// one without it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenSession {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The person.
    pub user: UserId,
    /// Number of the attempt in which the person has just shown both factors.
    pub attempt: u64,
    /// The address from which the person came.
    pub from: Arc<str>,
    /// How long the session lasts, in milliseconds.
    pub for_ms: u64,
    /// The client at which the person has signed in: the portal or the console.
    pub client: ClientId,
}

impl Apply for OpenSession {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if let Some(there) = state.accesses.get(self.id) {
            // The proposer repeats the command because it has not learned the outcome of the first one.
            return if there.digest == self.digest { Ok(()) } else { Err(Refusal::IdTaken) };
        }
        let accepted = accepted(state, at, self.attempt, (self.user, Asker::Client(self.client)))
            .filter(|_| built_in(self.client).is_some());
        let holder = Holder::Person { user: self.user, attempt: self.attempt, client: self.client };
        // A login opens one session. If its secret was lost on the way, the person asks again, and gets
        // another session in its place. After signing out, the person must log in again.
        let sessions = state.accesses.sessions_of(self.user);
        let earlier: Vec<_> = sessions
            .filter_map(|id| Some((id, state.accesses.get(id)?)))
            .filter(|(_, session)| session.holder == holder)
            .map(|(id, session)| (id, session.is_open(at.now)))
            .collect();
        let has_ended =
            earlier.iter().any(|(_, is_open)| !is_open) && !Mutant::ReopenSession.is_active();
        let Some((by, time)) =
            accepted.filter(|_| !has_ended && state.check_admitted(self.user).is_ok())
        else {
            return Err(Refusal::SignInUnknown);
        };
        let ms_max = match state.user(self.user).filter(|_| self.client == PORTAL) {
            Some(user) if !state.settings.is_portal_open(user) => {
                return Err(Refusal::PortalClosed);
            }
            Some(user) => state.settings.portal_session_ms(user),
            None => SESSION_MS_MAX,
        };
        let shown = state.proves_second(self.user, by).then_some(time);
        earlier.into_iter().for_each(|(id, _)| drop(state.accesses.remove(id)));
        let access = Access {
            digest: self.digest,
            holder,
            label: self.from.chars().take(64).collect::<String>().into(),
            browser: state.attempts.get(self.attempt).map(|it| it.browser).unwrap_or_default(),
            since: at.now,
            until: Some(at.now.plus_ms(self.for_ms.min(ms_max))),
            used: None,
            shown,
        };
        state.accesses.open(self.id, access, at.now);
        Ok(())
    }
}

/// By what a user has just been let in, and when. `None`: this attempt has not let the user in there.
pub(super) fn accepted(
    state: &State,
    at: Moment,
    attempt: u64,
    (user, asker): (UserId, Asker),
) -> Option<(Acceptance, Timestamp)> {
    let attempt = state.attempts.get(attempt)?;
    let is_its = (attempt.user, attempt.asker) == (Some(user), asker);
    match attempt.verdict {
        Verdict::Accepted(by) if is_its && at.now.ms_since(attempt.time) < DECISION_MS => {
            Some((by, attempt.time))
        }
        Verdict::Accepted(_) | Verdict::Refused(_) => None,
    }
}
