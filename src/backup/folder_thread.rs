//! Runs the calls to a backup folder on a thread of their own.
//!
//! A call to a hung share never returns. On one of tokio's blocking threads, it would keep the process from
//! ending, and retries would use up all of them.

use std::io;
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread;
use std::time::Duration;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{Semaphore, oneshot};

use crate::folder::{Folder, FolderError, failed};

/// Pause between two looks at a simulated folder that is stalled.
const STALL_LOOK: Duration = Duration::from_millis(100);

type Job = Box<dyn FnOnce() + Send>;

/// A folder with its thread, which starts with the first call. Clones share it.
#[derive(Clone)]
pub struct FolderThread {
    folder: Folder,
    jobs: Arc<Mutex<Option<mpsc::Sender<Job>>>>,
    /// Held by the running call, so that callers who give up leave nothing in a queue.
    turn: Arc<Semaphore>,
}

impl FolderThread {
    /// Another thread for `folder`.
    pub fn new(folder: Folder) -> Self {
        Self { folder, jobs: Arc::default(), turn: Arc::new(Semaphore::new(1)) }
    }

    /// The folder.
    pub fn folder(&self) -> &Folder {
        &self.folder
    }

    /// Runs `work` after all earlier calls. A runtime with one thread is a simulation, and runs it itself.
    ///
    /// # Errors
    /// Those of `work`, or when the thread has failed.
    pub async fn run<T, E>(
        &self,
        work: impl FnOnce(&Folder) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E>
    where
        T: Send + 'static,
        E: From<FolderError> + Send + 'static,
    {
        let turn = self.turn.clone().acquire_owned().await;
        while self.folder.is_stalled() {
            tokio::time::sleep(STALL_LOOK).await;
        }
        if Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread {
            return work(&self.folder);
        }
        let (done, result) = oneshot::channel();
        let folder = self.folder.clone();
        let job = move || {
            drop(done.send(work(&folder)));
            drop(turn);
        };
        self.submit(Box::new(job)).map_err(failed("use", self.folder.path()))?;
        result.await.map_err(io::Error::other).map_err(failed("use", self.folder.path()))?
    }

    fn submit(&self, mut job: Job) -> io::Result<()> {
        let mut jobs = self.jobs.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(sender) = &*jobs {
            match sender.send(job) {
                Ok(()) => return Ok(()),
                Err(mpsc::SendError(unsent)) => job = unsent,
            }
        }
        let (sender, waiting) = mpsc::channel::<Job>();
        thread::Builder::new().name("watchword-backup".into()).spawn(move || {
            job();
            waiting.into_iter().for_each(|job| job());
        })?;
        *jobs = Some(sender);
        Ok(())
    }
}
