//! Decides which sign-ins a node ignores during one drill, and collects what it must report. It does no I/O.

use std::collections::BTreeMap;
use std::mem::take;
use std::time::Duration;

use watchword_core::gateway::{
    DrillRequest, DrillRole, Drills, Handling, RadiusGateway, SignInKey,
};
use watchword_core::id::RequestId;

/// How much longer than its timeout a gateway may take to turn to another node. This includes our reports.
const GRACE: Duration = Duration::from_secs(3);
/// How long after its latest copy of a request a proxy gives a server up. This is the default of FreeRADIUS.
const PROXY_RESPONSE_WINDOW: Duration = Duration::from_secs(20);
/// Sign-ins of one gateway that are ignored at a time, where more than one is.
const IGNORED_MAX: usize = 64;
/// How long an answered sign-in is remembered. The node that has ignored it may report that later.
const ANSWER_MEMORY: Duration = Duration::from_secs(10);
/// Requests that are remembered, of each kind. Beyond that, a node answers everything.
const REMEMBERED_MAX: usize = 100_000;
/// Requests in one report.
const REPORT_MAX: usize = 2_000;

/// The request that begins a sign-in. Those that answer a challenge are always processed.
#[derive(Clone, Copy)]
pub struct FirstRequest {
    /// The sign-in.
    pub key: SignInKey,
    /// A retransmission has the same.
    pub id: RequestId,
    /// How long the gateway waits for one server.
    pub timeout: Duration,
    /// Whether the gateway is a proxy. That takes a server for alive as long as it answers anything.
    pub is_from_proxy: bool,
}

/// A request, on the clock that never jumps.
#[derive(Clone, Copy)]
pub(super) struct Arrival {
    key: SignInKey,
    at: Duration,
    handling: Handling,
}

/// One node's part in one drill.
pub(super) struct Participation {
    role: DrillRole,
    /// The progress of the drill, as this node has last seen it.
    drills: Drills,
    /// The node ignores nothing after this time, unless [`Self::renew`] has found all well.
    safe_until: Duration,
    ignored: BTreeMap<SignInKey, LatestCopy>,
    unreported: Vec<Arrival>,
}

struct LatestCopy {
    id: RequestId,
    at: Duration,
}

/// The requests that a node has taken from its [`Participation`], until they are reported or forgotten.
#[derive(Default)]
pub(super) struct Outbox {
    ignored: Vec<Arrival>,
    answered: BTreeMap<SignInKey, Duration>,
}

impl Participation {
    pub(super) fn new(role: DrillRole) -> Self {
        Self {
            role,
            drills: Drills::default(),
            safe_until: Duration::ZERO,
            ignored: BTreeMap::new(),
            unreported: Vec::new(),
        }
    }

    pub(super) fn renew(&mut self, safe_until: Duration) {
        self.safe_until = safe_until;
    }

    /// Takes over the progress that the log has, with this node's reports of all requests before `reported`.
    pub(super) fn follow(&mut self, drills: Drills, reported: Duration) {
        self.ignored.retain(|&key, copy| copy.at >= reported || drills.is_waiting(key));
        self.drills = drills;
    }

    /// Whether the node ignores `request`, which arrives `now`.
    pub(super) fn ignores(&mut self, request: FirstRequest, now: Duration) -> bool {
        if self.unreported.len() >= REMEMBERED_MAX {
            return false;
        }
        let FirstRequest { key, id, .. } = request;
        if !self.may_ignore(request, now) {
            self.unreported.push(Arrival { key, at: now, handling: Handling::Answered });
            return false;
        }
        let wait = match self.ignored.insert(key, LatestCopy { id, at: now }) {
            None => request.timeout,
            // The gateway has not given up. Its pauses may double, whatever timeout its application has.
            Some(earlier) if earlier.id == id => 2 * now.saturating_sub(earlier.at),
            // A user who keeps trying must not prolong the wait.
            Some(_) => return true,
        };
        let wait = if request.is_from_proxy { wait.max(PROXY_RESPONSE_WINDOW) } else { wait };
        let handling = Handling::Ignored(ms(wait + GRACE));
        self.unreported.push(Arrival { key, at: now, handling });
        true
    }

    fn may_ignore(&self, request: FirstRequest, now: Duration) -> bool {
        let key = request.key;
        if !self.is_silent_for(key.gateway, now) {
            // A proxy never moves a pending request, and an answer to one would bring it back to this node.
            let is_copy = self.ignored.get(&key).is_some_and(|latest| latest.id == request.id);
            return request.is_from_proxy && is_copy && now < self.safe_until;
        }
        // One sign-in at a time is all that a gateway without a second server can lose.
        let is_cheap = self.drills.retries_elsewhere(key.gateway);
        let most = if request.is_from_proxy || is_cheap { IGNORED_MAX } else { 1 };
        self.ignored.contains_key(&key)
            || self.drills.is_waiting(key)
            || (self.ignored_at(key.gateway) < most && self.ignored.len() < REMEMBERED_MAX)
    }

    /// Whether the node may ignore anything from `gateway` now.
    pub(super) fn is_silent_for(&self, gateway: RadiusGateway, now: Duration) -> bool {
        self.role == DrillRole::Silenced && now < self.safe_until && !self.drills.is_spared(gateway)
    }

    /// How many ignored sign-ins of `gateway` wait for another node.
    pub(super) fn ignored_at(&self, gateway: RadiusGateway) -> usize {
        self.ignored
            .range(SignInKey { gateway, user: 0 }..=SignInKey { gateway, user: u64::MAX })
            .count()
    }

    /// Whether any ignored sign-in waits for another node.
    pub(super) fn has_ignored(&self, now: Duration) -> bool {
        now < self.safe_until && !self.ignored.is_empty()
    }

    pub(super) fn take_unreported(&mut self) -> Vec<Arrival> {
        take(&mut self.unreported)
    }
}

impl Outbox {
    pub(super) fn add(&mut self, arrivals: Vec<Arrival>, now: Duration) {
        self.answered.retain(|_, at| now.saturating_sub(*at) < ANSWER_MEMORY);
        for arrival in arrivals {
            match arrival.handling {
                Handling::Ignored(_) => self.ignored.push(arrival),
                Handling::Answered => _ = self.answered.insert(arrival.key, arrival.at),
            }
        }
    }

    /// All ignored requests, and the answered ones that may change a verdict. Those can be reported twice.
    pub(super) fn report(
        &self,
        drills: &Drills,
        role: DrillRole,
        now: Duration,
    ) -> Vec<DrillRequest> {
        let answered = self.answered.iter().filter(|(key, _)| drills.awaits(**key, role));
        let answered =
            answered.map(|(&key, &at)| Arrival { key, at, handling: Handling::Answered });
        let arrivals =
            self.ignored.iter().copied().take(REPORT_MAX).chain(answered.take(REPORT_MAX));
        let request = |Arrival { key, at, handling }| DrillRequest {
            key,
            age_ms: ms(now.saturating_sub(at)),
            handling,
        };
        arrivals.map(request).collect()
    }

    /// Notes that the log has the latest report. Returns the time before which it has all ignored requests.
    pub(super) fn note_reported(&mut self, now: Duration) -> Duration {
        self.ignored.drain(..self.ignored.len().min(REPORT_MAX));
        self.ignored.first().map_or(now, |arrival| arrival.at)
    }
}

fn ms(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}
