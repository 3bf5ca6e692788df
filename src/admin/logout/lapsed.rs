//! The sweep: ends the [grants that have lapsed](State::lapsed_grants), which also sends their logouts.
//!
//! It searches a copy of the state on another thread, and proposes small entries, so sign-ins never wait for it.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::command::EndLapsedGrants;
use watchword_core::time::Timestamp;
use watchword_core::{Command, State};

use crate::Admin;

/// Pause between two searches.
const INTERVAL: Duration = Duration::from_secs(60);
/// Users in one entry. Sign-ins wait while it is applied.
const BATCH_MAX: usize = 32;

impl Admin {
    /// Sweeps whenever this node leads. It never returns.
    pub(super) async fn end_lapsed_sessions(&self) {
        loop {
            sleep(INTERVAL).await;
            if self.replica.leads()
                && let Err(error) = self.end_lapsed_sessions_once().await
            {
                tracing::warn!(error, "cannot end lapsed sessions and tokens; will retry");
            }
        }
    }

    async fn end_lapsed_sessions_once(&self) -> Result<(), String> {
        let state = self.cluster.state();
        let now = clock::now();
        let search = off_thread(move || sweep(&state, now));
        for command in search.await.map_err(|error| chain(&error))? {
            // A refusal says that the grant has ended meanwhile.
            self.cluster.propose(command).await.map_err(|error| chain(&error))?;
        }
        Ok(())
    }
}

/// The commands that end what has lapsed at `now`. Blocks.
fn sweep(state: &State, now: Timestamp) -> Vec<Command> {
    let lapsed = state.lapsed_grants(now);
    let users: BTreeSet<_> = lapsed.map(|grant| grant.user).collect();
    let users = Vec::from_iter(users);
    users.chunks(BATCH_MAX).map(|batch| EndLapsedGrants(batch.to_vec()).into()).collect()
}
