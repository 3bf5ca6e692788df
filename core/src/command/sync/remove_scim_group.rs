//! Removes a group of a SCIM client.

use super::put_source::authorize_report;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::group::remove_group::check_unused;
use crate::command::{Apply, Moment, Refusal};
use crate::id::{ObjectId, SourceId};
use crate::state::State;
use crate::sync::Departure;

/// Removes a group of a SCIM client. Its members change by batches of their own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveScimGroup {
    /// The source.
    pub source: SourceId,
    /// The group.
    pub id: ObjectId,
}

impl RemoveScimGroup {
    /// The permission that a key of the source's client needs.
    pub const PERMISSION: Permission = Permission::Provision;
}

impl Apply for RemoveScimGroup {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let record = state.sources.record_mut(self.source).ok_or(Refusal::SourceUnknown)?;
        record.groups.remove(&self.id).ok_or(Refusal::GroupUnknown)?;
        let Some((id, group)) = state.group_by_origin(self.source, self.id) else { return Ok(()) };
        let is_fed = state.scim_feeders(id).next().is_some();
        if group.members == 0 && !is_fed && check_unused(state, group).is_ok() {
            state.remove_group(id);
        } else {
            // It keeps its name, so that no later group gets its access.
            state.groups.change(id, |it| it.origin.iter_mut().for_each(|it| it.is_missing = true));
            if state.narrows_at_once()
                && let Some(record) = state.sources.record_mut(self.source)
            {
                record.status.holds += 1;
                let departure = Departure { group: id, hold: record.status.holds };
                state.hold_recent_departures(self.source, departure);
            }
        }
        Ok(())
    }
}

impl Audited for RemoveScimGroup {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_report(state, actor, self.source)
    }

    fn action(&self) -> &'static str {
        "source.remove_group"
    }

    fn subject(&self, state: &State) -> Subject {
        let name = state.scim_group(self.source, self.id).map(|group| &*group.name);
        Subject::new(name.unwrap_or_default(), Target::ScimGroup(self.source, self.id))
    }
}
