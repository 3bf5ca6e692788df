//! OpenID Connect.

mod application;
mod bad_input;
mod basic_plan;
mod moving;
mod other_plans;
mod plan;
mod sign_in;
mod tokens;
