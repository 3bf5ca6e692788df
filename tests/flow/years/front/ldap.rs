//! The mail server, which binds as its users and keeps the connections.

use anyhow::{Result, bail};

use super::{Credential, Entry, Input};
use crate::harness::ldap_message::{message, who_am_i};
use crate::harness::{LdapConnection, Scene};
use crate::years::model::App;

const SUCCESS: u32 = 0;
const INVALID_CREDENTIALS: u32 = 49;

pub(super) async fn add(at: &Scene) {
    at.ldap_application(App::Mail.name(), &LdapConnection::address(), |_| {}).await;
}

pub(super) async fn sign_in(at: &Scene, name: &str, input: &Input) -> Result<Option<Entry>> {
    let mut connection = at.connect_ldap().await;
    match connection.bind(name, &input.in_one_field()).await {
        SUCCESS => {
            Ok(Some(Entry { took_code: true, credentials: vec![Credential::Bind(connection)] }))
        }
        INVALID_CREDENTIALS => Ok(None),
        code => bail!("the bind returned {code}"),
    }
}

/// If this is false, the node has closed the connection.
pub(super) async fn is_bound(connection: &mut LdapConnection) -> bool {
    connection.send(&message(2, &who_am_i())).await;
    let response = connection.receive().await;
    response.is_some_and(|it| it.code == Some(SUCCESS) && it.text.contains("dn:uid="))
}
