//! The RADIUS front.
//!
//! A packet's way: [`listener`] receives it as a datagram, from a `socket` that says which address
//! the client has asked. [`radsec`] receives it over TLS. [`client`] finds the client that has sent
//! it, and [`proof`] checks whether the packet is authentic. [`exchange`] does the rest. It looks
//! the packet up in the [`duplicate`] cache, checks the client's [`rate`], translates the request
//! for [`watchword_auth`], and replies. If there is no reply, it counts a [`drop_cause`]. This
//! front only translates, with the codec in [`watchword_radius`]. It decides no login, but it
//! refuses (`refusal`) a request that no node could decide.

mod accept_attributes;
pub mod authenticity;
mod calling_station;
pub mod client;
mod config;
pub mod drop_cause;
pub mod duplicate;
pub mod handler;
pub mod listener;
pub mod metrics;
pub mod radsec;
pub mod rate_limit;
mod refusal;
mod socket;
mod translate;

pub use config::{RadiusConfig, RadsecConfig};
