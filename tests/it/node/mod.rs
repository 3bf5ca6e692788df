//! One node in operation: its files, its ports and its monitoring.

mod alerts;
mod bad_requests;
mod certificate_expiry;
mod certificate_files;
mod diagnose;
mod health;
mod idle_connections;
mod key_sealing;
mod log_flooding;
mod ownership;
mod reload;
mod secrecy;
mod startup;
mod syslog;
mod unreachable;
