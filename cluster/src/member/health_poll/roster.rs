//! The roster: what one voter knows about the other members, for nodes that do not ask them.
//!
//! Each change of an entry gets the next revision, and an answer has only the entries after the
//! asker's revision. So an entry holds nothing that changes while all is well. A roster only says
//! who is up and how they are. No clock and no digest is judged by it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use watchword_core::time::Timestamp;
use watchword_proto::{Frame, Roster, RosterEntry};

use super::report::{HealthReport, ReportExtension};
use super::{FRESH, HealthPoll, ReceivedReport};
use crate::Cluster;
use crate::peer::client;
use crate::peer::heartbeat::REST;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::status::Role;

/// By how many milliseconds the offset of a clock must change to be news, besides a round trip.
const CLOCK_JITTER_MS: u64 = 100;
/// The same for a distance, besides a fifth of it.
const DISTANCE_JITTER_MS: u32 = 5;

/// This node's own roster, and those that it has received.
#[derive(Default)]
pub(super) struct Rosters {
    revision: u64,
    /// The own entries, each with the revision of its last change.
    own: BTreeMap<NodeId, (u64, RosterEntry)>,
    /// By the voter that has sent them.
    received: BTreeMap<NodeId, ReceivedRoster>,
    /// The members that this node asks itself. For them, no roster counts.
    watched: BTreeSet<NodeId>,
}

struct ReceivedRoster {
    instance: u64,
    revision: u64,
    /// When its sender last confirmed it.
    at: Instant,
    entries: BTreeMap<NodeId, RelayedMember>,
}

struct RelayedMember {
    /// Its `at` is when this entry came.
    heard: Option<ReceivedReport>,
    /// For how long the member had been down then; `None` if it is up.
    silence: Option<Duration>,
    clock_offset_ms: i64,
    connection_error: String,
}

/// The best report of a member: its own, or that in a roster.
pub(super) struct KnownReport<'a> {
    pub(super) heard: &'a ReceivedReport,
    pub(super) silence: Duration,
    pub(super) is_fresh: bool,
    pub(super) is_relayed: bool,
}

impl Rosters {
    /// For each member, its entry in the latest roster that has one, and the age of that roster.
    fn latest(&self) -> BTreeMap<NodeId, (&RelayedMember, Duration)> {
        let mut rosters: Vec<_> = self.received.values().collect();
        rosters.sort_by_key(|roster| roster.at);
        let mut latest = BTreeMap::new();
        for roster in rosters {
            let age = roster.at.elapsed();
            latest.extend(roster.entries.iter().map(|(id, member)| (*id, (member, age))));
        }
        latest
    }

    /// Brings the own roster up to date, and returns the entries that changed after `revision`.
    fn publish(&mut self, entries: Vec<RosterEntry>, revision: u64) -> Vec<RosterEntry> {
        for entry in entries {
            match self.own.get_mut(&entry.node) {
                Some((_, old)) if !is_news(old, &entry) => old.silent_ms = entry.silent_ms,
                _ => {
                    self.revision += 1;
                    self.own.insert(entry.node, (self.revision, entry));
                }
            }
        }
        let changed = self.own.values().filter(|(changed, _)| *changed > revision);
        changed.map(|(_, entry)| entry.clone()).collect()
    }
}

fn is_news(old: &RosterEntry, new: &RosterEntry) -> bool {
    let round_trip_ms = new.report.as_ref().and_then(|report| report.leader_distance_ms);
    let jitter_ms = CLOCK_JITTER_MS + u64::from(round_trip_ms.unwrap_or(0));
    let is_same = match (&old.report, &new.report) {
        (Some(old), Some(new)) => says_the_same(old, new),
        (old, new) => old.is_none() && new.is_none(),
    };
    !is_same
        || old.silent_ms.is_some() != new.silent_ms.is_some()
        || old.keeps_up != new.keeps_up
        || old.connection_error != new.connection_error
        || old.clock_offset_ms.abs_diff(new.clock_offset_ms) > jitter_ms
}

/// Whether two reports differ only by the jitter of their distances.
fn says_the_same(old: &Frame, new: &Frame) -> bool {
    let is_near = |old: Option<u32>, new: Option<u32>| match (old, new) {
        (Some(old), Some(new)) => old.abs_diff(new) <= DISTANCE_JITTER_MS + old / 5,
        (old, new) => old == new,
    };
    let &Frame { leader_distance_ms, majority_distance_ms, .. } = old;
    is_near(leader_distance_ms, new.leader_distance_ms)
        && is_near(majority_distance_ms, new.majority_distance_ms)
        && *old == Frame { leader_distance_ms, majority_distance_ms, ..new.clone() }
}

