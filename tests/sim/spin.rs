//! Fails a run in which a task spins.
//!
//! Simulated time stands still while any task can run. So a task that loops without waiting keeps its
//! tick from ending, whether it yields or not. Only another thread can notice that. It measures
//! processor time, because a busy machine makes any tick slow.

use std::io::{self, Write};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, SyncSender, TryRecvError};
use std::time::Duration;
use std::{fs, process, thread};

use watchword_base::proc_stat::ProcStat;

/// The most processor time that one tick may take.
const TICK_MAX: Duration = Duration::from_secs(30);
/// How often the guard checks within that time.
const CHECKS: u32 = 30;

/// Watches the thread that has started it, until it is dropped.
pub struct SpinGuard {
    ticked: SyncSender<()>,
}

impl SpinGuard {
    /// Ends the process if a task spins: nothing else can stop that task.
    ///
    /// # Errors
    /// When `/proc` cannot be read.
    pub fn start() -> io::Result<Self> {
        Self::with_alarm(TICK_MAX, || {
            // The test harness would capture `eprintln!`, and lose it with the process.
            drop(writeln!(io::stderr(), "a task spins: one tick has computed for {TICK_MAX:?}"));
            process::exit(1);
        })
    }

    /// Calls `alarm` if one tick takes more processor time than `limit`.
    ///
    /// # Errors
    /// When `/proc` cannot be read.
    pub fn with_alarm(limit: Duration, alarm: impl FnOnce() + Send + 'static) -> io::Result<Self> {
        let watched = fs::canonicalize("/proc/thread-self")?;
        ProcStat::read(&watched)?;
        let (ticked, ticks) = mpsc::sync_channel(1);
        thread::spawn(move || wait_for_spin(&watched, &ticks, limit).map(|()| alarm()));
        Ok(Self { ticked })
    }

    /// Reports that a tick has ended.
    pub fn tick(&self) {
        // If the last report is still unread, it says the same.
        let _ = self.ticked.try_send(());
    }
}

/// `None`: the run has ended.
fn wait_for_spin(watched: &Path, ticks: &Receiver<()>, limit: Duration) -> Option<()> {
    let mut at_last_tick = ProcStat::read(watched).ok()?.processor_time;
    loop {
        thread::park_timeout(limit / CHECKS);
        let now = ProcStat::read(watched).ok()?.processor_time;
        match ticks.try_recv() {
            Ok(()) => at_last_tick = now,
            Err(TryRecvError::Empty) if now - at_last_tick > limit => return Some(()),
            Err(TryRecvError::Empty) => {}
            Err(TryRecvError::Disconnected) => return None,
        }
    }
}
