//! The servers that the nodes ask, or send to.

pub(super) mod company;
pub(super) mod disconnect;
pub(super) mod external_services;
pub(super) mod ldap;
pub(super) mod logout;
pub(super) mod mail;
pub(super) mod syslog;
pub(super) mod web;
