//! Collects the reports of the members about themselves, and decides what follows for this node.
//!
//! Two things can go wrong with a replica that Raft does not notice. Its clock can be wrong: the
//! leader's clock judges passcodes. And its state can differ from the others' although the log is
//! the same: a defect of the machine or of this program. Each member therefore tells its time and
//! the digest of its state at the latest checkpoints, and compares what the others tell with its
//! own. A node whose clock or state differs from the majority's takes itself out of service.
//!
//! Each question also measures the round trip to the member.
//!
//! `round` says whom a node asks, `question` how, and `rest` how a learner gets by with few
//! questions. A `roster` tells a node about the members that it does not ask.

mod checkpoints;
mod comparison;
mod question;
mod report;
mod rest;
mod roster;
mod round;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_core::time::Timestamp;

pub(crate) use self::checkpoints::Checkpoints;
pub(crate) use self::report::HealthReport;
use self::report::ReportExtension;
use self::roster::{KnownReport, Rosters};
pub(crate) use self::round::{ask_voters, keep, would_lead};
use crate::Cluster;
use crate::member::leader_contact::LAG_MAX;
use crate::options::Clock;
use crate::propose::ProposeError;
use crate::raft_types::{Instant, NodeId, TypeConfig};
use crate::site::distance::Distances;
use crate::speed::Speed;
use crate::status::Role;
use crate::time::clock_sync::ClockSync;
use crate::time::clock_sync::RecordedTime;
use crate::timeouts::Timeouts;
use crate::witness::kind::{NodeKind, ProvedKinds};
use crate::witness::store::Holdings;

/// How long an answer counts, and how long the member that gave it counts as present: two rounds.
/// Both grow by the round trips for which rounds wait.
const FRESH: Duration = Duration::from_secs(5);
const PRESENT: Duration = Duration::from_millis(2_500);
/// After how many rounds in a row without an answer a member's process counts as ended. Only rounds
/// count in which a quorum has answered. For a while after the start of this node, no process
/// counts as ended.
const MISSED_MAX: u32 = 5;
const ACQUAINTANCE: Duration = Duration::from_secs(10);
/// The latest answer of another member.
struct ReceivedReport {
    at: Instant,
    /// How far its wall clock was from this node's steady one, in milliseconds.
    clock_distance_ms: i64,
    report: HealthReport,
    addition: ReportExtension,
    /// Rounds since then in which a quorum has answered.
    missed: u32,
    /// How much longer than a round the next report takes, because one of the two nodes rests.
    pause: Duration,
    /// What this node had applied when the report came.
    own_applied: Option<u64>,
    /// Whether the member had applied what this node had at the report before.
    keeps_up: bool,
}

impl ReceivedReport {
    fn new(clock_distance_ms: i64, report: HealthReport, addition: ReportExtension) -> Self {
        Self {
            at: TypeConfig::now(),
            clock_distance_ms,
            report,
            addition,
            missed: 0,
            pause: Duration::ZERO,
            own_applied: None,
            keeps_up: false,
        }
    }
}

/// The facts about another member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerHealth {
    /// Its id.
    pub id: NodeId,
    /// The release that it runs.
    pub version: String,
    /// Its role.
    pub role: Role,
    /// Its term.
    pub term: u64,
    /// Index of the last entry in its state.
    pub applied: u64,
    /// Whether `applied` is some seconds old, and the member was not behind then.
    pub keeps_up: bool,
    /// A number that changes with its alerts; zero if it has none. `None` if its release does not
    /// say it.
    pub alerts: Option<u32>,
    /// By how many milliseconds its clock is ahead of this node's.
    pub clock_offset_ms: i64,
    /// How long ago it answered.
    pub silence: Duration,
    /// Whether that is so recent that its answer still counts.
    pub is_fresh: bool,
    /// The time from a question to its answer: the median of the latest ones. `None` if it does not
    /// answer any more, or if this node knows of it only through the leader.
    pub round_trip: Option<Duration>,
    /// The highest feature level that it understands.
    pub feature_level: u32,
    /// Why it is not ready; empty if it is. `None` if it runs the first release, which does not say
    /// it.
    pub not_ready: Option<String>,
    /// Whether an administrator has taken it out of service.
    pub drained: bool,
    /// Whether some voter reaches it only over connections that it makes itself.
    pub outbound_only: bool,
    /// How far it is from the leader and from a majority, as it has said.
    pub distances: Distances,
}

