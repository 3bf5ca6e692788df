//! Ends a process whose runtime has stalled, so that its supervisor restarts it.
//!
//! A thread outside the runtime spawns a trivial task, and checks that it ends. It never reads a clock,
//! and counts only the time in which the process could have run that task:
//!
//! | while the task waits | counts |
//! |---|---|
//! | all threads sleep, as in a deadlock | in full |
//! | a thread computes, or waits for a processor or a disk | as far as the process got processor time |
//! | the process or its VM is suspended | as one interval at most |

use std::path::Path;
use std::time::Duration;
use std::{fs, io, process, thread};

use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use watchword_base::proc_stat::ProcStat;

const INTERVAL: Duration = Duration::from_secs(1);
/// So many intervals of stall end the process.
const INTERVALS_MAX: u32 = 30;

/// Watches the current runtime and that of Raft until the process ends.
pub(crate) fn start(raft_runtime: Option<Handle>) -> io::Result<()> {
    let runtimes = Vec::from_iter([Handle::current()].into_iter().chain(raft_runtime));
    let watch = move || {
        wait_for_stall(&runtimes, INTERVAL, Activity::read);
        // A blocked log may be the very cause, so the exit must not wait for the message.
        drop(thread::Builder::new().spawn(|| {
            let seconds = (INTERVALS_MAX * INTERVAL).as_secs();
            tracing::error!(
                seconds,
                "the runtime has stalled; exiting so that the service is restarted"
            );
        }));
        pause(INTERVAL);
        process::exit(1);
    };
    thread::Builder::new().name("watchdog".to_owned()).spawn(watch).map(drop)
}

fn wait_for_stall(
    runtimes: &[Handle],
    interval: Duration,
    mut observe: impl FnMut() -> io::Result<Activity>,
) {
    loop {
        // Timers and sockets share a driver, so the sleep shows that the node still hears its clients.
        let probe = || async { tokio::time::sleep(Duration::from_millis(1)).await };
        let probes: Vec<_> = runtimes.iter().map(|runtime| runtime.spawn(probe())).collect();
        let (mut stalled, mut before) = (Duration::ZERO, None);
        pause(interval);
        while !probes.iter().all(JoinHandle::is_finished) {
            // A stalled node may be out of file descriptors. Without `/proc`, all time counts.
            let now = observe().ok();
            stalled +=
                now.zip(before).map_or(interval, |(now, before)| now.usable_time(before, interval));
            if stalled >= INTERVALS_MAX * interval {
                return;
            }
            before = now;
            pause(interval);
        }
    }
}

fn pause(time: Duration) {
    #[expect(
        clippy::disallowed_methods,
        reason = "the watchdog cannot rely on the runtime's timers"
    )]
    thread::sleep(time);
}

/// What the process is doing.
#[derive(Clone, Copy)]
struct Activity {
    processor_time: Duration,
    /// Whether all threads but the watchdog sleep.
    is_asleep: bool,
}

impl Activity {
    fn read() -> io::Result<Self> {
        // A thread that cannot be read has just ended.
        let threads = fs::read_dir("/proc/self/task")?
            .filter_map(|thread| ProcStat::read(&thread.ok()?.path()).ok());
        let is_asleep = threads.filter(|thread| !thread.is_asleep).count() <= 1;
        Ok(Self {
            processor_time: ProcStat::read(Path::new("/proc/self"))?.processor_time,
            is_asleep,
        })
    }

    /// How much of the interval since `before` the host has not withheld from the process.
    fn usable_time(self, before: Self, interval: Duration) -> Duration {
        if self.is_asleep {
            interval
        } else {
            self.processor_time.saturating_sub(before.processor_time).min(interval)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::mpsc;

    use tokio::runtime::{Builder, Runtime};

    use super::*;

    const SHORT: Duration = Duration::from_millis(10);

    fn one_worker() -> Runtime {
        Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime")
    }

    /// Whether the watchdog gives up within `timeout`, while the only worker repeats `work`.
    fn is_stall(work: fn(), timeout: Duration) -> bool {
        let (runtime, is_over) = (one_worker(), Arc::new(AtomicBool::new(false)));
        let (handle, ends, (alarm, alarms)) =
            (runtime.handle().clone(), is_over.clone(), mpsc::channel());
        runtime.spawn(async move {
            while !ends.load(Ordering::Relaxed) {
                work();
            }
        });
        thread::spawn(move || {
            wait_for_stall(&[handle], SHORT, Activity::read);
            alarm.send(())
        });
        let is_stall = alarms.recv_timeout(timeout).is_ok();
        is_over.store(true, Ordering::Relaxed);
        is_stall
    }

    #[test]
    fn a_worker_that_spins_or_blocks_is_a_stall() {
        assert!(is_stall(std::hint::spin_loop, Duration::from_secs(120)));
        assert!(is_stall(|| pause(10 * SHORT), Duration::from_secs(120)));
    }

    #[test]
    fn only_the_time_that_the_host_grants_counts() {
        // Nothing drives this runtime.
        let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
        let interval = Duration::from_micros(100);
        let checks_with = |granted: Duration| {
            let mut checks = 0;
            wait_for_stall(std::slice::from_ref(runtime.handle()), interval, || {
                checks += 1;
                Ok(Activity { processor_time: checks * granted, is_asleep: false })
            });
            checks
        };
        assert!(checks_with(interval / 20) > 19 * INTERVALS_MAX, "a busy host");
        assert_eq!(
            checks_with(Duration::from_secs(3_600)),
            INTERVALS_MAX,
            "a VM whose pause is billed"
        );
    }
}
