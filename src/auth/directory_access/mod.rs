//! How a sign-in reaches a directory: from this node, or through another full node, its *helper*.
//!
//! | this node | the request |
//! |---|---|
//! | reaches the directory, or it is only busy | is made here |
//! | finds out now that it does not | goes to a helper, unless a server may have the password |
//! | knows that it does not | goes to a helper at once; without one, it gets a short try here |
//!
//! A helper asks only the directory, never a third node. [`health`] has what a node knows, [`monitor`]
//! keeps that current, and [`peer`] has the messages. An LDAP application needs a connection, not an answer, so its
//! [`binds`] go through a [`tunnel`].

mod binds;
pub(crate) mod health;
mod monitor;
mod operations;
mod peer;
pub(crate) mod reach;
mod seen_requests;
mod tunnel;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use tokio::time::sleep;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_directory::{Contact, Directories, DirectoryError};

use crate::Decider;
use health::{NodeReport, Route, Tracker};
use peer::{Failure, Operation};
use seen_requests::SeenRequests;
use tunnel::TunnelExits;

/// A request at this node's own connections. It has not begun yet.
type LocalRequest<'a, T> = BoxFuture<'a, Result<T, DirectoryError>>;

/// The way of one node to its directories. The cluster and a deputy's fork share it.
pub struct DirectoryAccess {
    decider: Decider,
    directories: Arc<Directories>,
    trackers: Mutex<BTreeMap<DirectoryId, Arc<Tracker>>>,
    seen: SeenRequests,
    exits: Arc<TunnelExits>,
}

impl DirectoryAccess {
    pub(crate) fn new(decider: &Decider, directories: &Arc<Directories>) -> Self {
        Self {
            decider: decider.clone(),
            directories: directories.clone(),
            trackers: Mutex::default(),
            seen: SeenRequests::default(),
            exits: Arc::default(),
        }
    }

    /// What this node knows of the directories that it has asked.
    pub fn report(&self) -> NodeReport {
        let trackers = self.current_trackers();
        let directories = trackers.iter().map(|tracker| tracker.health()).collect();
        NodeReport { is_ready: self.decider.serves(), directories }
    }

    /// The name of a directory for which RADIUS clients should prefer another node.
    pub fn steps_back(&self) -> Option<Arc<str>> {
        let trackers = self.current_trackers();
        let lost = trackers.iter().find(|tracker| tracker.steps_back())?;
        Some(lost.directory.name.clone())
    }

    /// Makes the request `local`, or has a helper make the same `operation`.
    async fn ask<T: DeserializeOwned + Send>(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        local: LocalRequest<'_, T>,
        operation: impl FnOnce() -> Operation + Send,
    ) -> Result<T, DirectoryError> {
        let tracker = self.tracker(id, directory);
        if let Some(answer) = self.ask_unless_helped(&tracker, local).await? {
            return Ok(answer);
        }
        Box::pin(self.ask_helpers(&tracker, operation())).await
    }

    /// Makes the request `local`. `None`: a helper must make it instead.
    async fn ask_unless_helped<T>(
        self: &Arc<Self>,
        tracker: &Arc<Tracker>,
        local: LocalRequest<'_, T>,
    ) -> Result<Option<T>, DirectoryError> {
        let route = tracker.route();
        if route == Route::Helper {
            return Ok(None);
        }
        let contact = Contact::default();
        let error = match self.ask_here(tracker, route, &contact, local).await {
            Ok(answer) => return Ok(Some(answer)),
            Err(error) => error,
        };
        if contact.has_sent_password() || !self.has_peers() {
            return Err(error);
        }
        // Under load, the requests that wait in vain fill all places before the first one times out.
        if matches!(error, DirectoryError::Overloaded(_)) {
            Box::pin(self.probe(tracker)).await;
        }
        if !error.needs_help() && !tracker.is_down() {
            return Err(error);
        }
        match tracker.next_helper(&[]).await {
            Some(_) => Ok(None),
            None => Err(error),
        }
    }

