//! Reads the archive for previews, in the background.
//!
//! A scan is only a cache. A request says all that it needs, so a node that lacks the scan starts it,
//! and gets the same result. All previews of a node together use one core at most.

use std::cell::RefCell;
use std::ops::{ControlFlow, Range};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_base::error_chain::chain;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::format::LoginPreview;
use watchword_core::history::record::Record;

use super::cases::{Cases, Selection};

/// Records that are read in one turn.
const STEP: u64 = 100_000;
/// Scans that a node has at once, running or finished.
const SCANS_MAX: usize = 4;
/// How long a request waits for its scan before it reports the progress.
const WAIT: Duration = Duration::from_secs(1);
/// How long a result is kept for the next request of its preview.
const RETENTION: Duration = Duration::from_secs(300);

/// What a scan reads.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct ScanRequest {
    pub(super) selection: Selection,
    pub(super) records: Range<u64>,
}

/// How far a scan has come.
#[derive(Clone)]
pub(super) enum Progress {
    Reading {
        percent: u64,
    },
    Done(Arc<Cases>),
    /// The node's log has the cause.
    Failed,
}

impl Progress {
    fn has_ended(&self) -> bool {
        !matches!(self, Self::Reading { .. })
    }
}

/// Previews changes of policies, and keeps their scans. Clones share everything.
#[derive(Clone, Default)]
pub struct Previews {
    /// The oldest comes first.
    recent: Arc<Mutex<Vec<Scan>>>,
    turn: Arc<tokio::sync::Mutex<()>>,
}

struct Scan {
    request: ScanRequest,
    progress: watch::Receiver<Progress>,
}

impl Previews {
    /// Does `work` on a thread that may block, while no other preview works.
    pub(super) async fn in_turn<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T> {
        let turn = self.turn.clone().lock_owned().await;
        // The work continues even if its caller disconnects, so it holds the turn itself.
        let done = off_thread(move || {
            let _turn = turn;
            work()
        });
        done.await.map_err(|_| AdminError::UnexpectedResult)
    }

    /// Drops the result for `request`, if there is one.
    fn forget(&self, request: &ScanRequest) {
        self.lock().retain(|scan| scan.request != *request || !scan.progress.borrow().has_ended());
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Scan>> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts or joins a scan, and waits a moment for its end. `None`: too many others are running.
    pub(super) async fn scan(&self, caller: &Caller, request: ScanRequest) -> Option<Progress> {
        let mut watched = self.find_or_start(caller, &request)?;
        let ending = async { watched.wait_for(Progress::has_ended).await.is_ok() };
        let progress = match tokio::time::timeout(WAIT, ending).await {
            // The node is stopping.
            Ok(false) => Progress::Failed,
            Ok(true) | Err(_) => watched.borrow().clone(),
        };
        if matches!(progress, Progress::Failed) {
            // The next request tries again.
            self.forget(&request);
        }
        Some(progress)
    }

    fn find_or_start(
        &self,
        caller: &Caller,
        request: &ScanRequest,
    ) -> Option<watch::Receiver<Progress>> {
        let mut recent = self.lock();
        if let Some(scan) = recent.iter().find(|scan| scan.request == *request) {
            return Some(scan.progress.clone());
        }
        if recent.len() >= SCANS_MAX {
            let oldest = recent.iter().position(|scan| scan.progress.borrow().has_ended())?;
            recent.remove(oldest);
        }
        let (sender, progress) = watch::channel(Progress::Reading { percent: 0 });
        recent.push(Scan { request: request.clone(), progress: progress.clone() });
        let running = self.clone().run_scan(caller.cluster.clone(), request.clone(), sender);
        tokio::spawn(caller.stop.clone().run_until_cancelled_owned(running));
        Some(progress)
    }

    async fn run_scan(
        self,
        cluster: Cluster,
        request: ScanRequest,
        progress: watch::Sender<Progress>,
    ) {
        progress.send_replace(match self.read_cases(&cluster, &request, &progress).await {
            Ok(cases) => Progress::Done(Arc::new(cases)),
            Err(error) => {
                tracing::warn!(error = chain(&error), "cannot read the sign-in log for a preview");
                Progress::Failed
            }
        });
        // Otherwise it would keep the result in memory after a newer scan has taken its place.
        drop(progress);
        tokio::time::sleep(RETENTION).await;
        self.forget(&request);
    }

    async fn read_cases(
        &self,
        cluster: &Cluster,
        request: &ScanRequest,
        progress: &watch::Sender<Progress>,
    ) -> Result<Cases> {
        let Range { start, end } = request.records;
        let (mut cases, mut unread) = (Cases::new(request.selection.clone()), end);
        while unread > start {
            let step = unread.saturating_sub(STEP).max(start)..unread;
            unread = step.start;
            let cluster = cluster.clone();
            cases = self.in_turn(move || read_step(&cluster, step, cases)).await??;
            let percent = (end - unread) * 100 / (end - start);
            progress.send_replace(Progress::Reading { percent });
        }
        Ok(cases)
    }
}

/// Adds these records to `cases`. Blocks.
fn read_step(cluster: &Cluster, records: Range<u64>, cases: Cases) -> Result<Cases, HistoryError> {
    let cases = RefCell::new(cases);
    // The beginning of a sign-in's record mostly says enough, so few are wanted in full.
    let count = |login: &LoginPreview<'_>| {
        let needs_whole = cases.borrow().needs_whole(login);
        if !needs_whole {
            cases.borrow_mut().see(login);
        }
        needs_whole
    };
    cluster.visit_some_history(records, Order::NewestFirst, None, count, |_, record| {
        match record {
            Record::WentOn { attempt, .. } => cases.borrow_mut().note_step(attempt),
            Record::Attempt { number, attempt } => cases.borrow_mut().see_whole(number, &attempt),
            Record::Explained { .. } | Record::Event(_) | Record::Signed(_) => {}
        }
        ControlFlow::Continue(())
    })?;
    Ok(cases.into_inner())
}
