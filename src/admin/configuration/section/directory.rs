//! The section `directories`.

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_admin_kit::find::find_directory;
use watchword_api::{self as api, DirectoryEdit, DirectorySpec};
use watchword_core::state::State;
use watchword_domain_provisioning::directory::definition::{blank, fields_of};
use watchword_keys::Owner;

use super::{Put, Records};
use crate::Admin;
use crate::configuration::document;

pub(super) fn describe(records: &Records<'_>, name: &str) -> Result<Option<Value>> {
    let Some((id, directory)) = records.state.directory_by_name(name) else { return Ok(None) };
    let mut record = document::of(&fields_of(&directory.kind))?;
    if let Some(sealed) = directory.kind.secret() {
        let secret = document::secret(records.keys.open(Owner::DirectorySecret(id), sealed)?);
        document::set(&mut record, "/ldap", "password", secret.clone());
        document::set(&mut record, "/radius", "secret", secret);
    }
    Ok(Some(record))
}

pub(super) fn defaults(state: &State, name: &str, given: &Value) -> Result<Value> {
    let (_, directory) = find_directory(state, name)?;
    let mut defaults = document::of(&fields_of(&blank(&directory.kind)))?;
    let has = |pointer: &str| given.pointer(pointer).is_some();
    document::take(&mut defaults, "/ldap", "template");
    if !has("/ldap/template") {
        document::set(&mut defaults, "/ldap", "account", "".into());
    }
    if has("/ldap/fingerprints") {
        document::take(&mut defaults, "/ldap", "authorities");
    }
    let server = given.pointer("/radius/servers/0").and_then(Value::as_str);
    if server.is_some_and(|it| it.starts_with("radsec://")) && !has("/radius/fingerprints") {
        document::set(&mut defaults, "/radius", "authorities", Value::Array(Vec::new()));
    }
    // The operation explains that the protocol cannot change.
    defaults
        .as_object_mut()
        .into_iter()
        .for_each(|all| all.retain(|it, _| given.get(it).is_some()));
    Ok(defaults)
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let (name, fields) = (put.name.to_owned(), document::read(&put.for_edit()?)?);
    if put.stored.is_none() {
        return admin
            .call(api::AddDirectory { body: DirectorySpec { name, fields } })
            .await
            .map(drop);
    }
    let body = DirectoryEdit { fields: Some(fields), ..DirectoryEdit::default() };
    admin.call(api::EditDirectory { name, body }).await.map(drop)
}
