//! Shows saved records as the API shows those of a running cluster.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::Result;
use watchword_admin_kit::history::user_records::RecordOwner;
use watchword_admin_kit::history::{attempt, audit};
use watchword_api::{AttemptView, AuditView};
use watchword_cluster::{SavedSegment, read_record};
use watchword_core::history::record::Record;
use watchword_core::history::visibility::Visibility;
use watchword_core::login::attempt::Attempt;
use watchword_core::time::Timestamp;

use super::reader::{LogReport, SavedLogs};

/// Which records to show.
pub struct LogFilter {
    /// Only those about the user with this name.
    pub user: Option<String>,
    /// Only the sign-ins through the gateway with this name or address, or in this network.
    pub gateway: Option<String>,
    /// Only those from this time on.
    pub since: Timestamp,
}

/// The entries of one log, oldest first.
pub struct LogEntries<T> {
    /// Those of all segments that are intact.
    pub items: Vec<T>,
    /// Which segments are not.
    pub report: LogReport,
}

impl SavedLogs {
    /// The audit log.
    ///
    /// # Errors
    /// When the filter's user name is invalid.
    pub fn changes(&mut self, filter: &LogFilter) -> Result<LogEntries<AuditView>> {
        let (owner, state, mut items) = (self.owner(filter)?, self.state.clone(), Vec::new());
        let report = self.records(filter, |number, record| {
            let Record::Event(event) = record else { return };
            let is_about = |owner| {
                event.user.is_some() && RecordOwner::is(owner, &state, event.user, &event.about)
            };
            if owner.as_ref().is_none_or(is_about) {
                items.push(audit::view(number, &event));
            }
        });
        Ok(LogEntries { items, report })
    }

    /// The sign-in log.
    ///
    /// # Errors
    /// When the filter's user name is invalid.
    pub fn sign_ins(&mut self, filter: &LogFilter) -> Result<LogEntries<AttemptView>> {
        let owner = self.owner(filter)?;
        let gateway = filter.gateway.as_deref().map(attempt::GatewayFilter::new);
        let is_wanted = |it: &Attempt| {
            it.asker.is_login()
                && gateway.as_ref().is_none_or(|gateway| gateway.takes(it))
                && owner.as_ref().is_none_or(|owner| owner.has_signed_in(it.user, &it.username))
        };
        let (mut found, mut continued, mut texts) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        let report = self.records(filter, |_, record| match record {
            Record::Attempt { number, attempt } if is_wanted(&attempt) => {
                found.push((number, attempt));
            }
            Record::WentOn { attempt, .. } => drop(continued.insert(attempt)),
            Record::Explained { attempt, text, .. } => drop(texts.insert(attempt, text)),
            Record::Attempt { .. } | Record::Event(_) | Record::Signed(_) => {}
        });
        let view = |(number, it): (u64, Attempt)| {
            let is_continued = it.is_superseded() || continued.contains(&number);
            attempt::view(
                &self.state,
                (number, &it),
                is_continued,
                texts.get(&number).map(|it| &**it),
            )
        };
        Ok(LogEntries { items: found.into_iter().map(view).collect(), report })
    }

    fn owner(&self, filter: &LogFilter) -> Result<Option<RecordOwner>> {
        filter.user.as_deref().map(|name| RecordOwner::called(&self.state, name)).transpose()
    }

    /// Calls `see` with each record that is recent enough, and was not erased.
    fn records(&mut self, filter: &LogFilter, mut see: impl FnMut(u64, Record)) -> LogReport {
        self.visit(|state, SavedSegment { first, records }| {
            let visibility = Visibility::of(state);
            for (number, bytes) in (first..).zip(records) {
                // Tombstones are no records.
                let Some(record) = read_record(&bytes) else { continue };
                if let Some(record) = visibility.shown(number, record)
                    && record.time().is_none_or(|time| time >= filter.since)
                {
                    see(number, record);
                }
            }
        })
    }
}
