//! Answers by text that the state has already considered.
//!
//! Providers deliver some texts twice. Somebody can also send a provider's signed request again, to
//! another node. Such a copy must not count for a login that waits by then.

use crate::limits::{SEEN_SMS_MAX, SEEN_SMS_MS};
use crate::login::challenge::open_challenge::SmsDigest;
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// An answer that was considered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SeenSms {
    /// A keyed digest of the sender and the text.
    pub(crate) text: SmsDigest,
    /// The time at which it came.
    pub(crate) at: Timestamp,
}

/// The latest of them.
#[derive(Clone, Default)]
pub(crate) struct SmsDedup {
    by_text: OrdMap<SmsDigest, Timestamp>,
    by_time: OrdMap<(Timestamp, SmsDigest), ()>,
}

impl SmsDedup {
    /// Records that `text` has come. Returns whether it is new.
    pub(crate) fn note(&mut self, text: SmsDigest, now: Timestamp) -> bool {
        while let Some(&(at, oldest)) = self.by_time.get_min().map(|(key, ())| key) {
            if now.ms_since(at) < SEEN_SMS_MS && self.by_time.len() < SEEN_SMS_MAX {
                break;
            }
            self.by_time.remove(&(at, oldest));
            self.by_text.remove(&oldest);
        }
        let is_new = !self.by_text.contains_key(&text);
        if is_new {
            self.insert(SeenSms { text, at: now });
        }
        is_new
    }

    fn insert(&mut self, SeenSms { text, at }: SeenSms) {
        self.by_text.insert(text, at);
        self.by_time.insert((at, text), ());
    }

    /// Returns all of them, the oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = SeenSms> {
        self.by_time.iter().map(|(&(at, text), ())| SeenSms { text, at })
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = SeenSms>) -> Self {
        let mut heard = Self::default();
        records.into_iter().for_each(|one| heard.insert(one));
        heard
    }
}
