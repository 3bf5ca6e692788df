//! Confirms or rejects that users are the people whom a source reports.

use std::sync::Arc;

use super::put_source::{authorize_linking, authorize_source};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::id::{ObjectId, SourceId, UserId};
use crate::limits::BATCH_PEOPLE_MAX;
use crate::state::State;
use crate::sync::LinkDecision;

/// Decides some of [`State::link_candidates`], and asks for a run that follows the decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecideLinks {
    /// The source.
    pub source: SourceId,
    /// Each user, with the key of the candidate whom the administrator was shown.
    pub pairs: Vec<(UserId, ObjectId)>,
    /// What holds for all of them.
    pub decision: LinkDecision,
}

impl DecideLinks {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for DecideLinks {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        check_count(self.pairs.len(), BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        let record = state.sources.records.get(&self.source).ok_or(Refusal::SourceUnknown)?;
        if record.source.is_paused {
            return Err(Refusal::SourcePaused(record.source.name.clone()));
        }
        for (user, key) in &self.pairs {
            if record.candidates.get(user).is_none_or(|candidate| candidate.key != *key) {
                return Err(Refusal::ChangedMeanwhile);
            }
            if matches!(self.decision, LinkDecision::Link(linking) if !linking.covers(state, *user))
            {
                return Err(Refusal::NotPermitted(Permission::EditAdministrators));
            }
        }
        let record = state.sources.record_mut(self.source).ok_or(Refusal::SourceUnknown)?;
        for (user, _) in &self.pairs {
            if let Some(candidate) = record.candidates.get_mut(user) {
                Arc::make_mut(candidate).decision = Some(self.decision);
            }
        }
        record.request_full_run();
        Ok(())
    }
}

impl Audited for DecideLinks {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)?;
        match self.decision {
            LinkDecision::Link(linking) => authorize_linking(state, actor, linking),
            // The newcomer gets the leaver's username, and an administrator's must not go without an owner.
            LinkDecision::Separate => self.pairs.iter().try_for_each(|&(user, _)| {
                state.check_permission(actor, Permission::EditUsers, Some(user))
            }),
        }
    }

    fn action(&self) -> &'static str {
        match self.decision {
            LinkDecision::Link(_) => "source.confirm_links",
            LinkDecision::Separate => "source.reject_links",
        }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(&state.source_name(self.source), Target::Source(self.source))
    }
}
