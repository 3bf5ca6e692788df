//! What the state keeps about logins: decisions, challenges, failures, and the policy that they follow.

pub mod access;
pub mod admission;
pub mod attempt;
pub mod browser;
pub mod burst;
pub mod challenge;
pub(crate) mod decision_index;
pub mod evidence;
pub mod gap;
pub mod guess_budget;
pub mod habits;
pub mod held_reply;
pub mod impact;
pub mod lockout;
pub mod old_server;
pub mod open_challenge;
pub mod outlook;
pub mod policy;
pub mod recent_accepts;
pub mod redemption;
pub mod remembered;
pub mod remembered_browser;
pub(crate) mod sms_dedup;
pub(crate) mod stored_passcode;
pub mod unfinished;
