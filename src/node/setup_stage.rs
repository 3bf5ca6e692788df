//! Finds out from the data directory how far the creation of a node has come.
//!
//! `init`, `restore` and `join` can be interrupted at any point; the same command then finishes the
//! work. Each of them first writes a mark into the directory. Without the mark, an interrupted
//! command would look like a node that has lost its store: both have an identity, but no store. A
//! node that has lost its store must never run again. It does not remember its votes, nor the
//! entries that it has confirmed to other nodes.
//!
//! ```text
//! data_dir/founding      `init` or `restore` is under way
//! data_dir/join.key      `join` is under way: the private key of the new node
//! ```

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use watchword_cluster::Cluster;
use watchword_core::node::NodeId;

use crate::NodeError;
use watchword_base::error_chain::chain;
use watchword_keys::identity::{Identity, IdentityError};
use watchword_keys::{KeyError, Keyring, remove_private, replace_private};

/// The mark of `init` and `restore`. It contains the name of the command.
const FOUNDING_FILE: &str = "founding";
/// The mark of `join`: the private key of the new node.
const JOIN_KEY_FILE: &str = "join.key";

/// A command that creates a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetupCommand {
    /// Creates the first node of a new cluster.
    Init,
    /// Creates the first node of a new cluster from a backup.
    Restore,
    /// Adds a node to an existing cluster.
    Join,
}

impl fmt::Display for SetupCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Init => "init",
            Self::Restore => "restore",
            Self::Join => "join",
        })
    }
}

/// What is in a data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// There is no node.
    Empty,
    /// A command has begun to create a node, but there is no store yet.
    Begun(SetupCommand),
    /// There is a node with its store. `Some`: the command was interrupted before it removed its
    /// mark.
    Made(Option<SetupCommand>),
}

/// Why a command cannot use the directory.
#[derive(Debug, thiserror::Error)]
pub enum StageError {
    /// The node has lost its store, and only its identity is left.
    #[error(
        "the data store of node {node} is missing from {data_dir}, and the node cannot start \
         without it; run `watchword replace {node} --yes` on another node, empty {data_dir} and \
         join with the printed token; if there is no other node, empty {data_dir} and restore a \
         backup"
    )]
    StoreGone {
        /// The node.
        node: NodeId,
        /// The directory.
        data_dir: PathBuf,
    },
    /// Another command was interrupted or refused in this directory.
    #[error(
        "`watchword {maker}` did not finish in {data_dir}; run that command again, or empty the \
         directory"
    )]
    CutOff {
        /// The command.
        maker: SetupCommand,
        /// The directory.
        data_dir: PathBuf,
    },
    /// Another process is creating a node there.
    #[error("another command, or a node that waits for its peers, is using {0}; stop it first")]
    InUse(PathBuf),
    /// There is already a node.
    #[error("a node already exists in {0}")]
    Made(PathBuf),
    /// There is a data key, but no node.
    #[error("{0} contains a data encryption key but no node; empty the directory")]
    KeyAlone(PathBuf),
    /// The mark is not valid.
    #[error("{0} is corrupt or was written by a newer release")]
    Malformed(PathBuf),
    /// The directory cannot be read.
    #[error("cannot access {path}")]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// A mark cannot be written or removed.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The identity cannot be read.
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

impl Stage {
    /// Finds out what is in `data_dir`.
    ///
    /// # Errors
    /// When the directory cannot be read, or no command may continue with it.
    pub fn of(data_dir: &Path) -> Result<Self, StageError> {
        let maker = maker(data_dir)?;
        let is_made = Cluster::is_made(data_dir)
            .map_err(|source| StageError::Io { path: data_dir.to_owned(), source })?;
        match (is_made, maker) {
            (true, maker) => Ok(Self::Made(maker)),
            (false, Some(maker)) => Ok(Self::Begun(maker)),
            (false, None) if Identity::exists(data_dir) => {
                let node = Identity::node_in(data_dir)?;
                Err(StageError::StoreGone { node, data_dir: data_dir.to_owned() })
            }
            (false, None) if Keyring::exists(data_dir) => {
                Err(StageError::KeyAlone(data_dir.to_owned()))
            }
            (false, None) => Ok(Self::Empty),
        }
    }

    /// Starts or continues the work of `maker`. Returns how far it has come.
    ///
    /// # Errors
    /// When there is already a node that another command has created, or another command was
    /// interrupted.
    pub fn begin(data_dir: &Path, maker: SetupCommand) -> Result<Self, StageError> {
        let stage = Self::of(data_dir)?;
        match stage {
            Self::Begun(other) if other != maker => {
                Err(StageError::CutOff { maker: other, data_dir: data_dir.to_owned() })
            }
            Self::Made(found) if found != Some(maker) => Err(StageError::Made(data_dir.to_owned())),
            Self::Begun(_) | Self::Made(_) => Ok(stage),
            Self::Empty => {
                // The mark of `join` is its key, which `join` itself writes.
                if maker != SetupCommand::Join {
                    let text = format!("{maker}\n");
                    replace_private(&data_dir.join(FOUNDING_FILE), text.as_bytes())?;
                }
                Ok(Self::Begun(maker))
            }
        }
    }

    /// Removes what an interrupted `init` or `join` has written. Without a store that node has never
    /// run, so nothing is lost.
    ///
    /// # Errors
    /// When a file cannot be removed, or a command has created a node there meanwhile.
    pub fn discard_begun(data_dir: &Path) -> Result<(), StageError> {
        match Self::of(data_dir)? {
            Self::Empty => Ok(()),
            Self::Begun(SetupCommand::Init | SetupCommand::Join) => {
                Identity::discard(data_dir)?;
                Keyring::discard(data_dir)?;
                Self::finish(data_dir)
            }
            Self::Begun(maker @ SetupCommand::Restore) => {
                Err(StageError::CutOff { maker, data_dir: data_dir.to_owned() })
            }
            Self::Made(_) => Err(StageError::Made(data_dir.to_owned())),
        }
    }

