//! Ends the sessions at applications that their users may no longer use; see
//! [`State::lapsed_sessions`](watchword_core::state::State::lapsed_sessions).

use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::command::EndLapsedSessions;

use crate::Admin;

/// Pause between two searches.
const INTERVAL: Duration = Duration::from_secs(60);
/// Pairs of a user and an application in one entry. Sign-ins wait while it is applied.
const BATCH_MAX: usize = 256;

impl Admin {
    /// Searches for them whenever this node leads. It never returns.
    pub(super) async fn end_lapsed_sessions(&self) {
        loop {
            sleep(INTERVAL).await;
            if self.replica.leads()
                && let Err(error) = self.end_lapsed_sessions_once().await
            {
                tracing::warn!(error, "cannot end lapsed application sessions; will retry");
            }
        }
    }

    async fn end_lapsed_sessions_once(&self) -> Result<(), String> {
        let (state, now) = (self.cluster.state(), clock::now());
        let search = off_thread(move || state.lapsed_sessions(now).collect::<Vec<_>>());
        let lapsed = search.await.map_err(|error| chain(&error))?;
        for batch in lapsed.chunks(BATCH_MAX) {
            let command = EndLapsedSessions(batch.to_vec()).into();
            self.replica.propose_alone(command).await.map_err(|error| chain(&error))?;
        }
        Ok(())
    }
}
