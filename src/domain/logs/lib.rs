//! The sign-in and audit logs: lists, reports, verification and syslog.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

mod attempt;
mod audit;
mod event;
pub mod report;
pub mod syslog;
pub mod syslog_accounting;
pub mod syslog_server;
mod verification;

/// Lists and verifies the logs.
pub struct Logs;

/// Reports on usage, and evidence for auditors.
pub struct Reports;
