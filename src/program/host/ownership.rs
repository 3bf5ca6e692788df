//! Gives the files of a node to the user that runs the node. Root often runs a command by hand, but
//! the node runs as another user.

use std::os::unix::fs::{DirBuilderExt, MetadataExt, lchown};
use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::fs::{Access, access};
use rustix::io::Errno;
use rustix::process::geteuid;
use watchword_cli::terminal::output::print_note;
use watchword_cli::{Failure, NodeArgs};
use watchword_keys::config::KeySource;
use watchword_node::config::Config;
use watchword_node::setup_stage;

/// Creates a node. Works like [`sealing`], but first creates the node's directory for its user.
pub(crate) fn making<T>(
    node: &NodeArgs,
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    sealing(node, || {
        let config = Config::read(&node.config)?;
        let data_dir = &config.data_dir;
        prepare(data_dir)?;
        // A node that waits for its peers has created the directory.
        let _lock = data_dir.is_dir().then(|| setup_stage::lock(data_dir)).transpose()?;
        let made = work()?;
        if let Err(error) = prepare_backup_folder(&config) {
            let folder = config.backup_folder();
            print_note(&format!(
                "watchword: warning: cannot prepare {} for the node's service account: {error}",
                folder.display()
            ));
        }
        Ok(made)
    })
}

/// Encrypts the data key of a node. Works like [`keeping`], but first refuses if the node could not
/// read its key file.
pub(crate) fn sealing<T>(
    node: &NodeArgs,
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    if geteuid().is_root()
        && let Ok(config) = Config::read(&node.config)
        && let Some((user, _)) = owner(&config.data_dir)
        && let Some(path) = config.key_source().as_ref().and_then(secret_file)
        // Only the owner may have access to this file.
        && fs::metadata(path).is_ok_and(|found| found.uid() != user)
    {
        let path = path.display();
        return Err(Failure::new(format!(
            "{path} is not readable by uid {user}, which owns the data directory and will run \
             the node; run: chown {user} {path}"
        )));
    }
    keeping(node, work)
}

/// Creates the node's directory for the user that owns the parent directory. So the next command
/// still finds the right user if this one is interrupted.
fn prepare(data_dir: &Path) -> io::Result<()> {
    let Some(owner) = owner(data_dir).filter(|_| geteuid().is_root() && !data_dir.exists()) else {
        return Ok(());
    };
    let topmost = topmost_missing(data_dir).to_owned();
    fs::DirBuilder::new().recursive(true).mode(0o700).create(data_dir)?;
    give(&topmost, owner)
}

/// Creates the backup folder for the node's user, who may have no right to. A folder that has other
/// files keeps its owner, because it may be one like /var/backups.
fn prepare_backup_folder(config: &Config) -> io::Result<()> {
    let Some(owner) = owner(&config.data_dir) else { return Ok(()) };
    if !geteuid().is_root() || config.key_source().is_none() {
        return Ok(());
    }
    let folder = config.backup_folder();
    match fs::DirBuilder::new().mode(0o700).create(&folder) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        created => created?,
    }
    give_backups(&folder, owner)
}

/// Gives away the files that a node has written in `folder`, and the folder if it has no others.
fn give_backups(folder: &Path, owner: (u32, u32)) -> io::Result<()> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        // Root has written nothing there. A share may refuse it.
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied
            ) =>
        {
            return Ok(());
        }
        Err(error) => return Err(error),
    };
    let mut has_other_files = false;
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name();
        if name.as_encoded_bytes().starts_with(b"watchword-") {
            give(&entry.path(), owner)?;
        } else if name != "lost+found" {
            has_other_files = true;
        }
    }
    if !has_other_files && fs::symlink_metadata(folder)?.uid() == 0 {
        lchown(folder, Some(owner.0), Some(owner.1))?;
    }
    Ok(())
}

/// Runs a node. Works like [`keeping`], but the node's user also gets the backups.
pub(crate) fn serving<T>(
    node: &NodeArgs,
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let done = keeping(node, work);
    let Ok(config) = Config::read(&node.config) else { return done };
    let Some(owner) = owner(&config.data_dir) else { return done };
    if !geteuid().is_root() {
        return done;
    }
    let folder = config.backup_folder();
    let given = give_backups(&folder, owner).map_err(|error| not_given(&folder, &error));
    done.and_then(|value| given.map(|()| value))
}

