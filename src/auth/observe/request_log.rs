//! How far the latest requests of each client have got at this node.
//!
//! The record of logins has only decisions. Somebody who connects a gateway also needs to see a request
//! that still waits, or that has timed out. This is kept in memory only, and only for authentic requests:
//! one note for each client and stage, so strangers cannot make it grow.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::id::ClientId;

use crate::{Error, Outcome, RECENT};

/// How far a request has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestStage {
    /// The node has begun to work on it.
    Arrived,
    /// The node has replied with a question.
    Challenged,
    /// The node has accepted or refused it.
    Answered,
    /// The client's time-out has ended before the user answered.
    Unanswered,
    /// The client has sent a new request for the same login before the user answered.
    Superseded,
    /// The node could not decide it.
    Undecided,
}

impl RequestStage {
    /// The stage at which a request with this result has ended.
    pub fn of(result: &Result<Outcome, Error>) -> Self {
        match result {
            Ok(Outcome::Accept { .. } | Outcome::Reject { .. }) => Self::Answered,
            Ok(Outcome::Challenge { .. } | Outcome::DirectoryChallenge { .. }) => Self::Challenged,
            Err(Error::Unanswered) => Self::Unanswered,
            Err(Error::Superseded) => Self::Superseded,
            Err(_) => Self::Undecided,
        }
    }
}

/// The latest request of a client that has reached one stage.
#[derive(Clone, Copy, Debug)]
pub struct RequestNote {
    /// The sender.
    pub from: IpAddr,
    /// When it reached the stage, on the clock that never jumps.
    pub at: Duration,
    /// How long the client had waited by then.
    pub waited: Duration,
}

/// The notes of one node.
#[derive(Default)]
pub struct RequestLog(Mutex<BTreeMap<(ClientId, RequestStage), RequestNote>>);

impl RequestLog {
    /// Notes that a request has just reached `stage`. The node has `received` it at that reading of the
    /// clock that never jumps.
    pub fn note(&self, client: ClientId, stage: RequestStage, from: IpAddr, received: Duration) {
        let at = clock::monotonic();
        let note =
            RequestNote { from: from.to_canonical(), at, waited: at.saturating_sub(received) };
        let mut notes = self.notes();
        if notes.insert((client, stage), note).is_none() {
            // This also forgets clients that were removed.
            notes.retain(|_, note| at.saturating_sub(note.at) < RECENT);
        }
    }

    /// The notes of the last minutes about one client.
    pub fn of(&self, client: ClientId) -> Vec<(RequestStage, RequestNote)> {
        let (now, notes) = (clock::monotonic(), self.notes());
        let own = notes.range((client, RequestStage::Arrived)..=(client, RequestStage::Undecided));
        let recent = own.filter(|(_, note)| now.saturating_sub(note.at) < RECENT);
        recent.map(|((_, stage), note)| (*stage, *note)).collect()
    }

    /// The client of the latest authentic request from this address, and the time since it arrived.
    pub fn latest_from(&self, from: IpAddr) -> Option<(ClientId, Duration)> {
        let notes = self.notes();
        let arrivals = notes.iter().filter(|((_, stage), _)| *stage == RequestStage::Arrived);
        let latest = arrivals.filter(|(_, note)| note.from == from).max_by_key(|(_, note)| note.at);
        latest.map(|((client, _), note)| (*client, clock::monotonic().saturating_sub(note.at)))
    }

    fn notes(&self) -> MutexGuard<'_, BTreeMap<(ClientId, RequestStage), RequestNote>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
