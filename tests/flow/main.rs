//! Watchword in one process: whole nodes with a simulated clock, network and disks, in which hours
//! pass in a moment.
//!
//! A test gets a [`harness::Scene`]: nodes, and everything around them. It sends RADIUS packets
//! like a client, and administers like the command line. Nothing fails unless the test makes it
//! fail. Tests about processes, files, the command line, foreign programs or real sockets belong
//! into `tests/it`.

mod harness;

mod adfs;
mod admin;
mod alone;
mod cluster;
mod determinism;
mod ldap;
mod login;
mod outsider;
mod people;
mod portal;
mod privacyidea;
mod radius;
mod revocation;
mod simulation;
mod slow_users;
mod soap;
mod spin;
mod troubleshooting;
mod web;
mod years;