    /// Makes a request at this node, and notes what it shows. Until it has sent a password, it is given
    /// up as soon as the directory is known to be down.
    async fn ask_here<T>(
        self: &Arc<Self>,
        tracker: &Arc<Tracker>,
        route: Route,
        contact: &Contact,
        local: LocalRequest<'_, T>,
    ) -> Result<T, DirectoryError> {
        let mut local = std::pin::pin!(contact.record(local));
        let result = tokio::select! {
            biased;
            result = &mut local => result,
            is_down = self.is_down(tracker, route, contact) => {
                if is_down && !contact.has_sent_password() {
                    return Err(tracker.error());
                }
                local.await
            }
        };
        match &result {
            Ok(_) if contact.has_answer() => tracker.note_answer(),
            Ok(_) => {}
            Err(error) => {
                if let Some(diagnosis) = error.diagnosis() {
                    tracker.note_failure(diagnosis);
                    self.monitor(tracker);
                }
            }
        }
        result
    }

    /// Finds out whether a request that takes long waits in vain. It would wait for each server in
    /// turn, which can take longer than its client does. A probe asks all of them together.
    async fn is_down(
        self: &Arc<Self>,
        tracker: &Arc<Tracker>,
        route: Route,
        contact: &Contact,
    ) -> bool {
        if route == Route::ShortTry {
            sleep(tracker.timeout() / 4).await;
            return true;
        }
        sleep(tracker.timeout() / 2).await;
        if contact.has_sent_password() || !self.has_peers() {
            return false;
        }
        Box::pin(self.probe(tracker)).await;
        tracker.is_down()
    }

    /// Asks the best helper. The next one gets the request only if no server can have its password.
    async fn ask_helpers<T: DeserializeOwned>(
        &self,
        tracker: &Tracker,
        operation: Operation,
    ) -> Result<T, DirectoryError> {
        let mut asked = Vec::new();
        let mut error = tracker.error();
        while let Some(helper) = tracker.next_helper(&asked).await {
            asked.push(helper);
            let Failure { reason, needs_help, may_have_password, is_of_request, has_lost_password } =
                match self.forward(helper, tracker, &operation).await {
                    Ok(answer) => return Ok(answer),
                    Err(failure) => failure,
                };
            let directory = tracker.directory.name.clone();
            let reason = format!("asked through node {helper}: {reason}");
            error =
                DirectoryError::Unavailable { directory, reason, is_of_request, has_lost_password };
            if needs_help {
                tracker.forget_peer(helper);
            }
            if may_have_password || !needs_help {
                break;
            }
        }
        Err(error)
    }

    /// The nodes that may be asked. A witness must never see a password, and a node of the previous
    /// release knows no such request.
    fn peers(&self) -> Vec<NodeId> {
        let own = self.decider.node();
        self.decider.look(|state| {
            if !state.rules().shares_directories {
                return Vec::new();
            }
            state.nodes().full().map(|(id, _)| id).filter(|id| *id != own).collect()
        })
    }

    fn has_peers(&self) -> bool {
        !self.peers().is_empty()
    }

    /// The tracker of this revision of the directory. What was known of another does not hold for it.
    fn tracker(&self, id: DirectoryId, directory: &Directory) -> Arc<Tracker> {
        let mut trackers = self.trackers();
        if let Some(known) = trackers.get(&id)
            && known.directory.revision == directory.revision
        {
            return known.clone();
        }
        let tracker = Arc::new(Tracker::new(id, directory.clone()));
        trackers.insert(id, tracker.clone());
        tracker
    }

    /// The trackers whose directories have not been changed or deleted.
    fn current_trackers(&self) -> Vec<Arc<Tracker>> {
        let mut trackers: Vec<_> = self.trackers().values().cloned().collect();
        trackers.retain(|tracker| self.has_revision(tracker.id, tracker.directory.revision));
        trackers
    }

    fn has_revision(&self, id: DirectoryId, revision: u64) -> bool {
        self.decider.look(|state| state.directory(id).is_some_and(|it| it.revision == revision))
    }

    fn trackers(&self) -> MutexGuard<'_, BTreeMap<DirectoryId, Arc<Tracker>>> {
        self.trackers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
