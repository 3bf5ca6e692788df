//! The decision about a login, and all that leads to it.

pub(crate) mod browser;
pub(crate) mod challenge;
mod client_capabilities;
pub(crate) mod confirmation;
mod decision;
mod decision_table;
mod drift;
mod duration;
mod expired_password;
mod gap;
mod guess_budget;
mod impact;
mod old_server;
pub(crate) mod outage;
mod policy;
mod resynchronisation;
mod retry;
mod shared_policy;
mod smart_lockout;
