//! What the domains of the administration share: the [`Caller`] of a request, the node's [`Replica`],
//! and the finders, views and indexes that several of them read.
//!
//! This crate handles no operation, and knows no domain.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

pub mod access;
pub mod address;
pub mod application;
pub mod caller;
pub mod certificate;
pub mod directory;
pub mod error;
pub mod find;
pub mod fingerprint;
pub mod freshness;
pub mod gateway;
pub mod group;
mod handler;
pub mod history;
pub mod hook;
pub mod host;
mod leader_task;
pub mod mail;
pub mod outbox;
mod repetition;
mod replica;
pub mod search;
pub mod source;
pub mod user;
pub mod validation_hint;

pub use caller::Caller;
pub use caller::actor_context::ActorContext;
pub use error::{AdminError, Result};
pub use handler::{Handler, Pending};
pub use leader_task::LeaderTask;
pub use repetition::Repetition;
pub use replica::Replica;
