//! Remembers a browser: see [`crate::login::memory::remembered_browser`].

use super::open_session::accepted;
use crate::access::Holder;
use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, BrowserId, UserId};
use crate::login::attempt::Asker;
use crate::login::memory::remembered_browser::{BrowserDigest, RememberedBrowser};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Remembers the browser of somebody who has just signed in with a second factor. The session shows
/// that, so whatever has ended it since also keeps the browser from being remembered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RememberBrowser {
    /// Drawn at random by the proposer.
    pub id: BrowserId,
    /// The digest of the secret that the browser gets.
    pub digest: BrowserDigest,
    /// The person.
    pub user: UserId,
    /// The session that the sign-in has opened.
    pub session: AccessId,
}

impl Apply for RememberBrowser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { id, digest, user, session } = *self;
        let session = state.access_in_log(session, at.now).filter(|it| it.person() == Some(user));
        let session = session.ok_or(Refusal::AccessUnknown)?;
        let Holder::Person { attempt, client, .. } = session.holder else {
            return Err(Refusal::AccessUnknown);
        };
        let for_ms = state.client(client).map_or(0, |client| client.policy.remember_browser_ms);
        // A browser cannot renew itself, and a code for emergencies is good for one login.
        let shown = accepted(state, at, attempt, (user, Asker::Client(client)))
            .and_then(|(by, _)| state.shown_by(by))
            .filter(|device| device.user == Some(user) && device.is_everyday());
        let device = shown.filter(|_| for_ms > 0).ok_or(Refusal::BrowserNotRemembered)?;
        let browser = RememberedBrowser {
            id,
            user,
            client,
            digest,
            attempt,
            factor: device.factor(),
            browser: session.browser,
            from: session.label.clone(),
            since: at.now,
            until: at.now.plus_ms(for_ms),
            used: None,
        };
        state.browsers.remember(browser);
        Ok(())
    }
}

impl Audited for RememberBrowser {
    fn authorize(&self, _: &State, _: &Actor) -> Result<(), Refusal> {
        // Only people themselves do this.
        Err(Refusal::NoChange)
    }

    fn action(&self) -> &'static str {
        "browser.remember"
    }

    fn subject(&self, state: &State) -> Subject {
        let target = Target::Browsers(self.user, Some(self.id));
        Subject { target, ..Subject::user(state, self.user) }
    }

    fn self_service(&self, _: &State, user: UserId, session: AccessId) -> Option<SelfService> {
        // `apply` asks for more than a fresh second factor: for that of this very sign-in.
        ((self.user, self.session) == (user, session)).then(|| SelfService::harmless(None))
    }
}
