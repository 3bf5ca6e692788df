//! Tests of the replicated state through its public interface.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

mod access;
mod alone;
mod change;
mod common;
mod correction;
mod data_key;
mod event;
mod evidence;
mod external_server;
mod fingerprint;
mod format;
mod gap;
mod gateway;
mod group;
mod history;
mod https;
mod ldap;
mod login;
mod message;
mod node;
mod rewind;
mod sync;
mod user;
mod web;
