//! How fresh the state is on which a request works.
//!
//! By default, each look at the state asks the leader, which costs up to two round trips. A caller
//! can ask for less in two ways: the calls of one page share one fresh read (`page.rs`), and a node
//! that is cut off may show its last state. Logins use neither: they do not read the state here.

pub(crate) mod page;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use watchword_api::{self as api, Declaration, Operation};
use watchword_base::clock;
use watchword_cluster::ReadError;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::id::RequestId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use self::page::PageReads;
use crate::{Caller, Result};

/// How old the last state may be for a session. Its administrator may have lost access since.
const SESSION_STATE_AGE_MAX: Duration = Duration::from_secs(5 * 60);

/// What a request accepts in place of a fresh read of its own. The default accepts nothing else.
#[derive(Clone, Default)]
pub struct Freshness {
    page: Option<Arc<PageReads>>,
    /// Present if the request accepts the last state. It gets the age if that state is used.
    pub(crate) state_age: Option<Arc<OnceLock<Duration>>>,
}

impl Freshness {
    /// The age of the state on which the answer rests. `None`: it was fresh.
    pub fn state_age(&self) -> Option<Duration> {
        self.state_age.as_ref()?.get().copied()
    }
}

impl Caller {
    /// The freshness of a request that is made for this `page`. `accepts_last_state` counts only if
    /// the request `only_reads`.
    ///
    /// # Errors
    /// When a caller who accepts the last state wants to change something while this node is cut
    /// off. Such a caller would rather know that at once than wait for a leader.
    pub fn freshness(
        &self,
        page: Option<RequestId>,
        accepts_last_state: bool,
        only_reads: bool,
    ) -> Result<Freshness> {
        if accepts_last_state && !only_reads && self.cluster.cut_off_since().is_some() {
            return Err(ReadError::NoQuorum.into());
        }
        Ok(Freshness {
            page: page.map(|page| self.pages.reads_of(page)),
            state_age: (accepts_last_state && only_reads).then(Arc::default),
        })
    }

    /// The same, for a request with this freshness.
    #[must_use]
    pub fn with_freshness(&self, freshness: Freshness) -> Self {
        Self { freshness, ..self.clone() }
    }

    /// The same, but without the last state if this caller or this operation must not have it.
    #[must_use]
    pub fn for_operation(mut self, operation: &Declaration) -> Self {
        // A session counts for minutes. A key may last for ever, also one that was removed since.
        let is_program = matches!(self.context.actor, Actor::Application { .. });
        let is_for_reading = match operation.needs() {
            Some(permission) => permission != Permission::LogUsersIn,
            None => [api::ShowCaller::DECLARATION.name, api::ShowPortal::DECLARATION.name]
                .contains(&operation.name),
        };
        // The headers of a slow answer leave before it is known how old the state is.
        if is_program || !is_for_reading || operation.is_slow {
            self.freshness.state_age = None;
        }
        self
    }

    /// The same, for an `operation` that is needed most when there is no quorum.
    #[must_use]
    pub fn accepting_last_state(&self, operation: &Declaration) -> Self {
        let mut caller = self.clone();
        caller.freshness.state_age.get_or_insert_default();
        caller.for_operation(operation)
    }

    /// Returns a state that is as fresh as the request needs.
    pub(crate) async fn read(&self) -> Result<State, ReadError> {
        if !self.falls_back(|| self.cluster.cut_off_since()) {
            match self.catch_up_once().await {
                Err(ReadError::NoLeader | ReadError::NoQuorum)
                    if self.falls_back(|| self.cluster.state_complete_until()) => {}
                caught_up => caught_up?,
            }
        }
        Ok(self.cluster.state())
    }

    /// Returns this node's own state to a page, and a fresh one to any other caller. It is for what
    /// the pages cache anyway.
    pub async fn state_unless_cached(&self) -> Result<State> {
        if self.page().is_none() {
            return self.state().await;
        }
        self.falls_back(|| self.cluster.cut_off_since());
        Ok(self.cluster.state())
    }

    /// Whether the request accepts the last state, and there is one that is `complete_until` some
    /// time. If so, notes its age for the answer.
    pub(crate) fn falls_back(&self, complete_until: impl FnOnce() -> Option<Timestamp>) -> bool {
        let Some(state_age) = &self.freshness.state_age else { return false };
        let Some(time) = complete_until() else { return false };
        if matches!(self.context.actor, Actor::Session { .. })
            && age_of(time) > SESSION_STATE_AGE_MAX
        {
            return false;
        }
        state_age.get_or_init(|| age_of(time));
        true
    }

    /// Whether this node has heard from the cluster recently enough to accept a console session. If not, the
    /// console asks for a console code.
    ///
    /// # Errors
    /// When it has not, and the request does not accept the last state. Another node may accept the session.
    pub(crate) fn trusts_sessions(&self) -> Result<bool, ReadError> {
        if self.cluster.cut_off_since().is_none_or(|time| age_of(time) <= SESSION_STATE_AGE_MAX) {
            return Ok(true);
        }
        if self.freshness.state_age.is_some() { Ok(false) } else { Err(ReadError::NoQuorum) }
    }
}

/// The age of a state that is complete until `time`.
pub fn age_of(time: Timestamp) -> Duration {
    Duration::from_millis(clock::now().ms_since(time))
}
