//! What is particular to RADIUS: its clients, methods, attributes and accounting.

mod accounting;
mod balancer;
mod catalogue;
mod disconnect;
pub(crate) mod eap;
mod failover;
mod gateway;
mod live_session;
mod mschap;
mod reply;
mod retry;
mod secret;
mod state;
mod subnet;
mod syslog;
mod user_address;
mod watch;
