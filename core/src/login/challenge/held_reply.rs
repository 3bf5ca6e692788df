//! Replies of directories, held until a node answers the client with them.
//!
//! A directory's answer may hold more than "yes": what the session may do, or keys for it. The node
//! that answers the client may not be the one that asked the directory: after a challenge, or when
//! the client asks another node again. So the state holds the reply for as long as that can happen,
//! sealed so that only nodes can open it.

use std::sync::Arc;

use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::id::RequestId;
use crate::limits::HELD_BYTES_MAX;
use crate::time::Timestamp;

/// One reply that is held.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeldReply {
    /// The request that led to it.
    pub request: RequestId,
    /// The time after which no node can need it any more.
    pub expires: Timestamp,
    /// Its content, sealed under the data key.
    pub sealed: Arc<[u8]>,
}

/// All replies that are held.
pub type HeldReplies = ExpiringTable<HeldReply, HeldBytes>;

/// The size of all replies.
#[derive(Clone, Default)]
pub struct HeldBytes(usize);

impl Expiring for HeldReply {
    type Key = RequestId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.expires, self.request)
    }
}

impl Index<HeldReply> for HeldBytes {
    fn insert(&mut self, reply: &HeldReply) {
        self.0 += reply.sealed.len();
    }

    fn remove(&mut self, reply: &HeldReply) {
        self.0 -= reply.sealed.len();
    }
}

impl HeldReplies {
    /// The reply that belongs to `request`.
    pub fn get(&self, request: RequestId) -> Option<&HeldReply> {
        self.record(&request)
    }

    /// Holds `reply`, and drops old ones.
    pub(crate) fn hold(&mut self, reply: HeldReply, now: Timestamp) {
        self.insert(reply);
        self.forget_old(now);
    }

    /// Drops replies that have expired at `now`; if there are still too many bytes, also those that
    /// expire first.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        self.evict_while(|held, expires| expires <= now || held.index().0 > HELD_BYTES_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(request: u8, expires: u64, bytes: usize) -> HeldReply {
        let sealed = vec![request; bytes].into();
        HeldReply { request: RequestId([request; 16]), expires: Timestamp(expires), sealed }
    }

    fn held(replies: &HeldReplies) -> Vec<u8> {
        replies.iter().map(|reply| reply.request.0[0]).collect()
    }

    #[test]
    fn what_has_expired_is_forgotten_and_what_comes_again_is_held_once() {
        let mut replies = HeldReplies::default();
        replies.hold(reply(1, 10, 5), Timestamp(0));
        replies.hold(reply(2, 20, 5), Timestamp(9));
        replies.hold(reply(2, 30, 7), Timestamp(9));
        assert_eq!((held(&replies), replies.index().0), (vec![1, 2], 12));
        replies.hold(reply(3, 40, 1), Timestamp(10));
        assert_eq!((held(&replies), replies.index().0), (vec![2, 3], 8));
        assert_eq!(replies.get(RequestId([2; 16])), Some(&reply(2, 30, 7)));
        let same = HeldReplies::from_iter(replies.iter().cloned());
        assert_eq!((held(&same), same.index().0, same.by_time().count()), (vec![2, 3], 8, 2));
    }

    #[test]
    fn what_expires_first_gives_way_when_there_is_too_much() {
        let mut replies = HeldReplies::default();
        replies.hold(reply(1, 90, HELD_BYTES_MAX / 2), Timestamp(0));
        replies.hold(reply(2, 80, HELD_BYTES_MAX / 2), Timestamp(0));
        replies.hold(reply(3, 99, 1), Timestamp(0));
        assert_eq!(held(&replies), [1, 3]);
    }
}
