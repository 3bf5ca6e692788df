//! Alerts that were raised, and what each recipient has been told about them.
//!
//! The leader records them, so that the next leader neither repeats nor loses a message. `core` only
//! stores them: the sender decides what is due.

use std::sync::Arc;

use crate::state::State;
use crate::time::Timestamp;

/// An alert, from its first occurrence until every recipient knows that it is resolved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The alert at its latest occurrence, as the API's JSON.
    pub alert: Arc<str>,
    /// When it first occurred.
    pub since: Timestamp,
    /// How often it has occurred.
    pub occurrences: u32,
    /// Whether the latest occurrence still lasts.
    pub is_active: bool,
    /// One for each recipient that must hear of it.
    pub deliveries: Vec<IncidentDelivery>,
}

/// What one recipient has been told.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct IncidentDelivery {
    /// A digest of the recipient's address.
    pub recipient: u64,
    /// How many occurrences it knows of.
    pub occurrences: u32,
    /// When it last heard that the alert is firing.
    pub sent: Timestamp,
    /// Whether it has since heard that the alert is resolved, or does not want to.
    pub is_resolved: bool,
}

impl Incident {
    /// Whether it has an occurrence that `other`, a record of the same alert, lacks.
    pub fn is_ahead_of(&self, other: &Self) -> bool {
        (self.since, self.occurrences) > (other.since, other.occurrences)
    }
}

impl State {
    /// The recorded incidents, by the digest of their alert's kind and subject.
    pub fn incidents(&self) -> impl Iterator<Item = (u64, &Incident)> {
        self.incidents.iter().map(|(id, incident)| (*id, &**incident))
    }
}
