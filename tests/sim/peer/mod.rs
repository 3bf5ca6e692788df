//! Whom the nodes talk to: a directory, a provider, phones and LDAP applications.

pub mod directory;
pub mod ldap;
pub mod phone;
pub mod provider;
