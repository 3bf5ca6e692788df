//! Commands that run a server, or work on the files of this host.

pub(crate) mod check;
pub(crate) mod delivery;
pub(crate) mod init;
mod ip_family;
pub(crate) mod join;
pub(crate) mod log_dump;
pub(crate) mod naming;
pub(crate) mod ownership;
pub(crate) mod portal;
pub(crate) mod recover;
pub(crate) mod serve;
pub(crate) mod service;
