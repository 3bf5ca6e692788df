//! The reason or ticket that a request gives for its changes. It is a field of each audit record.
//!
//! A ticket is erased with its record. A record about something else cannot be rewritten, so its ticket is
//! shown without the names that were erased later.

use std::sync::Arc;

use super::record::{Event, FieldChange};
use super::typed_name;
use crate::command::Command;
use crate::id::UserId;
use crate::limits::TEXT_BYTES_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The name of the field.
pub const FIELD: &str = "ticket";
/// The longest ticket, in bytes.
pub const BYTES_MAX: usize = TEXT_BYTES_MAX;
const ERASED: &str = "[erased]";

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

    /// Hides the names in its ticket that were `erased` with or after this record, which has this `number`.
    pub(super) fn hide_erased_names(&mut self, number: u64, erased: &OrdMap<UserId, u64>) {
        let fields = self.changes.iter_mut().filter(|change| change.field == FIELD);
        for ticket in fields.filter_map(|change| change.after.as_mut()) {
            *ticket = without_erased_names(ticket, number, erased);
        }
    }
}

impl State {
    /// `ticket` without the names that were erased with or after the record with this `number`.
    pub fn ticket_without_erased_names(&self, ticket: &str, number: u64) -> Arc<str> {
        without_erased_names(ticket, number, &self.history.erased)
    }

    /// `ticket` without the full name of the user whom `command` is about to erase. The record of an erasure
    /// stays, and its reason is likely to name the person.
    pub(crate) fn ticket_for(&self, command: &Command, ticket: &Arc<str>) -> Arc<str> {
        let user = match command {
            Command::IfUnchanged(guarded) => return self.ticket_for(&guarded.command, ticket),
            Command::ErasePerson(erase) => self.stored_user(erase.user),
            _ => None,
        };
        let Some(user) = user else { return ticket.clone() };
        let parts = user.profile.full_name.split(is_separator);
        let names: Vec<_> = parts.filter_map(typed_name::id_of).collect();
        without_names(ticket, |name| names.contains(&name))
    }

    /// The field for the next audit record.
    pub(crate) fn ticket_field(&self, ticket: &str) -> FieldChange {
        let after = Some(self.ticket_without_erased_names(ticket, self.history.next));
        FieldChange { field: FIELD.into(), before: None, after }
    }
}

fn without_erased_names(ticket: &str, number: u64, erased: &OrdMap<UserId, u64>) -> Arc<str> {
    without_names(ticket, |name| erased.get(&name).is_some_and(|until| number <= *until))
}

/// Replaces each word that is a name for which `is_hidden` holds. An email address counts as its name.
fn without_names(ticket: &str, is_hidden: impl Fn(UserId) -> bool) -> Arc<str> {
    let mut shown = String::with_capacity(ticket.len());
    for part in ticket.split_inclusive(is_separator) {
        let word = part.trim_end_matches(is_separator).trim_end_matches('.');
        let word = word.trim_matches(['\'', '‘', '’']);
        let word = word.strip_suffix("'s").or(word.strip_suffix("’s")).unwrap_or(word);
        if typed_name::id_of(word).is_some_and(&is_hidden) {
            shown.push_str(&part.replacen(word, ERASED, 1));
        } else {
            shown.push_str(part);
        }
    }
    shown.into()
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || "\",;:()[]<>/=!?“”".contains(letter)
}
