//! The demo's LDAP application, which binds as Watchword's own users.

use std::net::SocketAddr;

use watchword_api::{
    AddApplication, AddToken, ClientProtocol, ClientSpec, DeviceKind, DeviceSpec, LdapClientChange,
    PolicyChange,
};
use watchword_auth::own_directory::PEOPLE;
use watchword_cli::Failure;
use watchword_cli::client::connection::Connection;
use watchword_node::config::Config;

use super::DemoUser;

/// Adds the application. Returns the line that logs `user` in at the node with this `config`.
pub(super) fn add(node: &Connection, config: &Config, user: &DemoUser) -> Result<String, Failure> {
    let addresses = Some(vec!["127.0.0.0/8".to_owned()]);
    let protocol = ClientProtocol::Ldap(LdapClientChange { addresses, ..Default::default() });
    let body =
        ClientSpec { name: "demo-ldap".to_owned(), protocol, policy: PolicyChange::default() };
    node.call(AddApplication { body })?;
    // With a token of its own, this line works whichever other lines somebody has just tried.
    let DemoUser { name, password, .. } = user;
    let body = DeviceSpec::new(DeviceKind::Totp);
    let key = node.call(AddToken { user: (*name).to_owned(), body })?.key;
    Ok(format!(
        "  ldapwhoami -x -H ldap://{} -D uid={name},{PEOPLE} -w \"{password},$(oathtool --totp -b {key})\"",
        address(config)?
    ))
}

pub(super) fn address(config: &Config) -> Result<SocketAddr, Failure> {
    let first = config.ldap.as_ref().and_then(|ldap| ldap.listen.first());
    first.copied().ok_or_else(|| Failure::new("no LDAP address is configured"))
}
