//! Watchword as its users see it: real processes, real sockets, foreign peers.
//!
//! Each test starts its own node in a directory of its own, on ports that the system chooses, and
//! speaks to it through the command line, over RADIUS and over HTTP, as an operator and a NAS do.
//! Tests never wait for a fixed time: they wait for a line, a datagram or the end of a process.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

mod harness;

mod accounting;
mod active_directory;
mod address;
mod administrators;
mod alerts;
mod api;
mod attempts;
mod backup;
mod call;
mod challenge;
mod chaos;
mod client_policy;
mod clients;
mod cluster;
mod command_line;
mod connections;
mod console;
mod dates;
mod demo;
mod devices;
mod dictionary;
mod directory;
mod durability;
mod entries;
mod expiry;
mod faults;
mod founding;
mod going_on;
mod health;
mod import;
mod interop;
mod join;
mod key_sealing;
mod lockout;
mod mail;
mod manual;
mod membership;
mod mschap;
mod names;
mod ownership;
mod pam;
mod phone;
mod pin;
mod portal;
mod privacy;
mod push;
mod question;
mod radius_login;
mod radius_reply;
mod radius_signature;
mod radius_target;
mod radius_wire;
mod recovery;
mod rekey;
mod relay;
mod released;
mod reload;
mod same_person;
mod sdk;
mod settings;
mod stock;
mod syslog;
mod text;
mod time;
mod upgrade;
mod users;
mod voice;
mod winbind;
