//! The invariants of logins: who is let in, how often, and what is recorded.

pub(super) mod approved_once;
pub(super) mod both_factors;
pub(super) mod burst_asks_once;
pub(super) mod bypass_once;
pub(super) mod challenge_in_time;
pub(super) mod lockout_bound;
pub(super) mod no_false_refusal;
pub(super) mod one_verdict;
pub(super) mod passcode_once;
pub(super) mod reached_once;
pub(super) mod recorded_once;
pub(super) mod same_login;
pub(super) mod shown_once;
pub(super) mod shut_out;
