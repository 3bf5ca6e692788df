//! The ticket with which a browser is asked for a second factor again, without the password.
//!
//! It is sealed, so any node reads it, and issuing it needs no entry of the log. It ends with its time,
//! with the sign-in, and with the user's sessions. It never replaces a second factor.

use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::command::{EndTicket, FirstProof};
use watchword_core::id::{ChallengeId, ClusterId, RequestId, UserId};
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::state::State;
use watchword_keys::{Keyring, Owner};

use crate::logins::NodeParts;
use crate::reply::challenge::client_of;
use crate::reply::generation;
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
    /// See [`State::ticket_generation`]. It is 0 during an upgrade, and sealed only if it is more.
    #[serde(skip)]
    pub(crate) generation: u64,
}

impl Ticket {
    /// The ticket of a sign-in whose `first` factor no page has asked for.
    pub(crate) fn new(state: &State, user: UserId, first: FirstProof, id: [u8; 16]) -> Self {
        let expires = clock::now().plus_ms(state.settings().sign_in_seconds() * 1000);
        Self {
            cluster: state.decider_id(),
            user,
            first,
            life: ChallengeRef { id: ChallengeId(id), expires },
            generation: state.ticket_generation(user),
        }
    }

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

    /// The ticket in `text`, if this cluster has issued it for `asker`, and not revoked it. Its time may be over.
    pub fn open_ticket(&self, asker: Asker, text: &str) -> Option<Ticket> {
        let sealed = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let clear = self.keys.open_bytes(owner(asker), &sealed).ok()?;
        let (ticket, generation) = generation::decode::<Ticket, TICKET_BYTES_MAX>(&clear)?;
        let ticket = Ticket { generation: generation.unwrap_or(0), ..ticket };
        let is_valid = self.decider.look(|state| {
            ticket.cluster == state.decider_id()
                && !generation::is_revoked(state, ticket.user, ticket.generation)
        });
        is_valid.then_some(ticket)
    }

    /// The ticket as a browser keeps it.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_ticket(&self, asker: Asker, ticket: &Ticket) -> Result<String, Error> {
        let generation = (ticket.generation > 0).then_some(ticket.generation);
        let clear = generation::encode(ticket, generation).map_err(Error::Challenge)?;
        let sealed = self.keys.seal(owner(asker), &clear).map_err(Error::Challenge)?;
        Ok(BASE64URL_NOPAD.encode(sealed.as_bytes()))
    }

    /// The ticket for one request of somebody who is signed in, and shows a second factor again.
    pub fn ticket_of_session(&self, user: UserId, request: RequestId) -> Ticket {
        let mut ticket =
            self.decider.look(|state| Ticket::new(state, user, FirstProof::Signed, request.0));
        ticket.life.expires = clock::now().plus_ms(CHALLENGE_MS_MAX);
        ticket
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
