//! Adds a client.

use super::put_client::{authorize_for, store_client};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::RadiusCapabilities;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, PutClient, Refusal};
use crate::limits::CLIENTS_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Adds a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddClient(pub PutClient);

impl AddClient {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for AddClient {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        if state.clients.contains_key(&put.id) {
            return Err(Refusal::IdTaken);
        }
        check_count(state.clients.len() + 1, CLIENTS_MAX, Countable::Clients)?;
        store_client(state, at, put, RadiusCapabilities::default())
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.0.secrets(state)
    }
}

impl Audited for AddClient {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_for(self.0.id, state, actor)
    }

    fn action(&self) -> &'static str {
        "client.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.name, Target::Client(self.0.id))
    }
}
