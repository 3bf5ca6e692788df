//! The invariants of the replicated log, and of the witnesses that help to keep it.

pub(super) mod acknowledged;
pub(super) mod digest_equality;
pub(super) mod election_safety;
pub(super) mod leader_completeness;
pub(super) mod log_matching;
pub(super) mod monotonic_applied;
pub(super) mod witness_reads_nothing;
pub(super) mod witness_writes_nothing;
