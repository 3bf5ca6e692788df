//! Lets a site that is cut off go on deciding logins, although no passcode may count twice.
//!
//! One node of the site, its *deputy*, holds a [`Lease`]. The rule is that each passcode has exactly
//! one decider, and that the log has said which beforehand:
//!
//! * A challenge belongs to the side that has made it.
//! * The odd time steps of a leased token belong to the deputy, and the even ones to the cluster; see
//!   [`Turn`]. The cluster accepts an odd step only with the deputy's *note*, its promise not to.
//! * Whatever else can be used up belongs to the cluster.
//!
//! Alone, the deputy applies logins to a fork of its state, and keeps a journal of [`JournalItem`]s,
//! which it hands in later. `tests/model` checks these rules.

mod fork;
mod journal;
mod lease;
mod turn;

pub(crate) use fork::Fork;
pub use fork::{ForkOrigin, Resumption};
pub use journal::{DecidedAlone, Guess, JournalEntry, JournalItem, JournalPlace};
pub use lease::{Lease, Leases, Terms, TokenChanges};
pub use turn::Turn;
