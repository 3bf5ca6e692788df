//! Reports for any period, and the totals from which they are made.
//!
//! The leader adds the sign-in log to the [totals](watchword_core::report::totals) every few minutes. A
//! report adds what is left to a copy, so it is exact without reading more than those minutes.

mod emergency;
mod evidence;
mod period;
mod schedule;
mod sign_ins;
mod tally;
mod usage;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use watchword_admin_kit::history::NodeHistory;
use watchword_admin_kit::{AdminError, Caller, LeaderTask, Replica, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::command::{AddTotals, NoteCoverage};
use watchword_core::state::State;
use watchword_delivery::calendar;

pub use self::schedule::ReportEmails;
use self::tally::Tally;

const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// Batches grow with this, and with them the share of sign-ins that need no write of their own.
const COUNT_INTERVAL: Duration = Duration::from_secs(300);
/// Pause between two batches, which leaves the log to the sign-ins.
const BATCH_PAUSE: Duration = Duration::from_millis(20);

/// Makes reports. Clones share everything.
#[derive(Clone)]
pub struct Reporter {
    replica: Replica,
    history: NodeHistory,
}

impl Reporter {
    pub fn new(caller: &Caller) -> Self {
        Self { replica: caller.replica.clone(), history: caller.history.clone() }
    }

    /// Adds all records so far to the totals.
    ///
    /// # Errors
    /// When the archive cannot be read, or the cluster takes no entry.
    #[compiled_here]
    pub async fn count_sign_ins(&self) -> Result<()> {
        let cluster = &self.replica.cluster;
        if cluster.look(|state| state.totals().counted() == state.history().next()) {
            return Ok(());
        }
        let end = cluster.read_archived().await?.history().next();
        loop {
            let state = cluster.state();
            let cluster = cluster.clone();
            let counted = state.totals().counted();
            if counted >= end || cluster.lacks_history(&(counted..end)) {
                return Ok(());
            }
            let batch =
                off_thread(move || Tally::new(&cluster, &state).next_batch(state.totals(), end));
            let batch = Box::new(batch.await.map_err(|_| AdminError::UnexpectedResult)??);
            self.replica.propose_alone(AddTotals { counted, batch }.into()).await?;
            sleep(BATCH_PAUSE).await;
        }
    }

    /// Records today's coverage, if it has changed.
    ///
    /// # Errors
    /// When the cluster takes no entry.
    #[compiled_here]
    pub async fn count_coverage(&self) -> Result<()> {
        let state = self.replica.cluster.state();
        let day = calendar::day_number(now(&state), &state.settings().user_time_zone());
        let known = state.totals().coverage_on(day).cloned();
        let coverage = off_thread(move || state.coverage(now(&state)))
            .await
            .map_err(|_| AdminError::UnexpectedResult)?;
        if known.as_ref() == Some(&coverage) {
            return Ok(());
        }
        self.replica.propose_alone(NoteCoverage { day, coverage: Arc::new(coverage) }.into()).await
    }
}

/// Keeps the totals.
pub struct ReportSchedule {
    reporter: Reporter,
    count_due: Instant,
    coverage_due: Instant,
}

impl ReportSchedule {
    pub fn new(reporter: Reporter) -> Self {
        let now = tokio::time::Instant::now();
        Self { reporter, count_due: now + COUNT_INTERVAL, coverage_due: now }
    }
}

#[compiled_here]
impl LeaderTask for ReportSchedule {
    const INTERVAL: Duration = CHECK_INTERVAL;
    const FAILURE: &str = "cannot count the coverage; will retry";

    async fn step(&mut self) -> Result<()> {
        let reporter = &self.reporter;
        let now = tokio::time::Instant::now();
        if now >= self.count_due {
            self.count_due = now + COUNT_INTERVAL;
            log_failure("count the sign-ins", reporter.count_sign_ins().await);
        }
        if now >= self.coverage_due {
            self.coverage_due = now + COUNT_INTERVAL;
            reporter.count_coverage().await?;
        }
        Ok(())
    }
}

fn now(state: &State) -> watchword_core::time::Timestamp {
    clock::now().max(state.time())
}

fn log_failure(what: &str, result: Result<()>) {
    if let Err(error) = result {
        tracing::warn!(error = chain(&error), "cannot {what}; will retry");
    }
}
