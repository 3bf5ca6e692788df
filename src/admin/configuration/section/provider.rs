//! The section `providers`.

use serde_json::Value;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, GatewaySpec, ProviderSpec, STORED_SECRET};
use watchword_core::state::State;
use watchword_domain_operations::provider::definition::spec_of;
use watchword_keys::Owner;

use super::{Put, Records};
use crate::Admin;
use crate::configuration::document;

/// The field that orders new providers. Providers are tried in the order in which they were added.
pub(crate) const POSITION: &str = "position";
/// Fields that are not sealed, but often hold a provider's API key. No other operation shows them.
const TEMPLATES: [&str; 2] = ["/gateway/http/form", "/gateway/http/json"];
/// The same, if they have a query.
const URLS: [&str; 2] = ["/gateway/http/url", "/gateway/voice/url"];

pub(super) fn describe(records: &Records<'_>, name: &str) -> Result<Option<Value>> {
    let providers = records.state.providers();
    let Some((id, provider)) = providers.iter().find(|(_, it)| *it.fields.name == *name) else {
        return Ok(None);
    };
    let spec = spec_of(&provider.fields);
    let mut record = document::of(&spec)?;
    document::take(&mut record, "", "name");
    document::take(&mut record, "", "replace");
    document::prune(&mut record, &document::is_empty);
    for pointer in TEMPLATES.into_iter().chain(URLS) {
        let Some(value) = record.pointer_mut(pointer) else { continue };
        if let Some(text) =
            value.as_str().filter(|it| TEMPLATES.contains(&pointer) || it.contains('?'))
        {
            *value = document::secret(text);
        }
    }
    let Some((_, sealed)) = &provider.fields.account else { return Ok(Some(record)) };
    // The nodes generate the key for Web Push, and the operation keeps it.
    if matches!(spec.gateway, GatewaySpec::WebPush { .. }) {
        return Ok(Some(record));
    }
    let secret = records.keys.open(Owner::ProviderPassword(*id), sealed)?;
    let (object, fields, parts) = match spec.gateway {
        GatewaySpec::Webhook { .. } => ("/gateway/webhook", ["url", "routing_key"], 2),
        _ => ("", ["password", ""], 1),
    };
    for (field, part) in fields.into_iter().zip(secret.splitn(parts, |byte| *byte == b'\n')) {
        if !part.is_empty() {
            document::set(&mut record, object, field, document::secret(part));
        }
    }
    Ok(Some(record))
}

/// Adds the position to an exported record, unless the names already give the order.
pub(super) fn add_position(state: &State, name: &str, record: &mut Value) {
    let providers = state.providers();
    let names: Vec<&str> = providers.iter().map(|(_, it)| &*it.fields.name).collect();
    if let Some(index) = names.iter().position(|it| *it == name).filter(|_| !names.is_sorted()) {
        document::set(record, "", POSITION, (index + 1).into());
    }
}

/// Takes out what a file may say, but a provider's description lacks.
pub(super) fn remove_unstored(wanted: &mut Value) -> Result<()> {
    if document::take(wanted, "", POSITION).is_some_and(|it| !it.is_u64()) {
        return Err(AdminError::field(POSITION, "position must be a number, such as 1"));
    }
    // Release 1.0 exported the key for Web Push.
    let keeps_key = wanted.get("password").is_some_and(|it| it == STORED_SECRET);
    if keeps_key && wanted.pointer("/gateway/webpush").is_some() {
        document::take(wanted, "", "password");
    }
    Ok(())
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let spec: ProviderSpec = document::read_named(put.name, &put.for_replacement()?)?;
    let had_password = put.stored.as_ref().is_some_and(|stored| stored.get("password").is_some());
    if had_password && spec.account.is_some() && spec.password.is_none() {
        return Err(AdminError::field("account", "supply the password of this account"));
    }
    admin.call(api::PutProvider { body: ProviderSpec { replace: true, ..spec } }).await.map(drop)
}
