//! The sweep: ends the [grants that have lapsed](State::lapsed_grants), which also sends their logouts.
//!
//! It searches a copy of the state on another thread, and proposes small entries, so sign-ins never wait for it.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::command::EndLapsedGrants;
use watchword_core::time::Timestamp;
use watchword_core::{Command, State};

/// Pause between two searches.
const INTERVAL: Duration = Duration::from_secs(60);
/// Users in one entry. Sign-ins wait while it is applied.
const BATCH_MAX: usize = 32;

pub struct GrantSweeper {
    pub replica: Replica,
}

#[compiled_here]
impl LeaderTask for GrantSweeper {
    const INTERVAL: Duration = INTERVAL;
    const FAILURE: &str = "cannot end lapsed sessions and tokens; will retry";

    async fn step(&mut self) -> Result<()> {
        let state = self.replica.cluster.state();
        let now = clock::now();
        let search = off_thread(move || sweep(&state, now));
        for command in search.await.map_err(|_| AdminError::UnexpectedResult)? {
            // A refusal says that the grant has ended meanwhile.
            self.replica.cluster.propose(command).await?;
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
