//! What a deputy has decided alone, for the cluster.

use std::sync::Arc;

use crate::command::FirstProof;
use crate::gateway::GatewaySession;
use crate::id::{DeviceId, UserId};
use crate::login::attempt::{Attempt, Reason};
use crate::time::Timestamp;

/// Orders the entries of a deputy's journal, also across its restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct JournalPlace {
    /// The revision of the lease when the deputy forked its state.
    pub revision: u64,
    /// Counts the entries of one process.
    pub number: u64,
}

/// One entry of a journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalEntry {
    /// Its place.
    pub place: JournalPlace,
    /// Its content.
    pub item: JournalItem,
}

/// Something that has happened on a fork.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JournalItem {
    /// A login was decided.
    Login {
        /// The decision.
        attempt: Attempt,
        /// How the first factor was shown, if it was.
        first: Option<FirstProof>,
    },
    /// A time step was used up.
    Step {
        /// The token.
        token: DeviceId,
        /// The step.
        step: u64,
    },
    /// A passkey has signed.
    Signature {
        /// The passkey.
        passkey: DeviceId,
        /// Its counter.
        counter: u32,
    },
    /// A failure was counted.
    Failure {
        /// Whose.
        user: UserId,
        /// What was wrong.
        guess: Guess,
        /// When.
        time: Timestamp,
    },
    /// The user has got in, so the earlier failures of this kind in the journal no longer count. Those
    /// at the cluster still do.
    Success {
        /// The user.
        user: UserId,
        /// What was right.
        guess: Guess,
    },
    /// A user has reported a fraud.
    Fraud(UserId),
    /// A guess was charged to a user's budget. No success takes that back.
    Guess {
        /// The user.
        user: UserId,
        /// What it has cost.
        cost: u32,
    },
    /// The same for a [guess that came with a wrong password](crate::State::compares_blindly).
    BlindGuess {
        /// The user.
        user: UserId,
        /// What it has cost.
        cost: u32,
    },
    /// The sign-in before this item has opened a session at a gateway.
    GatewaySession(Box<GatewaySession>),
}

/// The two things for which a user can be locked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Guess {
    /// The password.
    Password,
    /// The second factor.
    Passcode,
}

/// Marks an attempt that a deputy has decided. The attempt's own time is that of the hand-in, because
/// the record is in the order of time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecidedAlone {
    /// The deputy's site.
    pub site: Arc<str>,
    /// When the deputy has decided it.
    pub time: Timestamp,
    /// Why the cluster would have refused this accepted login, by what it knew at the hand-in.
    pub objection: Option<Reason>,
}
