//! Answers by text that the state has already considered.
//!
//! Providers deliver some texts twice. Somebody can also send a provider's signed request again, to
//! another node. Such a copy must not count for a login that waits by then.

use crate::limits::{HEARD_TEXT_MS, HEARD_TEXTS_MAX};
use crate::login::open_challenge::TextDigest;
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// An answer that was considered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HeardText {
    /// A keyed digest of the sender and the text.
    pub(crate) text: TextDigest,
    /// The time at which it came.
    pub(crate) at: Timestamp,
}

/// The latest of them.
#[derive(Clone, Default)]
pub(crate) struct HeardTexts {
    by_text: OrdMap<TextDigest, Timestamp>,
    by_time: OrdMap<(Timestamp, TextDigest), ()>,
}

impl HeardTexts {
    /// Records that `text` has come. Returns whether it is new.
    pub(crate) fn hear(&mut self, text: TextDigest, now: Timestamp) -> bool {
        while let Some(&(at, oldest)) = self.by_time.first().map(|(key, ())| key) {
            if now.ms_since(at) < HEARD_TEXT_MS && self.by_time.len() < HEARD_TEXTS_MAX {
                break;
            }
            self.by_time.remove(&(at, oldest));
            self.by_text.remove(&oldest);
        }
        let is_new = !self.by_text.contains_key(&text);
        if is_new {
            self.insert(HeardText { text, at: now });
        }
        is_new
    }

    fn insert(&mut self, HeardText { text, at }: HeardText) {
        self.by_text.insert(text, at);
        self.by_time.insert((at, text), ());
    }

    /// Returns all of them, the oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = HeardText> {
        self.by_time.iter().map(|(&(at, text), ())| HeardText { text, at })
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = HeardText>) -> Self {
        let mut heard = Self::default();
        records.into_iter().for_each(|one| heard.insert(one));
        heard
    }
}
