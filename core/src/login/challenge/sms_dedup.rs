//! Answers by text that the state has already considered.
//!
//! Providers deliver some texts twice. Somebody can also send a provider's signed request again, to
//! another node. Such a copy must not count for a login that waits by then.

use crate::expiring::{Expiring, ExpiringTable};
use crate::limits::{SEEN_SMS_MAX, SEEN_SMS_MS};
use crate::login::challenge::open_challenge::SmsDigest;
use crate::time::Timestamp;

/// An answer that was considered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SeenSms {
    /// A keyed digest of the sender and the text.
    pub(crate) text: SmsDigest,
    /// The time at which it came.
    pub(crate) at: Timestamp,
}

/// The latest of them. Unlike other tables, it is stored in the order of its times.
#[derive(Clone, Default)]
pub(crate) struct SmsDedup(pub(crate) ExpiringTable<SeenSms>);

impl Expiring for SeenSms {
    type Key = SmsDigest;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.at, self.text)
    }
}

impl SmsDedup {
    /// Records that `text` has come. Returns whether it is new.
    pub(crate) fn note(&mut self, text: SmsDigest, now: Timestamp) -> bool {
        self.0.evict_while(|seen, at| {
            now.ms_since(at) >= SEEN_SMS_MS || seen.count() >= SEEN_SMS_MAX
        });
        let is_new = self.0.record(&text).is_none();
        if is_new {
            self.0.insert(SeenSms { text, at: now });
        }
        is_new
    }
}
