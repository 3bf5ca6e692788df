//! The files that a node offers to a mirror. Neither trusts the names that the other sends.

use std::io::{self, Read};

use data_encoding::HEXLOWER;
use watchword_core::node::NodeId;
use watchword_core::sha256::sha256;
use watchword_core::time::Timestamp;

use crate::{FileKind, FileName};

/// How much of a saved log identifies it: its header, and the nonce after that.
const VERSION_BYTES: u64 = 256;
const CLUSTER_CHARS: usize = 8;

/// A path within a backup folder that a node would write exactly like this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirroredFile {
    name: String,
    kind: MirroredKind,
    cluster: String,
    node: NodeId,
    time: Timestamp,
}

/// How a file changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MirroredKind {
    /// A base never changes.
    Base,
    /// A journal grows.
    Journal,
    /// A wrapped recovery key never changes.
    Key,
    /// A saved log may be replaced.
    Log,
}

impl MirroredFile {
    /// `None` for any other path.
    pub fn parse(name: &str) -> Option<Self> {
        let Some((folder, file)) = name.split_once('/') else {
            let FileName { created, cluster, node, kind } = FileName::parse(name)?;
            let kind = match kind {
                FileKind::Base => MirroredKind::Base,
                FileKind::Journal(_) => MirroredKind::Journal,
                FileKind::WrappedKey => MirroredKind::Key,
            };
            return Some(Self { name: name.to_owned(), kind, cluster, node, time: created });
        };
        let (cluster, node) = folder.strip_prefix("watchword-logs-")?.split_once("-node")?;
        let node = node.parse().ok()?;
        let first = file.strip_suffix(".log")?;
        let is_plain = cluster.bytes().all(|byte| byte.is_ascii_hexdigit())
            && folder == Self::log_folder(cluster, node)
            && (1..=20).contains(&first.len())
            && first.bytes().all(|byte| byte.is_ascii_digit());
        if !is_plain {
            return None;
        }
        let cluster = cluster.to_owned();
        Some(Self {
            name: name.to_owned(),
            kind: MirroredKind::Log,
            cluster,
            node,
            time: Timestamp(0),
        })
    }

    /// The name of the folder with the saved logs of `node`.
    pub fn log_folder(cluster: &str, node: NodeId) -> String {
        format!("watchword-logs-{cluster:.CLUSTER_CHARS$}-node{node}")
    }

    /// Its path within the folder.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// How it changes.
    pub fn kind(&self) -> MirroredKind {
        self.kind
    }

    /// The time in its name. A saved log has none, and gets the earliest.
    pub fn time(&self) -> Timestamp {
        self.time
    }

    /// Whether `node` of `cluster` has written it.
    pub fn is_of(&self, cluster: &str, node: NodeId) -> bool {
        self.node == node && cluster.get(..CLUSTER_CHARS) == Some(&self.cluster)
    }
}

/// Identifies the content of a saved log by its beginning.
///
/// # Errors
/// When it cannot be read.
pub fn content_version(file: impl Read) -> io::Result<String> {
    let mut start = Vec::new();
    file.take(VERSION_BYTES).read_to_end(&mut start)?;
    Ok(HEXLOWER.encode(&sha256(&start)).chars().take(32).collect())
}

#[cfg(test)]
mod tests {
    use std::path::{Component, Path};

    use proptest::prelude::*;

    use super::*;

    const NAMES: [&str; 2] = [
        "watchword-logs-0a1b2c3d-node7/00000000000000000042.log",
        "watchword-2026-03-01T020304Z-0a1b2c3d-node7.backup",
    ];

    #[test]
    fn names_of_a_node_are_recognised() {
        for name in NAMES {
            let file = MirroredFile::parse(name).expect(name);
            assert!(file.is_of("0a1b2c3d4e5f", 7) && !file.is_of("0a1b2c3d4e5f", 8));
        }
    }

    proptest! {
        #[test]
        fn no_accepted_name_leaves_the_folder(
            name in prop::sample::select(&NAMES[..]),
            at in any::<prop::sample::Index>(),
            inserted in r"(/|\.\.|/\.\./|\\|\x00|\+|-v1|[0a]){1,3}",
        ) {
            let mut name = name.to_owned();
            name.insert_str(at.index(name.len() + 1), &inserted);
            if MirroredFile::parse(&name).is_some() {
                let parts: Vec<_> = Path::new(&name).components().collect();
                prop_assert!(parts.len() <= 2 && !name.contains("-v"));
                prop_assert!(parts.iter().all(|part| matches!(part, Component::Normal(_))));
            }
        }
    }
}
