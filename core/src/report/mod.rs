//! What the state keeps for reports, so that they neither read the logs nor end with them.

pub mod coverage;
pub mod privilege;
pub mod totals;
