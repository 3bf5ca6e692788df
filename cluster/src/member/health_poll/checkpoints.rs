//! The digests of this node's state, which the members compare.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};

use watchword_core::State;

use crate::blocking::off_thread;

/// Checkpoints that are remembered: members reach them at different times.
const CHECKPOINTS_KEPT: usize = 8;

/// The digest of a state.
pub(super) type Digest = [u8; 32];

/// The digests of this node's state.
#[derive(Default)]
pub(crate) struct Checkpoints {
    pub(super) latest: Mutex<VecDeque<(u64, Digest)>>,
}

impl Checkpoints {
    /// Takes the digest of `state`, a copy that does not change, in the background.
    pub(crate) fn take(self: &Arc<Self>, index: u64, state: State) {
        let checkpoints = self.clone();
        drop(off_thread(move || match state.digest() {
            Ok(digest) => {
                let mut latest = checkpoints.latest.lock().unwrap_or_else(PoisonError::into_inner);
                latest.push_back((index, digest));
                if latest.len() > CHECKPOINTS_KEPT {
                    latest.pop_front();
                }
            }
            Err(error) => tracing::error!(%error, index, "cannot compute the digest of the state"),
        }));
    }

    /// Those of the latest checkpoints that come after `index`.
    pub(super) fn after(&self, index: u64) -> Vec<(u64, Digest)> {
        self.latest().into_iter().filter(|(at, _)| *at > index).collect()
    }

    /// Index and digest of the latest checkpoints, the oldest first.
    pub(super) fn latest(&self) -> Vec<(u64, Digest)> {
        self.latest.lock().unwrap_or_else(PoisonError::into_inner).iter().copied().collect()
    }
}

/// Adds the digests that a member has told `earlier` to those that it has `told` now.
pub(super) fn merge(told: &mut Vec<(u64, Digest)>, earlier: Vec<(u64, Digest)>) {
    told.extend(earlier);
    told.sort_by_key(|(index, _)| *index);
    told.dedup_by_key(|(index, _)| *index);
    told.drain(..told.len().saturating_sub(CHECKPOINTS_KEPT));
}

#[cfg(test)]
impl super::HealthPoll {
    /// Changes the latest digest, as if this node's state had gone wrong.
    pub(crate) fn spoil_digest(&self) {
        self.checkpoints.latest.lock().expect("sound").back_mut().expect("a checkpoint").1[0] ^= 1;
    }
}
