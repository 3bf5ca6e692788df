//! The result of an entry.

use super::Refusal;
use crate::id::ChallengeId;
use crate::login::attempt::{Attempt, Verdict};
use crate::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use crate::node::NodeId;
use crate::sync::PersonOutcome;
use crate::time::Timestamp;

/// The result of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// It carried no command (the first entry of a term, a membership change).
    Nothing,
    /// It succeeded.
    Done,
    /// It would have broken a rule and changed nothing.
    Refused(Refusal),
    /// It decided an attempt, or repeats an earlier decision on the same request.
    Concluded(Decision),
    /// The attempt was examined against a state that has changed since. Nothing was decided; the
    /// node examines it again.
    Stale,
    /// The node has this id.
    Admitted(NodeId),
    /// The login waits for its user.
    Opened(OpenedChallenge),
    /// It decided these attempts, in order; `None`: as [`Applied::Stale`].
    ConcludedAll(Vec<Option<Decision>>),
    /// What a batch of a source has done to each of its people, in order.
    Synchronised(Vec<PersonOutcome>),
}

impl From<()> for Applied {
    fn from((): ()) -> Self {
        Self::Done
    }
}

/// A decided attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The verdict.
    pub verdict: Verdict,
    /// Number of the attempt in the record.
    pub attempt: u64,
    /// True when an earlier entry decided it and this one changed nothing.
    pub repeated: bool,
    /// Whether a directory's reply is held for it; see [`crate::login::challenge::held_reply`].
    pub has_reply: bool,
}

impl Decision {
    /// A repeated answer to a request that was decided earlier, as attempt number `attempt`.
    pub fn again(attempt: u64, earlier: &Attempt) -> Self {
        let Attempt { verdict, has_reply, .. } = *earlier;
        Self { verdict, attempt, repeated: true, has_reply }
    }
}

/// A challenge that a request waits for, or has asked its user to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenedChallenge {
    /// Its id. If this is the proposer's own, this entry has opened the challenge.
    pub id: ChallengeId,
    /// The time at which it expires.
    pub expires: Timestamp,
    /// How the user is asked.
    pub asked: ChallengeMethod,
}

impl OpenedChallenge {
    /// Returns the data for a request that waits for `open`.
    pub fn of(open: &OpenChallenge) -> Self {
        let &OpenChallenge { id, expires, asked, .. } = open;
        Self { id, expires, asked }
    }
}
