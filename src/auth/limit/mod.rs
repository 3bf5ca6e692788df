//! Limits the work and the log entries that guesses, strangers and storms can cause.

pub(crate) mod admission;
pub(crate) mod failed_names;
pub(crate) mod idle_pool;
pub(crate) mod refusal_batch;
mod spray;
pub(crate) mod user_lock;
pub(crate) mod write_rate;

use std::sync::Arc;

use watchword_keys::Keyring;

use crate::limit::failed_names::FailedNames;
use crate::limit::refusal_batch::RefusalBatch;
use crate::limit::user_lock::UserLocks;
use crate::limit::write_rate::WriteLimits;
use crate::logins::NodeParts;
use crate::{Decider, Factors};

/// Decides which requests are examined, and how soon they learn the result.
pub struct Limits {
    decider: Decider,
    keys: Arc<Keyring>,
    factors: Arc<Factors>,
    pub(crate) user_locks: UserLocks,
    refusals: RefusalBatch,
    write_limits: Arc<WriteLimits>,
    failed_names: Arc<FailedNames>,
}

impl Limits {
    pub(crate) fn new(node: &NodeParts, decider: &Decider, factors: &Arc<Factors>) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            factors: factors.clone(),
            user_locks: UserLocks::default(),
            refusals: RefusalBatch::default(),
            write_limits: node.write_limits.clone(),
            failed_names: node.failed_names.clone(),
        }
    }
}
