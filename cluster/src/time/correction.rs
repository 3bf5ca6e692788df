//! Puts the time right after clocks were wrong.
//!
//! A node does not use a time that has leapt (`clock_sanity.rs`) until something confirms it. Here the
//! node asks the system, and an administrator can confirm the time. If clocks that ran ahead have
//! stamped entries, the leader puts the state's time back as soon as it knows the time. Otherwise
//! the state's time would stand still until the clocks have caught up.

use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use watchword_base::compiled_here;
use watchword_core::Command;
use watchword_core::command::{Checkpoint, CorrectTime};
use watchword_core::limits::TIME_AHEAD_MS;
use watchword_core::time::Timestamp;

use crate::Cluster;
use crate::blocking::off_thread;
use crate::propose::ProposeError;
use crate::raft_types::{Instant, TypeConfig};
use crate::time::clock_sanity::LEAP_MS;

/// Pause between two questions to the system.
const PERIOD: Duration = Duration::from_secs(10);
/// How long it may take to answer.
const ANSWER: Duration = Duration::from_secs(2);
/// How long it may take until a node leads that uses the time which an administrator has accepted.
const TIMEOUT: Duration = Duration::from_secs(30);
const RETRY: Duration = Duration::from_millis(100);
/// How long a node that has just started may take to hear the others' clocks.
const TELLING: Duration = Duration::from_secs(3);

/// Asks the system to confirm a time that has leapt.
#[derive(Default)]
pub(crate) struct TimeConfirmation {
    asked: Option<Instant>,
    /// The problem that was logged last.
    said: Option<String>,
}

impl TimeConfirmation {
    /// Checks whether this node uses the time that the others have told it, and asks the system if
    /// it does not.
    pub(crate) async fn look(&mut self, cluster: &Cluster) {
        let time = &cluster.inner.survey.time;
        let advice =
            time.advice().map(|advice| format!("sign-ins are suspended on this node: {advice}"));
        let is_doubted = advice.is_some();
        let problem = advice.or_else(|| cluster.time_problem());
        match &problem {
            Some(problem) if self.said.as_ref() != Some(problem) => tracing::error!("{problem}"),
            None if self.said.is_some() => tracing::info!("the time is valid again"),
            _ => {}
        }
        self.said = problem;
        if !is_doubted {
            return;
        }
        if self.asked.is_some_and(|asked| asked.elapsed() < PERIOD) {
            return;
        }
        self.asked = Some(TypeConfig::now());
        let is_synchronised = cluster.inner.is_synchronised.clone();
        let answer = TypeConfig::timeout(ANSWER, off_thread(move || is_synchronised())).await;
        if matches!(answer, Ok(Ok(true))) && time.trust().is_ok() {
            tracing::info!("accepting the time because the system clock is synchronised");
        }
    }
}

impl Cluster {
    /// Accepts the time on which the clocks of a majority agree, because an administrator says that
    /// it is right. The other nodes learn that from the health poll, because this node may be unable
    /// to win an election. Then it writes the time into the log, for later starts.
    ///
    /// # Errors
    /// When the clocks of no majority agree, or this node's own shows another time, or nobody
    /// leads.
    #[compiled_here]
    pub async fn accept_time(&self) -> Result<Timestamp, ProposeError> {
        let begun = TypeConfig::now();
        let time = &self.inner.survey.time;
        let telling = self.timeouts().for_unmeasured(TELLING, 3);
        while !time.has_agreed_time() && begun.elapsed() < telling {
            TypeConfig::sleep(RETRY).await;
        }
        time.trust().map_err(|reason| ProposeError::Unfit { reason })?;
        loop {
            let command = self.correction().unwrap_or(Checkpoint.into());
            match self.propose(command).await {
                // Nobody leads before the next health poll, and the election after it.
                Err(ProposeError::NoLeader) if begun.elapsed() < TIMEOUT => {
                    TypeConfig::sleep(RETRY).await;
                }
                proposed => return proposed.and_then(|_| self.time()),
            }
        }
    }

    /// Returns by how many milliseconds the state's time is ahead, if normal clock errors cannot
    /// explain it: the clocks of two leaders may differ by twice the error of one clock.
    pub fn time_ahead_ms(&self) -> Option<u64> {
        let now = self.time().ok()?;
        let limit_ms = u64::try_from(self.inner.survey.time.limit_ms()).unwrap_or(u64::MAX);
        let ahead_ms = self.inner.view.facts().time.latest?.ms_since(now);
        (ahead_ms > limit_ms.saturating_mul(2).saturating_add(TIME_AHEAD_MS)).then_some(ahead_ms)
    }

    /// Returns the problem with the state's time, if it cannot be corrected yet.
    pub fn time_problem(&self) -> Option<String> {
        let days = self
            .time_ahead_ms()
            .filter(|_| !self.inner.view.facts().time.can_go_back)?
            .div_ceil(LEAP_MS);
        Some(format!(
            "some entries have timestamps up to {days} days in the future because a clock was \
             ahead, and lockouts, blocks and bypasses will not expire until then; to fix this, \
             run: watchword upgrade --finish"
        ))
    }

    /// Returns the command that corrects the state's time, if it is ahead and can be corrected.
    pub(crate) fn correction(&self) -> Option<Command> {
        self.time_ahead_ms()
            .filter(|_| self.inner.view.facts().time.can_go_back)
            .map(|_| CorrectTime.into())
    }

    /// Puts the state's time right if it is ahead. For the leader.
    pub(crate) async fn set_time_back(&self) {
        let Some(command) = self.correction() else { return };
        tracing::warn!(
            ahead_ms = self.time_ahead_ms(),
            "entries were stamped by a clock that was ahead; setting the state's time back"
        );
        if let Err(error) = self.propose(command).await {
            tracing::warn!(%error, "cannot set the state's time back");
        }
    }
}
