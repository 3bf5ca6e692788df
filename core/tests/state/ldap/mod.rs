//! LDAP clients, and the bursts of their binds.

pub(crate) mod burst;
mod client;

use watchword_core::client::{ClientPolicy, FirstFactor, LdapClient};
use watchword_core::command::{ClientFields, PutClient};

use crate::common::put_client;

/// LDAP client `n` for Watchword's own users, at the range `address`.
fn put_ldap(n: u8, address: &str, change: impl FnOnce(&mut LdapClient)) -> PutClient {
    let mut ldap = LdapClient::new([address.parse().expect("a range")].into());
    change(&mut ldap);
    let policy = ClientPolicy::new(FirstFactor::local());
    let put = put_client(n, &format!("application {n}"), address, policy);
    PutClient { fields: ClientFields::Ldap(ldap), ..put }
}
