//! Deletes the old files of this node and of removed ones. Everything here blocks.

use std::fs::File;

use watchword_backup::backup_file::{self, Header};
use watchword_backup::retention::Retention;
use watchword_backup::{FileKind, FileName, Folder, ListedFile};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_core::State;
use watchword_core::node::NodeId;
use watchword_core::time::{DAY_MS, Timestamp};

use super::WriteError;
use crate::saved_logs::LogFolder;

/// What a node may delete, by its cluster's state.
pub(super) struct Pruning {
    cluster: String,
    node: NodeId,
    removed: Vec<NodeId>,
    has_erasures: bool,
    retention: Retention,
}

impl Pruning {
    /// `None` without a schedule: stopped backups stay.
    pub(super) fn of(state: &State, node: NodeId) -> Option<Self> {
        let schedule = state.backup_schedule()?;
        let removed = state.nodes().iter().filter(|(_, node)| node.removed.is_some());
        let keep = u64::from(schedule.keep);
        Some(Self {
            cluster: state.nodes().cluster().to_string(),
            node,
            removed: removed.map(|(id, _)| id).collect(),
            has_erasures: state.history().erased().next().is_some(),
            retention: Retention {
                now: clock::now(),
                keep: schedule.keep as usize,
                base_ms: schedule.retention_ms() / keep.max(1) * keep.saturating_sub(1),
                journal_ms: state.retention().sign_in_days.saturating_mul(DAY_MS),
                excess: 0,
            },
        })
    }

    /// Deletes what is obsolete, since this node has proved a base at `proved` or shortly before.
    pub(super) fn run(&self, folder: &Folder, proved: Timestamp) -> Result<(), WriteError> {
        let mut files = self.files(folder)?;
        let last_proved = files.iter().map(|file| &file.name).rfind(|name| {
            name.kind == FileKind::Base && name.node == self.node && name.created <= proved
        });
        let Some(last_proved) = last_proved.cloned() else { return Ok(()) };
        let excess = folder.excess(files.iter().map(|file| file.bytes).sum())?;
        let obsolete = Retention { excess, ..self.retention }.obsolete(&files, last_proved.created);
        for name in &obsolete {
            folder.remove(name)?;
        }
        files.retain(|file| !obsolete.contains(&file.name));
        for &node in &self.removed {
            self.remove_remains(folder, &files, node)?;
        }
        Ok(())
    }

    /// Deletes the expired backups in a folder that this node no longer writes to.
    pub(super) fn run_on_former(&self, folder: &Folder) -> Result<(), WriteError> {
        let Retention { now, base_ms, .. } = self.retention;
        let files = self.files(folder)?;
        let (expired, kept): (Vec<_>, Vec<_>) =
            files.into_iter().partition(|file| now.ms_since(file.name.created) > base_ms);
        for file in &expired {
            folder.remove(&file.name)?;
        }
        self.remove_remains(folder, &kept, self.node)
    }

    /// This node's log folder has the records of a `node` that writes no more, except for any that a
    /// recovery has lost. So its logs stay as long as its bases, unless they may name an erased user.
    fn remove_remains(
        &self,
        folder: &Folder,
        files: &[ListedFile],
        node: NodeId,
    ) -> Result<(), WriteError> {
        let own = || files.iter().map(|file| &file.name).filter(|name| name.node == node);
        let has_bases = own().any(|name| name.kind == FileKind::Base);
        if !has_bases {
            own()
                .filter(|name| name.kind == FileKind::WrappedKey)
                .try_for_each(|name| folder.remove(name))?;
        }
        if !has_bases || self.has_erasures {
            let logs = LogFolder::in_folder(folder.path(), &self.cluster, node);
            logs.remove().map_err(|error| WriteError::Other(chain(&error)))?;
        }
        Ok(())
    }

    /// The files of this node and of removed ones.
    fn files(&self, folder: &Folder) -> Result<Vec<ListedFile>, WriteError> {
        let mut files = folder.list()?;
        files.retain(|ListedFile { name, .. }| {
            name.is_of(&self.cluster)
                && (name.node == self.node || self.removed.contains(&name.node))
                && (name.kind != FileKind::Base || header_of(folder, name).is_some())
        });
        Ok(files)
    }
}

/// The header of a base, if the file has exactly the name that a node gives one with that header.
pub(super) fn header_of(folder: &Folder, name: &FileName) -> Option<Header> {
    let start = backup_file::read_start(File::open(folder.path_of(name)).ok()?).ok()?;
    let header = backup_file::header(&start).ok()?;
    Some(header)
        .filter(|header| name.is_of(&header.cluster) && header.created == rfc3339(name.created))
}
