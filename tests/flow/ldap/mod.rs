//! Binds of LDAP applications as logins of Watchword's own users. `tests/it/ldap` has those at a
//! directory.

mod burst;
mod directory_outage;
mod front;
mod login;
mod lookup_account;

const PASSWORD: &str = "correct horse";
const JO: &str = "uid=jo,ou=people,dc=watchword";
