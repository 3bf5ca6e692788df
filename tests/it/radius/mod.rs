//! RADIUS, as gateways and PAM hosts use it.

mod accounting;
mod catalogue;
mod challenge;
mod client_policy;
mod dictionary;
mod login;
mod mschap;
mod pam;
mod reply;
mod signature;
mod wire;
