//! Watchword as its users see it: real processes, real sockets, foreign peers.
//!
//! These tests need other programs, root or time. So `cargo test` runs them only with `--test it`.
//!
//! Each test starts its own node in a directory of its own, on ports that the system chooses, and
//! speaks to it through the command line, over RADIUS and over HTTP, as an operator and a NAS do.
//! Tests never wait for a fixed time: they wait for a line, a datagram or the end of a process.

use watchword_harness as harness;

mod adfs;
mod administrators;
mod balancer;
mod cluster;
mod console;
mod delivery;
mod demo;
mod directory;
mod eap;
mod gateways;
mod https;
mod interop;
mod ldap;
mod logon;
mod moving_in;
mod node;
mod portal;
mod radius;
mod released;
mod scim;
mod sdk;
mod soap;
mod tokens;
mod web;
mod witness;
