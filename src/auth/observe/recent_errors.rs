//! Recent errors that kept this node from deciding logins.
//!
//! The client gets no answer, so that it asks another node. The node remembers each kind of error for
//! some minutes, or until it sees that the cause is gone. Its alerts come from these.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::balancer::{BalancerRanges, Balancers, HeaderProblem};
use watchword_base::clock;
use watchword_directory::DirectoryError;

use crate::observe::metrics::count_header_problem;
use crate::{Error, Observations};

/// How long a node remembers an error or a request after it was last seen.
pub const RECENT: Duration = Duration::from_secs(10 * 60);
/// Strangers can send from any address, so only so many senders are remembered.
const SENDERS_MAX: usize = 16;

/// Something that keeps logins from being decided.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecentError {
    /// None of the servers of this directory answers.
    Directory(Arc<str>),
    /// A gateway at this address uses another secret than its client has.
    WrongSecret(IpAddr),
    /// A gateway at this address does not sign its requests, but must.
    Unsigned(IpAddr),
    /// A gateway at this address is no client.
    UnknownClient(IpAddr),
    /// A gateway at this address sends a NAS-Identifier that its client does not have.
    UnknownNasIdentifier(IpAddr, Arc<str>),
    /// A gateway at this address sends requests that fit several clients.
    AmbiguousClient(IpAddr),
    /// An LDAP application at this address is no client.
    UnknownLdapClient(IpAddr),
    /// A plug-in at this address has no valid key in its path.
    WrongPlugInKey(IpAddr),
    /// A plug-in at this address has the key of a client that does not cover the address.
    MisplacedPlugIn(IpAddr),
    /// A load balancer and the node's file do not agree on the PROXY protocol.
    ProxyHeader(HeaderProblem),
}

impl Observations {
    /// The load balancers that `section` of the node's file lists. Their problems are counted, and
    /// recorded as recent errors.
    pub fn balancers(&self, section: &'static str, ranges: &BalancerRanges) -> Balancers {
        let errors = self.recent_errors.clone();
        Balancers::new(section, ranges).observed_by(move |problem| {
            count_header_problem(problem);
            errors.record(RecentError::ProxyHeader(problem));
        })
    }

    /// Notes a directory that does not answer, for the node's status.
    pub(crate) fn directory_failed(&self, error: DirectoryError) -> Error {
        if let DirectoryError::Unreachable { directory, .. }
        | DirectoryError::Unavailable { directory, .. } = &error
        {
            self.recent_errors.record(RecentError::Directory(directory.clone()));
        }
        Error::Directory(error)
    }
}

/// The errors of one node, each with the time at which it was last seen.
#[derive(Default)]
pub struct RecentErrors(Mutex<BTreeMap<RecentError, Duration>>);

impl RecentErrors {
    /// Records an error that has just happened.
    pub fn record(&self, error: RecentError) {
        let mut seen = self.seen();
        let is_alike =
            |one: &&RecentError| std::mem::discriminant(*one) == std::mem::discriminant(&error);
        if seen.contains_key(&error) || seen.keys().filter(is_alike).count() < SENDERS_MAX {
            seen.insert(error, clock::monotonic());
        }
    }

    /// Forgets that a directory was unavailable, because it has responded.
    pub fn clear_directory(&self, name: &Arc<str>) {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        seen.remove(&RecentError::Directory(name.clone()));
    }

    /// The errors of the last minutes.
    pub fn list(&self) -> Vec<RecentError> {
        self.seen().keys().cloned().collect()
    }

    /// The same, each with the time since it was last seen.
    pub fn with_ages(&self) -> Vec<(RecentError, Duration)> {
        let (seen, now) = (self.seen(), clock::monotonic());
        seen.iter().map(|(error, at)| (error.clone(), now.saturating_sub(*at))).collect()
    }

    fn seen(&self) -> MutexGuard<'_, BTreeMap<RecentError, Duration>> {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = clock::monotonic();
        seen.retain(|_, at| now.saturating_sub(*at) < RECENT);
        seen
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_cannot_crowd_out_what_else_goes_wrong() {
        let recent_errors = RecentErrors::default();
        (0..=255).for_each(|last| {
            recent_errors.record(RecentError::UnknownClient([192, 0, 2, last].into()))
        });
        recent_errors.record(RecentError::Directory("corp".into()));
        assert_eq!(recent_errors.list().len(), SENDERS_MAX + 1);
        assert_eq!(recent_errors.list()[0], RecentError::Directory("corp".into()));
    }
}
