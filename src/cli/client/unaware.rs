//! Tells the administrator which sites do not know of the changes that a command has made.
//!
//! A command may make many changes, so the warnings come once, at its end. A process runs one command,
//! so they are kept for the whole process.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use hyper::HeaderMap;
use watchword_api::UnawareSite;

use crate::terminal::local_time::localised;
use crate::terminal::output::print_note;

/// The latest warning about each site.
static WARNINGS: Mutex<BTreeMap<Option<String>, String>> = Mutex::new(BTreeMap::new());

/// Takes note of the headers of an answer.
pub(super) fn note(headers: &HeaderMap) {
    let warnings = UnawareSite::read(headers).into_iter().map(|it| (it.site.clone(), it.warning()));
    WARNINGS.lock().unwrap_or_else(PoisonError::into_inner).extend(warnings);
}

/// Prints the warnings on standard error.
pub fn warn() {
    for warning in WARNINGS.lock().unwrap_or_else(PoisonError::into_inner).values() {
        print_note(&localised(&format!("WARNING: {warning}")));
    }
}
