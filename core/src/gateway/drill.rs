//! Failover drills: for a set time, some nodes ignore RADIUS sign-ins.
//!
//! All nodes report what they see, and the state judges each [trial](super::trial). A node never needs
//! the state to stop ignoring.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{DrillRequest, DrillVerdict, Handling, IgnoredSignIn, RadiusGateway, SignInKey, Trial};
use crate::limits::{DRILL_RESULTS_MAX, DRILL_WAIT_MS_MAX, DRILLS_MAX, GATEWAYS_MAX};
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// One drill.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drill {
    /// The first drill has the number 1.
    pub number: u64,
    /// The name of the silenced node or site.
    pub target: Arc<str>,
    /// The nodes that ignore RADIUS.
    pub silenced: Arc<[NodeId]>,
    /// The nodes that were healthy at the start. The failure of one ends the drill.
    pub watched: Arc<[NodeId]>,
    /// When it started.
    pub since: Timestamp,
    /// When it ends at the latest.
    pub until: Timestamp,
    /// `None` while it runs.
    pub end: Option<DrillEnd>,
}

/// What a node does during a drill.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrillRole {
    /// It ignores sign-ins.
    Silenced,
    /// It answers them as always.
    Serving,
}

/// How a drill has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillEnd {
    /// When.
    pub time: Timestamp,
    /// Why.
    pub ending: DrillEnding,
    /// The result for each gateway, in their order.
    pub results: Arc<[GatewayResult]>,
}

/// Why a drill has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrillEnding {
    /// Its time was over.
    Completed,
    /// An administrator has stopped it.
    Stopped,
    /// This node has failed, was drained, or has lost the quorum.
    NodeFailed(NodeId),
    /// This node has restarted, and so has forgotten what it saw.
    NodeRestarted(NodeId),
}

/// The result of a drill for one gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayResult {
    /// The gateway.
    pub gateway: RadiusGateway,
    /// The name that its application had.
    pub application: Arc<str>,
    /// The verdict.
    pub verdict: DrillVerdict,
    /// Ignored sign-ins that were answered later.
    pub delayed: u32,
    /// Ignored sign-ins that were never answered.
    pub failed: u32,
    /// Ignored sign-ins whose gateway still waited at the end. Their fate is unknown.
    pub interrupted: u32,
}

/// The sums over some results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DrillTotals {
    /// Gateways that have failed over, or were not affected.
    pub passed: u64,
    /// Gateways that have not failed over.
    pub failed: u64,
    /// The other gateways.
    pub not_tested: u64,
    /// See [`GatewayResult::delayed`].
    pub delayed_sign_ins: u64,
    /// See [`GatewayResult::failed`].
    pub failed_sign_ins: u64,
    /// See [`GatewayResult::interrupted`].
    pub interrupted_sign_ins: u64,
}

/// The latest drills, and the progress of the one that runs.
#[derive(Clone, Default)]
pub struct Drills {
    pub(crate) records: OrdMap<u64, Arc<Drill>>,
    pub(crate) trials: OrdMap<RadiusGateway, Trial>,
    /// An answered one stays until its deadline, so that a late report of an earlier retry is recognised.
    pub(crate) ignored: OrdMap<SignInKey, IgnoredSignIn>,
}

impl Drill {
    /// What `node` does during this drill.
    pub fn role_of(&self, node: NodeId) -> DrillRole {
        if self.silenced.contains(&node) { DrillRole::Silenced } else { DrillRole::Serving }
    }
}

impl DrillTotals {
    /// Adds `results` up.
    pub fn of(results: &[GatewayResult]) -> Self {
        let mut totals = Self::default();
        for result in results {
            match result.verdict {
                DrillVerdict::FailedOver(_) | DrillVerdict::Unaffected => totals.passed += 1,
                DrillVerdict::DidNotFailOver => totals.failed += 1,
                DrillVerdict::Inconclusive | DrillVerdict::SentNothing => totals.not_tested += 1,
            }
            totals.delayed_sign_ins += u64::from(result.delayed);
            totals.failed_sign_ins += u64::from(result.failed);
            totals.interrupted_sign_ins += u64::from(result.interrupted);
        }
        totals
    }
}