impl KnownReport<'_> {
    fn keeps_up(&self) -> bool {
        self.is_fresh && self.heard.keeps_up
    }

    /// The entry for the member `node`, in the roster of a node whose clock is at `own_distance_ms`.
    fn entry(&self, node: NodeId, own_distance_ms: i64) -> RosterEntry {
        let ReceivedReport { report, addition, clock_distance_ms, .. } = self.heard;
        let report = HealthReport {
            applied: if self.keeps_up() { 0 } else { report.applied },
            clock: Timestamp(0),
            checkpoints: Vec::new(),
            version: report.version.clone(),
            ..*report
        };
        let report = client::frame(&report).ok();
        let silent_ms = u64::try_from(self.silence.as_millis()).unwrap_or(u64::MAX);
        RosterEntry {
            node,
            report: report.map(|report| Frame { data: report.data, ..addition.relayed.clone() }),
            silent_ms: (!self.is_fresh).then_some(silent_ms),
            clock_offset_ms: clock_distance_ms.saturating_sub(own_distance_ms),
            keeps_up: self.keeps_up(),
            connection_error: String::new(),
        }
    }
}

impl RelayedMember {
    fn read(entry: RosterEntry) -> Self {
        let heard = entry.report.and_then(|frame| {
            let report = client::open(&frame).ok()?;
            let heard = ReceivedReport::new(0, report, ReportExtension::read(frame));
            Some(ReceivedReport { keeps_up: entry.keeps_up, ..heard })
        });
        Self {
            heard,
            silence: entry.silent_ms.map(Duration::from_millis),
            clock_offset_ms: entry.clock_offset_ms,
            connection_error: entry.connection_error,
        }
    }
}

impl HealthPoll {
    pub(super) fn rosters(&self) -> MutexGuard<'_, Rosters> {
        self.rosters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes which members this node asks itself from now on.
    pub(super) fn watch(&self, members: BTreeSet<NodeId>) {
        self.rosters().watched = members;
    }

    /// Whether a voter has recently sent its roster.
    pub(super) fn has_roster(&self) -> bool {
        let recently = self.timeouts.for_any(FRESH, 6);
        self.rosters().received.values().any(|roster| roster.at.elapsed() < recently)
    }

    /// The revision that this node has of the roster of the process `instance` of `voter`.
    pub(super) fn roster_revision(&self, voter: NodeId, instance: u64) -> u64 {
        let rosters = self.rosters();
        let roster = rosters.received.get(&voter).filter(|roster| roster.instance == instance);
        roster.map_or(0, |roster| roster.revision)
    }

    /// Takes the changes of a roster. Its sender's clock is at `clock_distance_ms`.
    pub(super) fn note_roster(
        &self,
        me: NodeId,
        (sender, instance): (NodeId, u64),
        clock_distance_ms: i64,
        news: Roster,
    ) {
        let (mut rosters, at) = (self.rosters(), TypeConfig::now());
        let empty = || ReceivedRoster { instance, revision: 0, at, entries: BTreeMap::new() };
        let roster = rosters.received.entry(sender).or_insert_with(empty);
        if roster.instance != instance {
            *roster = empty();
        }
        if news.revision < roster.revision {
            return;
        }
        (roster.revision, roster.at) = (news.revision, at);
        let changed = news.changed.into_iter().filter(|entry| entry.node != me);
        roster.entries.extend(changed.map(|entry| (entry.node, RelayedMember::read(entry))));
        let round_trips = self.timeouts.round_trips();
        let to_sender = round_trips.to(sender).unwrap_or_default();
        for (&id, member) in &mut roster.entries {
            let Some(heard) = &mut member.heard else { continue };
            heard.clock_distance_ms = clock_distance_ms.saturating_add(member.clock_offset_ms);
            if heard.keeps_up {
                heard.report.applied = news.applied;
            }
            if let Some(further) = heard.addition.distances.leader
                && heard.report.role == Role::Learner
                && member.silence.is_none()
            {
                round_trips.estimate(id, to_sender + further);
            }
        }
    }

