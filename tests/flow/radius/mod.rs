//! What is particular to RADIUS: its clients, methods, attributes and accounting.

mod accounting;
mod balancer;
mod catalogue;
pub(crate) mod eap;
mod gateway;
mod mschap;
mod reply;
mod retry;
mod secret;
mod user_address;
