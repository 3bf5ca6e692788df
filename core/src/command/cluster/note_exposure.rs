//! Marks all secrets as known to an intruder; see [`crate::exposure`].

use crate::access::receipt::Receipts;
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Has the security check list each present secret until it is replaced. It reads all of them, so it is never
/// proposed: only `restore --new-identity` applies it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteExposure;

impl Apply for NoteExposure {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.expose_secrets();
        // They keep the request keys of earlier data keys, and answers with secrets.
        state.receipts = Receipts::default();
        Ok(())
    }
}
