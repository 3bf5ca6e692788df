//! Keeps the incidents that a node has raised without a leader. An outage often ends with a restart, and
//! the node must still resolve them afterwards.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use watchword_base::error_chain::chain;
use watchword_cluster::off_thread;
use watchword_core::command::RecordIncidents;
use watchword_core::format::Format;
use watchword_core::incident::Incident;
use watchword_core::time::Timestamp;
use watchword_core::{Command, Entry};
use watchword_keys::replace_private;

/// The file holds one log entry, so that later releases can read it. A failure costs at most a repeated or
/// an unresolved alert, and is only logged.
pub(super) struct OwnIncidentFile {
    path: PathBuf,
    pub(super) content: BTreeMap<u64, Incident>,
}

impl OwnIncidentFile {
    pub(super) fn open(data_dir: &Path) -> Self {
        let path = data_dir.join("alerts");
        let content = read(&path).unwrap_or_else(|error| {
            tracing::warn!(error, file = %path.display(), "cannot read this node's open alerts");
            BTreeMap::new()
        });
        Self { path, content }
    }

    pub(super) async fn save(&mut self, content: BTreeMap<u64, Incident>) {
        if content == self.content {
            return;
        }
        // Before the write, so that a disk that hangs gets only one.
        self.content = content.clone();
        let path = self.path.clone();
        let written = off_thread(move || write(&path, content)).await;
        if let Err(error) = written.map_err(|error| chain(&error)).flatten() {
            tracing::warn!(error, file = %self.path.display(), "cannot save this node's open alerts");
        }
    }
}

fn read(path: &Path) -> Result<BTreeMap<u64, Incident>, String> {
    let bytes = match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(BTreeMap::new()),
        bytes => bytes.map_err(|error| chain(&error))?,
    };
    match Entry::decode(&bytes).map_err(|error| chain(&error))?.command {
        Command::RecordIncidents(record) => Ok(record.changed.into_iter().collect()),
        _ => Err("unexpected content".to_owned()),
    }
}

fn write(path: &Path, content: BTreeMap<u64, Incident>) -> Result<(), String> {
    let record = RecordIncidents { removed: Vec::new(), changed: content.into_iter().collect() };
    let entry = Entry { time: Timestamp::default(), command: record.into() };
    let bytes = entry.encode(Format::NEWEST).map_err(|error| chain(&error))?;
    replace_private(path, &bytes).map_err(|error| chain(&error))
}
