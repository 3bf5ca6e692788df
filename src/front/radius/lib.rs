//! The RADIUS front.
//!
//! [`udp`] receives a packet as a datagram, and [`radsec`] over TLS. [`handler`] does the rest. It
//! finds the [`client`] that has sent the packet, checks its [`authenticity`], looks it up in the
//! [`duplicate`] cache, applies the client's rate limit, translates it for [`watchword_auth`],
//! and replies. If there is no reply, it counts a [`drop_cause`]. EAP that ends at the nodes takes
//! several rounds before there is a login (`eap`).
//!
//! This front only translates, with the codec in [`watchword_radius`]. It decides no login, but it
//! rejects a request that no node could decide (`reject_cause`).

mod accept_attributes;
mod accounting_record;
pub mod authenticity;
pub mod client;
mod config;
pub mod drop_cause;
mod dropped;
pub mod duplicate;
mod eap;
mod gateway;
pub mod handler;
pub mod metrics;
pub mod radsec;
mod reject_cause;
mod shared_address;
mod state_attribute;
mod translate;
pub mod udp;
mod user_address;

pub use config::{RadiusConfig, RadsecConfig};
pub use translate::request_id;
