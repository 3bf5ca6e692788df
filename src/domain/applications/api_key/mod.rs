//! Creates, lists and revokes the API keys of applications.

pub mod owner;

use watchword_admin_kit::access::{PresentedSecret, digest};
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, KeyView, MadeKey};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::access::{Access, Holder};
use watchword_core::command::AddKey;
use watchword_core::id::AccessId;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::{Command, Refusal};
use watchword_keys::tls::parse_authorities;

use crate::ApiKeys;
use crate::client::privacyidea;

/// Gives a program a key. The client must be of the kind `sdk`, `adfs` or `privacyidea`.
#[compiled_here]
impl Handler<api::AddKey> for ApiKeys {
    async fn handle(&self, caller: &Caller, op: api::AddKey) -> Result<MadeKey> {
        let (client, spec) = (op.name.as_str(), op.body);
        let state = caller.state().await?;
        let (client, record) = find_client(&state, client)?;
        let is_for_plug_in = record.privacyidea().is_some();
        if is_for_plug_in {
            privacyidea::check_key(&spec)?;
        }
        let permissions = match &spec.permissions {
            None if is_for_plug_in => Vec::new(),
            None => vec![Permission::LogUsersIn],
            Some(names) => names.iter().map(|name| permission(name)).collect::<Result<_, _>>()?,
        };
        let general = permissions.iter().find(|one| !one.is_about_users());
        if let Some(general) = general.filter(|_| !spec.groups.is_empty()) {
            return Err(AdminError::field(
                "permissions",
                format!(
                    "permission {} does not apply to users, so an API key limited to groups \
                     cannot have it; create a separate API key",
                    general.name()
                ),
            ));
        }
        let (shown, secret) = match (&spec.certificate, spec.secret.as_deref()) {
            (Some(_), Some(_)) => {
                return Err(AdminError::invalid(
                    "specify either a secret or a certificate, but not both",
                ));
            }
            (Some(certificate), None) => {
                (PresentedSecret::certificate(parse_certificate(certificate)?), None)
            }
            (None, supplied) => {
                let (id, secret) = caller.new_key(supplied)?;
                (PresentedSecret { id, digest: digest(&secret) }, Some(secret))
            }
        };
        let id = shown.id;
        let key = AddKey {
            id,
            digest: shown.digest,
            client,
            label: spec.label.trim().into(),
            permissions,
            groups: spec.groups.iter().map(|group| group.trim().into()).collect(),
            for_ms: spec.seconds.map(|seconds| seconds.saturating_mul(1000)),
        };
        caller.propose(Command::AddKey(key)).await?;
        let state = caller.state().await?;
        let key = state.accesses().get(id).ok_or(Refusal::AccessUnknown)?;
        let path = secret.as_deref().filter(|_| is_for_plug_in).map(privacyidea::path);
        Ok(MadeKey { key: key_view(&state, id, key), secret, path })
    }
}

#[compiled_here]
impl Handler<api::ListKeys> for ApiKeys {
    async fn handle(&self, caller: &Caller, _: api::ListKeys) -> Result<Vec<KeyView>> {
        let state = caller.state_for(api::ListKeys::NEEDS).await?;
        let keys = state.accesses().iter().filter(|(_, access)| access.person().is_none());
        let mut keys: Vec<_> = keys.map(|(id, key)| key_view(&state, id, key)).collect();
        keys.sort_by(|one, other| {
            (&one.client, &one.created).cmp(&(&other.client, &other.created))
        });
        Ok(keys)
    }
}

#[compiled_here]
impl Handler<api::RemoveKey> for ApiKeys {
    async fn handle(&self, caller: &Caller, op: api::RemoveKey) -> Result<()> {
        caller.end_access(&op.id).await
    }
}

/// The digest of the first certificate in a text.
fn parse_certificate(text: &str) -> Result<[u8; 32]> {
    let certificates = parse_authorities(&[text.to_owned()])
        .map_err(|error| AdminError::field("certificate", error.to_string()))?;
    let first = certificates
        .first()
        .ok_or_else(|| AdminError::field("certificate", "no PEM certificate found"))?;
    Ok(sha256(first))
}

fn permission(name: &str) -> Result<Permission> {
    Permission::parse(name.trim()).ok_or_else(|| {
        let known = Permission::ALL.map(Permission::name).join(", ");
        AdminError::field(
            "permissions",
            format!("unknown permission {name:?}; valid permissions: {known}"),
        )
    })
}

fn key_view(state: &State, id: AccessId, key: &Access) -> KeyView {
    let (client, permissions, groups) = match &key.holder {
        Holder::Application { client, permissions, groups } => {
            let client = state.client(*client).map(|client| client.name.to_string());
            let permissions = permissions.iter().map(|one| one.name().to_owned()).collect();
            let groups = groups.iter().map(ToString::to_string).collect();
            (client.unwrap_or_default(), permissions, groups)
        }
        Holder::Person { .. } => Default::default(),
    };
    KeyView {
        id: id.to_string(),
        client,
        label: key.label.to_string(),
        permissions,
        groups,
        created: rfc3339(key.since),
        expires: key.until.map(rfc3339),
        used: key.used.map(rfc3339),
        owner: owner::owner_name(state, id),
        held: state.is_key_held(id),
    }
}
