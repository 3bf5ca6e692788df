//! Limits the work and the log entries that guesses and strangers can cause.

pub(crate) mod idle_pool;
pub(crate) mod refusal_batch;
pub(crate) mod user_lock;
pub(crate) mod write_rate;
