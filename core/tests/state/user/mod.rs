//! People: their names and methods, and what they hear of changes.

mod app_removal;
mod erasure;
mod import;
mod mention;
pub(crate) mod names;
mod notice;
pub(crate) mod self_service;
