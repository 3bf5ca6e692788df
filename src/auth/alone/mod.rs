//! Goes on with logins while this node's site is cut off; [`watchword_core::alone`] has the rules.
//!
//! A deputy that is alone has a second [`Logins`], which works on the fork. A front chooses between
//! the two once for each request, with [`Logins::for_client`]. So nothing that was examined on one
//! side is ever proposed on the other.

mod contact;
mod decider;
mod deputy;
mod fork;
mod journal;
mod journal_file;
mod notes;
mod turn;

use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;
use watchword_core::alone::Terms;
use watchword_core::id::{ChallengeId, ClientId, UserId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

pub(crate) use decider::Decider;
pub use journal_file::{JournalFile, JournalStorage, MemoryJournal};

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
    /// The logins on the fork, while there is one.
    fork: watch::Sender<Option<Logins>>,
    status: Mutex<DeputyStatus>,
}

impl DeputyParts {
    fn status(&self) -> MutexGuard<'_, DeputyStatus> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Logins {
    /// What this node does as a deputy.
    pub fn deputy_status(&self) -> DeputyStatus {
        self.deputy.status().clone()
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
        let (is_covered, user) = self.cluster.look(|state| {
            let user = state.named(&request.username).map(|(id, user)| (id, user.clone()));
            (state.decides_for(request.asker, user.as_ref().map(|(id, _)| *id)), user)
        });
        let reason = match user {
            _ if !is_covered => "its site is alone, and may not decide for this user or client",
            Some((id, user)) if self.has_heard_news(id, &user) => {
                "its site is alone, and the user has been changed since"
            }
            Some(_) | None => return Ok(()),
        };
        Err(Error::NodeUnfit(reason.to_owned()))
    }

    /// Whether the replica knows better than the fork. A link that comes and goes brings entries.
    fn has_heard_news(&self, id: UserId, forked: &User) -> bool {
        let revision = |user: &User| user.password.as_ref().map(|password| password.revision);
        self.cluster.replica().look(|state| {
            state.user(id).is_none_or(|user| {
                (forked.enabled && !user.enabled)
                    || (forked.block.is_none() && user.block.is_some())
                    || revision(forked) != revision(user)
                    || forked.devices.iter().any(|device| !user.devices.contains(device))
                    || forked.profile.groups != user.profile.groups
            })
        })
    }

    fn own_terms<'a>(&self, state: &'a State) -> Option<&'a Terms> {
        state.leases().of(self.node())?.terms.as_ref()
    }
}
