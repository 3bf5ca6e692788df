//! Goes on with logins while this node's site is cut off; [`watchword_core::alone`] has the rules.
//!
//! A deputy that is alone has a second [`Logins`], which works on the fork. A front chooses between
//! the two once for each request, with [`Logins::for_client`]. So nothing that was examined on one
//! side is ever proposed on the other.

mod contact;
mod deputy;
pub(crate) mod fork;
mod journal;
mod journal_file;
mod lease_file;
mod notes;
mod turn;

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tokio::sync::watch;
use tokio::time::Instant;
use watchword_base::clock;
use watchword_core::alone::Terms;
use watchword_core::id::{ChallengeId, ClientId, UserId};
use watchword_core::login::access::policy;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

pub use journal_file::{JournalFile, JournalStorage, MemoryJournal, StoredLease};

use crate::{Error, Logins, Request};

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

/// What the deputy's task shares with the logins of its node.
#[derive(Default)]
pub(crate) struct DeputyParts {
    notes: notes::Notes,
    lease_file: lease_file::LeaseFile,
    /// The logins on the fork, while there is one.
    fork: watch::Sender<Option<Logins>>,
    status: Mutex<DeputyStatus>,
    /// When this process started.
    started: OnceLock<Instant>,
}

impl DeputyParts {
    fn status(&self) -> MutexGuard<'_, DeputyStatus> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Logins {
    /// What this node does as a deputy.
    pub fn deputy_status(&self) -> DeputyStatus {
        let mut status = self.deputy.status().clone();
        if status.alone.is_some() && status.obstacle.is_none() {
            status.obstacle = self.cluster.replica().offline_time().err();
        }
        status
    }

    /// The logins on the fork, while this node decides alone.
    pub fn alone(&self) -> Option<Logins> {
        self.deputy.fork.borrow().clone()
    }

    /// The side that decides a request of `client` now: the fork, if this node is alone and may serve
    /// that client, or else the cluster. Do everything for one request on the same side: the numbers
    /// of attempts differ.
    pub fn for_client(&self, client: ClientId) -> Logins {
        let is_covered = |state: &State| {
            self.own_terms(state).is_some_and(|terms| terms.cover_client(state, client))
        };
        self.alone().filter(|_| self.cluster.look(is_covered)).unwrap_or_else(|| self.clone())
    }

    /// The side that has made `challenge`.
    pub(crate) fn for_challenge(&self, challenge: ChallengeId) -> Logins {
        let has_it = |state: &State| state.open_challenges().get(challenge).is_some();
        self.alone().filter(|fork| fork.cluster.look(has_it)).unwrap_or_else(|| self.clone())
    }

    /// Runs `wait` on the side that decides, and begins again when that changes.
    pub(crate) async fn wait_on_either_side<T, F>(&self, wait: impl Fn(Logins) -> F) -> T
    where
        F: Future<Output = T>,
    {
        let mut fork = self.deputy.fork.subscribe();
        loop {
            let side = fork.borrow_and_update().clone().unwrap_or_else(|| self.clone());
            tokio::select! {
                biased;
                found = wait(side) => return found,
                _ = fork.changed() => {}
            }
        }
    }

    /// On a fork, checks that the deputy may examine `request`.
    ///
    /// # Errors
    /// When it must stay silent, so that the client asks another node.
    pub(crate) fn check_alone(&self, request: &Request) -> Result<(), Error> {
        if !self.cluster.is_fork() {
            return Ok(());
        }
        let is_covered = |state: &State| {
            state.decides_for(request.asker, state.named(&request.username).map(|(id, _)| id))
        };
        let (forked, replica) =
            (self.cluster.look(|state| self.basis(state, request)), self.cluster.replica());
        let reason = if !self.cluster.look(is_covered) {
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

    fn own_terms<'a>(&self, state: &'a State) -> Option<&'a Terms> {
        state.leases().of(self.node())?.terms.as_ref()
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
