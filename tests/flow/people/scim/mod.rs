//! SCIM clients send their users and groups, through the front and the API to the state.

mod attributes;
mod body_limit;
pub(crate) mod client;
mod groups;
mod leavers;
mod limits;
mod makers;
mod requests;
mod skipped;
