//! Runs work when the processor is idle, so that an attacker who guesses passwords does not slow
//! down the logins of users.

use std::pin::pin;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use rustix::process::setpriority_process;
use thread_priority::{
    NormalThreadSchedulePolicy, ThreadPriority, ThreadSchedulePolicy,
    set_thread_priority_and_policy, thread_native_id,
};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;

/// How long work may take on an idle processor only. After that, it takes time from other threads.
const IDLE_TIMEOUT: Duration = Duration::from_millis(250);
/// Its nice(1) value from then on: it gets a tenth of the time that another thread gets.
const NICENESS: i32 = 10;
/// How long it may take like that. Then other programs keep the host so busy that users would not
/// get in at all, and the work runs like any other.
const NICE_TIMEOUT: Duration = Duration::from_secs(1);

/// If the processor is seldom idle, further threads do the same work, each with a higher priority.
/// The first result counts.
#[derive(Clone)]
pub(crate) struct IdlePool {
    /// Limits the threads that wait for an idle processor. If all of them get no time, no further
    /// ones are started.
    idle: Arc<Semaphore>,
}

#[derive(Clone, Copy, Debug)]
enum Priority {
    /// `SCHED_IDLE` of sched(7): any other thread that wakes up goes first.
    Idle,
    Nice,
    Normal,
}

impl IdlePool {
    /// At most as many threads as there are `cores` wait for an idle processor.
    pub(crate) fn new(cores: usize) -> Self {
        Self { idle: Arc::new(Semaphore::new(cores)) }
    }

    /// Runs `work`. `None`: it returned nothing, no thread could be started, or it panicked.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Option<T> + Clone + Send + 'static,
    ) -> Option<T> {
        let (nice, normal) = (work.clone(), work.clone());
        let normal = async { off_thread(|| on_own_thread(Priority::Normal, normal)).await.ok()? };
        let nice = async { off_thread(|| on_own_thread(Priority::Nice, nice)).await.ok()? };
        let busy = with_fallback(nice, NICE_TIMEOUT, normal);
        let Ok(permit) = self.idle.clone().try_acquire_owned() else { return busy.await };
        let idle = off_thread(move || {
            let _permit = permit;
            on_own_thread(Priority::Idle, work)
        });
        with_fallback(async { idle.await.ok()? }, IDLE_TIMEOUT, busy).await
    }
}

/// Starts `fallback` if `first` takes longer than `delay`, and returns the first result.
async fn with_fallback<T>(
    first: impl Future<Output = Option<T>>,
    delay: Duration,
    fallback: impl Future<Output = Option<T>>,
) -> Option<T> {
    let mut first = pin!(first);
    if let Ok(done) = timeout(delay, &mut first).await {
        return done;
    }
    tokio::select! {
        Some(done) = first => Some(done),
        Some(done) = fallback => Some(done),
        else => None,
    }
}

/// Runs `work` on a thread of its own, because a thread cannot raise its priority again.
fn on_own_thread<T: Send>(
    priority: Priority,
    work: impl FnOnce() -> Option<T> + Send,
) -> Option<T> {
    thread::scope(|scope| {
        let work = || {
            priority.apply();
            work()
        };
        thread::Builder::new().spawn_scoped(scope, work).ok()?.join().ok()?
    })
}

impl Priority {
    /// Lowers the priority of the calling thread only. If the system forbids it, the work takes
    /// more time from other threads.
    fn apply(self) {
        let applied = match self {
            Self::Idle => {
                let idle = ThreadSchedulePolicy::Normal(NormalThreadSchedulePolicy::Idle);
                set_thread_priority_and_policy(thread_native_id(), ThreadPriority::Min, idle)
                    .map_err(|error| chain(&error))
            }
            Self::Nice => setpriority_process(None, NICENESS).map_err(|error| chain(&error)),
            Self::Normal => Ok(()),
        };
        if let Err(error) = applied {
            tracing::debug!(error, priority = ?self, "cannot lower the priority of a thread");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn work_is_done_also_when_all_who_wait_starve() {
        let idle_pool = IdlePool::new(1);
        assert_eq!(idle_pool.run(|| Some(7)).await, Some(7));
        assert_eq!(idle_pool.run(|| None::<u8>).await, None);
        let starving = idle_pool.idle.clone().acquire_owned().await;
        assert_eq!(idle_pool.run(|| Some(7)).await, Some(7));
        drop(starving);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn work_is_done_when_all_threads_of_a_lower_priority_starve() {
        let (starts, end) = (Arc::new(AtomicUsize::new(0)), Arc::new(Barrier::new(3)));
        let starving = end.clone();
        let work = move || {
            if starts.fetch_add(1, Ordering::Relaxed) < 2 {
                starving.wait();
            }
            Some(7)
        };
        let done = timeout(Duration::from_secs(60), IdlePool::new(1).run(work)).await;
        end.wait();
        assert_eq!(done, Ok(Some(7)));
    }
}
