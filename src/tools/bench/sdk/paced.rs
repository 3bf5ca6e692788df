//! Starts REST sign-ins at a fixed rate. Like the pool of a real client, this opens another connection
//! whenever all are busy, but only so many at a time.

use std::cell::{Cell, RefCell};
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::MissedTickBehavior;
use watchword_api::Client;
use watchword_cli::terminal::output::{counted, print_note};

use super::{BenchError, HttpTransport, Run, Sdk, Target, Totals, runtime};

/// How often due sign-ins are started.
const TICK: Duration = Duration::from_millis(1);
/// How many connections may wait for their first answer. With more, this thread would spend all its time on
/// handshakes, and measure itself.
const CONNECTING_MAX: usize = 256;

/// The sign-ins that were due, but not sent.
#[derive(Default)]
struct Skipped {
    in_flight: u64,
    connecting: u64,
}

/// Nodes that get a number of new sign-ins each second.
pub(in crate::bench) struct PacedSdk {
    pub sdk: Sdk,
    pub per_second: NonZeroU32,
}

impl Target for PacedSdk {
    /// The most sign-ins in flight.
    type Lane = usize;

    fn prepare(&self, in_flight: u32) -> Result<Vec<usize>, BenchError> {
        // One connection to each node shows a wrong address or an untrusted certificate at once.
        self.sdk.prepare(u32::try_from(self.sdk.servers.len()).unwrap_or(u32::MAX))?;
        Ok(vec![in_flight as usize])
    }

    fn work(&self, run: &Run<'_>, in_flight_max: usize) -> Result<Totals, BenchError> {
        let totals = RefCell::new(Totals::new());
        let skipped = runtime()?.block_on(self.start_all(run, &totals, in_flight_max));
        if skipped.connecting > 0 {
            print_note(&format!(
                "skipped {} because all connections were busy, and new ones were slow to open",
                counted(skipped.connecting, "sign-in")
            ));
        }
        if skipped.in_flight > 0 {
            print_note(&format!(
                "skipped {} because too many were in flight; raise --in-flight",
                counted(skipped.in_flight, "sign-in")
            ));
        }
        let mut totals = totals.into_inner();
        totals.stopped.get_or_insert_with(Instant::now);
        Ok(totals)
    }
}

impl PacedSdk {
    /// Starts sign-ins until the run is over, and waits for them.
    async fn start_all(
        &self,
        run: &Run<'_>,
        totals: &RefCell<Totals>,
        in_flight_max: usize,
    ) -> Skipped {
        let sdk = &self.sdk;
        let pools: Vec<_> = sdk.servers.iter().map(|_| RefCell::new(Vec::new())).collect();
        let mut servers = sdk.servers.iter().zip(&pools).cycle();
        let connecting = &Cell::new(0);
        let mut in_flight = FuturesUnordered::new();
        let mut ticks = tokio::time::interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let begun = Instant::now();
        let mut started = 0;
        let mut skipped = Skipped::default();
        while !run.interrupt.is_raised() && totals.borrow().stopped.is_none() {
            tokio::select! {
                biased;
                Some(()) = in_flight.next() => continue,
                _ = ticks.tick() => {}
            }
            let now = Instant::now();
            let due = ((now - begun).as_secs_f64() * f64::from(self.per_second.get())) as usize;
            for (server, pool) in servers.by_ref().take(due.saturating_sub(started)) {
                if in_flight.len() >= in_flight_max && !run.is_over(now) {
                    skipped.in_flight += 1;
                    continue;
                }
                let opened = usize::from(pool.borrow().is_empty());
                if connecting.get() + opened > CONNECTING_MAX && !run.is_over(now) {
                    skipped.connecting += 1;
                    continue;
                }
                let Some(login) = run.next(&mut totals.borrow_mut(), now) else { break };
                let client = pool.borrow_mut().pop().unwrap_or_else(|| {
                    Client::new(HttpTransport::unconnected(server.clone())).with_secret(&sdk.key)
                });
                connecting.update(|count| count + opened);
                in_flight.push(async move {
                    sdk.ask(run, totals, &client, login).await;
                    connecting.update(|count| count - opened);
                    pool.borrow_mut().push(client);
                });
            }
            started = due;
        }
        in_flight.count().await;
        skipped
    }
}
