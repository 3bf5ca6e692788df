//! Receipts: what the nodes remember of a request with an idempotency key, for ten minutes.
//!
//! The log says when a request begins, so all nodes agree whether a copy repeats it or is a new
//! request. The receipt has a random nonce, from which the request's ids and secrets follow. Later it
//! has the answer, which every copy gets. Logins over RADIUS have no receipts.

use std::sync::Arc;

use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::id::{RequestId, UserId};
use crate::limits::{KEPT_BYTES_MAX, RECEIPTS_MAX, REPETITION_MS};
use crate::mutant::Mutant;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// Tells a request from an earlier one with the same key.
pub type Nonce = [u8; 16];

/// What is known of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// A keyed digest of the request.
    pub request: RequestId,
    /// Drawn at random by the node that has got the request first.
    pub nonce: Nonce,
    /// Log index of the entry with which the request began.
    pub index: u64,
    /// From then on, the same request is a new one.
    pub until: Timestamp,
    /// Its answer.
    pub answer: KeptAnswer,
}

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeptAnswer {
    /// The request is under way, was refused, or its node has died.
    Missing,
    /// The answer that every copy gets.
    Sealed {
        /// The person whom it shows.
        about: Option<UserId>,
        /// Only a node that has the request itself can open it.
        answer: Sealed,
    },
    /// It showed a person who has been erased since.
    Erased,
}

/// The request keys that belonged to earlier data keys. Receipts from before a rotation need them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EarlierKeys {
    /// Sealed under the current data key, the latest first.
    pub keys: Vec<Sealed>,
    /// From then on, no receipt needs them.
    pub until: Timestamp,
}

/// The receipts of the latest requests.
#[derive(Clone, Default)]
pub struct Receipts {
    pub(crate) table: ExpiringTable<Arc<Receipt>, AnswerBytes>,
    pub(crate) earlier: EarlierKeys,
}

/// The size of all answers.
#[derive(Clone, Default)]
pub(crate) struct AnswerBytes(usize);

impl Expiring for Arc<Receipt> {
    type Key = RequestId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.until, self.request)
    }
}

impl Index<Arc<Receipt>> for AnswerBytes {
    fn insert(&mut self, receipt: &Arc<Receipt>) {
        self.0 += receipt.bytes();
    }

    fn remove(&mut self, receipt: &Arc<Receipt>) {
        self.0 -= receipt.bytes();
    }
}

impl Receipt {
    /// Whether a copy of the request that comes at `now` repeats it.
    pub fn counts_at(&self, now: Timestamp) -> bool {
        self.until > now || Mutant::RepeatForEver.is_active()
    }

    fn bytes(&self) -> usize {
        match &self.answer {
            KeptAnswer::Sealed { answer, .. } => answer.as_bytes().len(),
            KeptAnswer::Missing | KeptAnswer::Erased => 0,
        }
    }
}

impl Receipts {
    /// The receipt of `request`. It may have ended.
    pub fn get(&self, request: RequestId) -> Option<&Arc<Receipt>> {
        self.table.record(&request)
    }

    /// The earlier request keys that a receipt may need at `now`.
    pub fn earlier_keys(&self, now: Timestamp) -> &[Sealed] {
        if self.earlier.until > now { &self.earlier.keys } else { &[] }
    }

    /// Adds or replaces a receipt.
    pub(crate) fn put(&mut self, receipt: Receipt, now: Timestamp) {
        self.table.insert(receipt.into());
        self.forget_expired(now);
    }

    /// Drops the receipts that have ended at `now`; if there are still too many, also those that end
    /// first.
    pub(crate) fn forget_expired(&mut self, now: Timestamp) {
        self.table.evict_while(|table, until| {
            let has_ended = until <= now && !Mutant::RepeatForEver.is_active();
            has_ended || table.count() > RECEIPTS_MAX || table.index().0 > KEPT_BYTES_MAX
        });
        if self.earlier.until <= now {
            self.earlier = EarlierKeys::default();
        }
    }

    /// Drops the receipts without an answer. A lost entry may have made their change, and a copy would draw
    /// the same secrets again, although they may have been used or revoked since.
    pub(crate) fn forget_unanswered(&mut self) {
        self.table.retain(|receipt| receipt.answer != KeptAnswer::Missing);
    }

    /// Drops the answers that show `user`. The receipts stay, so that no copy adds the person again.
    pub(crate) fn erase(&mut self, user: UserId) {
        for receipt in self.table.clone().iter() {
            if matches!(receipt.answer, KeptAnswer::Sealed { about, .. } if about == Some(user)) {
                self.table.insert(Arc::new(Receipt { answer: KeptAnswer::Erased, ..**receipt }));
            }
        }
    }

    /// Corrects the ends that a clock has set while it ran ahead.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.table.rewrite(|receipt| {
            let until = shift.end(receipt.until.minus_ms(REPETITION_MS), receipt.until);
            Arc::new(Receipt { until, ..Receipt::clone(receipt) })
        });
        if shift.corrects_all_times {
            let until = self.earlier.until;
            self.earlier.until = shift.end(until.minus_ms(2 * REPETITION_MS), until);
        }
    }
}

impl State {
    /// The receipts of the latest requests with an idempotency key.
    pub fn receipts(&self) -> &Receipts {
        &self.receipts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn receipt(request: u8, until: u64, bytes: usize) -> Receipt {
        let answer = KeptAnswer::Sealed { about: None, answer: Sealed::new(&vec![0; bytes]) };
        let (request, until) = (RequestId([request; 16]), Timestamp(until));
        Receipt { request, nonce: [0; 16], index: 0, until, answer }
    }

    #[test]
    fn what_has_ended_is_dropped_and_what_ends_first_gives_way() {
        let mut receipts = Receipts::default();
        let kept = |receipts: &Receipts| -> Vec<u8> {
            receipts.table.iter().map(|receipt| receipt.request.0[0]).collect()
        };
        receipts.put(receipt(1, 10, 5), Timestamp(0));
        receipts.put(receipt(2, 90, KEPT_BYTES_MAX / 2), Timestamp(9));
        assert_eq!(kept(&receipts), [1, 2]);
        receipts.put(receipt(3, 80, KEPT_BYTES_MAX / 2), Timestamp(10));
        assert_eq!(kept(&receipts), [2, 3]);
        receipts.put(receipt(4, 99, 1), Timestamp(10));
        assert_eq!(
            (kept(&receipts), receipts.table.index().0),
            (vec![2, 4], KEPT_BYTES_MAX / 2 + 1)
        );
    }
}