impl PeerHealth {
    /// Whether other nodes can count on it: it has answered recently, and its store works.
    pub fn is_up(&self) -> bool {
        self.is_fresh && self.role != Role::Stopped
    }
}

/// The results of the health poll.
pub(crate) struct HealthPoll {
    /// Whether this node knows the time.
    pub(crate) time: ClockSync,
    heard: Mutex<BTreeMap<NodeId, ReceivedReport>>,
    /// Locked after `heard`, if both are.
    rosters: Mutex<Rosters>,
    /// The number that stands for this node's alerts.
    alerts: AtomicU32,
    own_kind: NodeKind,
    kinds: ProvedKinds,
    timeouts: Timeouts,
    checkpoints: Arc<Checkpoints>,
    /// Whether another process answered for this node.
    pub(crate) has_duplicate: AtomicBool,
    /// Whether a quorum has answered, and has said what this node has promised.
    has_heard_quorum: AtomicBool,
    /// Index of the latest checkpoint at which all voters that answer hold the same state.
    equal_at: AtomicU64,
    /// Index of the first checkpoint at which a member was found to differ; zero for none.
    differs_at: AtomicU64,
    /// The same, if this node alone has such a state.
    is_alone_at: AtomicU64,
}

impl HealthPoll {
    /// Nothing is known yet.
    pub(crate) fn new(clock: Clock, checkpoints: Arc<Checkpoints>, timeouts: Timeouts) -> Self {
        Self {
            time: ClockSync::new(clock),
            heard: Mutex::default(),
            rosters: Mutex::default(),
            alerts: AtomicU32::new(0),
            own_kind: NodeKind::Full,
            kinds: ProvedKinds::default(),
            timeouts,
            checkpoints,
            has_duplicate: AtomicBool::new(false),
            has_heard_quorum: AtomicBool::new(false),
            equal_at: AtomicU64::new(0),
            differs_at: AtomicU64::new(0),
            is_alone_at: AtomicU64::new(0),
        }
    }

    /// The same, with the kinds of this node and of the others.
    pub(crate) fn with_kinds(self, own_kind: NodeKind, kinds: ProvedKinds) -> Self {
        Self { own_kind, kinds, ..self }
    }

    /// The time, if this node may decide something by it and on its state.
    ///
    /// # Errors
    /// Why it must not.
    pub(crate) fn time(&self) -> Result<Timestamp, String> {
        self.check_data()?;
        // A witness decides nothing by its clock, so a wrong one must not keep it from its work.
        if self.own_kind == NodeKind::Witness { Ok(self.time.shown()) } else { self.time.time() }
    }

    /// The same, but without a quorum since the start, the clock only has to be no earlier than the log.
    pub(crate) fn offline_time(
        &self,
        recorded: impl FnOnce() -> RecordedTime,
    ) -> Result<Timestamp, String> {
        if self.time.has_agreed_time() {
            return self.time();
        }
        self.check_data()?;
        self.time.unconfirmed(recorded())
    }

    fn check_data(&self) -> Result<(), String> {
        if let Some(index) = self.is_alone_at() {
            return Err(format!(
                "the node's data is inconsistent with the other nodes as of entry {index}; \
                 rebuild the node"
            ));
        }
        if self.has_duplicate.load(Ordering::Relaxed) {
            return Err("another process is running as this node; stop one of them".to_owned());
        }
        Ok(())
    }

    /// Whether a quorum has answered this node since it was started.
    pub(crate) fn has_heard_quorum(&self) -> bool {
        self.has_heard_quorum.load(Ordering::Acquire)
    }

    /// Index of the latest checkpoint at which all voters that answer hold the same state.
    pub(crate) fn equal_at(&self) -> Option<u64> {
        Some(self.equal_at.load(Ordering::Relaxed)).filter(|&index| index != 0)
    }

    /// Index of the first checkpoint at which some member's state differed from this node's.
    pub(crate) fn differs_at(&self) -> Option<u64> {
        Some(self.differs_at.load(Ordering::Relaxed)).filter(|&index| index != 0)
    }

    /// The same, if this node alone has such a state.
    pub(crate) fn is_alone_at(&self) -> Option<u64> {
        Some(self.is_alone_at.load(Ordering::Relaxed)).filter(|&index| index != 0)
    }

