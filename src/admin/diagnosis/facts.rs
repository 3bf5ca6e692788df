//! All that a diagnosis rests on.

use std::fmt;

use watchword_admin_kit::Result;
use watchword_api::{self as api, Permission, ReasonCode};
use watchword_auth::{ClusterTraffic, TrafficReport};
use watchword_core::access::actor::Actor;
use watchword_core::access::role::UserScope;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::attempt::{Asker, Attempt, Verdict};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::{MINUTE_MS, Timestamp};
use watchword_domain_applications::gateway::redundancy::node_label;

use super::changes::RecentChanges;
use super::collect::ClusterReport;

/// The last minutes. It begins at a full minute, because nodes count requests by the minute.
#[derive(Clone, Copy)]
pub(super) struct Period {
    pub(super) minutes: u32,
    pub(super) since: Timestamp,
    pub(super) now: Timestamp,
}

impl Period {
    pub(super) fn new(now: Timestamp, minutes: u32) -> Self {
        let first = (now.0 / MINUTE_MS).saturating_sub(minutes.into());
        Self { minutes, since: Timestamp(first * MINUTE_MS), now }
    }

    /// Whether it includes this minute since 1970.
    pub(super) fn has_minute(self, minute: u32) -> bool {
        u64::from(minute) * MINUTE_MS >= self.since.0
    }

    /// How many of its minutes `report` has counted, rounded up. `None`: all of them.
    pub(super) fn minutes_covered_by(self, report: &TrafficReport) -> Option<u32> {
        let counted_ms = report.now.ms_since(report.counted_since);
        let minutes = u32::try_from(counted_ms.div_ceil(MINUTE_MS)).ok()?.max(1);
        (minutes < self.minutes).then_some(minutes)
    }

    /// The sum of the counts of those `minutes` that it includes.
    pub(super) fn count(self, minutes: &[(u32, u32)]) -> u64 {
        let within = minutes.iter().filter(|(minute, _)| self.has_minute(*minute));
        within.map(|(_, count)| u64::from(*count)).sum()
    }
}

impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&api::last_minutes(self.minutes))
    }
}

/// Who asks for the diagnosis.
pub(super) struct Reader {
    actor: Actor,
    /// A role for some groups sees no counts that include other users.
    pub(super) sees_everybody: bool,
}

impl Reader {
    pub(super) fn new(state: &State, actor: Actor) -> Result<Self> {
        let sees_everybody = state.reach(&actor, api::Diagnose::NEEDS)? == UserScope::Everybody;
        Ok(Self { actor, sees_everybody })
    }

    fn sees(&self, state: &State, user: Option<UserId>) -> bool {
        self.sees_everybody
            || state.check_permission(&self.actor, api::Diagnose::NEEDS, user).is_ok()
    }
}

/// The result of a user's own sign-in.
#[derive(Clone, Copy)]
pub(super) struct SignIn<'a> {
    pub(super) number: u64,
    pub(super) client: ClientId,
    pub(super) attempt: &'a Attempt,
}

impl SignIn<'_> {
    pub(super) fn time(&self) -> Timestamp {
        self.attempt.decided()
    }

    pub(super) fn code(&self) -> ReasonCode {
        self.attempt.verdict.into()
    }

    pub(super) fn is_allowed(&self) -> bool {
        matches!(self.attempt.verdict, Verdict::Accepted(_))
    }
}

pub(super) struct Facts<'a> {
    pub(super) state: &'a State,
    pub(super) reader: Reader,
    pub(super) period: Period,
    pub(super) nodes: ClusterReport,
    /// The requests at the nodes whose clocks are right.
    pub(super) traffic: ClusterTraffic,
    pub(super) changes: RecentChanges,
    /// Those of the period that the reader may see, the oldest first.
    pub(super) sign_ins: Vec<SignIn<'a>>,
}

impl<'a> Facts<'a> {
    pub(super) fn new(
        state: &'a State,
        reader: Reader,
        period: Period,
        nodes: ClusterReport,
        changes: RecentChanges,
    ) -> Self {
        let traffic = ClusterTraffic::merge(&nodes.traffic, period.now);
        let sign_ins = sign_ins(state, &reader, period.since);
        Self { state, reader, period, nodes, traffic, changes, sign_ins }
    }

    /// Whether the period may have had more sign-ins than the state keeps.
    pub(super) fn lacks_earlier_sign_ins(&self) -> bool {
        let attempts = self.state.attempts();
        let first = attempts.first();
        first > 0 && attempts.get(first).is_some_and(|oldest| oldest.time >= self.period.since)
    }

    /// Whether the reader has `permission` for anybody.
    pub(super) fn permits(&self, permission: Permission) -> bool {
        self.state.check_some(&self.reader.actor, permission).is_ok()
    }

    /// Whether the reader has `permission` for what concerns `user`, or no user.
    pub(super) fn permits_for(&self, permission: Permission, user: Option<UserId>) -> bool {
        self.state.check_permission(&self.reader.actor, permission, user).is_ok()
    }

    /// Whether the reader may see the sign-ins of `user`, or those of unknown names.
    pub(super) fn shows(&self, user: Option<UserId>) -> bool {
        self.reader.sees(self.state, user)
    }

    /// The name of a node, or "node" and its ID.
    pub(super) fn node_name(&self, id: NodeId) -> String {
        node_label(self.state, id)
    }

    /// Some nodes for a sentence.
    pub(super) fn node_names(&self, ids: impl IntoIterator<Item = NodeId>) -> String {
        api::listed(ids.into_iter().map(|id| self.node_name(id)), "and")
    }
}

/// Only the sign-ins in memory count, so that the busiest cluster answers in bounded time.
fn sign_ins<'a>(state: &'a State, reader: &Reader, since: Timestamp) -> Vec<SignIn<'a>> {
    let attempts = state.attempts();
    let mut found = Vec::new();
    for number in (attempts.first().max(attempts.expired())..attempts.next()).rev() {
        let Some(attempt) = attempts.get(number).filter(|it| it.time >= since) else { break };
        let Asker::Client(client) = attempt.asker else { continue };
        let is_erased = attempt.user.is_some() && attempt.username.is_empty();
        if attempt.decided() >= since
            && !is_erased
            && !state.went_on(number)
            && reader.sees(state, attempt.user)
        {
            found.push(SignIn { number, client, attempt });
        }
    }
    found.reverse();
    // Incomplete and offline sign-ins are recorded late.
    found.sort_by_key(SignIn::time);
    found
}
