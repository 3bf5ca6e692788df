//! Counts, for a preview, who would join and leave each mirrored group.

use watchword_api::GroupTurnover;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::{MembershipChange, SyncSource, Turnover, Turnovers};
use watchword_core::time::Timestamp;

/// The changes of members so far.
#[derive(Default)]
pub(super) struct GroupTally(Turnovers);

impl GroupTally {
    /// Counts a change of one user.
    pub(super) fn add(&mut self, change: &MembershipChange) {
        self.0.add(change);
    }

    /// The groups that would change if the source `id` were like `draft`, by name.
    pub(super) fn groups(
        &self,
        state: &State,
        id: SourceId,
        draft: &SyncSource,
        now: Timestamp,
    ) -> Vec<GroupTurnover> {
        let changed = state.groups_of_source(id).filter_map(|(id, group)| {
            let turnover @ Turnover { joins, departures } = self.0.of(id);
            (joins > 0 || departures > 0).then(|| GroupTurnover {
                name: group.name.to_string(),
                added: joins,
                removed: departures,
                needs_approval: departures > 0
                    && state.group_tightens_policy(&group.name)
                    && state.holds_departures(draft, group, turnover, now),
            })
        });
        let mut changed: Vec<_> = changed.collect();
        changed.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        changed
    }
}
