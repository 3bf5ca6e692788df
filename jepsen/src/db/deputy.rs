//! What a deputy's metrics say about its work.

use anyhow::{Context, Result};

use super::Db;
use crate::client::metrics;

/// The state of a deputy, by its own account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deputy {
    /// Whether it holds a lease.
    pub has_lease: bool,
    /// Whether it decides logins alone.
    pub is_alone: bool,
    /// How many logins it has yet to hand in.
    pub waiting_logins: u64,
}

impl Db {
    /// Asks the deputy on `host`.
    ///
    /// # Errors
    /// When it does not answer, or is no deputy.
    pub fn deputy(&self, host: usize) -> Result<Deputy> {
        let samples = metrics::samples(self.node(host)?.metrics())?;
        let gauge = |name: &str| {
            let found = samples.iter().find(|(key, _)| key.split('{').next() == Some(name));
            let value = found.map(|(_, value)| *value as u64);
            value.with_context(|| format!("{} has no metric {name}", self.name(host)))
        };
        Ok(Deputy {
            has_lease: gauge("watchword_lease_end_timestamp_seconds")? > 0,
            is_alone: gauge("watchword_site_alone")? > 0,
            waiting_logins: gauge("watchword_deputy_waiting_logins")?,
        })
    }
}
