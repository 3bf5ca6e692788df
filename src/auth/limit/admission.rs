//! Refuses new sign-ins while the cluster has more of them than it can commit in time.
//!
//! A proposal's delay includes the leader's queue, its disk and its processor, wherever it was made. If it
//! exceeds the target, the node limits its pending proposals to as many as would have met the target
//! (Little's law). So a node with time to spare admits no more than a slow leader can take.
//!
//! A refusal comes before anything is examined. It reveals nothing, and uses up no passcode and no guess.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_base::clock;
use watchword_core::client::CONSOLE;
use watchword_core::login::attempt::Asker;

use crate::observe::metrics::count_overload;
use crate::reply::challenge::{ChallengeToken, challenged_client};
use crate::{Error, Limits, RECENT, Request};

/// How long a proposal may spend in queues. Gateways retransmit after a second at the earliest.
const QUEUE_DELAY_MAX: Duration = Duration::from_millis(250);
/// The bounds of the limit. A slow commit may have other causes than sign-ins, such as an import, and then
/// ordinary traffic must still get in. The upper bound holds while nothing is committed at all.
const PENDING_MIN: usize = 256;
const PENDING_MAX: usize = 8_192;
/// How long a limit holds after the last commit that missed the target.
const LIMIT_LIFETIME: Duration = Duration::from_secs(5);
/// Preferred sign-ins are admitted up to this multiple of the limit.
const PREFERRED_FACTOR: usize = 2;
/// Refusals in this many seconds in a row are an overload. Clients ride out a shorter burst by retrying.
const SUSTAINED_SECONDS: u64 = 3;

/// The sign-ins that this node has proposed, and how many it admits.
#[derive(Default)]
pub struct Admission {
    pending: AtomicUsize,
    limit: AtomicUsize,
    /// When `limit` expires, on the monotonic clock.
    limited_until_ms: AtomicU64,
    refusals: Mutex<Refusals>,
}

/// When requests were refused, in seconds of the monotonic clock.
#[derive(Default)]
struct Refusals {
    /// The first and the last second of the latest run without a gap.
    run: Option<std::ops::RangeInclusive<u64>>,
    /// The last second of the latest run that was an overload.
    overloaded_at: Option<u64>,
}

/// Counts a proposal as pending until it is dropped.
pub(crate) struct PendingProposal<'a> {
    admission: &'a Admission,
    sign_ins: usize,
    /// All pending sign-ins when it was made, its own included.
    pending: usize,
}

impl Admission {
    /// Refuses a sign-in if the cluster is too busy. Calls `is_preferred` only if that decides.
    ///
    /// `Logins::authenticate` does this for every request. A front may do it earlier, to save the work of
    /// reading a request.
    ///
    /// # Errors
    /// [`Error::Busy`].
    pub fn admit(&self, is_preferred: impl FnOnce() -> bool) -> Result<(), Error> {
        if self.has_room(1) || (self.has_room(PREFERRED_FACTOR) && is_preferred()) {
            return Ok(());
        }
        count_overload();
        self.note_overload();
        Err(Error::Busy)
    }

    /// Notes that a request was refused or dropped because the node is too busy.
    pub fn note_overload(&self) {
        // Under overload, other threads note the same second.
        if let Ok(mut refusals) = self.refusals.try_lock() {
            refusals.note(clock::monotonic().as_secs());
        }
    }

    /// How long ago this node was last overloaded, if that is [`RECENT`].
    pub fn last_overload(&self) -> Option<Duration> {
        let refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        let at = Duration::from_secs(refusals.overloaded_at?);
        Some(clock::monotonic().saturating_sub(at)).filter(|age| *age < RECENT)
    }

    /// Counts a proposal that concludes this many sign-ins.
    pub(crate) fn begin(&self, sign_ins: usize) -> PendingProposal<'_> {
        let pending = self.pending.fetch_add(sign_ins, Ordering::Relaxed) + sign_ins;
        PendingProposal { admission: self, sign_ins, pending }
    }

    /// Whether fewer sign-ins are pending than `factor` times the limit.
    fn has_room(&self, factor: usize) -> bool {
        let pending = self.pending.load(Ordering::Relaxed);
        pending < PENDING_MIN || pending < self.limit().unwrap_or(PENDING_MAX) * factor
    }

    /// The limit, unless it has expired.
    fn limit(&self) -> Option<usize> {
        let now_ms = clock::in_ms(clock::monotonic());
        let holds = now_ms < self.limited_until_ms.load(Ordering::Relaxed);
        holds.then(|| self.limit.load(Ordering::Relaxed))
    }
}

