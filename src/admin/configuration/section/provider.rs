//! The section `providers`.

use serde_json::Value;
use watchword_api::{self as api, GatewaySpec, ProviderSpec};
use watchword_keys::Owner;

use super::{Put, Records};
use crate::configuration::document;
use crate::provider::definition::spec_of;
use crate::{Admin, AdminError};

/// Fields that are not sealed, but often hold a provider's API key. No other operation shows them.
const TEMPLATES: [&str; 2] = ["/gateway/http/form", "/gateway/http/json"];
/// The same, if they have a query.
const URLS: [&str; 2] = ["/gateway/http/url", "/gateway/voice/url"];

pub(super) fn describe(records: &Records<'_>, name: &str) -> Result<Option<Value>, AdminError> {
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

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<(), AdminError> {
    // The nodes generate the key for Web Push, and the operation keeps it.
    let is_web_push = put.wanted.pointer("/gateway/webpush").is_some();
    let fields = if is_web_push { put.for_edit()? } else { put.for_replacement()? };
    let spec: ProviderSpec = document::read_named(put.name, &fields)?;
    let had_password = put.stored.as_ref().is_some_and(|stored| stored.get("password").is_some());
    if had_password && spec.account.is_some() && spec.password.is_none() && !is_web_push {
        return Err(AdminError::field("account", "supply the password of this account"));
    }
    admin.call(api::PutProvider { body: ProviderSpec { replace: true, ..spec } }).await.map(drop)
}
