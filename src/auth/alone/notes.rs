//! A deputy's notes: its promises not to accept a time step alone.
//!
//! A note names the process that gave it, and `apply` refuses it once another process has taken the lease
//! over. For a process that resumes the lease before that, the [lease file](super::lease_file) has a bound.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use watchword_base::{compiled_here, log_throttle};
use watchword_core::format::codec;
use watchword_core::id::DeviceId;
use watchword_core::mutant::Mutant;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::{Deputy, PeerRequest};

const MESSAGE_BYTES_MAX: usize = 64;
/// How long a deputy may take, besides the round trips. Then the user is asked for the next passcode.
const TIMEOUT: Duration = Duration::from_secs(1);

/// What a deputy says about a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum NoteAnswer {
    /// The process with this number will not accept it alone.
    Noted(u64),
    /// It has accepted this step or a later one alone.
    Used,
    /// It gives no notes now, or does not answer.
    Unavailable,
}

/// The steps that the replica may not show as used yet.
#[derive(Default)]
pub(super) struct Notes(Mutex<Book>);

#[derive(Default)]
struct Book {
    /// The number of this process, while it gives notes.
    holder: Option<u64>,
    /// The steps that have got a note. The highest one is not enough: the time may be put back.
    noted: BTreeSet<(DeviceId, u64)>,
    /// The highest step of each token that was accepted alone.
    used: BTreeMap<DeviceId, u64>,
}

impl Notes {
    /// Gives notes from now on, except for the steps that the journal has `used`.
    pub(super) fn open(&self, holder: u64, used: impl Iterator<Item = (DeviceId, u64)>) {
        let mut book = self.book();
        for (token, step) in used {
            let highest = book.used.entry(token).or_default();
            *highest = step.max(*highest);
        }
        book.holder = Some(holder);
    }

    /// Gives no further notes. Returns the steps that a fork must not accept.
    pub(super) fn close(&self) -> Vec<(DeviceId, u64)> {
        let mut book = self.book();
        book.holder = book.holder.filter(|_| Mutant::NoteWhileAlone.is_active());
        book.noted.iter().copied().collect()
    }

    /// Forgets the steps that `state` refuses by itself.
    pub(super) fn forget_used_up(&self, state: &State) {
        let mut book = self.book();
        book.noted.retain(|(token, step)| !state.is_used_up(*token, *step));
        book.used.retain(|token, step| !state.is_used_up(*token, *step));
    }

    fn give(&self, token: DeviceId, step: u64) -> NoteAnswer {
        let mut book = self.book();
        let Some(holder) = book.holder else { return NoteAnswer::Unavailable };
        if book.used.get(&token) >= Some(&step) {
            return NoteAnswer::Used;
        }
        book.noted.insert((token, step));
        NoteAnswer::Noted(holder)
    }

    fn book(&self) -> MutexGuard<'_, Book> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Deputy {
    /// Asks `deputy`, which may be this node, for its note.
    pub(super) async fn ask_for_note(
        &self,
        deputy: NodeId,
        token: DeviceId,
        step: u64,
    ) -> NoteAnswer {
        if deputy == self.decider.node() {
            return self.give_note(token, step).await;
        }
        let asked = async {
            let question = codec::encode(&(token.0, step)).map_err(|error| error.to_string())?;
            let answer =
                self.decider.ask_holder(deputy, PeerRequest::Note(&question), TIMEOUT).await?;
            codec::decode::<_, MESSAGE_BYTES_MAX>(&answer).map_err(|error| error.to_string())
        };
        asked.await.unwrap_or_else(|error: String| {
            log_throttle::once_a_second("note", |suppressed| {
                tracing::warn!(deputy, error, suppressed, "a deputy gives no note for a passcode");
            });
            NoteAnswer::Unavailable
        })
    }

    /// Answers another node that asks for a note.
    #[compiled_here]
    pub async fn answer_note(&self, question: &[u8]) -> Vec<u8> {
        let answer = match codec::decode::<_, MESSAGE_BYTES_MAX>(question) {
            Ok((token, step)) => self.give_note(DeviceId(token), step).await,
            Err(_) => NoteAnswer::Unavailable,
        };
        // The other node reports an empty answer as a broken one.
        codec::encode(&answer).unwrap_or_default()
    }

    async fn give_note(&self, token: DeviceId, step: u64) -> NoteAnswer {
        let answer = self.notes.give(token, step);
        if !matches!(answer, NoteAnswer::Noted(_)) {
            return answer;
        }
        // The replica may not have the token yet. Its note is then recorded by itself.
        let begins = self
            .decider
            .look(|state| state.step_begins(token, step))
            .unwrap_or(Timestamp(u64::MAX));
        match self.lease_file.update(|record| record.add_note(token, step, begins)).await {
            Ok(()) => answer,
            Err(error) => {
                log_throttle::once_a_second("lease file", |suppressed| {
                    tracing::warn!(%error, suppressed, "cannot write the deputy's lease file");
                });
                NoteAnswer::Unavailable
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: DeviceId = DeviceId([1; 16]);

    #[test]
    fn each_note_is_kept_by_itself_and_none_is_given_for_a_used_step_or_while_alone() {
        let notes = Notes::default();
        assert_eq!(notes.give(TOKEN, 5), NoteAnswer::Unavailable);
        notes.open(7, [(TOKEN, 3), (TOKEN, 1)].into_iter());
        let answers = [3, 901, 5].map(|step| notes.give(TOKEN, step));
        assert_eq!(answers, [NoteAnswer::Used, NoteAnswer::Noted(7), NoteAnswer::Noted(7)]);
        assert_eq!(notes.close(), [(TOKEN, 5), (TOKEN, 901)]);
        assert_eq!(notes.give(TOKEN, 7), NoteAnswer::Unavailable);
    }
}
