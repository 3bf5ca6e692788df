//! Asks a server which entries have changed since a position.
//!
//! Each method yields only ids. The entries are then read in the ordinary way, so that a change
//! means the same whichever method has reported it.

mod active_directory;
mod syncrepl;

use std::collections::BTreeSet;

use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

use super::cursor::ServerPosition;
use super::session::ReadSession;
use super::{FullRead, ReadError, ReadRequest};

/// The most changed entries that are read by their ids.
const CHANGES_MAX: usize = 10_000;

/// What has changed.
pub(super) struct ChangeSet {
    /// The position after these changes.
    pub(super) position: ServerPosition,
    /// The entries of any kind that were added, changed or deleted.
    pub(super) ids: BTreeSet<ObjectId>,
    /// Whether entries may have been deleted that are not among `ids`.
    pub(super) may_hide_deletions: bool,
    /// Whether `ids` has all who have joined or left a group.
    pub(super) names_members: bool,
    /// Those of `ids` that are known to have joined or left a group.
    pub(super) members: BTreeSet<ObjectId>,
}

impl ChangeSet {
    fn none(position: ServerPosition) -> Self {
        let (ids, members) = Default::default();
        Self { position, ids, may_hide_deletions: false, names_members: false, members }
    }
}

/// The present position, by the best method that the server allows. A full read takes it first, so
/// that the next read repeats what changes meanwhile.
pub(super) async fn position(
    session: &mut ReadSession<'_>,
    request: &ReadRequest<'_>,
) -> Result<ServerPosition, ReadError> {
    let found = match session.preset() {
        DirectoryPreset::ActiveDirectory => Some(active_directory::position(session).await?),
        DirectoryPreset::OpenLdap if !request.allows_syncrepl => None,
        DirectoryPreset::OpenLdap => syncrepl::position(session).await?,
        // Its syncrepl names entries by another id than `ipaUniqueID`.
        DirectoryPreset::FreeIpa => None,
    };
    Ok(found.unwrap_or(ServerPosition::Timestamp(request.now.seconds())))
}

/// The changes since `old`, or why everybody must be read.
pub(super) async fn since(
    session: &mut ReadSession<'_>,
    old: &ServerPosition,
    request: &ReadRequest<'_>,
) -> Result<Result<ChangeSet, FullRead>, ReadError> {
    match old {
        ServerPosition::Controller(old) => active_directory::since(session, old).await,
        ServerPosition::Syncrepl(_) if !request.allows_syncrepl => Ok(Err(FullRead::SyncreplOff)),
        ServerPosition::Syncrepl(cookie) => syncrepl::since(session, cookie).await,
        // Only a roll call finds deletions here. It compares the timestamps as it goes.
        ServerPosition::Timestamp(_) => Ok(Ok(ChangeSet {
            may_hide_deletions: true,
            ..ChangeSet::none(ServerPosition::Timestamp(request.now.seconds()))
        })),
    }
}
