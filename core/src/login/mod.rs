//! What the state keeps about logins: decisions, challenges, failures, and the policy that they follow.

pub mod access;
pub mod attempt;
pub mod browser;
pub mod challenge;
pub(crate) mod decision_index;
pub mod drift;
pub mod lockout;
pub mod memory;
