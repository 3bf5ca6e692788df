//! Adds a SCIM source, and gives it its token: a key of the source's own client.

use watchword_admin_kit::access::digest;
use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, SCIM_PATH, ScimConnection, ScimSourceSpec};
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::access::{Access, Holder};
use watchword_core::command::{AddKey, AddSource, EndAccess, PutSource};
use watchword_core::id::{AccessId, ClientId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{SourceKind, SyncRule, SyncSource};

use crate::Scim;
use crate::sync::handler::draft::parse_limits;
use crate::sync::handler::user_attribute::missing_defaults;

#[compiled_here]
impl Handler<api::AddScimSource> for Scim {
    async fn handle(&self, caller: &Caller, op: api::AddScimSource) -> Result<ScimConnection> {
        let client = add_scim_source(caller, &op.body).await?;
        Ok(add_scim_token(caller, op.body.name.trim(), client, None).await?.1)
    }
}

#[compiled_here]
impl Handler<api::RenewScimToken> for Scim {
    async fn handle(&self, caller: &Caller, op: api::RenewScimToken) -> Result<ScimConnection> {
        replace_scim_token(caller, &op.name, None).await
    }
}

/// Adds a source that has no token yet, and returns its client.
pub async fn add_scim_source(caller: &Caller, spec: &ScimSourceSpec) -> Result<ClientId> {
    let (id, client) = (SourceId(caller.draw()?), ClientId(caller.draw()?));
    caller.follow_data_key().await?;
    let mut source = new_scim_source(spec.name.trim(), client);
    if let Some(limits) = &spec.limits {
        source.limits = parse_limits(&source.kind, limits)?;
    }
    caller.propose(AddSource(PutSource { id, source }).into()).await?;
    Ok(client)
}

/// Gives a source the `supplied` token or a new one, and ends its other tokens.
pub async fn replace_scim_token(
    caller: &Caller,
    name: &str,
    supplied: Option<&str>,
) -> Result<ScimConnection> {
    let state = caller.state_for(api::RenewScimToken::NEEDS).await?;
    let (_, source) = find_source(&state, name)?;
    let SourceKind::Scim { client } = source.kind else {
        let reason = format!("sync source {name:?} is not a SCIM source, so it has no token");
        return Err(AdminError::invalid(reason));
    };
    let (new, connection) = add_scim_token(caller, &source.name, client, supplied).await?;
    let old: Vec<_> = tokens_of(&state, client).map(|(id, _)| id).collect();
    for access in old.into_iter().filter(|id| *id != new) {
        caller.propose(EndAccess { access }.into()).await?;
    }
    Ok(connection)
}

async fn add_scim_token(
    caller: &Caller,
    source: &str,
    client: ClientId,
    supplied: Option<&str>,
) -> Result<(AccessId, ScimConnection)> {
    let ((id, token), state) = (caller.new_key(supplied)?, caller.state().await?);
    let key = AddKey {
        id,
        digest: digest(&token),
        client,
        label: "SCIM".into(),
        permissions: vec![Permission::Provision],
        groups: Vec::new(),
        for_ms: None,
    };
    // An earlier request may have added a supplied token, and not have ended the others.
    if supplied.is_none() || tokens_of(&state, client).all(|(_, it)| it.digest != key.digest) {
        caller.propose(key.into()).await?;
    }
    let url = format!("{}{SCIM_PATH}", state.settings().app_url().trim_end_matches('/'));
    Ok((id, ScimConnection { name: source.to_owned(), url, token }))
}

/// A SCIM source with all its defaults.
pub fn new_scim_source(name: &str, client: ClientId) -> SyncSource {
    let mut source = SyncSource::new(name.into(), SourceKind::Scim { client });
    source.rules = [SyncRule::default()].into();
    source.attributes = missing_defaults(&source).into();
    source
}

/// The tokens of the source that has `client`.
pub fn tokens_of(state: &State, client: ClientId) -> impl Iterator<Item = (AccessId, &Access)> {
    state.accesses().iter().filter_map(move |(id, key)| {
        let is_own = matches!(key.holder, Holder::Application { client: of, .. } if of == client);
        is_own.then_some((id, key))
    })
}
