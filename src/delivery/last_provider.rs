//! Remembers which provider took the latest SMS to a number. If that text did not arrive, the next
//! one to the same number goes to another provider first.
//!
//! Other numbers are not affected: most SMS are lost because a phone is off, or because its
//! number has changed.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::clock;
use watchword_core::id::ProviderId;
use watchword_core::provider::ProviderEntry;

/// How long SMS are remembered, and how many.
const REMEMBERED: Duration = Duration::from_secs(3_600);
const TAKEN_MAX: usize = 4_096;

/// The latest SMS, the newest at the end.
#[derive(Default)]
pub(super) struct LastProviders(Mutex<VecDeque<LastSms>>);

/// The latest SMS that one provider took for one number.
struct LastSms {
    number: Arc<str>,
    /// `None`: another node sent it, so the provider is not known here.
    by: Option<ProviderId>,
    at: Duration,
    is_lost: bool,
}

impl LastProviders {
    /// Notes that `provider` took an SMS for `number`.
    pub(super) fn note(&self, number: &Arc<str>, provider: ProviderId) {
        self.push(number, Some(provider), false);
    }

    /// Notes that the latest SMS to `number` did not arrive.
    pub(super) fn lose(&self, number: &Arc<str>) {
        if let Some(latest) = self.taken().iter_mut().rfind(|one| one.number == *number) {
            latest.is_lost = true;
            return;
        }
        self.push(number, None, true);
    }

    /// Moves the providers that lost SMS to `number` to the end of `carriers`, the latest to the
    /// very end.
    pub(super) fn put_last(&self, number: &str, carriers: &mut [ProviderEntry]) {
        let taken = self.taken();
        let lost = |by| {
            taken.iter().rposition(|one| one.is_lost && one.by == by && *one.number == *number)
        };
        if lost(None).is_some() && !carriers.is_empty() {
            // It was probably the first one, because all nodes ask the providers in the same order.
            carriers.rotate_left(1);
        }
        carriers.sort_by_key(|(id, _)| lost(Some(*id)));
    }

    fn push(&self, number: &Arc<str>, by: Option<ProviderId>, is_lost: bool) {
        let (mut taken, at) = (self.taken(), clock::monotonic());
        taken.retain(|one| {
            let is_same = one.number == *number && one.by == by;
            !is_same && at.saturating_sub(one.at) < REMEMBERED
        });
        taken.push_back(LastSms { number: number.clone(), by, at, is_lost });
        if taken.len() > TAKEN_MAX {
            taken.pop_front();
        }
    }

    fn taken(&self) -> MutexGuard<'_, VecDeque<LastSms>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
