//! What goes back to a client: a challenge with its sealed token, a ticket, or the outcome.

mod attributes;
pub(crate) mod challenge;
pub(crate) mod prompt;
pub(crate) mod ticket;
