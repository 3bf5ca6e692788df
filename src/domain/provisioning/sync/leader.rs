//! The leader's work for all sources: runs, and the sweep of leavers.
//!
//! The state says what is due, so a new leader simply goes on. Each job of each source goes at its
//! own pace: a controller that hangs holds up no other domain, and no approval.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::{MissedTickBehavior, sleep};
use watchword_admin_kit::{AdminError, LeaderTask, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::command::SweepLeavers;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::Synchroniser;
use super::pace::Pace;
use super::run::RunEnding;
use super::schedule::is_due;
use super::target::Target;

/// Pause between two looks for work. An administrator who starts a run waits this long.
const LOOK: Duration = Duration::from_millis(200);
/// Pause after the cluster has not taken an entry of a job.
const RETRY: Duration = Duration::from_secs(1);
/// Pause after a directory has refused the account's password, in milliseconds. Active Directory
/// forgets a wrong password after 30 minutes by default, so runs alone never lock the account.
const REFUSED_PAUSE_MS: u64 = 31 * 60 * 1000;

/// What the leader does for a source.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Job {
    Run,
    Sweep,
}

/// For each source whose account was refused: when that run ended.
type Refusals = BTreeMap<SourceId, Timestamp>;

/// Keeps users in step with their sources.
pub struct SyncSchedule {
    sync: Arc<Synchroniser>,
    refusals: Refusals,
}

impl SyncSchedule {
    pub fn new(sync: Arc<Synchroniser>) -> Self {
        Self { sync, refusals: Refusals::new() }
    }
}

#[compiled_here]
impl LeaderTask for SyncSchedule {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot synchronise users; will retry";

    async fn step(&mut self) -> Result<()> {
        self.sync.synchronise(&mut self.refusals).await;
        Ok(())
    }
}

impl Synchroniser {
    /// Does the jobs that are due, side by side. Drops them and returns when this node no longer leads.
    async fn synchronise(&self, refusals: &mut Refusals) {
        let mut look = tokio::time::interval(LOOK);
        look.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut jobs, mut begun) = (FuturesUnordered::new(), BTreeSet::new());

        loop {
            tokio::select! {
                biased;
                _ = look.tick() => {}
                Some((id, job, ending)) = jobs.next() => {
                    begun.remove(&(id, job));
                    if ending == Some(RunEnding::AccountRefused) {
                        refusals.insert(id, clock::now());
                    }
                    continue;
                }
            }
            if !self.replica.leads() {
                return;
            }
            let due = self.replica.cluster.look(|state| due_jobs(state, refusals, clock::now()));
            // A leader with a wrong clock would read its directories again and again in vain.
            for (id, job) in due.into_iter().filter(|_| self.replica.cluster.time().is_ok()) {
                if begun.insert((id, job)) {
                    jobs.push(self.do_job(id, job));
                }
            }
        }
    }

    /// Does a job. If it is a run that reaches its end, also says how that was.
    async fn do_job(&self, id: SourceId, job: Job) -> (SourceId, Job, Option<RunEnding>) {
        let done = match job {
            Job::Run => self.run_source(id).await.map(Some),
            Job::Sweep => self.sweep_leavers(id).await.map(|()| None),
        };
        match &done {
            // A refusal says that an administrator has changed the source meanwhile.
            Ok(_) | Err(AdminError::Refused(Refusal::RunSuperseded | Refusal::SourcePaused(_))) => {
            }
            Err(error) => {
                tracing::warn!(error = chain(error), "synchronisation was interrupted; will go on");
                sleep(RETRY).await;
            }
        }
        (id, job, done.ok().flatten())
    }

    /// Disables the leavers of a source who need no longer wait, and deletes those whose time is over.
    async fn sweep_leavers(&self, source: SourceId) -> Result<()> {
        Target::Cluster(&self.replica).approve_overdue(source, self.replica.node()).await?;
        let mut pace = Pace::new(&self.replica.cluster);
        loop {
            let began = tokio::time::Instant::now();
            let sweep = SweepLeavers { source, node: self.replica.node() };
            self.replica.propose_alone(sweep.into()).await?;
            if !self.replica.cluster.look(|state| state.needs_sweep(source, state.time())) {
                return Ok(());
            }
            pace.give_way(began).await;
        }
    }
}

fn due_jobs(state: &State, refusals: &Refusals, now: Timestamp) -> Vec<(SourceId, Job)> {
    let of_source = |id| {
        let refusal = refusals.get(&id).zip(state.source_status(id));
        let spares_account = refusal.is_some_and(|(at, status)| {
            status.last_run.as_ref().is_some_and(|last| last.started <= *at)
                && !status.is_run_wanted()
                && now.0.abs_diff(at.0) < REFUSED_PAUSE_MS
        });
        // A run approves its own leavers, once it knows whose entries were created again.
        let is_idle = state.source_status(id).is_some_and(|status| status.run.is_none());
        let needs_sweep =
            state.needs_sweep(id, now) || (is_idle && state.overdue_approval(id).is_some());
        [
            (is_due(state, id, now) && !spares_account).then_some((id, Job::Run)),
            needs_sweep.then_some((id, Job::Sweep)),
        ]
    };
    state.sources().flat_map(|(id, _)| of_source(id)).flatten().collect()
}
