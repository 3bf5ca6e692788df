//! The ticket with which a browser is asked for a second factor again, without the password.
//!
//! It is sealed, so any node reads it, and issuing it needs no entry of the log. It ends with its time,
//! with the password, and with the sign-in. It never replaces a second factor.

use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::command::{EndTicket, FirstProof};
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, ClusterId, RequestId, UserId};
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_keys::{KeyError, Keyring, Owner};

use crate::logins::NodeParts;
use crate::reply::challenge::client_of;
use crate::{Decider, Error};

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

/// Issues, opens and ends tickets.
pub struct Tickets {
    decider: Decider,
    keys: Arc<Keyring>,
}

impl Tickets {
    pub(crate) fn new(node: &NodeParts, decider: &Decider) -> Self {
        Self { decider: decider.clone(), keys: node.keys.clone() }
    }

    /// The ticket in `text`, if this cluster has issued it for `asker`. Its time may be over.
    pub fn open_ticket(&self, asker: Asker, text: &str) -> Option<Ticket> {
        let sealed = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let clear = self.keys.open_bytes(owner(asker), &sealed).ok()?;
        let ticket = codec::decode::<Ticket, TICKET_BYTES_MAX>(&clear).ok()?;
        (ticket.cluster == self.decider.look(|state| state.decider_id())).then_some(ticket)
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
        let cluster = self.decider.look(|state| state.decider_id());
        let expires = clock::now().plus_ms(CHALLENGE_MS_MAX);
        let life = ChallengeRef { id: ChallengeId(request.0), expires };
        Ticket { cluster, user, first: FirstProof::Signed, life }
    }

    /// The ticket of a sign-in whose `first` factor no page has asked for.
    pub(crate) fn ticket_for(&self, user: UserId, first: FirstProof, id: [u8; 16]) -> Ticket {
        let (cluster, seconds) =
            self.decider.look(|state| (state.decider_id(), state.settings().sign_in_seconds()));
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
        self.decider.propose(EndTicket { ticket: ticket.life }.into()).await?;
        Ok(())
    }
}

/// No question is sealed for this owner. So none passes for a ticket, and prolongs its sign-in.
fn owner(asker: Asker) -> Owner {
    Owner::Transaction(client_of(asker))
}

pub(crate) fn ticket_id(keys: &Keyring, request: RequestId) -> Result<ChallengeId, Error> {
    keys.short_digest("ticket", &[&request.0]).map(ChallengeId).map_err(Error::Challenge)
}
