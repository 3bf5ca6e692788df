//! One run of the load generator: keeps a number of logins in flight for some time.
//! The [`Target`] knows how users log in there.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use super::BenchError;
use super::interrupt::Interrupt;
use super::longest_gap::LongestGap;
use super::totals::{Totals, Verdict};
use super::user_pool::{Login, NoLogin, Pool};
use super::users::{MovingFactor, Users};
use watchword_base::clock;

/// Longer runs show their progress.
const QUIET: Duration = Duration::from_secs(2);
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// How much to measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunLength {
    Time(Duration),
    Logins(u64),
}

/// What is measured.
pub(super) trait Target: Sync {
    /// What one thread works with.
    type Lane: Send;

    /// Prepares the threads that will keep `in_flight` logins going. This does not count as the
    /// server's time.
    ///
    /// # Errors
    /// When the server cannot be reached or the system gives no resources.
    fn prepare(&self, in_flight: u32) -> Result<Vec<Self::Lane>, BenchError>;

    /// Logs in until the run is over and every login has ended.
    ///
    /// # Errors
    /// When no more requests can be made. Bad replies are part of the tally.
    fn work(&self, run: &Run<'_>, lane: Self::Lane) -> Result<Totals, BenchError>;
}

/// What all runs have in common.
pub(super) struct Bench<'a, T> {
    pub target: &'a T,
    pub users: &'a Users,
    pub pool: &'a Mutex<Pool>,
    pub interrupt: &'a Interrupt,
    pub warm_up: Duration,
    pub extent: RunLength,
}

/// What the lanes of one run share.
pub(super) struct Run<'a> {
    pub users: &'a Users,
    pub pool: &'a Mutex<Pool>,
    pub interrupt: &'a Interrupt,
    /// Logins that start before are not measured.
    pub warm_until: Instant,
    until: Option<Instant>,
    is_halted: AtomicBool,
    replies: AtomicU64,
    silence: LongestGap,
}

/// A login that waits for its reply.
#[derive(Clone, Copy, Debug)]
pub(super) struct PendingLogin {
    pub login: Login,
    pub is_measured: bool,
    pub started: Instant,
}

/// The result of one run.
pub(super) struct Outcome {
    pub in_flight: u32,
    pub tally: Totals,
    /// The duration of the measurement.
    pub measured: Duration,
    /// The longest time without an accept.
    pub longest_gap: Duration,
    /// About how many more users the run would have needed, when they ran out.
    pub users_short: Option<u64>,
}

impl Run<'_> {
    /// Whether no more logins may start.
    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.until.is_some_and(|until| now >= until) || self.is_halted.load(Ordering::Relaxed)
    }

    /// Makes every lane stop starting logins.
    pub(super) fn halt(&self) {
        self.is_halted.store(true, Ordering::Relaxed);
    }

    /// A login has ended.
    pub(super) fn give_back(&self, login: Login) {
        self.pool.lock().unwrap_or_else(PoisonError::into_inner).give_back(login);
    }

    /// The next login at `now`. `None`: no user is free, or `tally` says that no more may start.
    pub(super) fn next(&self, tally: &mut Totals, now: Instant) -> Option<PendingLogin> {
        if self.is_over(now) {
            tally.stopped = Some(now);
            return None;
        }
        let is_measured = now >= self.warm_until;
        let step = self.users.step(clock::now());
        let mut pool = self.pool.lock().unwrap_or_else(PoisonError::into_inner);
        let next = pool.take(step, is_measured);
        drop(pool);
        match next {
            Ok(login) => return Some(PendingLogin { login, is_measured, started: now }),
            Err(NoLogin::Busy) => {}
            Err(NoLogin::Done) => tally.stopped = Some(now),
            Err(NoLogin::StepUsedUp) => {
                tally.users_used_up = true;
                tally.stopped = Some(now);
                self.halt();
            }
        }
        None
    }

    /// Counts a verified reply.
    pub(super) fn count(
        &self,
        tally: &mut Totals,
        flight: PendingLogin,
        verdict: Verdict,
        now: Instant,
    ) {
        tally.counts(flight.is_measured).reply(verdict);
        match verdict {
            Verdict::Accepted => self.silence.ends(now),
            Verdict::Refused if self.users.repeats_recent_passcode(flight.login) => {
                tally.rejected_repeats += 1;
            }
            Verdict::Refused => drop(tally.first_reject.get_or_insert(flight.login)),
            Verdict::Asked => {}
        }
        if flight.is_measured {
            tally.latency.record(now.duration_since(flight.started));
            tally.last_reply = Some(now);
        }
        if now >= self.warm_until && tally.stopped.is_none() {
            tally.replies_in_window += 1;
        }
        self.replies.fetch_add(1, Ordering::Relaxed);
    }
}

