//! Tells how long a wish has lasted, so that the leader does not act on a passing one.

use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;

use crate::raft_types::{Instant, TypeConfig};

/// The latest wish, and since when it has been the same.
pub(crate) struct Settling<T>(Option<(T, Instant)>);

impl<T> Default for Settling<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: PartialEq> Settling<T> {
    /// Notes the present wish, and returns how long it has lasted without a break.
    pub(crate) fn note(&mut self, wish: T) -> Duration {
        self.0.take_if(|(known, _)| *known != wish);
        self.0.get_or_insert_with(|| (wish, TypeConfig::now())).1.elapsed()
    }

    /// Notes that nothing is wished now.
    pub(crate) fn reset(&mut self) {
        self.0 = None;
    }
}
