//! The LDAP front itself: what it answers on a connection, and when it closes one.

mod connection;
mod own_filters;
mod own_searches;
mod own_users;

use watchword_api::{self as api, ClientEdit, ClientProtocol, LdapClientChange};

use super::{JO, PASSWORD};
use crate::harness::*;

const SVC: &str = "uid=svc,ou=people,dc=watchword";

/// Makes the test's host the application `wiki`, with the lookup account `svc`.
async fn add_wiki(at: &Scene) {
    at.user("svc").with_password(PASSWORD).await;
    let address = LdapConnection::address();
    at.ldap_application("wiki", &address, |it| it.lookup_accounts = texts(&["svc"])).await;
}

/// Returns a connection on which the lookup account has bound.
async fn looking_up(at: &Scene) -> LdapConnection {
    let mut connection = at.connect_ldap().await;
    assert_eq!(connection.bind(SVC, PASSWORD).await, 0);
    connection
}

async fn edit_wiki(at: &Scene, change: LdapClientChange) {
    let body = ClientEdit { protocol: Some(ClientProtocol::Ldap(change)), ..ClientEdit::default() };
    at.perform(api::EditApplication { name: "wiki".to_owned(), body }).await.done();
}
