//! Versions of records: a change can name the version that its sender has seen.
//!
//! A version is a digest of the record in the replicated state. So it is the same at every node, and
//! wrong passwords do not change it.

use data_encoding::HEXLOWER;
use watchword_api::Versioned;
use watchword_core::command::{IfUnchanged, RecordDigest, RecordVersion};
use watchword_core::{Command, Refusal};

use super::{Admin, AdminError};

impl Admin {
    /// The same, for a caller who changes only what has this version. `None`: this is none.
    #[must_use]
    pub fn if_version(&self, version: &str) -> Option<Self> {
        let bytes = HEXLOWER.decode(version.as_bytes()).ok()?;
        let version = RecordDigest::try_from(bytes.as_slice()).ok()?;
        Some(self.with_context(self.context.clone().expecting(version)))
    }
}

/// A record with the version that it has in the state in which it was `seen`.
pub(crate) fn versioned<T>(seen: &RecordVersion, record: T) -> Versioned<T> {
    let version = seen.digest().map(|digest| HEXLOWER.encode(&digest)).unwrap_or_default();
    Versioned { version, record }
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
