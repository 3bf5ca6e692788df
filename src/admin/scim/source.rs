//! Adds a SCIM source, and gives it its token: a key of the source's own client.

use watchword_api::{self as api, SCIM_PATH, ScimConnection};
use watchword_base::compiled_here;
use watchword_core::access::Holder;
use watchword_core::access::permission::Permission;
use watchword_core::command::{AddKey, AddSource, EndAccess, PutSource};
use watchword_core::id::{AccessId, ClientId, SourceId};
use watchword_core::sync::{SourceKind, SyncRule, SyncSource};

use crate::access::{KEY_MARK, digest};
use crate::sync::handler::{find_source, missing_defaults, parse_limits};
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::AddScimSource> for Admin {
    async fn handle(&self, op: api::AddScimSource) -> Result<ScimConnection, AdminError> {
        let (id, client) = (SourceId(self.draw()?), ClientId(self.draw()?));
        let name = op.body.name.trim();
        let mut source = SyncSource::new(name.into(), SourceKind::Scim { client });
        source.rules = [SyncRule::default()].into();
        source.attributes = missing_defaults(&self.state().await?, &source).into();
        if let Some(spec) = &op.body.limits {
            source.limits = parse_limits(&source.kind, spec)?;
        }
        self.propose(AddSource(PutSource { id, source }).into()).await?;
        Ok(self.add_scim_token(name, client).await?.1)
    }
}

#[compiled_here]
impl Handler<api::RenewScimToken> for Admin {
    async fn handle(&self, op: api::RenewScimToken) -> Result<ScimConnection, AdminError> {
        let state = self.state_for(api::RenewScimToken::NEEDS).await?;
        let (_, source) = find_source(&state, &op.name)?;
        let SourceKind::Scim { client } = source.kind else {
            let reason =
                format!("sync source {:?} is not a SCIM source, so it has no token", op.name);
            return Err(AdminError::invalid(reason));
        };
        let (new, connection) = self.add_scim_token(&source.name, client).await?;
        let old = state.accesses().iter().filter(|(id, key)| {
            *id != new
                && matches!(key.holder, Holder::Application { client: of, .. } if of == client)
        });
        let old: Vec<_> = old.map(|(id, _)| id).collect();
        for access in old {
            self.propose(EndAccess { access }.into()).await?;
        }
        Ok(connection)
    }
}

impl Admin {
    async fn add_scim_token(
        &self,
        source: &str,
        client: ClientId,
    ) -> Result<(AccessId, ScimConnection), AdminError> {
        let (id, token) = self.new_secret(KEY_MARK)?;
        let key = AddKey {
            id,
            digest: digest(&token),
            client,
            label: "SCIM".into(),
            permissions: vec![Permission::Provision],
            groups: Vec::new(),
            for_ms: None,
        };
        self.propose(key.into()).await?;
        let base = self.cluster.look(|state| state.settings().app_url());
        let url = format!("{}{SCIM_PATH}", base.trim_end_matches('/'));
        Ok((id, ScimConnection { name: source.to_owned(), url, token }))
    }
}
