//! The names that nodes give their files. A file with any other name is never deleted.

use std::fmt;

use watchword_base::clock::{parse_rfc3339, rfc3339};
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;

const CLUSTER_CHARS: usize = 8;

/// What a file holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// One state. It appears whole, and never changes.
    Base,
    /// Log entries. It only grows. The random number tells files of one second apart.
    Journal(u32),
    /// The recovery key, wrapped like the node's data keys.
    WrappedKey,
}

/// The name of a file in a backup folder. Names sort by time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileName {
    /// When the file was begun, to the second.
    pub created: Timestamp,
    /// The beginning of the cluster's id.
    pub cluster: String,
    /// The node that has written it.
    pub node: NodeId,
    /// What it holds.
    pub kind: FileKind,
}

impl FileName {
    /// The name of a file that `node` of `cluster` begins at `created`.
    pub fn new(kind: FileKind, cluster: &str, node: NodeId, created: Timestamp) -> Self {
        let cluster = cluster.chars().take(CLUSTER_CHARS).collect();
        Self { created: Timestamp(created.seconds() * 1000), cluster, node, kind }
    }

    /// `None` for any name that a node would not write exactly like this.
    pub fn parse(name: &str) -> Option<Self> {
        let (stem, extension) = name.strip_prefix("watchword-")?.split_once('.')?;
        let (time, rest) = stem.split_once("Z-")?;
        let (cluster, node) = rest.split_once("-node")?;
        let kind = match extension {
            "backup" => FileKind::Base,
            "key" => FileKind::WrappedKey,
            other => {
                FileKind::Journal(u32::from_str_radix(other.strip_suffix(".journal")?, 16).ok()?)
            }
        };
        let time = format!("{}:{}:{}Z", time.get(..13)?, time.get(13..15)?, time.get(15..)?);
        let parsed = Self::new(kind, cluster, node.parse().ok()?, parse_rfc3339(&time)?);
        let is_plain = cluster.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_plain && parsed.to_string() == name { Some(parsed) } else { None }
    }

    /// Whether a node of `cluster` has written it.
    pub fn is_of(&self, cluster: &str) -> bool {
        cluster.get(..CLUSTER_CHARS) == Some(&self.cluster)
    }

    /// Whether it is a journal.
    pub fn is_journal(&self) -> bool {
        matches!(self.kind, FileKind::Journal(_))
    }
}

impl fmt::Display for FileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Windows shares take no colon.
        let time = rfc3339(self.created).replace(':', "");
        write!(f, "watchword-{time}-{}-node{}.", self.cluster, self.node)?;
        match self.kind {
            FileKind::Base => f.write_str("backup"),
            FileKind::Journal(number) => write!(f, "{number:08x}.journal"),
            FileKind::WrappedKey => f.write_str("key"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_names_are_recognised() {
        let base = "watchword-2026-03-01T020304Z-0a1b2c3d-node7.backup";
        for name in
            [base, &base.replace("backup", "key"), &base.replace("backup", "00ab00cd.journal")]
        {
            assert_eq!(FileName::parse(name).expect(name).to_string(), name);
        }
        for other in [
            base.replace("node7", "node07"),
            base.replace("0a1b2c3d", "../../.."),
            base.replace("0a1b2c3d", "0a/b2c3d"),
            format!("{base}.keep"),
            format!("copy of {base}"),
        ] {
            assert_eq!(FileName::parse(&other), None, "{other}");
        }
    }
}
