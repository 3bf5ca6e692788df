//! Watchword's replicated state and the rules that change it.
//!
//! Every node feeds the same log entries to [`State::apply`] and must arrive at the same state, so
//! nothing in this crate reads a clock, draws a random number, does I/O or looks at the
//! environment. Time, ids and sealed secrets travel inside the entries.
//!
//! Begin with [`state`], then [`command`]. All modules, by name:

/// Keys of programs, and sessions of people.
pub mod access;
pub mod alone;
pub mod backup;
pub mod campaign;
/// The clients that ask on a user's behalf: VPN gateways and other RADIUS clients.
pub mod client;
/// Everything that can be written into the log.
pub mod command;
/// The id of the data key that seals each secret.
pub mod data_key;
pub mod directory;
mod expiring;
pub mod exposure;
/// The pure rules of each factor.
pub mod factor;
pub mod fingerprint;
pub mod format;
pub mod gap;
pub mod gateway;
pub mod group;
/// What the state knows of the record of all logins and events.
pub mod history;
pub mod https;
/// Identifiers of users, devices, clients, requests and challenges.
pub mod id;
pub mod incident;
/// The languages of messages and calls.
pub mod language;
/// Bounds on everything that can grow, in one place.
pub mod limits;
pub mod login;
/// Rules that a test run can break on purpose.
pub mod mutant;
/// The nodes of the cluster: who was admitted, by which token, and who certifies them.
pub mod node;
pub mod normalize;
pub mod outage;
pub mod outbox;
mod persistent_map;
/// Providers of texts and calls.
pub mod provider;
/// Recordings for calls.
pub mod recording;
pub mod report;
pub mod restore;
pub mod revert;
pub mod rewind;
/// Secrets that only ever appear sealed.
pub mod sealed;
/// The table of replicated settings.
pub mod settings;
pub mod setup;
pub mod sha256;
pub mod sparse;
/// The replicated state itself.
pub mod state;
pub mod sync;
/// Milliseconds since the Unix epoch, as stamped by the leader.
pub mod time;
mod time_correction;
/// People who log in.
pub mod user;
pub mod web;
pub mod yes_no;

pub use command::{Applied, Command, Entry, Refusal};
pub use state::State;
