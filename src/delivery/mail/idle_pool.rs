//! Keeps connections to a mail server open for the next mail. Google refuses a sender who logs in for each.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::session::Session;

const IDLE: Duration = Duration::from_secs(10);

/// The connections that no mail uses, each with the time at which it is closed. Clones share them.
#[derive(Clone, Default)]
pub(super) struct IdlePool(Arc<Mutex<Vec<(Instant, Session)>>>);

impl IdlePool {
    /// The one that was used last, so that those which are not needed close.
    pub(super) fn take(&self) -> Option<Session> {
        self.lock().pop().map(|(_, session)| session)
    }

    pub(super) fn keep(&self, session: Session) {
        self.lock().push((tokio::time::Instant::now() + IDLE, session));
        tokio::spawn(self.clone().close_later());
    }

    async fn close_later(self) {
        sleep(IDLE).await;
        let now = tokio::time::Instant::now();
        let unused: Vec<_> = self.lock().extract_if(.., |(until, _)| *until <= now).collect();
        for (_, session) in unused {
            session.quit().await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<(Instant, Session)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