    /// Removes the mark. From now on, a directory with an identity but without a store is refused.
    ///
    /// # Errors
    /// When the mark cannot be removed.
    pub fn finish(data_dir: &Path) -> Result<(), StageError> {
        remove_private(&join_key(data_dir))?;
        Ok(remove_private(&data_dir.join(FOUNDING_FILE))?)
    }
}

/// Keeps other processes from creating a node in `data_dir`, until the file is dropped. Each would take
/// the other's work for an interrupted one.
///
/// # Errors
/// When another process holds it, or the directory cannot be opened.
pub fn lock(data_dir: &Path) -> Result<fs::File, StageError> {
    let failed = |source| StageError::Io { path: data_dir.to_owned(), source };
    let directory = fs::File::open(data_dir).map_err(failed)?;
    match directory.try_lock() {
        Ok(()) => Ok(directory),
        Err(fs::TryLockError::WouldBlock) => Err(StageError::InUse(data_dir.to_owned())),
        Err(fs::TryLockError::Error(error)) => Err(failed(error)),
    }
}

/// Explains why the node in `data_dir` does not answer, as far as the directory shows, and what to
/// do.
pub fn silence(data_dir: &Path) -> String {
    match Stage::of(data_dir) {
        Ok(Stage::Empty) => format!(
            "{}; with a [bootstrap] section, start the node instead; if it is running, its log says what it waits for",
            NodeError::NoNode(data_dir.to_owned())
        ),
        Ok(Stage::Begun(maker)) => {
            StageError::CutOff { maker, data_dir: data_dir.to_owned() }.to_string()
        }
        Ok(Stage::Made(_))
            if Cluster::was_removed(data_dir) && Identity::is_witness_in(data_dir) =>
        {
            NodeError::WitnessRemoved(data_dir.to_owned()).to_string()
        }
        Ok(Stage::Made(_)) if Cluster::was_removed(data_dir) => format!(
            "the node was removed from the cluster or its data no longer matches; to read its data, \
             run: watchword serve --read-only; to rejoin it, empty {} and run: watchword join (if \
             it is still a member, first run on another node: watchword replace)",
            data_dir.display()
        ),
        Ok(Stage::Made(_)) => "check that the node is running".to_owned(),
        Err(error) => chain(&error),
    }
}

/// The path of the key while `join` is under way.
pub fn join_key(data_dir: &Path) -> PathBuf {
    data_dir.join(JOIN_KEY_FILE)
}

/// Returns the command that has begun to create a node in `data_dir` and has not finished.
fn maker(data_dir: &Path) -> Result<Option<SetupCommand>, StageError> {
    let path = data_dir.join(FOUNDING_FILE);
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |source| StageError::Io { path, source }
    };
    let founding = match fs::read_to_string(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        read => Some(read.map_err(failed(&path))?),
    };
    match founding.as_deref().map(str::trim_end) {
        Some("init") => return Ok(Some(SetupCommand::Init)),
        Some("restore") => return Ok(Some(SetupCommand::Restore)),
        Some(_) => return Err(StageError::Malformed(path)),
        None => {}
    }
    let path = join_key(data_dir);
    let is_joining = path.try_exists().map_err(failed(&path))?;
    Ok(is_joining.then_some(SetupCommand::Join))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory() -> tempfile::TempDir {
        tempfile::tempdir().expect("a directory")
    }

    #[test]
    fn what_a_maker_has_begun_is_its_own_until_it_is_done() {
        for maker in [SetupCommand::Init, SetupCommand::Restore] {
            let dir = directory();
            let dir = dir.path();
            assert_eq!(Stage::of(dir).expect("told"), Stage::Empty);
            for _ in 0..2 {
                let begun = Stage::begin(dir, maker).expect("begun");
                assert_eq!((begun, Stage::of(dir).expect("told")), (begun, Stage::Begun(maker)));
            }
            let others = [SetupCommand::Init, SetupCommand::Restore, SetupCommand::Join];
            for other in others.into_iter().filter(|&other| other != maker) {
                let refused = Stage::begin(dir, other);
                assert!(
                    matches!(refused, Err(StageError::CutOff { maker: by, .. }) if by == maker)
                );
            }
            fs::create_dir(dir.join("raft")).expect("made");
            assert_eq!(Stage::begin(dir, maker).expect("begun"), Stage::Made(Some(maker)));
            Stage::finish(dir).expect("done");
            assert_eq!(Stage::of(dir).expect("told"), Stage::Made(None));
            for maker in others {
                assert!(matches!(Stage::begin(dir, maker), Err(StageError::Made(_))));
            }
            Stage::finish(dir).expect("that it was done already is no error");
        }
    }

    #[test]
    fn a_data_key_that_nobody_has_begun_with_is_nobodys_to_go_on_with() {
        let dir = directory();
        fs::write(dir.path().join("keyring.json"), "{}").expect("written");
        assert!(matches!(Stage::of(dir.path()), Err(StageError::KeyAlone(_))));
        fs::write(join_key(dir.path()), "key").expect("written");
        assert_eq!(Stage::of(dir.path()).expect("told"), Stage::Begun(SetupCommand::Join));
    }

    #[test]
    fn a_mark_that_says_something_else_is_refused() {
        let dir = directory();
        fs::write(dir.path().join(FOUNDING_FILE), "").expect("written");
        assert!(matches!(Stage::of(dir.path()), Err(StageError::Malformed(_))));
    }
}
