//! Commands about where users come from: directories, syncs and SCIM.

pub mod directories;
pub mod scim;
pub mod sync;
