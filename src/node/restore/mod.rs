//! Restores a cluster from its backups.

pub mod new_keys;
