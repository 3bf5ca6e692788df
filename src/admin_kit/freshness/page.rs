//! The calls of one page share one fresh read.
//!
//! A page gives all its calls the same random id. The first call asks the leader. The others use
//! this node's state, which never goes back. So the page shows everything that was committed before
//! it was asked for, also the end of its session. Each node keeps its own list, and forgets a page
//! after some seconds: a caller who repeats an id gets no older state than that.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::OnceCell;
use tokio::time::Instant;
use watchword_api::StatusView;
use watchword_cluster::ReadError;
use watchword_core::access::actor::Actor;
use watchword_core::id::{AccessId, RequestId};

use crate::Caller;

/// How long the calls of a page share what they have read, from its first call on.
const PAGE_LIFETIME: Duration = Duration::from_secs(5);
/// How soon after a sign-in the browser must ask for the first page, so that the page needs no
/// fresh read.
const REDIRECT_MAX: Duration = Duration::from_secs(2);
/// Most pages that a node remembers. Beyond that it forgets the oldest, which has most likely ended.
const PAGES_MAX: usize = 10_000;

/// What the calls of one page have asked other nodes.
pub struct PageReads {
    until: Instant,
    /// A failure is shared, too: the page waits for a leader only once.
    caught_up: OnceCell<Result<(), ReadError>>,
    /// The status of each node that has answered.
    pub statuses: OnceCell<Vec<StatusView>>,
}

/// The pages that have lately called this node.
#[derive(Default)]
pub(crate) struct RecentPages(Mutex<Pages>);

#[derive(Default)]
struct Pages {
    by_id: HashMap<RequestId, Arc<PageReads>>,
    oldest_first: VecDeque<RequestId>,
    /// The sessions that wait for their first page, each with the end of that wait.
    new_sessions: VecDeque<(AccessId, Instant)>,
}

impl PageReads {
    fn is_current(&self) -> bool {
        tokio::time::Instant::now() < self.until
    }
}

impl RecentPages {
    /// Returns what the page with this id has read so far.
    pub(super) fn reads_of(&self, page: RequestId) -> Arc<PageReads> {
        let Pages { by_id, oldest_first, .. } = &mut *self.lock();
        while let Some(oldest) = oldest_first.front()
            && (by_id.len() >= PAGES_MAX || by_id.get(oldest).is_none_or(|it| !it.is_current()))
        {
            by_id.remove(oldest);
            oldest_first.pop_front();
        }
        let reads = by_id.entry(page).or_insert_with(|| {
            oldest_first.push_back(page);
            let until = tokio::time::Instant::now() + PAGE_LIFETIME;
            Arc::new(PageReads { until, caught_up: OnceCell::new(), statuses: OnceCell::new() })
        });
        reads.clone()
    }

    fn add_session(&self, session: AccessId) {
        let (mut pages, now) = (self.lock(), tokio::time::Instant::now());
        pages.new_sessions.retain(|(_, until)| now < *until);
        pages.new_sessions.push_back((session, now + REDIRECT_MAX));
    }

    /// Whether this node has opened the session a moment ago. That is true for one page only.
    fn take_session(&self, session: AccessId) -> bool {
        let mut pages = self.lock();
        let place = pages.new_sessions.iter().position(|(id, _)| *id == session);
        let taken = place.and_then(|place| pages.new_sessions.remove(place));
        taken.is_some_and(|(_, until)| tokio::time::Instant::now() < until)
    }

    fn lock(&self) -> MutexGuard<'_, Pages> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Caller {
    /// The page for which the request is made. Work that outlasts the page asks by itself again.
    pub fn page(&self) -> Option<&PageReads> {
        self.freshness.page.as_deref().filter(|page| page.is_current())
    }

    /// Notes that this node has applied the entry that opens `session`, and so every entry that was
    /// committed before. That serves as the fresh read of the page to which the sign-in leads.
    pub fn expect_first_page(&self, session: AccessId) {
        if self.freshness.page.is_some() {
            self.pages.add_session(session);
        }
    }

    /// Waits until this node's state has everything that was committed before the page began, or
    /// before this call if there is no page.
    pub(crate) async fn catch_up_once(&self) -> Result<(), ReadError> {
        if self.lacks_cluster() {
            return Err(ReadError::NoQuorum);
        }
        let Some(page) = self.page() else { return self.cluster.catch_up().await };
        let caught_up = page.caught_up.get_or_init(|| async move {
            match self.context.actor {
                Actor::Session { session, .. } if self.pages.take_session(session) => Ok(()),
                _ => self.cluster.catch_up().await,
            }
        });
        caught_up.await.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(number: usize) -> RequestId {
        RequestId((number as u128).to_be_bytes())
    }

    #[test]
    fn a_flood_of_pages_takes_bounded_memory_and_spares_the_latest() {
        let pages = RecentPages::default();
        let reads: Vec<_> = (0..PAGES_MAX + 5).map(|number| pages.reads_of(page(number))).collect();
        assert!(pages.lock().by_id.len() <= PAGES_MAX);
        assert!(!Arc::ptr_eq(&pages.reads_of(page(0)), &reads[0]));
        let latest = pages.reads_of(page(PAGES_MAX + 4));
        assert!(Arc::ptr_eq(&latest, &reads[PAGES_MAX + 4]));
    }
}
