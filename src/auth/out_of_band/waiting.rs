//! Requests that wait for another node or task to decide their login, or until the login must show
//! its user something.
//!
//! One task looks at each batch of applied entries, for all waiting requests together. It ends when
//! no request waits.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::{oneshot, watch};
use watchword_core::command::{Decision, OpenedChallenge};
use watchword_core::id::RequestId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::Error;
use crate::decider::Decider;
use crate::request::login_context::recent_decision;

/// The end of the wait.
pub(crate) enum WaitEnd {
    /// The decision.
    Decided(Decision),
    /// A node has reached the user in another way, and now the login must ask for something.
    Turned(OpenedChallenge),
    /// The user has approved, but the log took the client for gone. A request that still waits must
    /// be examined again, to conclude the login.
    Approved,
}

/// The requests that wait.
#[derive(Default)]
pub(crate) struct WaitingRequests {
    waiters: Mutex<Waiters>,
    /// How many requests wait. It can be read without the lock.
    count: AtomicUsize,
}

#[derive(Default)]
struct Waiters {
    by_request: HashMap<RequestId, Vec<oneshot::Sender<()>>>,
    /// Whether the task runs.
    is_watched: bool,
}

/// How far the task has looked at the state.
#[derive(Clone, Copy)]
struct WatchPosition {
    attempts: u64,
    time: Timestamp,
}

impl WatchPosition {
    fn of(state: &State) -> Self {
        Self { attempts: state.attempts().next(), time: state.time() }
    }
}

/// The place of a waiting request. When it is dropped, the request is forgotten.
struct WaitGuard<'a> {
    waiting: &'a WaitingRequests,
    request: RequestId,
}

impl Drop for WaitGuard<'_> {
    fn drop(&mut self) {
        self.waiting.count.fetch_sub(1, Ordering::Relaxed);
        let mut waiters = self.waiting.waiters();
        let Some(all) = waiters.by_request.get_mut(&self.request) else { return };
        all.retain(|waiter| !waiter.is_closed());
        if all.is_empty() {
            waiters.by_request.remove(&self.request);
        }
    }
}

impl WaitingRequests {
    /// Waits until this node has applied an entry that ends the wait of `request`.
    ///
    /// # Errors
    /// When the replica ends before.
    pub(crate) async fn end(
        self: &Arc<Self>,
        cluster: &Decider,
        request: RequestId,
    ) -> Result<WaitEnd, Error> {
        // The task sees what is decided from here on. The look below sees what was decided before.
        let changes = cluster.changes();
        let seen = cluster.look(WatchPosition::of);
        // Dropped after the receiver, which is closed by then.
        let _place = WaitGuard { waiting: self, request };
        self.count.fetch_add(1, Ordering::Relaxed);
        let (decided, woken) = oneshot::channel();
        {
            let mut waiters = self.waiters();
            waiters.by_request.entry(request).or_default().push(decided);
            if !std::mem::replace(&mut waiters.is_watched, true) {
                tokio::spawn(self.clone().watch(cluster.clone(), changes, seen));
            }
        }
        if let Some(end) = end(cluster, request) {
            return Ok(end);
        }
        woken.await.map_err(|_| Error::StateChanging)?;
        end(cluster, request).ok_or(Error::StateChanging)
    }

    /// How many requests wait.
    pub(crate) fn count(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    /// Wakes the requests that were decided, or whose way of asking has changed, after `seen`. Ends
    /// when no request waits.
    async fn watch(
        self: Arc<Self>,
        cluster: Decider,
        mut changes: watch::Receiver<u64>,
        mut seen: WatchPosition,
    ) {
        while changes.changed().await.is_ok() {
            let (ended, next) = cluster.look(|state| {
                let decided = state.attempts().iter_from(seen.attempts);
                let decided = decided.filter(|(_, attempt)| attempt.alone.is_none());
                let decided = decided.map(|(_, attempt)| attempt.request);
                let ended = decided.chain(state.open_challenges().turned(seen.time));
                (ended.collect::<Vec<_>>(), WatchPosition::of(state))
            });
            seen = next;
            let mut waiters = self.waiters();
            for request in ended {
                for waiter in waiters.by_request.remove(&request).into_iter().flatten() {
                    // The request may just have given up.
                    let _ = waiter.send(());
                }
            }
            if waiters.by_request.is_empty() {
                waiters.is_watched = false;
                return;
            }
        }
        // The replica has ended. No request can be woken any more, so all of them fail.
        *self.waiters() = Waiters::default();
    }

    fn waiters(&self) -> MutexGuard<'_, Waiters> {
        self.waiters.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn end(cluster: &Decider, request: RequestId) -> Option<WaitEnd> {
    decision(cluster, request).map(WaitEnd::Decided).or_else(|| {
        cluster.look(|state| {
            let open = state.open_challenges().of_request(request)?;
            let is_approved = open.approved.is_some() && open.is_waited_for();
            let turned = || open.has_turned().then(|| WaitEnd::Turned(OpenedChallenge::of(open)));
            if is_approved { Some(WaitEnd::Approved) } else { turned() }
        })
    })
}

/// Waits until `find` finds something in this node's state. `None`: the replica has ended before.
pub(crate) async fn wait_for<T>(
    cluster: &Decider,
    find: impl Fn(&State) -> Option<T>,
) -> Option<T> {
    let mut changes = cluster.changes();
    loop {
        if let Some(found) = cluster.look(&find) {
            return Some(found);
        }
        changes.changed().await.ok()?;
    }
}

/// The decision on `request`, if this node has applied it.
pub(crate) fn decision(cluster: &Decider, request: RequestId) -> Option<Decision> {
    cluster.look(|state| recent_decision(state, request, state.time()))
}