impl<T: Target> Bench<'_, T> {
    /// Keeps `in_flight` logins going until enough was measured.
    ///
    /// # Errors
    /// When a socket, a thread or a request cannot be made. Bad replies are part of the outcome.
    pub(super) fn run(&self, in_flight: u32) -> Result<Outcome, BenchError> {
        let (budget, time) = match self.extent {
            RunLength::Time(time) => (None, Some(time)),
            RunLength::Logins(logins) => (Some(logins), None),
        };
        let now = clock::now();
        let available = {
            let mut pool = self.pool.lock().unwrap_or_else(PoisonError::into_inner);
            pool.allow(budget);
            pool.available(self.users.step(now))
        };
        let lanes = self.target.prepare(in_flight)?;
        let started = Instant::now();
        let warm_until = started + self.warm_up;
        let run = Run {
            users: self.users,
            pool: self.pool,
            interrupt: self.interrupt,
            warm_until,
            until: time.map(|time| warm_until + time),
            is_halted: AtomicBool::new(false),
            replies: AtomicU64::new(0),
            silence: LongestGap::since(warm_until),
        };
        let tally = self.work(&run, in_flight, lanes)?;
        let end = if time.is_some() { tally.stopped } else { tally.last_reply };
        let measured = end.unwrap_or(warm_until).saturating_duration_since(warm_until);
        if let Some(stopped) = tally.stopped {
            run.silence.ends(stopped);
        }
        let longest_gap = run.silence.longest();
        let users_short = tally.users_used_up.then(|| self.users_short(&tally, started, available));
        Ok(Outcome { in_flight, tally, measured, longest_gap, users_short })
    }

    fn work(
        &self,
        run: &Run<'_>,
        in_flight: u32,
        lanes: Vec<T::Lane>,
    ) -> Result<Totals, BenchError> {
        thread::scope(|scope| {
            let (sender, ended) = mpsc::channel::<()>();
            let mut handles = Vec::new();
            for lane in lanes {
                let sender = sender.clone();
                let work = move || {
                    let result = self.target.work(run, lane);
                    if result.is_err() {
                        run.halt();
                    }
                    drop(sender);
                    result
                };
                let builder = thread::Builder::new().name("bench-lane".to_owned());
                // The lanes that already run must end before the error is reported.
                let spawned = builder.spawn_scoped(scope, work).inspect_err(|_| run.halt());
                handles.push(spawned.map_err(BenchError::Thread)?);
            }
            drop(sender);
            show_progress(run, in_flight, &ended);
            let mut total = Totals::new();
            for handle in handles {
                total.merge(&handle.join().map_err(|_| BenchError::ThreadDied)??);
            }
            Ok(total)
        })
    }

    /// About how many more users the whole run would have needed, at the rate that was reached.
    fn users_short(&self, tally: &Totals, started: Instant, available: usize) -> u64 {
        let replies = tally.warm_up.replies() + tally.measured.replies();
        let elapsed = tally.stopped.map_or(Duration::ZERO, |end| end.duration_since(started));
        let rate = rate(replies, elapsed);
        let per_step = match self.users.moving {
            MovingFactor::Counter => 0.0,
            MovingFactor::Step { period_seconds } => f64::from(period_seconds) * rate,
        };
        let planned = match self.extent {
            RunLength::Time(time) => (self.warm_up + time).as_secs_f64() * rate,
            RunLength::Logins(logins) => self.warm_up.as_secs_f64() * rate + logins as f64,
        };
        // A user can log in once in each time step.
        (planned.min(per_step) - available as f64).max(1.0).ceil() as u64
    }
}

/// Waits for the lanes to end.
fn show_progress(run: &Run<'_>, in_flight: u32, ended: &Receiver<()>) {
    let started = Instant::now();
    let mut bar = None;
    let mut before = (started, 0);
    while ended.recv_timeout(PROGRESS_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        let now = Instant::now();
        if now.duration_since(started) < QUIET {
            continue;
        }
        // Hidden unless standard error is a terminal.
        let bar = bar.get_or_insert_with(progress_bar);
        let replies = run.replies.load(Ordering::Relaxed);
        let rate = rate(replies - before.1, now.duration_since(before.0));
        bar.set_message(format!(
            "{in_flight} in flight: {replies} responses, {rate:.0} per second"
        ));
        bar.tick();
        before = (now, replies);
    }
    if let Some(bar) = bar {
        bar.finish_and_clear();
    }
}

fn progress_bar() -> ProgressBar {
    let style = ProgressStyle::with_template("{spinner} {elapsed} {msg}");
    ProgressBar::new_spinner()
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()))
}

/// Events per second; zero when no time has passed.
pub(super) fn rate(events: u64, time: Duration) -> f64 {
    if time.is_zero() { 0.0 } else { events as f64 / time.as_secs_f64() }
}

#[cfg(test)]
mod tests;
