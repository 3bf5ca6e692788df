//! Lets the leader watch the alerts of many learners without asking them again and again.
//!
//! Each node puts a fingerprint of its alerts into the report that it sends anyway. The leader asks
//! a learner for its status only when that fingerprint is new.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use watchword_api::{AlertView, StatusView};
use watchword_core::node::NodeId;
use watchword_core::state::State;

use super::of_status;
use crate::Admin;

/// The statuses of the learners that have alerts, each with the fingerprint that it was asked for.
#[derive(Default)]
pub(super) struct LearnerStatuses(BTreeMap<NodeId, (u32, StatusView)>);

impl Admin {
    /// Tells the other nodes whether this node's alerts have changed.
    pub(crate) fn announce_alerts(&self) {
        self.cluster.set_alerts(fingerprint(&of_status(self.status())));
    }

    /// The statuses of all nodes that may have alerts.
    pub(super) async fn statuses_with_alerts(
        &self,
        state: &State,
        LearnerStatuses(known): &mut LearnerStatuses,
    ) -> Vec<StatusView> {
        let status = self.cluster.status();
        let fingerprints: BTreeMap<NodeId, u32> = (status.peers.iter())
            .filter(|peer| peer.is_up() && status.learners.iter().any(|it| it.id == peer.id))
            .filter_map(|peer| Some((peer.id, peer.alerts?)))
            .collect();
        known.retain(|id, (fingerprint, _)| fingerprints.get(id) == Some(&*fingerprint));
        let mut skipped: BTreeSet<NodeId> = known.keys().copied().collect();
        skipped.extend(fingerprints.iter().filter(|(_, it)| **it == 0).map(|(id, _)| *id));
        let mut statuses: Vec<_> = known.values().map(|(_, status)| status.clone()).collect();
        for status in self.ask_statuses(state, &skipped).await {
            if let Some(&fingerprint) = fingerprints.get(&status.node) {
                known.insert(status.node, (fingerprint, status.clone()));
            }
            statuses.push(status);
        }
        statuses
    }
}

/// Zero for no alerts. It leaves out their texts, because figures in them change all the time.
fn fingerprint(alerts: &[AlertView]) -> u32 {
    let subjects: BTreeSet<_> = alerts.iter().map(|it| (it.kind as u8, &it.subject)).collect();
    let mut hasher = DefaultHasher::new();
    subjects.hash(&mut hasher);
    if alerts.is_empty() { 0 } else { (hasher.finish() as u32).max(1) }
}

#[cfg(test)]
mod tests {
    use watchword_api::AlertCode;

    use super::*;

    #[test]
    fn a_fingerprint_changes_with_the_alerts_but_not_with_their_figures() {
        let disk = |left: &str| AlertCode::DiskSpaceLow.about("3", left.to_owned());
        let directory = AlertCode::DirectoryUnavailable.about("corp", String::new());
        assert_eq!(fingerprint(&[]), 0);
        assert_ne!(fingerprint(&[disk("500 MB")]), 0);
        assert_eq!(fingerprint(&[disk("500 MB")]), fingerprint(&[disk("499 MB")]));
        assert_ne!(fingerprint(&[disk("500 MB")]), fingerprint(&[disk("500 MB"), directory]));
    }
}
