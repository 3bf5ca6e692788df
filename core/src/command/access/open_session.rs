//! Opens a session.

use std::sync::Arc;

use crate::access::{Access, Accesses, Holder};
use crate::client::{PORTAL, built_in};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::{DECISION_MS, SESSION_MS_MAX, USER_WEB_SESSIONS_MAX};
use crate::login::attempt::{Acceptance, Asker, Verdict};
use crate::state::State;
use crate::time::Timestamp;
use crate::web::WebSession;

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
    /// How long the session lasts, in milliseconds. For web applications, the setting counts.
    pub for_ms: u64,
    /// The client at which the person has signed in: the portal, the console or a web application.
    pub client: ClientId,
    /// At a web application: the session that the browser has had until now.
    pub replaces: Option<AccessId>,
}

impl Apply for OpenSession {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if let Some(there) = state.accesses.get(self.id) {
            // The proposer repeats the command because it has not learned the outcome of the first one.
            return if there.digest == self.digest { Ok(()) } else { Err(Refusal::IdTaken) };
        }
        let asker = Asker::Client(self.client);
        let accepted = accepted(state, at, self.attempt, (self.user, asker));
        let has_moved = state.user(self.user).is_some_and(|user| user.has_enrolled);
        let accepted = accepted.filter(|(by, _)| {
            state.is_at_pages(asker) && !(has_moved && *by == Acceptance::OldServer)
        });
        let holder = Holder::Person { user: self.user, attempt: self.attempt, client: self.client };
        // A login opens one session. If its secret was lost on the way, the person asks again, and gets
        // another session in its place. After signing out, the person must log in again.
        let sessions = state.accesses.sessions_of(self.user);
        let earlier: Vec<_> = sessions
            .filter_map(|id| Some((id, state.accesses.get(id)?)))
            .filter(|(_, session)| session.holder == holder)
            .map(|(id, session)| (id, session.is_open(at.now)))
            .collect();
        let has_ended = earlier.iter().any(|(_, is_open)| !is_open);
        let Some((by, time)) =
            accepted.filter(|_| !has_ended && state.check_admitted(self.user).is_ok())
        else {
            return Err(Refusal::SignInUnknown);
        };
        let mut evidence = None;
        if state.rules().keeps_evidence && built_in(self.client).is_some() {
            let found = state.evidence_of(self.attempt);
            let upheld = found.filter(|it| state.upholds(Some(self.user), it, at.now));
            evidence = Some(Arc::new(upheld.ok_or(Refusal::SignInUnknown)?));
        }
        let ms_max = match state.user(self.user).filter(|_| self.client == PORTAL) {
            Some(user) if !state.settings.is_portal_open(user) => {
                return Err(Refusal::PortalClosed);
            }
            Some(user) => state.settings.portal_session_ms(user),
            None => SESSION_MS_MAX,
        };
        let (web, until, shown) = match built_in(self.client) {
            Some(_) => {
                let shown = state.proves_second(self.user, by).then_some(time);
                (None, at.now.plus_ms(self.for_ms.min(ms_max)), shown)
            }
            None => {
                let (web, until) = self.for_web(state, at, earlier.first().map(|(id, _)| *id))?;
                self.make_room(state, at);
                (Some(web), until, None)
            }
        };
        earlier.into_iter().for_each(|(id, _)| drop(state.accesses.remove(id)));
        let attempt = state.attempts.get(self.attempt).ok_or(Refusal::SignInUnknown)?;
        let access = Access {
            digest: self.digest,
            holder,
            label: self.from.chars().take(64).collect::<String>().into(),
            browser: attempt.browser,
            since: at.now,
            until: Some(until),
            used: None,
            shown,
            withheld: if web.is_none() { state.withheld_after(attempt) } else { Arc::default() },
            voucher: shown.and_then(|_| state.voucher(self.user, by)),
            web,
            evidence,
        };
        state.accesses.open(self.id, access, at.now);
        Ok(())
    }
}

impl OpenSession {
    /// What a session for web applications has shown, and when it ends. `earlier` is the one that the
    /// same login has opened before.
    fn for_web(
        &self,
        state: &State,
        at: Moment,
        earlier: Option<AccessId>,
    ) -> Result<(Arc<WebSession>, Timestamp), Refusal> {
        let own = |id| {
            let access =
                state.access_in_log(id, at.now).filter(|it| it.person() == Some(self.user))?;
            access.web.clone().zip(access.until)
        };
        if let Some(same) = earlier.and_then(own) {
            return Ok(same);
        }
        let attempt = state.attempts.get(self.attempt).ok_or(Refusal::SignInUnknown)?;
        let before = self.replaces.and_then(own);
        let shown = before.as_ref().map(|(session, _)| session.as_ref());
        let session = WebSession::after(state, (self.attempt, attempt), shown, self.id);
        let session = session.ok_or(Refusal::SignInUnknown)?;
        // Only the password makes a session last longer.
        let is_renewed = session.password.as_ref().is_some_and(|it| it.attempt == self.attempt);
        let full = at.now.plus_ms(state.settings.web_session_ms());
        let until = before.filter(|_| !is_renewed).map_or(full, |(_, until)| until);
        Ok((Arc::new(session), until))
    }

    /// Ends the session that the browser has had, and the user's oldest if there are too many. Somebody
    /// else who was signed in at this browser is signed out of all that this session has opened.
    fn make_room(&self, state: &mut State, at: Moment) {
        let web_user = |id| state.accesses.get(id).filter(|it| it.web.is_some())?.person();
        if let Some((id, user)) = self.replaces.and_then(|id| Some((id, web_user(id)?))) {
            let end = if user == self.user { Accesses::end_secret } else { Accesses::end };
            end(&mut state.accesses, id, at.now);
        }
        let since =
            |id| Some((state.access_in_log(id, at.now).filter(|it| it.web.is_some())?.since, id));
        let open: Vec<_> = state.accesses.sessions_of(self.user).filter_map(since).collect();
        if let Some(&(_, oldest)) =
            open.iter().min().filter(|_| open.len() >= USER_WEB_SESSIONS_MAX)
        {
            state.accesses.end(oldest, at.now);
        }
    }
}

/// By what a user has just been let in, and when. `None`: this attempt has not let the user in there.
pub(super) fn accepted(
    state: &State,
    at: Moment,
    attempt: u64,
    (user, asker): (UserId, Asker),
) -> Option<(Acceptance, Timestamp)> {
    let attempt = state.attempts.get(attempt).filter(|_| !state.is_revoked(user, attempt))?;
    let is_its = (attempt.user, attempt.asker) == (Some(user), asker);
    match attempt.verdict {
        Verdict::Accepted(by) if is_its && at.now.ms_since(attempt.time) < DECISION_MS => {
            Some((by, attempt.time))
        }
        Verdict::Accepted(_) | Verdict::Refused(_) => None,
    }
}
