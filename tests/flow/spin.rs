//! The guard that fails a test or a simulation when a task spins.

use std::sync::mpsc;
use std::time::{Duration, Instant};

use watchword_sim::spin::SpinGuard;

const LIMIT: Duration = Duration::from_millis(100);

#[test]
fn the_guard_notices_a_task_that_only_yields_but_not_a_thread_that_waits() {
    let (alarm, alarms) = mpsc::channel();
    let guard = SpinGuard::with_alarm(LIMIT, move || alarm.send(()).expect("the test listens"));
    let guard = guard.expect("a guard");
    assert!(alarms.recv_timeout(3 * LIMIT).is_err(), "waiting takes no processor time");

    let (mut sim, begun) = (turmoil::Builder::new().build(), Instant::now());
    sim.client("spinner", async move {
        while alarms.try_recv().is_err() {
            assert!(begun.elapsed().as_secs() < 120, "the alarm never comes");
            tokio::task::yield_now().await;
        }
        Ok(())
    });
    while !sim.step().expect("a tick") {
        guard.tick();
    }
}
