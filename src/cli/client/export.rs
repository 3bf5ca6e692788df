//! Tells the node when a command writes a file, so that the audit log records the export.
//!
//! A process runs one command, so this is kept for the whole process.

use std::sync::atomic::{AtomicBool, Ordering};

use clap::ArgMatches;
use hyper::HeaderMap;
use hyper::header::HeaderValue;
use watchword_api::EXPORT;

use crate::terminal::output::output_reaches_file;

static WRITES_FILE: AtomicBool = AtomicBool::new(false);

/// Finds out whether the command that these arguments name writes a file.
pub fn note_arguments(matches: &ArgMatches) {
    let mut command = matches;
    while let Some((_, below)) = command.subcommand() {
        command = below;
    }
    let flag = |name| command.try_get_one::<bool>(name).ok().flatten().copied();
    let is_set = |name| flag(name) == Some(true);
    // A list that can be exported is, in any format, when it goes to a file.
    let is_saved = flag("csv").is_some() && !is_set("follow") && output_reaches_file();
    WRITES_FILE.store(is_set("csv") || is_set("excel") || is_saved, Ordering::Relaxed);
}

/// Says so in the headers of a request.
pub(super) fn mark(headers: &mut HeaderMap) {
    if WRITES_FILE.load(Ordering::Relaxed) {
        headers.insert(EXPORT, HeaderValue::from_static("yes"));
    }
}