impl PendingProposal<'_> {
    /// Notes that it was applied after `delay`. `unloaded` says how long that takes without any queue.
    pub(crate) fn applied(self, delay: Duration, unloaded: impl FnOnce() -> Duration) {
        let admission = self.admission;
        if delay <= QUEUE_DELAY_MAX && admission.limit().is_none() {
            return;
        }
        let target = unloaded() + QUEUE_DELAY_MAX;
        let fitting = self.pending as f64 * target.div_duration_f64(delay);
        let limit = (fitting as usize).clamp(PENDING_MIN, PENDING_MAX);
        if delay > target {
            let until_ms = clock::in_ms(clock::monotonic() + LIMIT_LIFETIME);
            admission.limit.store(limit, Ordering::Relaxed);
            admission.limited_until_ms.store(until_ms, Ordering::Relaxed);
        } else {
            // With few others pending, it shows only that at least so many fit.
            admission.limit.fetch_max(limit, Ordering::Relaxed);
        }
    }
}

impl Drop for PendingProposal<'_> {
    fn drop(&mut self) {
        self.admission.pending.fetch_sub(self.sign_ins, Ordering::Relaxed);
    }
}

impl Refusals {
    fn note(&mut self, second: u64) {
        let continued = self.run.take().filter(|run| second <= run.end() + 1);
        let first = continued.map_or(second, |run| *run.start());
        self.run = Some(first..=second);
        if second + 1 >= first + SUSTAINED_SECONDS {
            self.overloaded_at = Some(second);
        }
    }
}

impl Limits {
    /// Admits a sign-in, unless the cluster is too busy for it.
    pub(crate) fn admit(&self, request: &Request) -> Result<(), Error> {
        self.decider.admission.admit(|| self.is_preferred(request))
    }

    /// Whether the request finishes work that has been done, or comes from an administrator.
    fn is_preferred(&self, request: &Request) -> bool {
        let answers_challenge = request.challenge.as_ref().is_some_and(|token| {
            ChallengeToken::open(&self.keys, challenged_client(request), token).is_some()
        });
        answers_challenge
            || request.first_shown.is_some()
            // The end of an EAP handshake, which was admitted at its start.
            || request.may_restart
            || request.asker == Asker::AdminTest
            || request.asker.client() == Some(CONSOLE)
            || self.decider.awaits_user(request.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// The limit after `pending` sign-ins have taken `delay_ms`, of which distance and disks explain `unloaded_ms`.
    fn limit_after(
        admission: &Admission,
        pending: usize,
        delay_ms: u64,
        unloaded_ms: u64,
    ) -> Option<usize> {
        admission.begin(pending).applied(ms(delay_ms), || ms(unloaded_ms));
        admission.limit()
    }

    #[test]
    fn limit_is_what_would_have_met_the_target() {
        let admission = Admission::default();
        assert_eq!(limit_after(&admission, 4_000, 200, 0), None);
        assert_eq!(limit_after(&admission, 4_000, 1_000, 0), Some(1_000));
        assert_eq!(limit_after(&admission, 10, 125, 0), Some(1_000), "little load proves nothing");
        assert_eq!(limit_after(&admission, 1_000, 125, 0), Some(2_000));
        assert_eq!(limit_after(&admission, 10, 5_000, 0), Some(PENDING_MIN));
    }

    #[test]
    fn slow_disks_are_no_overload() {
        assert_eq!(limit_after(&Admission::default(), 4_000, 4_000, 4_000), None);
    }

    #[test]
    fn proposal_counts_until_it_ends_and_leaves_room_for_preferred_sign_ins() {
        let admission = Admission::default();
        limit_after(&admission, 4_000, 1_000, 0);
        let pending = admission.begin(1_000);
        assert!(!admission.has_room(1) && admission.has_room(PREFERRED_FACTOR));
        drop(pending);
        assert!(admission.has_room(1));
    }

    #[test]
    fn only_refusals_in_successive_seconds_are_an_overload() {
        let mut refusals = Refusals::default();
        for second in [10, 10, 11, 13, 14] {
            refusals.note(second);
        }
        assert_eq!(refusals.overloaded_at, None);
        refusals.note(15);
        assert_eq!(refusals.overloaded_at, Some(15));
    }
}
