//! Proves a new base by a real restore: the base before it and the journal must lead to the same state.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use watchword_base::error_chain::chain;
use watchword_core::State;
use watchword_keys::RecoveryKey;
use zeroize::Zeroizing;

use crate::{Backups, FoundBase, Inventory, ReplayLimit};

/// What a node asks to be proved. It travels to a child process.
#[derive(Serialize, Deserialize)]
pub struct Proof {
    /// The new base.
    pub base: PathBuf,
    /// The one before it, if the journal leads from there to the new one.
    pub previous: Option<PathBuf>,
    /// The digest of the node's state when it wrote the new base.
    pub digest: [u8; 32],
    /// The recovery key.
    pub key: Zeroizing<Vec<u8>>,
}

impl Proof {
    /// Restores from the folder. Blocks, and takes as much memory as a node.
    ///
    /// # Errors
    /// Says why the folder does not lead to the node's state.
    pub fn run(&self) -> Result<(), String> {
        let files: Vec<PathBuf> = [&self.base].into_iter().chain(&self.previous).cloned().collect();
        let inventory = Inventory::find(&files, None).map_err(|error| chain(&error))?;
        let backups = inventory.unlock(vec![RecoveryKey::from_passphrase(&self.key)]);
        let base = find(&backups, &self.base)?;
        let opened = backups.open(base).map_err(|error| chain(&error))?;
        self.check(opened.state, "the new backup")?;
        let Some(previous) = &self.previous else { return Ok(()) };
        let previous = find(&backups, previous)?;
        let opened = backups.open(previous).map_err(|error| chain(&error))?;
        let limit = ReplayLimit::Index(base.header.index);
        let replayed = backups.replay_from(previous, opened, limit, &mut |_| Ok(()));
        let replayed = replayed.map_err(|error| chain(&error))?;
        if replayed.index != base.header.index {
            let problems = [replayed.doubts, replayed.notes].concat();
            let reason = problems.first().map_or("a file is missing", String::as_str);
            return Err(format!("the journal ends at log entry {}: {reason}", replayed.index));
        }
        self.check(replayed.state, "the journal")
    }

    fn check(&self, state: State, what: &str) -> Result<(), String> {
        if state.digest().map_err(|error| chain(&error))? == self.digest {
            return Ok(());
        }
        Err(format!("{what} leads to another state than this node had"))
    }
}

fn find<'a>(backups: &'a Backups, path: &PathBuf) -> Result<&'a FoundBase, String> {
    let found = backups.inventory.bases.iter().find(|base| base.path == *path);
    found.ok_or_else(|| format!("{} is missing", path.display()))
}
