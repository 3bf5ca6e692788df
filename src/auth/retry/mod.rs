//! Recognises a login that a client sends again, so that it counts once.

pub(crate) mod failure_cache;
pub(crate) mod pending_login;
pub(crate) mod session_retry;

use std::sync::Arc;

use watchword_keys::Keyring;

use crate::logins::NodeParts;
use crate::retry::failure_cache::FailureCache;
use crate::{Decider, Replies};

/// Finds what an earlier copy of a request has begun or got.
pub(crate) struct Retries {
    decider: Decider,
    keys: Arc<Keyring>,
    replies: Arc<Replies>,
    pub(crate) failure_cache: FailureCache,
}

impl Retries {
    pub(crate) fn new(node: &NodeParts, decider: &Decider, replies: &Arc<Replies>) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            replies: replies.clone(),
            failure_cache: FailureCache::default(),
        }
    }
}
