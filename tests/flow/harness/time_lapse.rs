//! Lets years pass at a single node, at a few ticks a day.
//!
//! [`Scene::pass`] waits until the nodes have noticed that their clocks jumped, and idle nodes cost more than
//! requests do. Here the node's steady clock jumps too, just far enough for its next look at the time.

use std::time::Duration;

use tokio::time::{advance, sleep};
use watchword_base::clock::in_ms;
use watchword_core::command::AdvanceMeasuredTime;
use watchword_core::limits::MEASURED_TIME_STEP_MS;
use watchword_sim::cluster_setup::wait_until;

use super::drive::{TICK, days};
use super::scene::Scene;

/// How often a node compares its wall clock with its steady one.
const CLOCK_CHECK: Duration = Duration::from_secs(1);
/// Less than the clock error that a node tolerates, and than its shortest timeout for a request.
const TIMER_STEP: Duration = Duration::from_secs(4);
/// Few entries between two snapshots keep a restart short.
const SNAPSHOT_AFTER: u64 = 256;

impl Scene {
    /// Restarts the only node, so that [`skip`](Self::skip) works.
    pub(crate) async fn begin_time_lapse(&self) {
        assert_eq!(self.world.hosts.len(), 1, "several nodes would lose their leader");
        self.host().slow_down(SNAPSHOT_AFTER);
        self.world.is_time_lapse.set(true);
        self.restart().await;
    }

    /// Lets `time` pass while nothing is under way. The node's timers see one second of each day.
    pub(crate) async fn skip(&self, time: Duration) {
        assert!(self.world.is_time_lapse.get(), "call begin_time_lapse first");
        let mut left = time;
        while !left.is_zero() {
            // The node distrusts a longer jump.
            let leap = left.min(days(1));
            // A request may have left an entry behind that it did not wait for.
            sleep(TICK).await;
            self.world.leapt.set(self.world.leapt.get() + leap);
            // The wall clock moves between two ticks.
            sleep(TICK).await;
            self.host().run(|_| advance(CLOCK_CHECK)).await.expect("the node runs");
            self.wait_until_ready().await;
            self.advance_measured_time(leap).await;
            left -= leap;
        }
    }

    /// Does what the leader would have done if its steady clock had seen `time`, which is at most a day.
    async fn advance_measured_time(&self, time: Duration) {
        let ms = in_ms(time);
        let measured = self.look(|it| it.history().measured());
        if ms < MEASURED_TIME_STEP_MS {
            return;
        }
        let command = AdvanceMeasuredTime { to: measured.plus_ms(ms) };
        let applied = self.run(async |node| node.cluster.propose(command.into()).await).await;
        applied.expect("the node takes entries");
    }

    /// Does what the leader does every five minutes.
    pub(crate) async fn count_totals(&self) {
        let counting = self.admin(async |admin| {
            admin.reporter().count_sign_ins().await?;
            admin.reporter().count_coverage().await
        });
        counting.await.expect("the totals are counted");
    }

    /// Runs the node's timers for `time`, while the wall clock almost stands still.
    pub(crate) async fn run_timers(&self, time: Duration) {
        assert!(self.world.is_time_lapse.get(), "call begin_time_lapse first");
        for _ in 0..time.as_secs().div_ceil(TIMER_STEP.as_secs()) {
            // What the timers have begun must finish first.
            sleep(4 * TICK).await;
            self.host().run(|_| advance(TIMER_STEP)).await.expect("the node runs");
        }
        sleep(4 * TICK).await;
    }

    /// Asks on the node's host, because the test's steady clock no longer matches the node's.
    pub(super) async fn wait_until_ready(&self) {
        let ready =
            self.host().run(async |node| wait_until(|| node.cluster.status().is_ready()).await);
        ready.await.expect("the node runs").expect("the node is ready");
    }
}
