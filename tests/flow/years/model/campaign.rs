//! The campaign that is running, as `docs/users/campaigns.md` describes it.

use watchword_core::time::Timestamp;

use super::{App, Person};
use crate::years::calendar::is_ahead;

#[derive(Clone, Copy)]
pub(crate) struct Campaign {
    pub(crate) group: &'static str,
    pub(crate) goal: Goal,
    pub(crate) deadline: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Goal {
    Enrol {
        grace: App,
    },
    /// Replace the authenticator app.
    NewPhones,
}

impl Campaign {
    pub(crate) fn covers(&self, person: &Person) -> bool {
        person.groups.contains(self.group)
    }

    /// The end of a member's grace period at `app`, whose policy has its `own`.
    pub(super) fn grace_until(&self, app: App, own: Option<Timestamp>) -> Option<Timestamp> {
        match self.goal {
            Goal::Enrol { grace } if grace == app => Some(self.deadline),
            Goal::Enrol { .. } => own.map(|own| own.min(self.deadline)),
            Goal::NewPhones => own,
        }
    }

    /// Whether `app` no longer accepts a member's token. The portal does, so that the member can replace it.
    pub(super) fn has_ended_token(&self, app: App, person: &Person) -> bool {
        self.goal == Goal::NewPhones
            && app != App::Portal
            && !is_ahead(Some(self.deadline))
            && person.token.as_ref().is_some_and(|token| token.predates_campaign)
    }
}
