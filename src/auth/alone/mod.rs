//! Goes on with logins while this node's site is cut off; [`watchword_core::alone`] has the rules.
//!
//! A deputy that is alone has a second `Logins`, which works on the fork. A front chooses between
//! the two once for each request, with [`crate::Logins::for_client`]. So nothing that was examined on
//! one side is ever proposed on the other.

mod contact;
mod deputy;
pub(crate) mod fork;
mod journal;
mod journal_file;
mod lease_file;
mod notes;
mod turn;

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tokio::time::Instant;
use watchword_base::clock;
use watchword_core::alone::Terms;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::access::policy;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use crate::alone::lease_file::LeaseFile;
use crate::alone::notes::Notes;
use crate::{Decider, Error, Request};

pub use journal_file::{JournalFile, JournalStorage, MemoryJournal, StoredLease};

/// What a node knows of its own work as a deputy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeputyStatus {
    /// There while it decides alone.
    pub alone: Option<AlonePeriod>,
    /// Logins that it has decided alone, and has not handed in yet.
    pub waiting_logins: usize,
    /// Why it does not decide alone although it is cut off, or cannot keep its journal. A clause.
    pub obstacle: Option<String>,
}

/// The time for which a deputy decides alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AlonePeriod {
    /// When it has begun.
    pub since: Timestamp,
    /// When its lease ends.
    pub until: Timestamp,
}

/// A node's part in offline mode: whose turn a passcode is, and what its own lease allows.
/// Its task, [`crate::Logins::serve_as_deputy`], keeps this current.
pub struct Deputy {
    decider: Decider,
    notes: Notes,
    lease_file: LeaseFile,
    status: Mutex<DeputyStatus>,
    /// When this process started.
    started: OnceLock<Instant>,
}

impl Deputy {
    pub(crate) fn new(decider: &Decider) -> Self {
        Self {
            decider: decider.clone(),
            notes: Notes::default(),
            lease_file: LeaseFile::default(),
            status: Mutex::default(),
            started: OnceLock::new(),
        }
    }

    /// What this node does as a deputy.
    pub fn deputy_status(&self) -> DeputyStatus {
        let mut status = self.status().clone();
        if status.alone.is_some() && status.obstacle.is_none() {
            status.obstacle = self.decider.replica().offline_time().err();
        }
        status
    }

    /// On a fork, checks that the deputy may examine `request`.
    ///
    /// # Errors
    /// When it must stay silent, so that the client asks another node.
    pub(crate) fn check_alone(&self, request: &Request) -> Result<(), Error> {
        if !self.decider.is_fork() {
            return Ok(());
        }
        let is_covered = |state: &State| {
            state.decides_for(request.asker, state.named(&request.username).map(|(id, _)| id))
        };
        let (forked, replica) =
            (self.decider.look(|state| self.basis(state, request)), self.decider.replica());
        let reason = if !self.decider.look(is_covered) {
            "the site is in offline mode, and offline sign-ins are not enabled for this user or \
             application"
        } else if replica.look(|state| self.basis(state, request)).overtakes(&forked) {
            // A link that comes and goes brings entries.
            "the site is in offline mode, and the user or application was modified after the \
             site went offline"
        } else {
            return Ok(());
        };
        Err(Error::NodeUnfit(reason.to_owned()))
    }

    fn basis(&self, state: &State, request: &Request) -> Basis {
        let user = state.named(&request.username);
        let is_covered = |user: &User| self.own_terms(state).is_some_and(|it| it.cover_user(user));
        Basis {
            client: request.asker.client().and_then(|id| Some(state.client(id)?.revision)),
            user: user.filter(|(_, user)| is_covered(user)).map(|(id, user)| (id, user.clone())),
        }
    }

    /// Whether this node's terms let it serve `client` alone.
    pub(crate) fn covers(&self, client: ClientId) -> bool {
        self.decider.look(|state| {
            self.own_terms(state).is_some_and(|terms| terms.cover_client(state, client))
        })
    }

    fn own_terms<'a>(&self, state: &'a State) -> Option<&'a Terms> {
        state.leases().of(self.decider.node())?.terms.as_ref()
    }

    fn status(&self) -> MutexGuard<'_, DeputyStatus> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a state has about a request: the revision of its client, and its user if the terms cover that one.
struct Basis {
    client: Option<u64>,
    user: Option<(UserId, Arc<User>)>,
}

impl Basis {
    /// Whether this one, of the replica, knows better than that of the fork. Only the fork has the
    /// failures and frauds of the cut.
    fn overtakes(&self, forked: &Self) -> bool {
        let is_barred = |user: &User| policy::admit(user, clock::now(), false).is_err();
        let revisions = |user: &User| {
            (user.password.as_ref().map(|it| it.revision), user.pin.as_ref().map(|it| it.revision))
        };
        self.client != forked.client
            || match (&self.user, &forked.user) {
                (Some((id, user)), Some((forked_id, forked))) => {
                    (id, user.enabled, &user.devices)
                        != (forked_id, forked.enabled, &forked.devices)
                        || revisions(user) != revisions(forked)
                        || user.profile.groups != forked.profile.groups
                        || (is_barred(user) && !is_barred(forked))
                }
                (user, forked) => user.is_some() != forked.is_some(),
            }
    }
}
