//! The grants that users hold, and whether the model still expects them to work.

use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::company::Company;
use super::front::Credential;
use super::model::{Reason, User, Visit};

pub(crate) struct Grant {
    pub(super) visit: Visit,
    pub(super) reason: Reason,
    pub(super) credential: Credential,
    pub(super) since: Timestamp,
    pub(super) ending: Option<Ending>,
    /// Whether today's check must try it.
    pub(super) is_due: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    pub(super) day: u32,
    pub(super) cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Cause {
    /// An event in the table of automatic revocation.
    Revocation,
    /// An administrator's change has removed its reason.
    Change,
    /// A date has passed.
    Time,
}

impl Grant {
    pub(super) fn has_expired(&self) -> bool {
        self.credential.lifetime().is_some_and(|lifetime| {
            u128::from(clock::now().ms_since(self.since)) >= lifetime.as_millis()
        })
    }

    pub(super) fn describe(&self) -> String {
        let Visit { app, place, .. } = self.visit;
        let since = clock::rfc3339(self.since);
        let kind = self.credential.kind();
        format!("the {kind} for {} ({since}, {place:?}, {:?})", app.name(), self.reason)
    }

    fn end(&mut self, ending: Ending) {
        if self.ending.is_none() {
            self.ending = Some(ending);
            self.is_due = true;
        }
    }
}

impl Company {
    /// Ends the grants that have expired or lost their reason. That is final.
    pub(super) fn end_lapsed_grants(&mut self, cause: Cause) {
        for grant in &mut self.grants {
            if grant.has_expired() || !self.model.upholds(grant.visit, grant.reason) {
                grant.end(Ending { day: self.day, cause });
            }
        }
    }

    /// Revokes the grants that `is_meant` picks.
    pub(super) fn revoke(&mut self, is_meant: impl Fn(&Grant) -> bool) {
        for grant in self.grants.iter_mut().filter(|grant| is_meant(grant)) {
            grant.end(Ending { day: self.day, cause: Cause::Revocation });
        }
    }

    /// What blocking, disabling or deleting `user` revokes.
    pub(super) fn revoke_everything_of(&mut self, user: User) {
        self.revoke(|grant| grant.visit.user == user);
        self.model.people[user].bypass = None;
        self.model.people[user].pass = None;
        self.model.people[user].verified = None;
    }
}
