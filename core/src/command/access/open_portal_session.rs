//! Opens a portal session for an administrator who is signed in to the console.

use crate::access::{Access, Holder};
use crate::client::{CONSOLE, PORTAL};
use crate::command::{Apply, Moment, Refusal};
use crate::id::AccessId;
use crate::state::State;

/// Opens a portal session from a console session, and replaces the one that it opened before. The
/// portal may be reached through a DMZ host, so it must never see the console's secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenPortalSession {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The console session. The new one ends with it at the latest.
    pub parent: AccessId,
}

impl Apply for OpenPortalSession {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if let Some(there) = state.accesses.get(self.id) {
            // The proposer repeats the command because it has not learned the outcome of the first one.
            return if there.digest == self.digest { Ok(()) } else { Err(Refusal::IdTaken) };
        }
        let parent = state.access_in_log(self.parent, at.now).ok_or(Refusal::AccessUnknown)?;
        let Holder::Person { user, attempt, client: CONSOLE } = parent.holder else {
            return Err(Refusal::AccessUnknown);
        };
        let record = state.user(user).filter(|it| state.settings.is_portal_open(it));
        let record = record.ok_or(Refusal::PortalClosed)?;
        let until = at.now.plus_ms(state.settings.portal_session_ms(record));
        let access = Access {
            digest: self.digest,
            holder: Holder::Person { user, attempt, client: PORTAL },
            since: at.now,
            until: Some(parent.until.map_or(until, |latest| latest.min(until))),
            used: None,
            ..Access::clone(parent)
        };
        if let Some(earlier) = state.accesses.portal_session_of(self.parent) {
            state.accesses.remove(earlier);
        }
        state.accesses.open(self.id, access, at.now);
        Ok(())
    }
}
