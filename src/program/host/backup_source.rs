//! Opens backups for `restore`, `verify` and `audit read`: finds their files, and the key for them.

use std::path::{Path, PathBuf};

use watchword_admin::saved_logs::{RecordSpool, SavedLogs};
use watchword_backup::backup_file::Backup;
use watchword_backup::{Backups, Inventory, ReplayLimit, Replayed};
use watchword_cli::Failure;
use watchword_cli::terminal::output::counted;
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_core::State;
use watchword_keys::RecoveryKey;
use watchword_node::config::Config;

/// Unlocks `inventory` with the key that is given, or else with that of the node of `config`.
pub(super) fn unlock(
    inventory: Inventory,
    passphrase: &PassphraseArgs,
    config: Option<&Config>,
) -> Result<Backups, Failure> {
    let mut keys = keys_for(&inventory, passphrase, config)?;
    if let Some(key) = inventory.key_in_named(&keys) {
        keys.insert(0, key);
    }
    Ok(inventory.unlock(keys))
}

/// A node has left the recovery key in its folder, under its own key. That does not open a file that
/// somebody has made by hand.
fn keys_for(
    inventory: &Inventory,
    passphrase: &PassphraseArgs,
    config: Option<&Config>,
) -> Result<Vec<RecoveryKey>, Failure> {
    if !passphrase.is_given()
        && let Some(source) = config.and_then(Config::key_source)
    {
        let keys = inventory.unwrap_keys(&source);
        if !keys.is_empty() && inventory.named.as_ref().is_none_or(|base| base.open(&keys).is_ok())
        {
            return Ok(keys);
        }
    }
    let typed = passphrase.candidates()?;
    Ok(typed.iter().map(|it| RecoveryKey::from_passphrase(it.as_bytes())).collect())
}

/// Backups that are only read.
pub(super) enum Opened {
    /// One file, as it is.
    File(Box<Backup>),
    /// The latest state in some folders, which `logs` has.
    Replay { replayed: Box<Replayed>, logs: Box<SavedLogs> },
}

/// Opens the one base in `paths`, or else replays all that they hold. `config` is the node's file, if any.
pub(super) fn open(
    paths: &[PathBuf],
    passphrase: &PassphraseArgs,
    config: &Path,
) -> Result<Opened, Failure> {
    let config = Config::read(config).ok();
    let inventory = Inventory::find(paths, None)?;
    if let (Some(base), [_]) = (&inventory.named, paths) {
        let keys = keys_for(&inventory, passphrase, config.as_ref())?;
        return Ok(Opened::File(Box::new(base.open(&keys)?)));
    }
    let backups = unlock(inventory, passphrase, config.as_ref())?;
    let mut spool = RecordSpool::in_directory(&std::env::temp_dir())?;
    let mut replayed = backups.replay(ReplayLimit::End, &mut |records| spool.add(records))?;
    let logs = SavedLogs::of_replay(&backups.inventory, &mut replayed, spool)?;
    Ok(Opened::Replay { replayed: Box::new(replayed), logs: Box::new(logs) })
}

/// How much `state` holds.
pub(super) fn contents(state: &State) -> String {
    format!(
        "{}, {}, {}",
        counted(state.user_count(), "user"),
        counted(state.device_count(), "method"),
        counted(state.clients().count(), "application"),
    )
}
