//! The connection that searches for users. All logins share it.
//!
//! One login opens the connection, and the others wait for it. If that fails, all of them fail.
//! Otherwise each would try it again, one after the other.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::channel::Channel;
use super::failure::ServerError;
use crate::failover::{Fault, HasFault};

/// How long the node does not retry after a lasting failure, such as a wrong password of the
/// account that searches: the directory would lock the account.
pub(super) const REFUSED_REST: Duration = Duration::from_secs(30);

/// The connection, if there is one.
#[derive(Default)]
pub(super) struct SearchConnection(Mutex<SearchState>);

#[derive(Default)]
struct SearchState {
    open: Option<Channel>,
    /// Counts the connections so far. This is the number of `open`.
    number: u64,
    failed: Option<(Instant, Arc<ServerError>)>,
}

/// The connection, as one login uses it.
pub(super) struct SearchHandle {
    pub(super) ldap: Channel,
    /// Whether an earlier login has opened it. It may be dead by now.
    pub(super) is_old: bool,
    number: u64,
}

impl SearchConnection {
    /// Returns the connection. If there is none, `open` opens one.
    pub(super) async fn get<F>(&self, open: impl FnOnce() -> F) -> Result<SearchHandle, ServerError>
    where
        F: Future<Output = Result<Channel, ServerError>>,
    {
        let came = tokio::time::Instant::now();
        let mut state = self.0.lock().await;
        let number = state.number;
        if let Some(ldap) = state.open.as_ref()
            && !ldap.is_closed()
        {
            return Ok(SearchHandle { ldap: ldap.clone(), is_old: true, number });
        }
        if let Some((when, error)) = &state.failed {
            let is_refused = error.fault() == Fault::Lasting && when.elapsed() < REFUSED_REST;
            if *when >= came || is_refused {
                return Err(ServerError::Shared(error.clone()));
            }
        }
        match open().await {
            Ok(ldap) => {
                let number = number + 1;
                *state = SearchState { open: Some(ldap.clone()), number, failed: None };
                Ok(SearchHandle { ldap, is_old: false, number })
            }
            Err(error) => {
                let error = Arc::new(error);
                state.failed = Some((tokio::time::Instant::now(), error.clone()));
                Err(ServerError::Shared(error))
            }
        }
    }

    /// Closes `dead` for all logins, unless another connection has already replaced it.
    pub(super) async fn forget(&self, dead: &SearchHandle) {
        let mut state = self.0.lock().await;
        if state.number == dead.number {
            state.open = None;
        }
    }
}
