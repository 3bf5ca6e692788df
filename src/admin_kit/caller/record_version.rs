//! Versions of records: a change can name the version that its sender has seen.
//!
//! A version is a digest of the record in the replicated state. So it is the same at every node, and
//! wrong passwords do not change it.

use data_encoding::HEXLOWER;
use watchword_api::Versioned;
use watchword_core::command::{IfUnchanged, RecordDigest, RecordVersion};
use watchword_core::state::State;
use watchword_core::{Command, Refusal};

use crate::{AdminError, Caller, Result};

/// A version that no record has.
const NO_VERSION: RecordDigest = [0; 16];

/// What a caller demands of a record's version (RFC 9110 section 13.1).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Precondition {
    /// It must be one of these.
    pub one_of: Option<Vec<String>>,
    /// It must be none of these.
    pub none_of: Vec<String>,
    /// There must be no record at all.
    pub is_absent: bool,
}

impl Precondition {
    /// Whether the record is the one that the caller has expected.
    pub fn expects(&self, version: &str) -> bool {
        self.one_of.as_ref().is_none_or(|all| all.iter().any(|one| one == version))
    }

    /// Whether the caller has ruled this record out.
    pub fn excludes(&self, version: &str) -> bool {
        self.is_absent || self.none_of.iter().any(|one| one == version)
    }

    fn holds(&self, version: &RecordDigest) -> bool {
        let version = HEXLOWER.encode(version);
        self.expects(&version) && !self.excludes(&version)
    }

    /// The command, to be carried out only if its record meets the precondition.
    pub(super) fn guard(&self, state: &State, command: Command) -> Result<Command> {
        if *self == Self::default() {
            return Ok(command);
        }
        if let Command::IfUnchanged(guarded) = &command
            && let Some(seen) = guarded.seen.digest()
        {
            return if self.holds(&seen) {
                Ok(command)
            } else {
                Err(Refusal::ChangedMeanwhile.into())
            };
        }
        // `apply` refuses, and not this node: it knows whether the request was carried out before.
        let present = command.expecting(NO_VERSION).and_then(|record| record.anew(state).digest());
        let version = present.filter(|present| self.holds(present)).unwrap_or(NO_VERSION);
        match command.expecting(version) {
            Some(seen) => Ok(IfUnchanged { seen, command: Box::new(command) }.into()),
            None if self.one_of.is_some() => {
                let reason = "this operation does not support If-Match; remove the header";
                Err(AdminError::invalid(reason))
            }
            None if self.is_absent => Err(Refusal::ChangedMeanwhile.into()),
            None => Ok(command),
        }
    }
}

impl Caller {
    /// The same, for a caller who changes only a record that meets `precondition`.
    #[must_use]
    pub fn only_if(&self, precondition: Precondition) -> Self {
        self.with_context(self.context.clone().only_if(precondition))
    }
}

/// A record with the version that it has in the state in which it was `seen`.
pub fn versioned<T>(seen: &RecordVersion, record: T) -> Versioned<T> {
    let version = seen.digest().map(|digest| HEXLOWER.encode(&digest)).unwrap_or_default();
    Versioned { version, record }
}
