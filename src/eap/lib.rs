//! The server of EAP (RFC 3748), as a state machine without I/O, clock or policy.
//!
//! A [`Server`] takes the packets of one device, and says what to send back. When the device has
//! shown a name and a credential, the server hands them to its caller, and waits for the
//! [`Verdict`]. It checks no password itself, and never succeeds without an accept.
//!
//! ```text
//! server ─┬─ mschapv2
//!         └─ tunnel ─┬─ peap ─── inner ─┬─ mschapv2
//!           fragment └─ ttls ─┬─ inner ─┴─ GTC
//!                             └─ PAP, MS-CHAPv2
//! ```
//!
//! [`peer`] is the device's side, for tests.

mod cause;
mod fragment;
mod inner;
mod mschapv2;
mod negotiation;
mod offer;
mod packet;
mod peap;
pub mod peer;
mod running;
mod server;
mod step;
#[cfg(test)]
mod tests;
mod ttls;
mod tunnel;
mod turn;

pub use cause::Cause;
pub use offer::{InnerMethod, Method, Offer, Tls, TlsVersions};
pub use packet::{failure, is_identity};
pub use server::{MTU_DEFAULT, RANDOM_BYTES, Server};
pub use step::{Claim, Credential, Keys, Step, Verdict};
