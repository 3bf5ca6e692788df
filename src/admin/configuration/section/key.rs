//! The section `keys`. An API key cannot be edited, so a change replaces it.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, KeySpec};
use watchword_base::clock::{self, rfc3339};
use watchword_core::access::Holder;
use watchword_core::id::AccessId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::Put;
use crate::Admin;
use crate::configuration::document;

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Key {
    application: String,
    permissions: Option<Vec<String>>,
    #[serde(default)]
    groups: Vec<String>,
    expires: Option<String>,
    secret: Option<String>,
    certificate: Option<String>,
}

/// All keys but those of SCIM sources and mirrors: by label, or by id if the label does not identify one.
pub(super) fn by_name(state: &State) -> BTreeMap<String, AccessId> {
    let mut by_label: BTreeMap<&str, Vec<AccessId>> = BTreeMap::new();
    for (id, key) in state.accesses().iter() {
        if matches!(key.holder, Holder::Application { client, .. } if state.source_of_client(client).is_none())
            && !key.is_mirror()
        {
            by_label.entry(&key.label).or_default().push(id);
        }
    }
    let named = by_label.into_iter().flat_map(|(label, ids)| {
        let is_name = ids.len() == 1 && !label.is_empty();
        ids.into_iter().map(move |id| (if is_name { label.to_owned() } else { id.to_string() }, id))
    });
    named.collect()
}

pub(super) fn describe(state: &State, name: &str) -> Result<Option<Value>> {
    let Some(key) = by_name(state).get(name).and_then(|id| state.accesses().get(*id)) else {
        return Ok(None);
    };
    let Holder::Application { client, permissions, groups } = &key.holder else { return Ok(None) };
    let mut record = document::of(&Key {
        application: state.client(*client).ok_or(AdminError::UnexpectedResult)?.name.to_string(),
        permissions: None,
        groups: groups.iter().map(ToString::to_string).collect(),
        // To the minute, because the operation takes a lifetime, and starts it a moment later.
        expires: key.until.map(|it| rfc3339(Timestamp((it.0 + 30_000) / 60_000 * 60_000))),
        secret: None,
        certificate: None,
    })?;
    document::prune(&mut record, &document::is_empty);
    document::set(&mut record, "", "permissions", permissions.iter().map(|it| it.name()).collect());
    document::set(&mut record, "", "secret", document::secret_with_digest(key.digest));
    Ok(Some(record))
}

pub(super) async fn put(admin: &Admin, state: &State, put: Put<'_>) -> Result<()> {
    let Key { expires, .. } = document::read(&put.wanted)?;
    let seconds = expires.as_deref().map(seconds_until).transpose()?;
    if seconds == Some(0) {
        // A file that still lists an expired key must not bring it back.
        return remove(admin, state, put.name).await;
    }
    let Key { application, permissions, groups, secret, certificate, .. } =
        document::read(&put.for_replacement()?)?;
    if secret.is_none() && certificate.is_none() {
        return Err(AdminError::invalid("supply the key as secret, or a certificate"));
    }
    remove(admin, state, put.name).await?;
    let label = put.name.to_owned();
    let body = KeySpec { label, permissions, groups, seconds, certificate, secret };
    admin.call(api::AddKey { name: application, body }).await.map(drop)
}

fn seconds_until(expires: &str) -> Result<u64> {
    let time = humantime::parse_rfc3339_weak(expires).ok();
    let since_epoch = time.and_then(|it| it.duration_since(UNIX_EPOCH).ok()).ok_or_else(|| {
        AdminError::field("expires", "expected a time in UTC, such as 2027-01-31T18:00:00Z")
    })?;
    Ok(since_epoch.as_secs().saturating_sub(clock::now().seconds()))
}

pub(super) async fn remove(admin: &Admin, state: &State, name: &str) -> Result<()> {
    // Its application may have taken it along.
    let Some(id) = by_name(state).remove(name) else { return Ok(()) };
    admin.call(api::RemoveKey { id: id.to_string() }).await
}
