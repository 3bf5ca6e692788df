//! Whether this node is in touch with the others. A proxy asks for each request of a site, and the
//! node's whole status would cost more than the rest of the check.

use std::sync::atomic::{AtomicU64, Ordering};

use watchword_base::clock;

use crate::web::WebTokens;

/// How long a node that was ready counts as ready, in milliseconds.
const TRUSTED_MS: u64 = 100;

/// Until when this node counts as ready, in milliseconds of the clock that never jumps.
#[derive(Default)]
pub(super) struct Readiness(AtomicU64);

impl WebTokens {
    pub(super) fn was_ready_lately(&self) -> bool {
        let (until, now) = (&self.readiness.0, clock::in_ms(clock::monotonic()));
        if now < until.load(Ordering::Relaxed) {
            return true;
        }
        let is_ready = self.decider.is_ready();
        if is_ready {
            until.store(now + TRUSTED_MS, Ordering::Relaxed);
        }
        is_ready
    }
}
