//! Removes a client.

use super::put_client::authorize_for;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::ExemptionScope;
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::ClientId;
use crate::state::State;

/// Removes a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveClient {
    /// The client.
    pub client: ClientId,
}

impl RemoveClient {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for RemoveClient {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { client: id } = *self;
        if let Some((_, source)) = state.source_of_client(id) {
            return Err(Refusal::UsedBySource(source.name.clone()));
        }
        state.clients.get(&id).ok_or(Refusal::ClientUnknown)?;
        delete_application(state, at, id);
        Ok(())
    }
}

/// Removes the client `id`, if there is one, with its keys and all that it has granted.
pub(crate) fn delete_application(state: &mut State, at: Moment, id: ClientId) {
    let Some(old) = state.remove_client(id) else { return };
    state.note_former_client_name(id, old.name.clone());
    state.follow_gateway_client(id, &old);
    state.accesses.end_keys_of(id);
    state.accesses.at_clients.end_at(id, |_| true);
    state.accesses.logouts.forget_client(id);
    state.browsers.end_all_at(id);
    state.campaigns.forget_client(id);
    state.outages.forget_client(id);
    state.end_exemptions(|_, scope| scope == ExemptionScope::Client(id));
    state.capabilities.retain_addresses(id, |_| false);
    state.clients_revision = at.index;
}

impl Audited for RemoveClient {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_for(self.client, state, actor)
    }

    fn action(&self) -> &'static str {
        "client.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(client_name(state, self.client), Target::Client(self.client))
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::Client(self.client, Some(version)))
    }
}
