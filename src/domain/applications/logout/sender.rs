//! Delivers the logouts of one application, in the order that its [`Schedule`] gives.

use std::io;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::{sleep, timeout_at};
use watchword_admin_kit::Caller;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::command::SettleLogouts;
use watchword_core::id::ClientId;
use watchword_core::web::PendingLogout;
use watchword_delivery::HttpClient;

use super::delivery_log::DeliveryLog;
use super::request::Endpoint;
use super::schedule::{Schedule, Step};
use super::{PACE, metrics};

/// Requests at a time to one application.
const REQUESTS_MAX: usize = 4;
/// Pause after the log has not taken an entry.
const SETTLE_RETRY: Duration = Duration::from_secs(1);

/// The sender for one application.
pub(super) struct Sender<'a> {
    pub(super) caller: &'a Caller,
    pub(super) log: &'a DeliveryLog,
    pub(super) http: &'a HttpClient,
    pub(super) client: ClientId,
}

impl Sender<'_> {
    /// Runs until nothing waits, or this node no longer leads. Returns its application.
    pub(super) async fn run(self) -> ClientId {
        if let Err(error) = self.work().await {
            tracing::error!(error = chain(&error), "cannot schedule back-channel logouts");
        }
        // If logouts still wait, the next sender starts as soon as this one has ended.
        sleep(PACE).await;
        self.client
    }

    async fn work(&self) -> io::Result<()> {
        let (client, mut schedule) = (self.client, Schedule::default());
        let mut changes = self.caller.cluster.changes();
        while self.caller.replica.leads() {
            changes.mark_unchanged();
            let state = self.caller.cluster.state();
            let Some(endpoint) = Endpoint::of(&state, client) else { break };
            let (time, now) = (clock::now(), tokio::time::Instant::now());
            // After a mass deprovisioning, the queue is too long to read on this thread.
            let planning = off_thread(move || {
                let step = schedule.next_step(state.logouts().pending_at(client), time, now);
                (schedule, step)
            });
            let step;
            (schedule, step) = planning.await?;
            match step {
                Step::Settle { logouts, expired } => self.settle(&endpoint, logouts, expired).await,
                Step::Pause(pause) => sleep(pause).await,
                Step::Send(logouts) => self.send(&endpoint, &logouts, &mut schedule).await,
                Step::WaitUntil(retry) => {
                    sleep(PACE).await;
                    // Either way, the next step tells whether something is due.
                    let _changed = timeout_at(retry, changes.changed()).await;
                }
                Step::Done => break,
            }
        }
        Ok(())
    }

    /// Sends a few of `logouts` at a time, for as long as the application is available.
    async fn send(&self, endpoint: &Endpoint, logouts: &[PendingLogout], schedule: &mut Schedule) {
        let Self { caller, log, http, client } = *self;
        for group in logouts.chunks(REQUESTS_MAX) {
            let requests = group.iter().map(|logout| endpoint.post(&caller.logins, http, *logout));
            let tries = join_all(requests).await;
            for one in &tries {
                metrics::count_try(&endpoint.name, one);
                log.note(client, endpoint, one);
            }
            schedule.note(&tries, tokio::time::Instant::now());
            if schedule.must_pause() {
                return;
            }
        }
    }

    /// Removes `logouts` from the queue. Of these, `expired` were not delivered in time.
    async fn settle(&self, endpoint: &Endpoint, logouts: Vec<PendingLogout>, expired: u64) {
        let application = &*endpoint.name;
        if let Err(error) = self.caller.replica.propose_alone(SettleLogouts(logouts).into()).await {
            tracing::debug!(
                application,
                error = chain(&error),
                "cannot settle logouts; will retry"
            );
            sleep(SETTLE_RETRY).await;
        } else if expired > 0 {
            metrics::count_expired(application, expired);
            tracing::error!(application, expired, "cannot deliver back-channel logouts; giving up");
        }
    }
}
