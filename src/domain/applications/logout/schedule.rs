//! Decides which logouts of one application are sent next, and when one is given up. It does no I/O.
//!
//! A failure that may concern only one session delays only that logout. If the application itself is
//! unavailable, all its logouts wait, so a long queue does not flood it with retries.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;
use watchword_core::limits::LOGOUT_RETRY_MS;
use watchword_core::time::Timestamp;
use watchword_core::web::PendingLogout;

use super::request::{FailureKind, Try};

/// Logouts that are sent before the queue is read again.
const SEND_BATCH_MAX: usize = 64;
/// Logouts that one entry settles.
const SETTLE_BATCH_MAX: usize = 512;
/// Pauses before a rejected logout is sent again. The application may have been unable to fetch our keys.
const REJECTION_PAUSES: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(60)];
/// The longest pause while the application is unavailable.
const OUTAGE_PAUSE_MAX: Duration = Duration::from_secs(60);
/// The longest pause of a logout that fails in another way.
const ERROR_PAUSE_MAX: Duration = Duration::from_secs(5 * 60);

/// What the sender does next.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Remove `logouts` from the queue. Of these, `expired` were not delivered in time.
    Settle { logouts: Vec<PendingLogout>, expired: u64 },
    /// Leave the application alone.
    Pause(Duration),
    /// Send these, in this order.
    Send(Vec<PendingLogout>),
    /// Wait for the next retry, or for a new logout.
    WaitUntil(Instant),
    /// The queue is empty.
    Done,
}

/// What this leader has tried at one application.
#[derive(Default)]
pub(super) struct Schedule {
    tried: BTreeMap<PendingLogout, Progress>,
    /// How often in a row all requests have found the application unavailable.
    outages: u32,
    /// The pause that comes before the next request.
    pause: Option<Duration>,
}

#[derive(Clone, Copy, Default)]
struct Progress {
    tries: u32,
    rejections: usize,
    /// `None`: it was accepted, or rejected for good.
    retry: Option<Instant>,
}

impl Schedule {
    /// The next step for the queue `pending`. `time` is the wall clock at the moment `now`.
    pub(super) fn next_step(
        &mut self,
        pending: impl Iterator<Item = PendingLogout>,
        time: Timestamp,
        now: Instant,
    ) -> Step {
        // This forgets the logouts that have left the queue.
        let earlier = std::mem::take(&mut self.tried);
        let (mut finished, mut expired) = (Vec::new(), 0);
        let (mut due, mut retries) = (Vec::new(), Vec::new());
        for logout in pending {
            let progress = earlier.get(&logout).copied();
            self.tried.extend(progress.map(|progress| (logout, progress)));
            let Progress { tries, retry, .. } =
                progress.unwrap_or(Progress { retry: Some(now), ..Progress::default() });
            let is_in_time = time.ms_since(logout.since) < LOGOUT_RETRY_MS;
            match retry {
                Some(retry) if is_in_time && retry > now => retries.push(retry),
                Some(_) if is_in_time => due.push((tries, Reverse(logout.since), logout)),
                _ if finished.len() < SETTLE_BATCH_MAX => {
                    finished.push(logout);
                    expired += u64::from(retry.is_some());
                }
                _ => {}
            }
        }
        if !finished.is_empty() {
            return Step::Settle { logouts: finished, expired };
        }
        if let Some(pause) = self.pause.take() {
            return Step::Pause(pause);
        }
        if due.is_empty() {
            return retries.into_iter().min().map_or(Step::Done, Step::WaitUntil);
        }
        // A new block overtakes both the retries and a backlog.
        due.sort_unstable();
        Step::Send(due.into_iter().take(SEND_BATCH_MAX).map(|(.., logout)| logout).collect())
    }

    /// Notes how requests have ended that were sent together.
    pub(super) fn note(&mut self, tries: &[Try], now: Instant) {
        for one in tries {
            let progress = self.tried.entry(one.logout).or_default();
            progress.tries += 1;
            let pause = match one.failure_kind() {
                None => None,
                Some(FailureKind::Rejected) => {
                    progress.rejections += 1;
                    REJECTION_PAUSES.get(progress.rejections - 1).copied()
                }
                Some(FailureKind::Unavailable) => Some(backoff(progress.tries, OUTAGE_PAUSE_MAX)),
                Some(FailureKind::Other) => Some(backoff(progress.tries, ERROR_PAUSE_MAX)),
            };
            progress.retry = pause.map(|pause| now + pause);
        }
        if tries.iter().all(|one| one.failure_kind() == Some(FailureKind::Unavailable)) {
            self.outages += 1;
            self.pause = Some(backoff(self.outages, OUTAGE_PAUSE_MAX));
        } else {
            self.outages = 0;
        }
    }

    /// Whether the application must get no request before the next step.
    pub(super) fn must_pause(&self) -> bool {
        self.pause.is_some()
    }
}

/// One second after the first failure, and twice as long after each further one.
fn backoff(failures: u32, longest: Duration) -> Duration {
    Duration::from_secs(2u64.saturating_pow(failures.saturating_sub(1))).min(longest)
}

#[cfg(test)]
mod tests {
    use watchword_core::id::{AccessId, ClientId, UserId};

    use super::*;
    use crate::logout::request::Failure;

    /// The logout that was queued at the time `number`.
    fn logout(number: u64) -> PendingLogout {
        let (client, user, sid) = (ClientId([1; 16]), UserId([2; 16]), AccessId([3; 16]));
        PendingLogout { client, user, sid, since: Timestamp(number) }
    }

    fn failed(number: u64, kind: FailureKind) -> Try {
        Try { logout: logout(number), failure: Some(Failure { kind, reason: String::new() }) }
    }

    #[test]
    fn a_logout_that_fails_holds_up_no_other() {
        let (mut schedule, now, time) =
            (Schedule::default(), tokio::time::Instant::now(), Timestamp(9));
        schedule.note(&[failed(3, FailureKind::Rejected), failed(4, FailureKind::Other)], now);
        let step = schedule.next_step((1..=4).map(logout), time, now);
        assert_eq!(step, Step::Send(vec![logout(2), logout(1)]));
        let step = schedule.next_step((3..=4).map(logout), time, now);
        assert_eq!(step, Step::WaitUntil(now + Duration::from_secs(1)));
    }

    #[test]
    fn an_outage_pauses_the_whole_queue_for_up_to_a_minute() {
        let (mut schedule, now) = (Schedule::default(), tokio::time::Instant::now());
        for seconds in [1, 2, 4, 8, 16, 32, 60, 60] {
            schedule.note(&[failed(1, FailureKind::Unavailable)], now);
            let step = schedule.next_step((1..=2).map(logout), Timestamp(9), now);
            assert_eq!(step, Step::Pause(Duration::from_secs(seconds)));
        }
    }

    #[test]
    fn a_long_queue_is_sent_and_given_up_in_batches() {
        let (mut schedule, now) = (Schedule::default(), tokio::time::Instant::now());
        let step = schedule.next_step((0..1_000).map(logout), Timestamp(1_000), now);
        assert_eq!(step, Step::Send((936..1_000).rev().map(logout).collect()));

        schedule.note(&[Try { logout: logout(0), failure: None }], now);
        let late = Timestamp(1_000 + LOGOUT_RETRY_MS);
        let step = schedule.next_step((0..1_000).map(logout), late, now);
        assert_eq!(step, Step::Settle { logouts: (0..512).map(logout).collect(), expired: 511 });
    }
}
