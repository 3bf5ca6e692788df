//! Dictionaries of RADIUS attributes, as administrators have added them.
//!
//! The state keeps each dictionary as a text with a name and never parses it. No login depends on
//! one.

use std::sync::Arc;

/// One dictionary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dictionary {
    /// Its text, in the syntax of FreeRADIUS.
    pub text: Arc<str>,
    /// Log index of the change that stored it.
    pub revision: u64,
}
