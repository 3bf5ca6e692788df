//! Spares a user the password in the portal, right after a sign-in to a web application.

use watchword_base::clock;
use watchword_core::access::Access;
use watchword_core::client::{PORTAL, Source};
use watchword_core::command::FirstProof;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;

use crate::Error;
use crate::web::WebTokens;

impl WebTokens {
    /// The sealed ticket that stands for the password of `session` in the portal. `None`: the portal must
    /// ask for it.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn portal_ticket(&self, session: &Access) -> Result<Option<String>, Error> {
        let first = self.decider.look(|state| password_of(state, session));
        let Some((user, first)) = session.person().zip(first) else { return Ok(None) };
        let id = self.keys.short_digest("ticket of a session", &[&session.digest]);
        let ticket = self.tickets.ticket_for(user, first, id.map_err(Error::Web)?);
        self.tickets.seal_ticket(Asker::Client(PORTAL), &ticket).map(Some)
    }
}

/// The password that has just opened `session`, if it is certain who has checked it. A new password ends
/// the session, so the present revision is the one that was shown.
fn password_of(state: &State, session: &Access) -> Option<FirstProof> {
    let shown = state.password_for_portal(session, clock::now()).filter(|it| !it.is_passkey)?;
    if state.attempts().get(shown.attempt)?.has_local_password {
        let revision = state.user(session.person()?)?.password.as_ref()?.revision;
        return Some(FirstProof::Password { revision });
    }
    let &[Source::Directory(directory)] = &*shown.sources else { return None };
    Some(FirstProof::Directory { directory, revision: state.directory(directory)?.revision })
}
