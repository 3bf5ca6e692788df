//! Watchword in one process: whole nodes with a simulated clock, network and disks, in which hours
//! pass in a moment.
//!
//! A test gets a [`harness::Scene`]: nodes, and everything around them. It sends RADIUS packets
//! like a client, and administers like the command line. Nothing fails unless the test makes it
//! fail. Tests about processes, files, the command line, foreign programs or real sockets belong
//! into `tests/it`.

// The futures of an administrator's operation are nested deeply, down to the disk.
#![recursion_limit = "256"]
#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

mod harness;

mod accounting;
mod adfs;
mod alerts;
mod alone;
mod balancer;
mod catalogue;
mod challenge;
mod client_policy;
mod combined_features;
mod console_forms;
mod determinism;
mod distance;
mod eap;
mod failover;
mod forms;
mod gateway;
mod headroom;
mod history;
mod job;
mod ldap;
mod limits;
mod lockout;
mod log_flooding;
mod mail;
mod mistakes;
mod mschap;
mod old_server;
mod own_methods;
mod owner;
mod passkey;
mod passkey_first;
mod password;
mod people;
mod phone;
mod pin;
mod placement;
mod portal;
mod privacyidea;
mod radius_reply;
mod reads;
mod records;
mod remembered_browser;
mod repetition;
mod retry;
mod rights;
mod scim;
mod security_question;
mod settings;
mod setup;
mod soap;
mod sync;
mod token_import;
mod tokens;
mod user_address;
mod user_names;
mod users;
mod web;
mod witness;
