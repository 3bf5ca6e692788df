//! Brings accounting reports into the log, for applications that use Disconnect.
//!
//! The gateway has its answer before that. A report that is lost in a crash leaves a session without its
//! details, or on the list after its end.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::error_chain::chain;
use watchword_base::{clock, text};
use watchword_cluster::Cluster;
use watchword_core::command::NoteAccounting;
use watchword_core::gateway::{
    AccountingEvent, AccountingReport, SessionAttribute, SessionDescription,
};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use crate::Error;

/// The pause between two looks at the queue.
const INTERVAL: Duration = Duration::from_secs(1);
/// Reports in one entry. Each has at most 2 KB.
const BATCH_MAX: usize = 100;
/// Reports that may wait, as they do without a quorum.
const QUEUE_MAX: usize = 20_000;

/// The reports that wait for the log.
pub struct AccountingQueue {
    cluster: Cluster,
    waiting: Mutex<VecDeque<ReceivedReport>>,
}

/// An authentic Accounting-Request about a session.
#[derive(Clone)]
pub struct ReceivedReport {
    /// Its application.
    pub client: ClientId,
    /// What has happened.
    pub event: AccountingEvent,
    /// The session, with the name that the gateway has sent.
    pub description: SessionDescription,
}

/// The report was not taken. The gateway must get no answer, so that it sends the report again.
#[derive(Debug)]
pub struct QueueFull;

impl AccountingQueue {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { cluster, waiting: Mutex::default() }
    }

    /// Takes a report.
    ///
    /// # Errors
    /// When too many wait.
    pub fn push(&self, report: ReceivedReport) -> Result<(), QueueFull> {
        let mut waiting = self.waiting();
        if waiting.len() >= QUEUE_MAX {
            return Err(QueueFull);
        }
        waiting.push_back(report);
        Ok(())
    }

    /// Records the reports in their order. It never returns.
    pub(super) async fn record(&self) {
        loop {
            sleep(INTERVAL).await;
            if let Err(error) = self.record_waiting().await {
                tracing::debug!(error = chain(&error), "cannot record accounting; will retry");
            }
        }
    }

    async fn record_waiting(&self) -> Result<(), Error> {
        let mut left = self.waiting().len();
        if left > 0 {
            // Another node may have answered the sign-in a moment ago.
            self.cluster.catch_up().await?;
        }
        while left > 0 {
            let batch: Vec<_> = self.waiting().iter().take(left.min(BATCH_MAX)).cloned().collect();
            let taken = batch.len();
            let state = self.cluster.state();
            let reports: Vec<_> =
                batch.into_iter().filter_map(|it| it.worth_recording(&state)).collect();
            if !reports.is_empty() {
                self.cluster.propose(NoteAccounting(reports).into()).await?;
            }
            self.waiting().drain(..taken);
            left -= taken;
        }
        Ok(())
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<ReceivedReport>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ReceivedReport {
    /// The report for the log. `None`: it changes nothing, like most interim updates.
    fn worth_recording(self, state: &State) -> Option<AccountingReport> {
        let Self { client, event, description } = self;
        let (user, _) =
            state.named(&text::sent(description.get(SessionAttribute::EapIdentity)?))?;
        let report = AccountingReport { client, user, event, description };
        let sessions = &state.gateways().sessions;
        // A Stop may be about a session that a Start in the same batch introduces.
        let may_matter = match event {
            AccountingEvent::Stop => sessions.of(user).next().is_some(),
            AccountingEvent::Start | AccountingEvent::Interim => {
                sessions.after(&report, clock::now().max(state.time())).is_some()
            }
        };
        may_matter.then_some(report)
    }
}
