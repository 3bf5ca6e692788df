//! Runs work that keeps a core busy outside the threads that serve requests.

use std::future::Future;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use futures::future::Either;
use openraft::type_config::TypeConfigExt;
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::log::catch_panic::message;
use crate::raft_types::TypeConfig;

/// How long work takes on a runtime that has only one thread, by that runtime's clock.
const ALONE: Duration = Duration::from_millis(5);

/// Runs `work` on a blocking thread. The work has begun when this returns.
///
/// A runtime with one thread is a simulation. There this runs the work at once and gives the result
/// later: the outcome must not depend on when the operating system runs a thread, and other tasks
/// must get a turn before the work is done.
///
/// # Errors
/// When `work` panics, or the runtime ends.
pub fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = io::Result<T>> + Send {
    let alone = Handle::try_current()
        .is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::CurrentThread);
    if alone {
        let done = catch_unwind(AssertUnwindSafe(work));
        let done = done.map_err(|payload| io::Error::other(message(payload.as_ref())));
        Either::Left(async move {
            TypeConfig::sleep(ALONE).await;
            done
        })
    } else {
        // Openraft's own way to do this starts a thread each time.
        let working = tokio::task::spawn_blocking(work);
        Either::Right(async { working.await.map_err(io::Error::from) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn check() {
        assert_eq!(off_thread(|| 7).await.expect("done"), 7);
        assert!(off_thread(|| panic!("no")).await.is_err());
    }

    #[tokio::test]
    async fn one_thread_does_it_at_once() {
        check().await;
        let here = std::thread::current().id();
        assert_eq!(off_thread(|| std::thread::current().id()).await.expect("done"), here);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn several_threads_are_spared() {
        check().await;
        let here = std::thread::current().id();
        assert_ne!(off_thread(|| std::thread::current().id()).await.expect("done"), here);
    }
}
