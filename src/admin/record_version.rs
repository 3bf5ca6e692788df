//! Versions of records: a change can name the version that its sender has seen.
//!
//! A version is a digest of the record in the replicated state. So it is the same at every node, and
//! wrong passwords do not change it.

use data_encoding::HEXLOWER;
use watchword_core::access::permission::Permission;
use watchword_core::command::{IfUnchanged, RecordDigest, Seen};
use watchword_core::{Command, Refusal};

use super::client::find_client;
use super::directory::find_directory;
use super::{Admin, AdminError};

/// A record that has a version.
#[derive(Clone, Copy, Debug)]
pub enum Versioned<'a> {
    /// A user, by name.
    User(&'a str),
    /// A client, by name.
    Client(&'a str),
    /// A directory, by name.
    Directory(&'a str),
}

impl Admin {
    /// The version of a record.
    ///
    /// # Errors
    /// When there is no such record, or the caller may not see it.
    pub async fn version(&self, record: Versioned<'_>) -> Result<String, AdminError> {
        let state = self.state().await?;
        let seen = match record {
            Versioned::User(name) => {
                Seen::user(&state, self.find_visible(&state, Permission::SeeUsers, name)?.0)
            }
            Versioned::Client(name) => {
                state.check_some(&self.by.actor, Permission::SeeClients)?;
                Seen::client(&state, find_client(&state, name)?.0)
            }
            Versioned::Directory(name) => {
                state.check_some(&self.by.actor, Permission::SeeDirectories)?;
                Seen::directory(&state, find_directory(&state, name)?.0)
            }
        };
        Ok(seen.digest().map(|digest| HEXLOWER.encode(&digest)).unwrap_or_default())
    }

    /// The same, for a caller who changes only what has this version. `None`: this is none.
    #[must_use]
    pub fn if_version(&self, version: &str) -> Option<Self> {
        let bytes = HEXLOWER.decode(version.as_bytes()).ok()?;
        let version = RecordDigest::try_from(bytes.as_slice()).ok()?;
        Some(self.by(self.by.clone().expecting(version)))
    }
}

/// The command, to be carried out only if its record still has this version.
pub(super) fn expecting(command: Command, version: RecordDigest) -> Result<Command, AdminError> {
    if let Command::IfUnchanged(guarded) = &command
        && let Some(seen) = guarded.seen.digest()
    {
        return if seen == version { Ok(command) } else { Err(Refusal::ChangedMeanwhile.into()) };
    }
    let reason = "this changes no record that has a version: leave If-Match out";
    let seen = command.expecting(version).ok_or_else(|| AdminError::Invalid(reason.to_owned()))?;
    Ok(IfUnchanged { seen, command: Box::new(command) }.into())
}
