//! Spares a user the password in the portal, right after a sign-in to a web application.

use watchword_base::clock;
use watchword_core::access::Access;
use watchword_core::client::{PORTAL, Source};
use watchword_core::command::FirstProof;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;

use crate::web::WebTokens;
use crate::{Error, Ticket};

impl WebTokens {
    /// The sealed ticket that stands for the password of `session` in the portal. `None`: the portal must
    /// ask for it.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn portal_ticket(&self, session: &Access) -> Result<Option<String>, Error> {
        let id = self.keys.short_digest("ticket of a session", &[&session.digest]);
        let id = id.map_err(Error::Web)?;
        let ticket = self.decider.look(|state| {
            let first = password_of(state, session)?;
            Some(Ticket::new(state, session.person()?, first, id))
        });
        ticket.map(|ticket| self.tickets.seal_ticket(Asker::Client(PORTAL), &ticket)).transpose()
    }
}

/// The password that has just opened `session`, if it is certain who has checked it. A new password ends
/// the session, so the present revision is the one that was shown.
fn password_of(state: &State, session: &Access) -> Option<FirstProof> {
    let shown = state.password_for_portal(session, clock::now()).filter(|it| !it.is_passkey)?;
    if state.is_revoked(session.person()?, shown.attempt) {
        return None;
    }
    if state.attempts().get(shown.attempt)?.has_local_password {
        let revision = state.user(session.person()?)?.password.as_ref()?.revision;
        return Some(FirstProof::Password { revision });
    }
    let &[Source::Directory(directory)] = &*shown.sources else { return None };
    Some(FirstProof::Directory { directory, revision: state.directory(directory)?.revision })
}
