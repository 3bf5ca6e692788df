//! Starts and ends the emergencies of [outage plans](watchword_core::outage), and tells somebody.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_api::{Advice, AlertCode, AlertView, Remedy};
use watchword_auth::{DirectoryAccess, Reach};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::command::{ForgetPasswords, NoteOutage};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::outage::{Emergency, EndCause};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// Rounds in a row in which no node must reach a directory. One that only restarts pages nobody.
const ROUNDS_TO_START: u32 = 3;
/// Users in one entry. Sign-ins wait while it is applied.
const BATCH_MAX: usize = 256;

/// Probes the directories that have a plan. It writes an entry only when an emergency changes.
pub(crate) struct OutageWatch {
    replica: Replica,
    directories: Arc<DirectoryAccess>,
    failed_rounds: BTreeMap<DirectoryId, u32>,
}

/// Deletes stored passwords that have expired.
pub(crate) struct PasswordSweeper {
    pub(crate) replica: Replica,
}

impl OutageWatch {
    pub(crate) fn new(replica: Replica, directories: Arc<DirectoryAccess>) -> Self {
        Self { replica, directories, failed_rounds: BTreeMap::new() }
    }

    /// Proposes what follows from this round's probes of `directory`, if anything does.
    async fn note(&self, directory: DirectoryId, revision: u64, reach: &Reach) -> Result<()> {
        let cluster = &self.replica.cluster;
        let state = cluster.state();
        let now = clock::now().max(state.time());
        let rounds = self.failed_rounds.get(&directory).copied().unwrap_or(0);
        // In doubt the outage lasts, if there is one, so that the end of its hours is recorded.
        let is_in_outage = state.emergency(directory).is_some_and(|it| it.returned.is_none());
        let is_down = match reach {
            Reach::Answers(_) => false,
            Reach::Unreachable | Reach::Unknown => rounds >= ROUNDS_TO_START || is_in_outage,
        };
        if state.next_emergency(directory, is_down, now).is_some() {
            let node = self.replica.node();
            cluster.propose(NoteOutage { directory, revision, node, is_down }.into()).await?;
        }
        Ok(())
    }
}

#[compiled_here]
impl LeaderTask for OutageWatch {
    const INTERVAL: Duration = Duration::from_secs(5);
    const FAILURE: &str = "cannot start or end the emergency of a directory; will retry";

    async fn step(&mut self) -> Result<()> {
        let planned = self.replica.cluster.look(planned_directories);
        let mut probes = Vec::new();
        for (directory, _) in &planned {
            probes.push(self.directories.clone().reach(*directory));
        }
        let found = join_all(probes).await;
        let earlier = std::mem::take(&mut self.failed_rounds);
        for ((directory, revision), reach) in planned.into_iter().zip(found) {
            if reach == Reach::Unreachable {
                let rounds = earlier.get(&directory).copied().unwrap_or(0);
                self.failed_rounds.insert(directory, rounds.saturating_add(1));
            }
            self.note(directory, revision, &reach).await?;
        }
        Ok(())
    }

    fn follow(&mut self) {
        self.failed_rounds.clear();
    }
}

#[compiled_here]
impl LeaderTask for PasswordSweeper {
    const INTERVAL: Duration = Duration::from_secs(600);
    const FAILURE: &str = "cannot delete expired stored passwords; will retry";

    async fn step(&mut self) -> Result<()> {
        let state = self.replica.cluster.state();
        if state.outage_plans().next().is_none() {
            return Ok(());
        }
        let now = clock::now();
        let search = off_thread(move || state.expired_stored_passwords(now).collect());
        let expired: Vec<UserId> = search.await.map_err(|_| AdminError::UnexpectedResult)?;
        for users in expired.chunks(BATCH_MAX) {
            self.replica.cluster.propose(ForgetPasswords { users: users.to_vec() }.into()).await?;
        }
        Ok(())
    }
}

/// The directories that have a plan, each with its revision.
fn planned_directories(state: &State) -> Vec<(DirectoryId, u64)> {
    state.outage_plans().filter_map(|(id, _)| Some((id, state.directory(id)?.revision))).collect()
}

/// One alert for each outage that has had an emergency. It stays while the outage could continue, so that a short
/// emergency is noticed and a flapping directory pages once.
pub(crate) fn alerts(state: &State, now: Timestamp) -> impl Iterator<Item = AlertView> {
    state.outage_plans().filter_map(move |(id, _)| {
        let emergency = state.emergency(id).filter(|emergency| emergency.is_current(now))?;
        let directory = state.directory(id)?.name.to_string();
        let text = describe(&directory, emergency, now);
        let subject = format!("{directory} emergency {}", rfc3339(emergency.since));
        let advice = Advice { text, remedy: Some(Remedy::ReviewOutagePlan { directory }) };
        Some(AlertCode::DirectoryEmergency.about(subject, advice))
    })
}

fn describe(directory: &str, emergency: &Emergency, now: Timestamp) -> String {
    let since = rfc3339(emergency.since);
    let until = rfc3339(emergency.until);
    if emergency.is_active(now) {
        return format!(
            "No node can reach directory \"{directory}\". Since {since}, the users in its outage \
             plan sign in with their stored password and a second factor. The emergency ends when \
             the directory returns, or at {until}."
        );
    }
    let ending = match emergency.end.map(|end| (end.cause, rfc3339(end.time))) {
        Some((EndCause::Returned, time)) => format!("ended at {time}, when the directory returned"),
        Some((EndCause::Stopped, time)) => format!("was stopped at {time}"),
        Some((EndCause::Expired, _)) | None => format!("expired at {until}"),
    };
    let next = match emergency.returned {
        Some(_) => "Review its sign-ins.",
        None => "The directory is still unreachable, so its users cannot sign in.",
    };
    format!("The emergency for directory \"{directory}\" that started at {since} {ending}. {next}")
}