    /// The best report of each member.
    pub(super) fn known<'a>(
        &self,
        heard: &'a BTreeMap<NodeId, ReceivedReport>,
        rosters: &'a Rosters,
    ) -> BTreeMap<NodeId, KnownReport<'a>> {
        let mut known = BTreeMap::new();
        for (&id, heard) in heard {
            let (silence, is_fresh) = (heard.at.elapsed(), self.is_fresh(heard));
            known.insert(id, KnownReport { heard, silence, is_fresh, is_relayed: false });
        }
        let lifetime = self.roster_lifetime();
        for (id, (member, age)) in rosters.latest() {
            let Some(heard) = &member.heard else { continue };
            let is_fresh = member.silence.is_none() && age < lifetime;
            let silence = member.silence.map_or(age, |it| it.saturating_add(heard.at.elapsed()));
            let is_better = known.get(&id).is_none_or(|own| match own.is_fresh {
                true => is_fresh && heard.at > own.heard.at,
                false => is_fresh || silence < own.silence,
            });
            if is_better && !rosters.watched.contains(&id) {
                known.insert(id, KnownReport { heard, silence, is_fresh, is_relayed: true });
            }
        }
        known
    }

    /// How long a roster counts. It must outlast a change of leaders.
    fn roster_lifetime(&self) -> Duration {
        self.timeouts.for_any(FRESH + REST, 6)
    }

    /// Whether a recent roster says that the process `instance` is up.
    pub(super) fn is_on_roster(&self, instance: u64) -> bool {
        let (rosters, lifetime) = (self.rosters(), self.roster_lifetime());
        rosters.latest().into_values().any(|(member, age)| {
            let is_it = member.heard.as_ref().is_some_and(|it| it.report.instance == instance);
            is_it && member.silence.is_none() && age < lifetime
        })
    }

    /// Why the sender of the latest roster does not reach `id`.
    pub(crate) fn relayed_connection_error(&self, id: NodeId) -> Option<String> {
        let rosters = self.rosters();
        let (member, _) =
            rosters.latest().remove(&id).filter(|_| !rosters.watched.contains(&id))?;
        Some(member.connection_error.clone()).filter(|error| !error.is_empty())
    }
}

impl Cluster {
    /// This node's roster, with the entries that have changed after `revision`.
    pub(super) fn roster_since(&self, revision: u64) -> Roster {
        let survey = &self.inner.survey;
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        let decides = metrics.current_leader == Some(self.inner.node_id)
            && self.in_contact(&metrics)
            && self.unfit().is_none();
        let own_distance_ms = survey.time.distance(survey.time.shown());
        let heard = survey.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let mut rosters = survey.rosters();
        let known = survey.known(&heard, &rosters);
        let applied = known.values().filter(|it| it.keeps_up()).map(|it| it.heard.report.applied);
        let applied = applied.min().unwrap_or(0);
        let mut entries: BTreeMap<_, _> =
            known.into_iter().map(|(id, known)| (id, known.entry(id, own_distance_ms))).collect();
        for (&node, _) in metrics.membership_config.membership().nodes() {
            if let Some(error) = self.inner.network.connection_error(node)
                && node != self.inner.node_id
            {
                let unknown = || RosterEntry { node, ..RosterEntry::default() };
                entries.entry(node).or_insert_with(unknown).connection_error = error;
            }
        }
        let changed = rosters.publish(entries.into_values().collect(), revision);
        Roster {
            revision: rosters.revision,
            changed,
            applied,
            leader_clock_error_ms: survey.time.error_ms().filter(|_| decides),
            equal_at: survey.equal_at.load(Ordering::Relaxed),
            differs_at: survey.differs_at.load(Ordering::Relaxed),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_has_changed_is_sent() {
        let mut rosters = Rosters::default();
        let mut sent = |clock_offset_ms, silent_ms| {
            let third = RosterEntry { node: 3, clock_offset_ms, silent_ms, ..Default::default() };
            let entries = vec![RosterEntry { node: 2, ..Default::default() }, third];
            let revision = rosters.revision;
            Vec::from_iter(rosters.publish(entries, revision).iter().map(|entry| entry.node))
        };
        assert_eq!(sent(0, None), [2, 3]);
        assert!(sent(60, None).is_empty(), "jitter is no news");
        assert_eq!(sent(120, None), [3], "but it adds up");
        assert_eq!(sent(120, Some(5_000)), [3]);
        assert!(sent(120, Some(9_000)).is_empty(), "it is still down");
        assert_eq!(sent(120, None), [3]);
    }
}
