//! OpenID Connect.

mod access_tokens;
mod application;
mod backchannel_logout;
mod bad_input;
mod basic_plan;
mod claims;
mod lapse;
mod moving;
mod other_plans;
mod plan;
mod sign_in;
mod sign_out;
mod tokens;
