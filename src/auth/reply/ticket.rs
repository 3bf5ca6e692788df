//! The ticket with which a browser is asked for a second factor again, without the password.
//!
//! It is sealed, so any node reads it, and issuing it needs no entry of the log. It ends with its time,
//! with the password, and with the sign-in. It never replaces a second factor.

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::command::{EndTicket, FirstProof};
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, ClusterId, RequestId, UserId};
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_keys::{KeyError, Owner};

use crate::api_login::login_handle::LoginHandle;
use crate::api_login::{ApiLogin, LoginStatus};
use crate::examine::Examination;
use crate::reply::challenge::{Expected, PendingLogin, PromptKind, client_of};
use crate::request::login_context::LoginContext;
use crate::{Error, Logins};

const TICKET_BYTES_MAX: usize = 256;

/// Says that somebody has shown the first factor of a user.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Ticket {
    pub(crate) cluster: ClusterId,
    pub(crate) user: UserId,
    pub(crate) first: FirstProof,
    /// Names the sign-in, and says when it is over.
    pub(crate) life: ChallengeRef,
}

impl Ticket {
    /// The same for all steps of one sign-in, and for all copies of its forms.
    pub fn id(&self) -> ChallengeId {
        self.life.id
    }

    /// Whose first factor it has shown. It may have ended since.
    pub fn user(&self) -> UserId {
        self.user
    }

    /// Whose first factor it shows, and how that was shown.
    pub(crate) fn first(self) -> (UserId, FirstProof) {
        (self.user, self.first)
    }
}

impl Logins {
    /// The ticket in `text`, if this cluster has issued it for `asker`. Its time may be over.
    pub fn open_ticket(&self, asker: Asker, text: &str) -> Option<Ticket> {
        let sealed = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let clear = self.keys.open_bytes(owner(asker), &sealed).ok()?;
        let ticket = codec::decode::<Ticket, TICKET_BYTES_MAX>(&clear).ok()?;
        (ticket.cluster == self.cluster.look(|state| state.decider_id())).then_some(ticket)
    }

    /// The ticket as a browser keeps it.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_ticket(&self, asker: Asker, ticket: &Ticket) -> Result<String, Error> {
        let clear = codec::encode(ticket).map_err(|_| Error::Challenge(KeyError::Seal))?;
        let sealed = self.keys.seal(owner(asker), &clear).map_err(Error::Challenge)?;
        Ok(BASE64URL_NOPAD.encode(sealed.as_bytes()))
    }

    /// The ticket for one request of somebody who is signed in, and shows a second factor again.
    pub fn ticket_of_session(&self, user: UserId, request: RequestId) -> Ticket {
        let cluster = self.cluster.look(|state| state.decider_id());
        let expires = clock::now().plus_ms(CHALLENGE_MS_MAX);
        let life = ChallengeRef { id: ChallengeId(request.0), expires };
        Ticket { cluster, user, first: FirstProof::Signed, life }
    }

    /// The ticket of a sign-in whose `first` factor no page has asked for.
    pub(crate) fn ticket_for(&self, user: UserId, first: FirstProof, id: [u8; 16]) -> Ticket {
        let (cluster, seconds) =
            self.cluster.look(|state| (state.decider_id(), state.settings().sign_in_seconds()));
        let life =
            ChallengeRef { id: ChallengeId(id), expires: clock::now().plus_ms(seconds * 1000) };
        Ticket { cluster, user, first, life }
    }

    /// Ends the ticket of a sign-in that was accepted. Until an upgrade is finished, only its time does
    /// that.
    ///
    /// # Errors
    /// When it cannot be recorded.
    pub async fn end_ticket(&self, ticket: &Ticket) -> Result<(), Error> {
        self.propose(EndTicket { ticket: ticket.life }.into()).await?;
        Ok(())
    }

    /// Ends the examination of a right password with a challenge that becomes a ticket. Nobody is
    /// asked yet. So each copy of the request gets the same ticket, however the asking then goes.
    pub(crate) fn stop_for_ticket(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
    ) -> Result<Examination, Error> {
        let expires = context.now.plus_ms(context.settings.sign_in_seconds() * 1000);
        let life = ChallengeRef { id: self.ticket_id(context.request.id)?, expires };
        let expected = Expected::Factor { first, prompted: PromptKind::Passcode };
        let login = PendingLogin::new(context.decider, context.id, life, expected);
        Ok(Examination::Challenge { login, prompt: Default::default(), reply_attributes: None })
    }

    /// The ticket, if the examination of `login` has stopped for one.
    pub(crate) fn ticket_in(
        &self,
        login: &ApiLogin,
        status: &LoginStatus,
    ) -> Result<Option<Ticket>, Error> {
        let LoginStatus::Open(open) = status else { return Ok(None) };
        let Some(LoginHandle::Token { token, .. }) = LoginHandle::parse(&open.name) else {
            return Ok(None);
        };
        let id = self.ticket_id(login.id)?;
        Ok(match self.pending(login.asker, &token) {
            Some(PendingLogin {
                cluster,
                user,
                challenge: life,
                expected: Expected::Factor { first, .. },
                ..
            }) if life.id == id => Some(Ticket { cluster, user, first, life }),
            _ => None,
        })
    }

    fn ticket_id(&self, request: RequestId) -> Result<ChallengeId, Error> {
        self.keys.short_digest("ticket", &[&request.0]).map(ChallengeId).map_err(Error::Challenge)
    }
}

/// No question is sealed for this owner. So none passes for a ticket, and prolongs its sign-in.
fn owner(asker: Asker) -> Owner {
    Owner::Transaction(client_of(asker))
}
