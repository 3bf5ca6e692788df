//! The emails about users' accounts, and their previews.

pub(crate) mod campaign;
pub(crate) mod change;
pub(crate) mod method_name;
mod preview;
