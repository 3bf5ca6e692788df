//! Tests of whole replicas. Some break the store, or look at it between two steps of a write.

mod catch_up;
mod clock;
mod commands;
mod commit_mark;
mod company;
mod crash;
mod damage;
mod divergence;
mod fault;
mod fresh_read;
mod full;
mod heartbeat;
mod members;
mod membership;
mod openraft_suite;
mod outbound_only;
mod partial_partition;
mod peer;
mod pki;
mod replica;
mod resting_learner;
mod several;
mod slow_link;
mod snapshot;
mod strain;
mod transfer;
mod wal;
mod witness;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::executor::block_on;
use openraft::entry::RaftEntry as _;
use watchword_core::Entry;
use watchword_core::format::Format;
use watchword_core::time::Timestamp;

use commands::{add_user, finish_upgrade};

use crate::log::block::log_id;
use crate::log::encoded_command::EncodedCommand;
use crate::log::group_commit;
use crate::log::payload::Payload;
use crate::log::write_hook::WriteHook;
use crate::raft_types::RaftEntry;
use crate::storage::{self, OpenError};
use crate::{Cluster, Credentials, Options, Transport, node_name};

/// A log entry that adds the user whose number is its index.
fn entry(term: u64, index: u64) -> RaftEntry {
    entry_in(Format::OLDEST, term, index)
}

/// The same in a format.
fn entry_in(format: Format, term: u64, index: u64) -> RaftEntry {
    let entry = Entry { time: Timestamp(index), command: add_user(index) };
    RaftEntry::new(
        log_id(term, 1, index),
        Payload::Normal(EncodedCommand::new(entry, format).expect("encodes")),
    )
}

fn options(dir: &Path) -> Options {
    Options::new(dir, 1, Arc::new(|| Timestamp(1_700_000_000_000)))
}

/// Opens a store in which `probe` observes, or breaks, every step.
async fn open_probed(options: Options, probe: WriteHook) -> Result<Cluster, OpenError> {
    let (mut storage, recovered) = storage::open(&options.data_dir, Some(options.node_id))?;
    storage.set_probe(probe);
    let medium = group_commit::start(storage, &recovered).expect("a thread");
    Cluster::start(options, medium, None, recovered).await
}

/// Copies a directory with its whole content, as a process that dies now would leave it.
fn copy_dir(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a directory");
    for entry in fs::read_dir(from).expect("a directory") {
        let path = entry.expect("an entry").path();
        let target = to.join(path.file_name().expect("a name"));
        if path.is_dir() {
            copy_dir(&path, &target);
        } else {
            copy_file(&path, &target);
        }
    }
}

/// Copies a file without writing the holes and zeros that make up most of a small database.
fn copy_file(from: &Path, to: &Path) {
    use std::io::{Seek, SeekFrom, Write};
    let bytes = fs::read(from).expect("readable");
    let mut file = fs::File::create(to).expect("creatable");
    file.set_len(bytes.len() as u64).expect("a length");
    for (number, page) in (0u64..).zip(bytes.chunks(4096)) {
        // Unlike a loop over the bytes, this is fast without optimisation.
        if ![0; 4096].starts_with(page) {
            file.seek(SeekFrom::Start(number * 4096)).expect("a place");
            file.write_all(page).expect("written");
        }
    }
}

/// All files below a directory.
fn files(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).expect("a directory") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            found.extend(files(&path));
        } else {
            found.push(path);
        }
    }
    found.sort();
    found
}