impl Drills {
    /// The drills that are kept, the oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &Drill> {
        self.records.iter().map(|(_, drill)| &**drill)
    }

    /// The drill with this number, if it is still kept.
    pub fn get(&self, number: u64) -> Option<&Drill> {
        self.records.get(&number).map(Arc::as_ref)
    }

    /// The latest drill.
    pub fn latest(&self) -> Option<&Drill> {
        self.records.get_max().map(|(_, drill)| &**drill)
    }

    /// The drill whose end is not recorded yet. Its time may be over.
    pub fn running(&self) -> Option<&Drill> {
        self.latest().filter(|drill| drill.end.is_none())
    }

    /// Whether the silenced nodes answer `gateway` again.
    pub fn is_spared(&self, gateway: RadiusGateway) -> bool {
        self.trials.get(&gateway).is_some_and(Trial::is_spared)
    }

    /// Whether `gateway` has sent an ignored sign-in to another node. Then ignoring it only causes a delay.
    pub fn retries_elsewhere(&self, gateway: RadiusGateway) -> bool {
        self.trials.get(&gateway).is_some_and(|trial| trial.slowest_ms.is_some())
    }

    /// Whether this sign-in was ignored, and is neither answered nor given up.
    pub fn is_waiting(&self, key: SignInKey) -> bool {
        self.ignored.get(&key).is_some_and(|sign_in| sign_in.answered.is_none())
    }

    /// Whether the next report would find a sign-in that has failed.
    pub fn has_overdue(&self, now: Timestamp) -> bool {
        self.ignored.iter().any(|(_, it)| it.answered.is_none() && it.deadline <= now)
    }

    /// Whether it may change a verdict that a node has answered this sign-in.
    pub fn awaits(&self, key: SignInKey, role: DrillRole) -> bool {
        let trial = self.trials.get(&key.gateway);
        self.is_waiting(key)
            || trial.map_or(role == DrillRole::Serving, |trial| trial.awaits_answer(role))
    }

    pub(crate) fn next_number(&self) -> u64 {
        self.latest().map_or(1, |latest| latest.number + 1)
    }

    pub(crate) fn put(&mut self, drill: Drill) {
        self.records.insert(drill.number, Arc::new(drill));
    }

    /// Takes in what a node has seen, and gives up the sign-ins whose time is over.
    pub(crate) fn note(&mut self, requests: &[DrillRequest], role: DrillRole, now: Timestamp) {
        for request in requests {
            let gateway = request.key.gateway;
            let known = self.trials.get(&gateway).copied();
            if known.is_none() && self.trials.len() >= GATEWAYS_MAX {
                continue;
            }
            let mut trial = known.unwrap_or_default();
            let time = Timestamp(now.0.saturating_sub(request.age_ms.into()));
            match request.handling {
                Handling::Ignored(wait_ms) => {
                    trial.note_ignored(time);
                    self.note_ignored(request.key, time, wait_ms.into());
                }
                Handling::Answered if role == DrillRole::Silenced => {
                    trial.note_answered_by_silenced(time);
                    trial.delayed += u32::from(self.note_answered(request.key, time).is_some());
                }
                Handling::Answered => {
                    trial.note_answered_elsewhere(time);
                    let delay_ms = self.note_answered(request.key, time);
                    trial.delayed += u32::from(delay_ms.is_some());
                    trial.slowest_ms = trial.slowest_ms.max(delay_ms);
                }
            }
            self.trials.insert(gateway, trial);
        }
        self.expire(now);
    }

    fn note_ignored(&mut self, key: SignInKey, time: Timestamp, wait_ms: u64) {
        let new = IgnoredSignIn { since: time, deadline: time, answered: None };
        let mut sign_in = match self.ignored.get(&key).copied() {
            Some(IgnoredSignIn { answered: Some(answered), .. }) if time <= answered => return,
            Some(waiting @ IgnoredSignIn { answered: None, .. }) => waiting,
            Some(_) | None => new,
        };
        let latest = sign_in.since.plus_ms(DRILL_WAIT_MS_MAX);
        sign_in.deadline = sign_in.deadline.max(time.plus_ms(wait_ms)).min(latest);
        self.ignored.insert(key, sign_in);
    }

    /// Returns how long the sign-in has waited, if it was ignored before.
    fn note_answered(&mut self, key: SignInKey, time: Timestamp) -> Option<u64> {
        let sign_in =
            self.ignored.get_mut(&key).filter(|it| it.answered.is_none() && time > it.since)?;
        sign_in.answered = Some(time);
        Some(time.ms_since(sign_in.since))
    }

    fn expire(&mut self, now: Timestamp) {
        let over = self.ignored.iter().filter(|(_, sign_in)| sign_in.deadline <= now);
        for (key, sign_in) in over.map(|(&key, &sign_in)| (key, sign_in)).collect::<Vec<_>>() {
            self.ignored.remove(&key);
            if sign_in.answered.is_none()
                && let Some(trial) = self.trials.get_mut(&key.gateway)
            {
                trial.note_failed(sign_in);
            }
        }
    }

    fn waiting_at(&self, gateway: RadiusGateway) -> u32 {
        let all = self.ignored.range(SignInKey { gateway, user: 0 }..);
        let here = all.take_while(|(key, _)| key.gateway == gateway);
        here.map(|(_, sign_in)| u32::from(sign_in.answered.is_none())).sum()
    }

    /// Drops the oldest drills beyond the limits. Their totals stay in the audit log.
    fn trim(&mut self) {
        let results = |drill: &Drill| drill.end.as_ref().map_or(0, |end| end.results.len());
        while (self.records.len() > DRILLS_MAX
            || self.iter().map(results).sum::<usize>() > DRILL_RESULTS_MAX)
            && let Some(&(oldest, _)) = self.records.get_min()
        {
            self.records.remove(&oldest);
        }
    }

    pub(super) fn correct_time(&mut self, shift: Shift) {
        let moved = |drill: &Drill| Drill {
            since: shift.moment(drill.since),
            until: shift.end(drill.since, drill.until),
            end: drill.end.clone().map(|end| DrillEnd { time: shift.moment(end.time), ..end }),
            ..drill.clone()
        };
        self.records = self.iter().map(|drill| (drill.number, Arc::new(moved(drill)))).collect();
        if shift.corrects_all_times {
            self.trials = self.trials.iter().map(|(&key, it)| (key, it.corrected(shift))).collect();
            self.ignored =
                self.ignored.iter().map(|(&key, it)| (key, it.corrected(shift))).collect();
        }
    }
}

