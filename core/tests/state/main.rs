//! Tests of the replicated state through its public interface.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

mod access;
mod alone;
mod app_removal;
mod browser;
mod challenge;
mod change;
mod client_capabilities;
mod common;
mod confirmation;
mod correction;
mod data_key;
mod decision;
mod decision_table;
mod event;
mod expired_password;
mod external_server;
mod format2;
mod golden;
mod history;
mod https;
mod import;
mod ldap;
mod message;
mod names;
mod node;
mod notice;
mod oathtool;
mod old_server;
mod owner;
mod policy;
mod receipt;
mod replication;
mod resynchronisation;
mod retry;
mod revocation;
mod role;
mod self_service;
mod setup;
mod sync;
mod web;
