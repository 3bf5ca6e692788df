//! A rule that one field of a command breaks.
//!
//! `apply` answers with a [`Refusal`](super::Refusal), whose released encodings hold only the reason.
//! So the proposer runs the same check first, and learns the field.

/// A value that breaks a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The name of the field, as the API has it.
    pub field: &'static str,
    /// The rule, in one line.
    pub reason: String,
}

impl Violation {
    pub(crate) fn new(field: &'static str, reason: impl Into<String>) -> Self {
        Self { field, reason: reason.into() }
    }

    /// Makes a violation of the reason that a check of `field` returns.
    pub(crate) fn at(field: &'static str) -> impl FnOnce(String) -> Self {
        move |reason| Self { field, reason }
    }
}
