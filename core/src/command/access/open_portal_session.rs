//! Opens a portal session for somebody who is signed in to the console, or has just signed in to a web
//! application.

use std::sync::Arc;

use crate::access::{Access, Holder};
use crate::client::{CONSOLE, PORTAL};
use crate::command::{Apply, Moment, Refusal};
use crate::id::AccessId;
use crate::limits::SECOND_FACTOR_MS;
use crate::login::access::evidence::Evidence;
use crate::login::attempt::Acceptance;
use crate::state::State;
use crate::time::Timestamp;
use crate::web::ShownPassword;

/// Opens a portal session from another session, and replaces the one that it opened before. The
/// portal may be reached through a DMZ host, so it must never see the other's secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenPortalSession {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The other session. The new one ends with it at the latest.
    pub parent: AccessId,
}

impl Apply for OpenPortalSession {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if let Some(there) = state.accesses.get(self.id) {
            // The proposer repeats the command because it has not learned the outcome of the first one.
            return if there.digest == self.digest { Ok(()) } else { Err(Refusal::IdTaken) };
        }
        let parent = state.access_in_log(self.parent, at.now).ok_or(Refusal::AccessUnknown)?;
        let Holder::Person { user, attempt, client } = parent.holder else {
            return Err(Refusal::AccessUnknown);
        };
        let inherited = match client {
            CONSOLE => Access::clone(parent),
            _ => state.as_portal_session(parent, at.now).ok_or(Refusal::AccessUnknown)?,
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
            ..inherited
        };
        if let Some(earlier) = state.accesses.portal_session_of(self.parent) {
            state.accesses.remove(earlier);
        }
        state.accesses.open(self.id, access, at.now);
        Ok(())
    }
}

impl State {
    /// The first factor of a `session` for web applications, if its own sign-in has just shown it, and the
    /// portal would have taken it. An older session is no password there.
    pub fn password_for_portal<'a>(
        &self,
        session: &'a Access,
        now: Timestamp,
    ) -> Option<&'a ShownPassword> {
        let Holder::Person { user, attempt, .. } = session.holder else { return None };
        let web = session.web.as_ref()?;
        let password = web.password.as_ref()?;
        let is_fresh =
            password.attempt == attempt && now.ms_since(password.time) < SECOND_FACTOR_MS;
        let counts = web.has_password_under(self, self.user(user)?, &self.client(PORTAL)?.policy);
        (is_fresh && counts).then_some(password)
    }

    /// What the portal's session would hold if the sign-in of this `session` for web applications had been
    /// made there. `None`: the portal would have asked for more.
    pub fn as_portal_session(&self, session: &Access, now: Timestamp) -> Option<Access> {
        if !self.rules().continues_in_portal {
            return None;
        }
        let user = session.person()?;
        let number = self.password_for_portal(session, now)?.attempt;
        let factor = session.web.as_ref()?.factors.iter().find(|it| it.attempt == number)?;
        let policy = &self.client(PORTAL)?.policy;
        let lacks_number = policy.number_matching
            && matches!(factor.by, Acceptance::Approved(_))
            && !factor.has_matched_number;
        let is_held = self.shown_by(factor.by).is_some_and(|device| device.user == Some(user));
        let evidence = Evidence {
            client: PORTAL,
            allowed: policy.second_factor_for(self.user(user)?).clone(),
            passkeys: policy.passkeys.clone(),
            ..self.evidence_of(number)?
        };
        if lacks_number || !is_held || !self.upholds(Some(user), &evidence, now) {
            return None;
        }
        let shown = self.proves_second(user, factor.by).then_some(factor.time);
        Some(Access {
            shown,
            web: None,
            withheld: self.withheld_after(self.attempts.get(number)?),
            voucher: shown.and_then(|_| self.voucher(user, factor.by)),
            evidence: Some(Arc::new(evidence)),
            ..session.clone()
        })
    }
}
