//! Whether this node may trust its clock, and what follows if clocks were wrong.

pub(crate) mod clock_sanity;
pub(crate) mod clock_sync;
pub(crate) mod correction;
pub(crate) mod stopwatch;
