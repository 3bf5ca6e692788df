//! The connections of LDAP applications. Each method means the same as that of [`Directories`].

use std::sync::Arc;

use watchword_core::client::LookupAccount;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_directory::{
    BindAccount, Directories, DirectoryConnection, DirectoryError, PreparedBind,
};

use super::DirectoryAccess;
use super::health::Tracker;

impl DirectoryAccess {
    pub(crate) async fn connect(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<DirectoryConnection, DirectoryError> {
        let tracker = self.tracker(id, directory);
        let local = self.directories.connect(id, directory);
        if let Some(connection) = self.ask_unless_helped(&tracker, local).await? {
            return Ok(connection);
        }
        self.tunnelled(&tracker).connect(id, directory).await
    }

    pub(crate) async fn prepare_bind(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        name: &str,
        lookup_accounts: &[LookupAccount],
        idle: Option<DirectoryConnection>,
    ) -> Result<(BindAccount, PreparedBind), DirectoryError> {
        let tracker = self.tracker(id, directory);
        let local = self.directories.prepare_bind(id, directory, name, lookup_accounts, idle);
        if let Some(prepared) = self.ask_unless_helped(&tracker, local).await? {
            return Ok(prepared);
        }
        self.tunnelled(&tracker).prepare_bind(id, directory, name, lookup_accounts, None).await
    }

    fn tunnelled(self: &Arc<Self>, tracker: &Arc<Tracker>) -> Arc<Directories> {
        tracker.tunnelled(self.directories.through(self.tunnel_dial(tracker)))
    }
}
