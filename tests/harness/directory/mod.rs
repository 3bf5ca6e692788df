//! The servers that know the passwords, and their tools.

pub(crate) mod freeradius;
pub(crate) mod ldap_tools;
pub(crate) mod ntlm_auth;
pub(crate) mod samba;
pub(crate) mod slapd;
