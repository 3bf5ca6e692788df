//! How nodes with the same list of peers and the same secret form one cluster, without an operator.
//!
//! A node without data is an [`Applicant`]. It asks all peers, and learns its next [`Step`]. A node with
//! data only answers, as a [`Peer`]. This crate neither creates a node nor touches a disk.
//! `docs/develop/decisions/membership.md` argues why there is never a second cluster.

mod applicant;
mod message;
mod peer;
mod secret;

pub use applicant::{Applicant, Step};
pub use message::Invitation;
pub use peer::{JoinRequest, Peer, Role, WitnessPeer};
pub use secret::{ALPN, Secret, SecretError};
