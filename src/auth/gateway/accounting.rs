//! Brings accounting reports into the log, for applications that use Disconnect.
//!
//! The gateway has its answer before that. A report that is lost in a crash leaves a session without its
//! details, or on the list after its end.

use std::collections::{BTreeSet, VecDeque};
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
use watchword_core::time::Timestamp;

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

/// An authentic Accounting-Request about a session, or about all at its gateway.
#[derive(Clone)]
pub struct ReceivedReport {
    /// Its application.
    pub client: ClientId,
    /// What has happened.
    pub event: AccountingEvent,
    /// The session, with the name that the gateway has sent.
    pub description: SessionDescription,
    /// When it happened. A gateway may repeat a report for minutes.
    pub occurred: Timestamp,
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
            let reports = worth_recording(batch, &self.cluster.state());
            for part in reports.chunks(BATCH_MAX) {
                self.cluster.propose(NoteAccounting(part.to_vec()).into()).await?;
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

/// The reports for the log, without those that change nothing, like most interim updates.
fn worth_recording(batch: Vec<ReceivedReport>, state: &State) -> Vec<AccountingReport> {
    let sessions = &state.gateways().sessions;
    let now = clock::now().max(state.time());
    let mut reports = Vec::new();
    // `state` does not show what earlier reports of the batch do to these users.
    let mut changed_users = BTreeSet::new();
    for report in batch.into_iter().flat_map(|received| received.about_sessions(state)) {
        if changed_users.contains(&report.user)
            || sessions.after(&report, now, state.rules()).is_some()
        {
            changed_users.insert(report.user);
            reports.push(report);
        }
    }
    reports
}

impl ReceivedReport {
    /// One report for each session that it is about.
    fn about_sessions(self, state: &State) -> Vec<AccountingReport> {
        if self.event == AccountingEvent::Restart {
            return self.about_all_sessions(state);
        }
        let Self { client, event, description, occurred } = self;
        let name = text::sent(description.get(SessionAttribute::EapIdentity).unwrap_or_default());
        let named = state.named(&name).map(|(user, _)| user);
        let Some(user) = state.accounted_user(client, &description, named) else {
            return Vec::new();
        };
        let report = AccountingReport { client, user, event, description };
        // A Stop from before the sign-in is about an earlier session that had the same ID.
        if event == AccountingEvent::Stop
            && let Some(session) = state.gateways().sessions.reported_by(&report, state.rules())
            && occurred < session.evidence.time
        {
            return Vec::new();
        }
        vec![report]
    }

    fn about_all_sessions(&self, state: &State) -> Vec<AccountingReport> {
        if !state.rules().keeps_live_sessions {
            return Vec::new();
        }
        let sessions = state.sessions_at(self.client, &self.description);
        let earlier = sessions.filter(|it| it.is_accounted() && it.evidence.time <= self.occurred);
        let reports = earlier.map(|session| AccountingReport {
            client: self.client,
            user: session.key.user,
            event: self.event,
            description: SessionDescription::clone(&session.description),
        });
        reports.collect()
    }
}
