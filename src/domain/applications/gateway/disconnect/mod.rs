//! Sends Disconnect-Requests (RFC 5176) for the sessions that the state has queued.
//!
//! Every node does this, not only the leader: a gateway accepts only the senders that it knows. A session
//! leaves the queue only with an outcome, so the failure of a node needs no handover.

pub mod exchange;
mod schedule;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use metrics::{counter, describe_counter};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use watchword_admin_kit::gateway::application_name;
use watchword_admin_kit::{Replica, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, log_throttle};
use watchword_core::command::SettleDisconnects;
use watchword_core::gateway::DisconnectOutcome;
use watchword_core::state::State;

use self::exchange::Exchange;
use self::schedule::{Job, Schedule};
use super::connection::status_of;

/// The pause between two looks at the queue.
const PACE: Duration = Duration::from_millis(200);
/// How long the log may take before this node tries again. A dead leader's connection may never close.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);
const REQUESTS: &str = "watchword_disconnect_requests_total";

/// Describes the metrics of this module.
pub fn describe_metrics() {
    describe_counter!(REQUESTS, "Disconnect-Requests sent to gateways, by application and result.");
}

/// This node's sender.
pub struct Disconnector {
    replica: Replica,
    exchange: Exchange,
}

/// The requests under way, each with its answer.
type Requests = JoinSet<(Job, Option<DisconnectOutcome>)>;

impl Disconnector {
    /// A sender for a node that answers RADIUS at these `addresses`.
    pub fn new(replica: Replica, addresses: Vec<SocketAddr>) -> Self {
        Self {
            replica,
            exchange: Arc::new(move |to, request| exchange::over_udp(&addresses, to, request)),
        }
    }

    /// The same, but it reaches gateways by `exchange`.
    #[must_use]
    pub fn with_exchange(self, exchange: Exchange) -> Self {
        Self { exchange, ..self }
    }

    /// Sends until `stop`.
    #[compiled_here]
    pub async fn run(self, stop: CancellationToken) {
        stop.run_until_cancelled(self.work()).await;
    }

    async fn work(&self) {
        let cluster = &self.replica.cluster;
        let mut changes = cluster.changes();
        let mut schedule = Schedule::new(cluster.node_id());
        let mut requests = Requests::new();
        loop {
            changes.mark_unchanged();
            while let Some(done) = requests.try_join_next() {
                match done {
                    Ok((job, outcome)) => schedule.note(&job, outcome, clock::monotonic()),
                    Err(error) => {
                        tracing::error!(%error, "a Disconnect-Request ended unexpectedly")
                    }
                }
            }
            let is_queued =
                cluster.look(|state| state.gateways().sessions.pending().next().is_some());
            if is_queued || !schedule.is_empty() {
                let step = tokio::time::timeout(
                    cluster.timeout(LOG_TIMEOUT, 6),
                    self.step(&mut schedule, &mut requests),
                );
                if let Ok(Err(error)) = step.await {
                    tracing::debug!(
                        error = chain(&error),
                        "cannot process disconnects; will retry"
                    );
                }
            } else if changes.changed().await.is_err() {
                return;
            }
            sleep(PACE).await;
        }
    }

    /// Records the outcomes that this node has, and sends what is due.
    async fn step(&self, schedule: &mut Schedule, requests: &mut Requests) -> Result<()> {
        let cluster = &self.replica.cluster;
        let outcomes = schedule.outcomes(&cluster.state(), clock::now());
        if !outcomes.is_empty() {
            self.replica.propose_alone(SettleDisconnects(outcomes).into()).await?;
        }
        schedule.follow(&cluster.state(), clock::monotonic());
        let up = cluster.status().up;
        if !schedule.has_due(&cluster.state(), &up, clock::monotonic()) {
            return Ok(());
        }
        // An old state may show a disconnect that is long done, of a user who is connected again.
        let state = self.replica.state().await?;
        for job in schedule.take_due(&state, &up, clock::monotonic(), clock::now()) {
            self.send(&state, job, requests);
        }
        Ok(())
    }

    fn send(&self, state: &State, job: Job, requests: &mut Requests) {
        let application = application_name(state, job.request.client);
        let secret = exchange::secret(state, &self.replica.keys, &job);
        let exchange = self.exchange.clone();
        requests.spawn(async move {
            let answer = async { exchange::send(&exchange, &job, &secret?).await }.await;
            let outcome = answer.unwrap_or_else(|error| {
                log_throttle::once_a_second("disconnect", |suppressed| {
                    let gateway = job.request.destination;
                    tracing::warn!(application, %gateway, error = chain(&error), suppressed, "cannot send a Disconnect-Request");
                });
                None
            });
            let result = status_of(outcome.unwrap_or(DisconnectOutcome::NoAnswer)).as_str();
            counter!(REQUESTS, "client" => application, "result" => result).increment(1);
            (job, outcome)
        });
    }
}
