//! Notices that the data directory of a single node is a copy, which may be an old one.
//!
//! No peer can remind such a node of what it has lost, and its backup folder may have been copied with it.
//! A move to another volume looks the same, so the node starts nevertheless, with a long gap.

use std::fs::{self, File};
use std::io::{self, Write};

use watchword_base::clock;
use watchword_base::file_identity::file_identity;
use watchword_core::gap::{Gap, GapCause};
use watchword_core::node::NodeId;
use watchword_keys::Keyring;

use crate::NodeError;
use crate::config::Config;
use crate::recover::compare_with_backups;

/// A file that holds its own identity, which no copy of it has.
const ORIGIN: &str = "origin";

/// Opens a long gap if the directory is a copy, and no other node could notice what it lacks. Refuses a copy
/// whose backups have more, and leaves it unchanged.
pub(crate) async fn close_gap(
    config: &Config,
    node: NodeId,
    keys: &Keyring,
) -> Result<(), NodeError> {
    if !is_copy(config).map_err(failed(config))? {
        return Ok(());
    }
    let store = watchword_cluster::remains(&config.data_dir, node).await?;
    if !store.others.is_empty() {
        return Ok(());
    }
    let mut doubts = Vec::new();
    let last_known = compare_with_backups(config, keys, &store, &mut doubts).await?;
    let gap = Gap {
        cause: GapCause::CopiedDirectory,
        last_known,
        stopped_at: None,
        noticed: clock::now(),
        doubts: doubts.into_iter().map(Into::into).collect(),
        source: config.data_dir.display().to_string().into(),
    };
    watchword_cluster::recover(&config.data_dir, node, gap).await?;
    declare_move(config)
}

/// Declares that the data directory is the node's latest, wherever it comes from. Each call makes a new file,
/// so that an earlier copy shows even if it is written over the directory in place.
///
/// # Errors
/// When the directory cannot be written.
pub fn declare_move(config: &Config) -> Result<(), NodeError> {
    write_origin(config).map_err(failed(config))
}

fn write_origin(config: &Config) -> io::Result<()> {
    let mut file = tempfile::Builder::new().prefix(ORIGIN).tempfile_in(&config.data_dir)?;
    let identity = file_identity(&file.as_file().metadata()?);
    file.write_all(&identity)?;
    file.as_file().sync_all()?;
    file.persist(config.data_dir.join(ORIGIN))?;
    File::open(&config.data_dir)?.sync_all()
}

fn is_copy(config: &Config) -> io::Result<bool> {
    let path = config.data_dir.join(ORIGIN);
    match fs::read(&path) {
        Ok(written_as) => Ok(written_as != file_identity(&fs::metadata(path)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

fn failed(config: &Config) -> impl FnOnce(io::Error) -> NodeError + use<> {
    let path = config.data_dir.clone();
    move |source| NodeError::DataDir { path, source }
}