impl State {
    /// The results of `drill`. While it runs, they are those so far.
    pub fn drill_results(&self, drill: &Drill) -> Arc<[GatewayResult]> {
        if let Some(end) = &drill.end {
            return end.results.clone();
        }
        let drills = &self.gateways.drills;
        let mut trials: BTreeMap<_, _> =
            self.active_gateways(drill.since).map(|it| (it, None)).collect();
        trials.extend(drills.trials.iter().map(|(&gateway, &trial)| (gateway, Some(trial))));
        let results = trials.into_iter().filter_map(|(gateway, trial)| {
            Some(GatewayResult {
                gateway,
                application: self.client(gateway.client)?.name.clone(),
                verdict: trial.map_or(DrillVerdict::SentNothing, |trial| trial.verdict()),
                delayed: trial.map_or(0, |trial| trial.delayed),
                failed: trial.map_or(0, |trial| trial.failed),
                interrupted: drills.waiting_at(gateway),
            })
        });
        results.collect()
    }

    /// Records the end of the running drill. `time` is when the nodes stopped ignoring.
    pub(crate) fn end_drill(&mut self, ending: DrillEnding, time: Timestamp) {
        let Some(drill) = self.gateways.drills.running().cloned() else { return };
        let time = time.min(drill.until).max(drill.since);
        self.gateways.drills.expire(time);
        let results = self.drill_results(&drill);
        for result in results.iter() {
            self.gateways.coverage.follow_drill(result.gateway, result.verdict, &drill.silenced);
        }
        let drills = &mut self.gateways.drills;
        drills.trials = OrdMap::default();
        drills.ignored = OrdMap::default();
        drills.put(Drill { end: Some(DrillEnd { time, ending, results }), ..drill });
        drills.trim();
    }
}