/// Runs `work` on a node's data directory. If root runs it for a node with another user, that user
/// gets the files, and also the key file if `work` creates it. Other users are refused first if
/// they could not use the existing files.
pub(crate) fn keeping<T>(
    node: &NodeArgs,
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    // `work` itself reports a file that cannot be read.
    let Ok(config) = Config::read(&node.config) else { return work() };
    let data_dir = &config.data_dir;
    let key_file = config.key_source().as_ref().and_then(secret_file).map(Path::to_owned);
    if !geteuid().is_root() {
        let key_file = key_file.filter(|path| is_out_of_reach(path, Access::READ_OK));
        let foreign = key_file.or_else(|| first_out_of_reach(data_dir));
        return foreign.map_or_else(work, |path| Err(not_ours(&path, data_dir)));
    }
    let Some(owner) = owner(data_dir) else { return work() };
    // An existing key file keeps its owner: an administrator has put it there.
    let new_key_file = key_file.filter(|path| !path.exists());
    let made = topmost_missing(data_dir).to_owned();
    let done = work();
    let handed = [Some(made), new_key_file]
        .into_iter()
        .flatten()
        .try_for_each(|path| give(&path, owner).map_err(|error| not_given(&path, &error)));
    done.and_then(|value| handed.map(|()| value))
}

/// The groups of the node's user. `None` unless root acts for another user.
pub(super) fn node_groups(data_dir: &Path) -> Option<Vec<u32>> {
    let (user, group) = owner(data_dir).filter(|_| geteuid().is_root())?;
    // `id` also knows the groups that come from a directory. It lists none for an unknown user.
    let listed = std::process::Command::new("id").arg("-G").arg(user.to_string()).output();
    let listed = listed.map(|done| done.stdout).unwrap_or_default();
    let listed = String::from_utf8_lossy(&listed);
    Some(listed.split_whitespace().filter_map(|id| id.parse().ok()).chain([group]).collect())
}

/// Returns the owner of `dir`, or of the nearest existing parent directory. `None` for root.
fn owner(dir: &Path) -> Option<(u32, u32)> {
    let dir = std::path::absolute(dir).ok()?;
    let found = dir.ancestors().find_map(|place| fs::metadata(place).ok())?;
    (found.uid() != 0).then_some((found.uid(), found.gid()))
}

/// Returns the topmost directory that must be created for `dir`, or `dir` itself.
fn topmost_missing(dir: &Path) -> &Path {
    dir.ancestors().take_while(|place| !place.exists()).last().unwrap_or(dir)
}

/// The file that is needed to decrypt the data key.
fn secret_file(source: &KeySource) -> Option<&Path> {
    match source {
        KeySource::File(path) | KeySource::Passphrase(path) => Some(path),
        KeySource::Pkcs11(token) => Some(&token.pin_file),
        KeySource::SystemdCredential(_) => None,
    }
}

/// Returns the first file in `path`, or `path` itself, that belongs to another user and that this
/// process cannot use.
fn first_out_of_reach(path: &Path) -> Option<PathBuf> {
    let found = fs::symlink_metadata(path).ok()?;
    let more = if found.is_dir() { Access::EXEC_OK } else { Access::empty() };
    let needed = Access::READ_OK | Access::WRITE_OK | more;
    // A node replaces an old socket, so only files and directories matter.
    if (found.is_dir() || found.is_file()) && is_out_of_reach(path, needed) {
        return Some(path.to_owned());
    }
    let entries = found.is_dir().then(|| fs::read_dir(path).ok()).flatten()?;
    // The root of a volume has that folder.
    let mut entries = entries.flatten().filter(|entry| entry.file_name() != "lost+found");
    entries.find_map(|entry| first_out_of_reach(&entry.path()))
}

fn is_out_of_reach(path: &Path, needed: Access) -> bool {
    let is_foreign = |found: fs::Metadata| found.uid() != geteuid().as_raw();
    fs::symlink_metadata(path).is_ok_and(is_foreign) && access(path, needed) == Err(Errno::ACCESS)
}

fn not_given(path: &Path, error: &io::Error) -> Failure {
    let path = path.display();
    Failure::new(format!(
        "cannot change the owner of {path} to the node's service account: {error}"
    ))
}

