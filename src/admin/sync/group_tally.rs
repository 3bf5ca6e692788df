//! Counts, for a preview, who would join and leave each mirrored group.

use std::collections::BTreeMap;

use watchword_api::GroupTurnover;
use watchword_core::id::{GroupId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{MembershipChange, SourceLink, SyncSource, Turnover, Turnovers};
use watchword_core::time::Timestamp;

/// The changes of members so far.
#[derive(Default)]
pub(super) struct GroupTally {
    turnovers: Turnovers,
    /// Those among the joiners who wait to leave the group, and so only stay in it.
    staying: BTreeMap<GroupId, u32>,
}

impl GroupTally {
    /// Counts a change of the user who has `link` now.
    pub(super) fn add(&mut self, link: Option<&SourceLink>, change: &MembershipChange) {
        self.turnovers.add(change);
        for &group in &change.joins {
            if link.is_some_and(|link| link.is_departing(group)) {
                *self.staying.entry(group).or_default() += 1;
            }
        }
    }

    /// The groups that would change if the source `id` were like `draft`, by name.
    pub(super) fn groups(
        &self,
        state: &State,
        id: SourceId,
        draft: &SyncSource,
        now: Timestamp,
    ) -> Vec<GroupTurnover> {
        let waiting = state.waiting_by_group(id);
        let changed = state.groups_of_source(id).filter_map(|(id, group)| {
            let staying = self.staying.get(&id).copied().unwrap_or(0);
            let still_waiting = waiting.get(&id).copied().unwrap_or(0).saturating_sub(staying);
            let read = self.turnovers.of(id);
            let (joins, departures) = (read.joins - staying, read.departures + still_waiting);
            (joins > 0 || departures > 0).then(|| GroupTurnover {
                name: group.name.to_string(),
                added: joins,
                removed: departures,
                needs_approval: departures > 0
                    && state.holds_departures(draft, group, Turnover { joins, departures }, now),
            })
        });
        let mut changed: Vec<_> = changed.collect();
        changed.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        changed
    }
}
