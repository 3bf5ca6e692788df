//! How applications have responded to this node's logout requests. It is kept in memory only.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::{clock, log_throttle};
use watchword_core::client::Client;
use watchword_core::history::secret::origin;
use watchword_core::id::{ClientId, UserId};

use super::request::{Endpoint, FailureKind, Try};

/// An application that has accepted no logout, and has rejected those of so many users, is probably
/// misconfigured. Counting sessions would not do: one user may have dozens that it has forgotten.
const REJECTED_USERS_MIN: usize = 5;

/// A record for each application.
#[derive(Default)]
pub struct DeliveryLog(Mutex<BTreeMap<ClientId, Record>>);

/// The latest failure at an application that an administrator should know of.
pub(crate) struct LatestFailure {
    /// The scheme, host and port of its back-channel logout URI.
    pub(crate) origin: String,
    pub(crate) reason: String,
    pub(crate) age: Duration,
    /// Whether it seems to reject every logout.
    pub(crate) rejects_all: bool,
}

#[derive(Default)]
struct Record {
    /// The record says nothing about another URI.
    uri: Arc<str>,
    has_accepted: bool,
    /// Empty once a logout was accepted.
    rejected_users: BTreeSet<UserId>,
    /// The reason, and the reading of the monotonic clock.
    failure: Option<(String, Duration)>,
}

impl DeliveryLog {
    /// Notes a request to `client`, and logs its failure.
    pub fn note(&self, client: ClientId, endpoint: &Endpoint, one: &Try) {
        let mut records = self.records();
        let record = records.entry(client).or_default();
        if record.uri != endpoint.uri {
            *record = Record { uri: endpoint.uri.clone(), ..Record::default() };
        }
        if let Some(reason) = record.note(one) {
            let application = &*endpoint.name;
            log_throttle::once_a_second("back-channel logout", |suppressed| {
                tracing::warn!(application, reason, suppressed, "a back-channel logout failed");
            });
        }
    }

    /// The latest failure at the present URI of `client`.
    pub(crate) fn latest_failure(&self, id: ClientId, client: &Client) -> Option<LatestFailure> {
        let (uri, records) = (&client.oidc()?.backchannel_logout_uri, self.records());
        let record = records.get(&id).filter(|record| record.uri == *uri)?;
        let (reason, at) = record.failure.clone()?;
        Some(LatestFailure {
            origin: origin(uri).unwrap_or_default(),
            reason,
            age: clock::monotonic().saturating_sub(at),
            rejects_all: record.rejects_all(),
        })
    }

    fn records(&self) -> MutexGuard<'_, BTreeMap<ClientId, Record>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Record {
    /// Returns the reason of a failure, unless that is routine.
    fn note<'a>(&mut self, one: &'a Try) -> Option<&'a str> {
        let Some(failure) = &one.failure else {
            self.has_accepted = true;
            // These rejections have turned out to be routine.
            if !std::mem::take(&mut self.rejected_users).is_empty() {
                self.failure = None;
            }
            return None;
        };
        if failure.kind == FailureKind::Rejected {
            if self.has_accepted {
                return None;
            }
            if !self.rejects_all() {
                self.rejected_users.insert(one.logout.user);
            }
        }
        self.failure = Some((failure.reason.clone(), clock::monotonic()));
        Some(failure.reason.as_str())
    }

    fn rejects_all(&self) -> bool {
        self.rejected_users.len() >= REJECTED_USERS_MIN
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::id::AccessId;
    use watchword_core::time::Timestamp;
    use watchword_core::web::PendingLogout;

    use super::*;
    use crate::logout::request::Failure;

    fn rejected(user: u8) -> Try {
        let (client, user, sid) = (ClientId([1; 16]), UserId([user; 16]), AccessId([3; 16]));
        let failure = Failure { kind: FailureKind::Rejected, reason: "400".to_owned() };
        let logout = PendingLogout { client, user, sid, since: Timestamp(0) };
        Try { logout, failure: Some(failure) }
    }

    #[test]
    fn rejections_matter_only_for_several_users_and_until_a_logout_is_accepted() {
        let mut record = Record::default();
        for user in [1; 32].into_iter().chain(2..=4) {
            record.note(&rejected(user));
        }
        assert!(!record.rejects_all());
        record.note(&rejected(5));
        assert!(record.rejects_all());

        record.note(&Try { failure: None, ..rejected(6) });
        for user in 1..=9 {
            assert_eq!(record.note(&rejected(user)), None);
        }
        assert!(!record.rejects_all() && record.failure.is_none());
    }
}
