//! The servers that know the passwords, and their tools.

pub(super) mod freeradius;
pub(super) mod ldap_tools;
pub(super) mod ntlm_auth;
pub(super) mod samba;
pub(super) mod slapd;
