//! The reason or ticket that a request gives for its changes. It is a field of each audit record.
//!
//! A ticket is erased with its record. In a record about something else, it loses
//! [only the erased names](super::free_text).

use std::sync::Arc;

use super::free_text;
use super::record::{Event, FieldChange};
use crate::limits::TEXT_BYTES_MAX;
use crate::state::State;

/// The name of the field.
pub const FIELD: &str = "ticket";
/// The longest ticket, in bytes.
pub const BYTES_MAX: usize = TEXT_BYTES_MAX;

/// Whether `text` is one line that is short enough, and cannot reorder the text around it.
pub fn is_valid(text: &str) -> bool {
    let is_layout = |letter: char| {
        letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.len() <= BYTES_MAX && !text.chars().any(is_layout)
}

impl Event {
    /// Its reason or ticket.
    pub fn ticket(&self) -> Option<&str> {
        self.changes.iter().rfind(|change| change.field == FIELD)?.after.as_deref()
    }
}

impl State {
    /// `ticket` without the names that were erased with or after the record with this `number`.
    pub fn ticket_without_erased_names(&self, ticket: &str, number: u64) -> Arc<str> {
        let is_erased = |name| self.history.erased.get(&name).is_some_and(|until| number <= *until);
        free_text::without_names(ticket, is_erased).into()
    }

    /// The field for the next audit record. That of an erasure stays, and is likely to name the person.
    pub(crate) fn ticket_field(&self, ticket: &str) -> FieldChange {
        let after = Some(self.ticket_without_erased_names(ticket, self.history.next));
        FieldChange { field: FIELD.into(), before: None, after }
    }
}
