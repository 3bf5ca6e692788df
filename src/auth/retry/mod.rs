//! Recognises a login that a client sends again, so that it counts once.

pub(crate) mod failure_cache;
pub(crate) mod pending_login;
pub(crate) mod session_retry;
