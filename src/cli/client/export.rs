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
    let is_set = |name| matches!(command.try_get_one::<bool>(name), Ok(Some(true)));
    // The node knows which answers have logs or personal data. A command without an output format reads them
    // only for its own use, and one that polls would get an entry for each request.
    let prints_data = command.ids().any(|id| matches!(id.as_str(), "format" | "csv"));
    let polls = is_set("follow") || is_set("preview");
    let is_saved = prints_data && !polls && output_reaches_file();
    WRITES_FILE.store(is_set("csv") || is_set("excel") || is_saved, Ordering::Relaxed);
}

/// Says so in the headers of a request.
pub(super) fn mark(headers: &mut HeaderMap) {
    if WRITES_FILE.load(Ordering::Relaxed) {
        headers.insert(EXPORT, HeaderValue::from_static("yes"));
    }
}