    /// Returns the facts about the other members, by id.
    pub(crate) fn peers(&self) -> Vec<PeerHealth> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let own = self.time.distance(self.time.shown());
        let peer = |(id, known): (NodeId, KnownReport<'_>)| {
            let KnownReport { heard, silence, is_fresh, is_relayed } = known;
            let ReceivedReport { clock_distance_ms, ref report, ref addition, .. } = *heard;
            PeerHealth {
                id,
                version: report.version.clone(),
                role: report.role,
                term: report.term,
                applied: report.applied,
                clock_offset_ms: clock_distance_ms.saturating_sub(own),
                keeps_up: is_fresh && heard.keeps_up && (is_relayed || !heard.pause.is_zero()),
                alerts: addition.alerts,
                silence,
                is_fresh,
                round_trip: self.timeouts.round_trips().to(id).filter(|_| is_fresh && !is_relayed),
                feature_level: addition.feature_level,
                not_ready: addition.not_ready.clone(),
                drained: addition.drained,
                outbound_only: addition.outbound_only,
                distances: addition.distances,
            }
        };
        let rosters = self.rosters();
        self.known(&heard, &rosters).into_iter().map(peer).collect()
    }

    /// The speeds of the other members that have answered recently.
    pub(crate) fn speeds(&self) -> BTreeMap<NodeId, Speed> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let rosters = self.rosters();
        let fresh = self.known(&heard, &rosters).into_iter().filter(|(_, known)| known.is_fresh);
        fresh.map(|(id, known)| (id, known.heard.addition.speed)).collect()
    }

    fn is_fresh(&self, heard: &ReceivedReport) -> bool {
        heard.at.elapsed() < self.timeouts.for_any(FRESH + heard.pause / 2, 6)
    }

    /// What the witness `id` holds, if it has said so recently, at `since` or later.
    pub(crate) fn holdings_since(&self, id: NodeId, since: Instant) -> Option<Holdings> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let heard = heard.get(&id).filter(|heard| heard.at >= since && self.is_fresh(heard))?;
        Some(heard.addition.holdings.clone())
    }

    /// The process that has last reported as `id`, and the index of its latest checkpoint.
    fn latest_checkpoint_of(&self, id: NodeId) -> Option<(u64, u64)> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let report = &heard.get(&id)?.report;
        Some((report.instance, report.checkpoints.last().map_or(0, |(index, _)| *index)))
    }

    /// Returns a member that has answered recently but does not reach this node, and the reason.
    pub(crate) fn unreached(&self) -> Option<(NodeId, String)> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let mut fresh = heard.iter().filter(|(_, heard)| self.is_fresh(heard));
        let (&id, heard) = fresh.find(|(_, heard)| !heard.addition.unreached.is_empty())?;
        Some((id, heard.addition.unreached.clone()))
    }

    /// Whether this node has recently got a report from `id`, and `id` would lead.
    pub(crate) fn stands(&self, id: NodeId) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.get(&id).is_some_and(|heard| heard.report.stands && self.is_fresh(heard))
    }

    /// Whether `id` has said at `since` or later that it would lead.
    pub(crate) fn stands_since(&self, id: NodeId, since: Instant) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.get(&id).is_some_and(|heard| heard.report.stands && heard.at >= since)
    }

    /// Whether the process `instance` may still run as a member.
    fn may_run(&self, instance: u64) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let is_it =
            |one: &ReceivedReport| one.report.instance == instance && one.missed < MISSED_MAX;
        self.time.age() < ACQUAINTANCE || heard.values().any(is_it) || self.is_on_roster(instance)
    }

    /// Notes which members have not answered in the round that began at `begun`. If no quorum has
    /// answered, no member counts as missing, because the fault may be this node's own.
    fn note_missing(&self, begun: Instant, others: &[NodeId], votes: bool) {
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let answers = |one: &ReceivedReport| one.at >= begun;
        let present = others.iter().filter(|id| heard.get(id).is_some_and(answers)).count();
        let votes = usize::from(votes);
        let is_quorum = (present + votes) * 2 > others.len() + votes;
        for one in heard.values_mut() {
            let is_missing = !answers(one) && one.at.elapsed() >= one.pause;
            one.missed = if is_quorum && is_missing { one.missed + 1 } else { 0 };
        }
    }

    /// Whether this node has recently got a report from `id`.
    pub(crate) fn hears(&self, id: NodeId) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let present = self.timeouts.for_any(PRESENT, 4);
        heard.get(&id).is_some_and(|heard| heard.at.elapsed() < present + heard.pause)
    }

    /// The same, if that report names no later term than `term`.
    pub(crate) fn hears_in(&self, id: NodeId, term: u64) -> bool {
        self.hears(id) && {
            let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
            heard.get(&id).is_some_and(|heard| heard.report.term <= term)
        }
    }

    /// Whether this node has got a report from `id` at `since` or later.
    pub(crate) fn hears_since(&self, id: NodeId, since: Instant) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.get(&id).is_some_and(|heard| heard.at >= since)
    }

    /// Notes that another process runs as this node, at `address`.
    pub(crate) fn note_duplicate(&self, address: &str) {
        if !self.has_duplicate.swap(true, Ordering::Relaxed) {
            tracing::error!(address, "another process runs as this node");
        }
    }

    fn note(
        &self,
        id: NodeId,
        clock_distance_ms: i64,
        mut report: HealthReport,
        addition: ReportExtension,
    ) {
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier = heard.remove(&id).filter(|it| it.report.instance == report.instance);
        let own_applied = earlier.as_ref().and_then(|earlier| earlier.own_applied);
        let digests = earlier.map(|earlier| earlier.report.checkpoints).unwrap_or_default();
        checkpoints::merge(&mut report.checkpoints, digests);
        let received = ReceivedReport::new(clock_distance_ms, report, addition);
        heard.insert(id, ReceivedReport { own_applied, ..received });
    }

    /// Notes, with the report that has just come from `id`, the `pause` until its next one and what
    /// this node has `applied`.
    fn note_pace(&self, id: NodeId, pause: Duration, applied: u64) {
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(heard) = heard.get_mut(&id) else { return };
        let expected = heard.own_applied.replace(applied).unwrap_or(applied);
        (heard.pause, heard.keeps_up) = (pause, heard.report.applied >= expected);
    }
}

