//! Where users come from: directories, sync sources and SCIM.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

pub mod directory;
pub mod scim;
pub mod sync;

use std::sync::Arc;

use self::sync::Synchroniser;

/// The directories that check passwords.
pub struct Directories;

/// Sync sources and their runs.
pub struct Sources {
    pub sync: Arc<Synchroniser>,
}

/// The users and groups that a SCIM client provisions.
pub struct Scim {
    pub sync: Arc<Synchroniser>,
}