fn not_ours(path: &Path, data_dir: &Path) -> Failure {
    // If one file belongs to another user, others probably do too.
    let place = if path.starts_with(data_dir) { data_dir } else { path };
    let (user, path, place) = (geteuid().as_raw(), path.display(), place.display());
    Failure::new(format!(
        "uid {user} cannot access {path}, which is owned by another user; to grant access, run \
         this command as root: chown -R {user} {place}"
    ))
}

fn give(path: &Path, owner: (u32, u32)) -> io::Result<()> {
    let found = match fs::symlink_metadata(path) {
        Ok(found) => found,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    if found.uid() == 0 {
        lchown(path, Some(owner.0), Some(owner.1))?;
    }
    if found.is_dir() {
        for entry in fs::read_dir(path)? {
            give(&entry?.path(), owner)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A user id that does not exist.
    const USER: u32 = 4_711;

    /// Creates a directory for a node that belongs to `USER`. `None` without root, because only
    /// root can do that.
    fn place() -> Option<(tempfile::TempDir, NodeArgs)> {
        let dir = tempfile::tempdir().expect("a directory");
        if !geteuid().is_root() {
            return None;
        }
        let config = dir.path().join("watchword.toml");
        fs::write(&config, "data_dir = 'var/lib/data'\n[key]\nkey_file = 'data.key'\n")
            .expect("written");
        fs::create_dir(dir.path().join("var")).expect("made");
        lchown(dir.path().join("var"), Some(USER), Some(USER)).expect("given");
        Some((
            dir,
            NodeArgs { config, acting_as: None, request: None, ticket: None, last_state: false },
        ))
    }

    fn owners<const N: usize>(dir: &Path, names: [&str; N]) -> [u32; N] {
        names.map(|name| fs::metadata(dir.join(name)).expect("there").uid())
    }

    #[test]
    fn the_nodes_user_gets_what_root_makes_for_the_node() {
        let Some((dir, node)) = place() else { return };
        let dir = dir.path();
        let made = making(&node, || {
            // The owner must already be right here, because the command may be interrupted.
            assert_eq!(owners(dir, ["var/lib", "var/lib/data"]), [USER; 2]);
            fs::write(dir.join("var/lib/data/keyring.json"), "")?;
            Ok(fs::write(dir.join("data.key"), "")?)
        });
        made.expect("done");
        let names = ["var/lib", "var/lib/data", "var/lib/data/keyring.json", "data.key"];
        assert_eq!(owners(dir, names), [USER; 4]);
        assert_eq!(owners(dir, ["watchword.toml"]), [0]);
        let run = keeping(&node, || Ok(fs::write(dir.join("var/lib/data/admin.sock"), "")?));
        run.expect("done");
        assert_eq!(owners(dir, ["var/lib/data/admin.sock"]), [USER]);
    }

    #[test]
    fn the_nodes_user_gets_the_backups_but_no_other_files() {
        let Some((dir, node)) = place() else { return };
        let dir = dir.path();
        let file = fs::read_to_string(&node.config).expect("read");
        fs::write(&node.config, format!("backup_dir = 'vault'\n{file}")).expect("written");
        making(&node, || Ok(())).expect("done");
        assert_eq!(owners(dir, ["vault"]), [USER]);

        lchown(dir.join("vault"), Some(0), Some(0)).expect("taken back");
        fs::write(dir.join("vault/shadow.bak"), "").expect("written");
        serving(&node, || Ok(fs::write(dir.join("vault/watchword-backup-folder"), "")?))
            .expect("done");
        let names = ["vault/watchword-backup-folder", "vault/shadow.bak", "vault"];
        assert_eq!(owners(dir, names), [USER, 0, 0]);
    }

    #[test]
    fn no_node_is_made_with_a_key_that_its_user_cannot_read() {
        let Some((dir, node)) = place() else { return };
        fs::write(dir.path().join("data.key"), "").expect("written");
        let refused = making::<()>(&node, || panic!("nothing may be changed"));
        let Err(Failure(reason)) = refused else { panic!("it is refused") };
        assert!(reason.contains("chown 4711 "), "{reason}");
        // An existing key file keeps its owner.
        keeping(&node, || Ok(())).expect("done");
        assert_eq!(owners(dir.path(), ["data.key"]), [0]);
    }
}