impl Cluster {
    /// A number that tells this process from every other that runs, or ran, as a member.
    pub fn instance(&self) -> u64 {
        self.inner.instance
    }

    /// Whether the process known as `instance` may still run, as far as this node can tell.
    pub fn may_run(&self, instance: u64) -> bool {
        instance == self.inner.instance || self.inner.survey.may_run(instance)
    }

    /// The time, by a clock that was compared with those of a quorum.
    ///
    /// # Errors
    /// When this node must decide nothing by its clock.
    pub fn time(&self) -> Result<Timestamp, ProposeError> {
        self.inner.survey.time().map_err(|reason| ProposeError::Unfit { reason })
    }

    /// The time for a deputy in offline mode. One that has started without a quorum has only its own clock.
    ///
    /// # Errors
    /// Why this node must not decide anything, even offline.
    pub fn offline_time(&self) -> Result<Timestamp, String> {
        self.fault().map_or(Ok(()), |fault| Err(fault.to_owned()))?;
        self.inner.survey.offline_time(|| self.look(RecordedTime::of))
    }

    /// Why this node must not decide anything; `None` if it may.
    pub fn unfit(&self) -> Option<String> {
        let fault = self.fault().map(str::to_owned);
        fault.or_else(|| self.inner.survey.time().err())
    }

    /// Why this node must not examine requests. `None` if it may. This call costs next to nothing,
    /// unless the node is a little behind, as after an election. Then it waits for the entries.
    pub async fn cannot_examine(&self) -> Option<String> {
        let lag = |applied: u64| self.inner.contact.lag(applied);
        if lag(self.inner.view.applied()).is_some_and(|behind| behind <= LAG_MAX) {
            let mut changes = self.changes();
            let caught_up = changes.wait_for(|applied| lag(*applied).is_none());
            drop(TypeConfig::timeout(self.timeouts().quorum_silence(), caught_up).await);
        }
        self.unfit().or_else(|| self.lagging())
    }

    /// Why this node must not examine anything yet: its state is too old.
    pub(crate) fn lagging(&self) -> Option<String> {
        let behind = self.inner.contact.lag(self.inner.view.applied())?;
        Some(format!("the node is {behind} entries behind the leader and is catching up"))
    }
}
