//! Limits the work and the log entries that guesses, strangers and storms can cause.

pub(crate) mod admission;
pub(crate) mod failed_names;
pub(crate) mod idle_pool;
pub(crate) mod refusal_batch;
mod spray;
pub(crate) mod user_lock;
pub(crate) mod write_rate;
