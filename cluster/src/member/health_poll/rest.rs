//! A learner rests: it talks only to the leader, and seldom.
//!
//! It checks in once in each [`REST`], and at once if it has news or a request waits in vain. The
//! leader's answer can only confirm what the learner knows. If their clocks or states do not fit,
//! the learner asks the voters, so that a majority decides who is wrong.

use std::collections::BTreeSet;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_proto::Roster;

use super::HealthPoll;
use super::question::{Wanted, ask};
use super::round::ask_voters;
use crate::Cluster;
use crate::peer::heartbeat::REST;
use crate::raft_types::{Instant, Membership, NodeId, TypeConfig};
use crate::time::clock_sync::RecordedTime;

/// The first feature level whose releases let learners rest.
const LEVEL_WITH_REST: u32 = 3;
/// The silence after which a learner checks in early: the heartbeat between two check-ins is late.
const QUIET_MAX: Duration = Duration::from_secs(3);

/// What a leader with a quorum has found when it compared the voters.
#[derive(Clone, Copy)]
pub(super) struct LeaderView {
    /// How far the voters' median is from this node's steady clock, in milliseconds.
    time_distance_ms: i64,
    equal_at: u64,
    differs_at: u64,
}

impl LeaderView {
    /// Takes it from the roster of a member whose clock is at `clock_distance_ms`.
    pub(super) fn of(roster: &Roster, clock_distance_ms: i64) -> Option<Self> {
        Some(Self {
            time_distance_ms: clock_distance_ms.saturating_sub(roster.leader_clock_error_ms?),
            equal_at: roster.equal_at,
            differs_at: roster.differs_at,
        })
    }
}

/// The questions of a resting learner to its leader.
#[derive(Default)]
pub(super) struct CheckIns {
    /// The last one, if the leader has confirmed everything.
    confirmed: Option<CheckIn>,
}

struct CheckIn {
    at: Instant,
    /// What the learner has said about itself: why it is not ready, and its alerts.
    said: (Option<String>, u32),
}

impl CheckIns {
    /// Checks in if that is due. Returns whether this node rests, and needs to ask nobody else.
    pub(super) async fn look(&mut self, cluster: &Cluster, membership: &Membership) -> bool {
        let (survey, contact) = (&cluster.inner.survey, &cluster.inner.contact);
        let last = self.confirmed.take();
        let Some((leader, address)) = leader_to_rest_under(cluster, membership) else {
            contact.end_rest();
            return false;
        };
        let said = (cluster.status().unready(), survey.alerts.load(Ordering::Relaxed));
        let is_calm =
            contact.rests_under(leader) && !contact.is_urgent() && contact.quiet_for() < QUIET_MAX;
        self.confirmed = last.filter(|it| is_calm && it.said == said && it.at.elapsed() < REST);
        if self.confirmed.is_some() {
            return true;
        }
        let at = TypeConfig::now();
        contact.check_in(leader);
        // One of the voters may lead next, and the request must not wait for a connection then.
        let connect_to_voters = async {
            contact.overdue(leader).await;
            ask_voters(cluster, membership).await;
            std::future::pending().await
        };
        let view = tokio::select! {
            biased;
            view = ask(cluster, leader, &address, Wanted::Roster) => view,
            never = connect_to_voters => never,
        };
        let Some(view) = view else { return false };
        contact.note_answer(leader);
        let recorded = cluster.inner.view.facts().time;
        if !survey.is_confirmed(leader, view, recorded) {
            return false;
        }
        survey.watch(BTreeSet::from([leader]));
        self.confirmed = Some(CheckIn { at, said });
        true
    }

    /// The time until the next one, while this node rests.
    pub(super) fn time_left(&self, cluster: &Cluster) -> Option<Duration> {
        let regular = REST.saturating_sub(self.confirmed.as_ref()?.at.elapsed());
        Some(regular.min(QUIET_MAX.saturating_sub(cluster.inner.contact.quiet_for())))
    }
}

/// The leader and its address, if this node is a learner that hears it and has checked its own data.
fn leader_to_rest_under(cluster: &Cluster, membership: &Membership) -> Option<(NodeId, String)> {
    let (survey, contact) = (&cluster.inner.survey, &cluster.inner.contact);
    let leader = contact.last()?.leader;
    let may_rest = membership.non_write_voter_ids().any(|id| id == cluster.inner.node_id)
        && !cluster.runs_as_witness()
        && survey.has_heard_quorum()
        && contact.hears(leader)
        && !survey.runs_older_release(leader);
    membership.get_node(&leader).filter(|_| may_rest).map(|node| (leader, node.addr.clone()))
}

impl HealthPoll {
    fn runs_older_release(&self, id: NodeId) -> bool {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.get(&id).is_some_and(|heard| heard.addition.feature_level < LEVEL_WITH_REST)
    }

    /// Whether this node has the same state as `leader`, and the time that it tells. If so, the
    /// leader's findings hold for this node too.
    fn is_confirmed(&self, leader: NodeId, view: LeaderView, recorded: RecordedTime) -> bool {
        let told = {
            let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
            heard.get(&leader).map(|heard| heard.report.checkpoints.clone()).unwrap_or_default()
        };
        let mut equal_at = 0;
        for (index, own) in self.checkpoints.latest() {
            match told.iter().find(|(at, _)| *at == index) {
                Some((_, digest)) if *digest != own => return false,
                Some(_) if index <= view.equal_at => equal_at = equal_at.max(index),
                Some(_) | None => {}
            }
        }
        self.equal_at.fetch_max(equal_at, Ordering::Relaxed);
        if self.differs_at().is_none() {
            self.differs_at.store(view.differs_at, Ordering::Relaxed);
        }
        self.time.follow(view.time_distance_ms, recorded) && self.time().is_ok()
    }
}
