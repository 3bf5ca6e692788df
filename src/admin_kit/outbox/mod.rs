//! What the domains know of the outbox: how they give it messages, and how long these will take.
//!
//! The rules are in [`watchword_core::outbox`], and the loop that sends is in `admin`.

mod forecast;

use std::sync::Arc;

use futures::future;
use watchword_base::clock;
use watchword_core::outbox::{MessageId, MessageStatus, Outbox, Priority};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::Message;

pub use self::forecast::{done_at, estimate_segments};
use crate::Pending;

/// One kind of message. It knows whom it owes one, and what that says. It never sends or retries.
///
/// Implement the methods that return [`Pending`] with `async fn`, under `#[compiled_here]`.
pub trait MessageSource: Send + Sync {
    /// Whether `id` is of its kind.
    fn owns(&self, id: MessageId) -> bool;

    /// Changes when more may be due. What only time makes due is found within minutes.
    fn version(&self, _: &State) -> u64 {
        0
    }

    /// The messages that may be due, in the order of sending. Blocks.
    fn candidates(&self, _: &State, _: Timestamp) -> Vec<MessageId> {
        Vec::new()
    }

    /// Whether the state asks for this message, whatever record the outbox has of it.
    fn is_due(&self, _: &State, _: MessageId, _: Timestamp) -> bool {
        false
    }

    /// Where it goes. `None`: it is no longer needed.
    fn recipient(&self, state: &State, id: MessageId, now: Timestamp) -> Option<Recipient>;

    /// How many emails or SMS segments it takes.
    fn units(&self, _: &State, _: MessageId) -> u32 {
        1
    }

    /// Stores what these messages need, such as their codes. It comes before each try.
    fn prepare<'a>(&'a self, _: &'a [MessageId]) -> Pending<'a, ()> {
        Box::pin(future::ok(()))
    }

    /// `None`: it is no longer needed. After an error, it is tried later.
    fn write<'a>(
        &'a self,
        state: &'a State,
        id: MessageId,
        to: Arc<str>,
    ) -> Pending<'a, Option<Message>>;

    /// Records the end of these messages. The outbox already has their results.
    fn settle<'a>(&'a self, _: &'a [Finished], _: &'a Outbox) -> Pending<'a, ()> {
        Box::pin(future::ok(()))
    }
}

/// Where and how urgently a message goes.
#[derive(Clone)]
pub struct Recipient {
    pub address: Arc<str>,
    pub medium: Medium,
    pub priority: Priority,
}

/// A message that will not be tried again.
#[derive(Clone, Copy)]
pub struct Finished {
    pub id: MessageId,
    /// `None`: it was no longer needed.
    pub status: Option<MessageStatus>,
}

impl Recipient {
    pub fn mail(address: Arc<str>, priority: Priority) -> Option<Self> {
        (!address.is_empty()).then_some(Self { address, medium: Medium::Mail, priority })
    }

    /// The address that the user of `id` has now.
    pub fn user_of(state: &State, id: MessageId, priority: Priority) -> Option<Self> {
        Self::mail(state.user(id.user?)?.profile.mail.clone(), priority)
    }
}

impl Finished {
    /// Whether a provider has accepted it.
    pub fn is_sent(&self) -> bool {
        self.status == Some(MessageStatus::Sent)
    }

    /// Whether its recipient may have it, so that it must not be sent again.
    pub fn may_have_arrived(&self) -> bool {
        matches!(self.status, Some(MessageStatus::Sent | MessageStatus::Unconfirmed))
    }
}

/// The time by which messages are due in `state`.
pub fn time_of(state: &State) -> Timestamp {
    clock::now().max(state.time())
}

/// One [version](MessageSource::version) for all these values.
pub fn version_of(values: &impl std::hash::Hash) -> u64 {
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
    BuildHasherDefault::<DefaultHasher>::default().hash_one(values)
}
