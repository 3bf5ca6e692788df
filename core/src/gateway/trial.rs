//! What one gateway does during a drill, and the verdict that follows from it.
//!
//! Gateways fail over in two ways. Most send the ignored sign-in to their next server. Others, such as
//! strongSwan and proxies, give that sign-in up, and send only the later ones there.

use super::{DrillRole, RadiusGateway};
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// Identifies a sign-in during a drill. A retry may be a new request, so only the user and the gateway count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SignInKey {
    /// The gateway.
    pub gateway: RadiusGateway,
    /// A digest of User-Name.
    pub user: u64,
}

/// The first request of a sign-in, or a retry of it, as one node has seen it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DrillRequest {
    /// The sign-in.
    pub key: SignInKey,
    /// How long before its entry it arrived. Unlike a time, an age does not depend on the node's clock.
    pub age_ms: u32,
    /// What the node has done with it.
    pub handling: Handling,
}

/// What a node has done with a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handling {
    /// It has processed the request.
    Answered,
    /// It has ignored the request. The gateway may take so many milliseconds to send it again.
    Ignored(u32),
}

/// A sign-in that a silenced node has ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct IgnoredSignIn {
    pub(crate) since: Timestamp,
    /// It has failed if no node has answered it by then.
    pub(crate) deadline: Timestamp,
    pub(crate) answered: Option<Timestamp>,
}

/// The result of a drill for one gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrillVerdict {
    /// It has turned to another node, after at most so many milliseconds.
    FailedOver(u64),
    /// It has lost a sign-in, and has not turned to another node.
    DidNotFailOver,
    /// It has sent all its sign-ins to other nodes.
    Unaffected,
    /// The drill has ended while the gateway still waited for its first ignored sign-in.
    Inconclusive,
    /// It has sent no sign-in.
    SentNothing,
}

/// The progress of one gateway.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Trial {
    pub(crate) stage: TrialStage,
    /// Ignored sign-ins that were answered later.
    pub(crate) delayed: u32,
    /// Ignored sign-ins that were never answered.
    pub(crate) failed: u32,
    /// The longest time that an ignored sign-in has taken to reach another node.
    pub(crate) slowest_ms: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TrialStage {
    /// No sign-in was ignored.
    #[default]
    Unaffected,
    /// The first sign-in was ignored at this time, and none has reached another node since.
    Ignored(Timestamp),
    /// That sign-in has failed `at` this time, so the gateway is answered again. Its next one decides.
    Spared { since: Timestamp, at: Timestamp },
    /// A sign-in has reached another node `at` this time.
    Moved { at: Timestamp, took_ms: u64 },
    /// It has kept to the silenced nodes, or has come back and lost another sign-in.
    Failed,
}

impl IgnoredSignIn {
    pub(super) fn corrected(self, shift: Shift) -> Self {
        Self {
            since: shift.moment(self.since),
            deadline: shift.end(self.since, self.deadline),
            answered: self.answered.map(|time| shift.moment(time)),
        }
    }
}

impl Trial {
    /// Whether the silenced nodes answer the gateway again.
    pub(super) fn is_spared(&self) -> bool {
        matches!(self.stage, TrialStage::Spared { .. } | TrialStage::Failed)
    }

    /// Whether an answered sign-in may change its stage.
    pub(super) fn awaits_answer(&self, role: DrillRole) -> bool {
        match self.stage {
            TrialStage::Ignored(_) => role == DrillRole::Serving,
            TrialStage::Spared { .. } => true,
            TrialStage::Unaffected | TrialStage::Moved { .. } | TrialStage::Failed => false,
        }
    }

    pub(super) fn note_ignored(&mut self, time: Timestamp) {
        if self.stage == TrialStage::Unaffected {
            self.stage = TrialStage::Ignored(time);
        }
    }

    pub(super) fn note_answered_elsewhere(&mut self, time: Timestamp) {
        let took_ms = match self.stage {
            TrialStage::Ignored(since) if time > since => time.ms_since(since),
            // The time until the next user came says nothing about the gateway.
            TrialStage::Spared { since, at } if time > since => time.min(at).ms_since(since),
            _ => return,
        };
        self.stage = TrialStage::Moved { at: time, took_ms };
    }

    pub(super) fn note_answered_by_silenced(&mut self, time: Timestamp) {
        if matches!(self.stage, TrialStage::Spared { at, .. } if time > at) {
            self.stage = TrialStage::Failed;
        }
    }

    pub(super) fn note_failed(&mut self, sign_in: IgnoredSignIn) {
        self.failed = self.failed.saturating_add(1);
        match self.stage {
            TrialStage::Ignored(since) => {
                self.stage = TrialStage::Spared { since, at: sign_in.deadline }
            }
            TrialStage::Moved { at, .. } if sign_in.since > at => self.stage = TrialStage::Failed,
            _ => {}
        }
    }

    pub(super) fn corrected(self, shift: Shift) -> Self {
        let stage = match self.stage {
            TrialStage::Ignored(since) => TrialStage::Ignored(shift.moment(since)),
            TrialStage::Spared { since, at } => {
                TrialStage::Spared { since: shift.moment(since), at: shift.moment(at) }
            }
            TrialStage::Moved { at, took_ms } => {
                TrialStage::Moved { at: shift.moment(at), took_ms }
            }
            TrialStage::Unaffected | TrialStage::Failed => self.stage,
        };
        Self { stage, ..self }
    }

    pub(super) fn verdict(&self) -> DrillVerdict {
        match (self.stage, self.slowest_ms) {
            (TrialStage::Unaffected, _) => DrillVerdict::Unaffected,
            (TrialStage::Spared { .. } | TrialStage::Failed, _) => DrillVerdict::DidNotFailOver,
            (TrialStage::Moved { .. }, Some(slowest_ms)) => DrillVerdict::FailedOver(slowest_ms),
            (TrialStage::Moved { took_ms, .. }, None) if self.failed > 0 => {
                DrillVerdict::FailedOver(took_ms)
            }
            (TrialStage::Ignored(_) | TrialStage::Moved { .. }, _) => DrillVerdict::Inconclusive,
        }
    }
}
