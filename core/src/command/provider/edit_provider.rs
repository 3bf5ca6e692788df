//! Edits a provider.

use super::put_provider::store_provider;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, PutProvider, Refusal};
use crate::sealed::Sealed;
use crate::state::State;

/// Replaces a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditProvider(pub PutProvider);

impl EditProvider {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditProviders;
}

impl Apply for EditProvider {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        let added = state.providers.get(&put.id).ok_or(Refusal::ProviderUnknown)?.added;
        store_provider(state, at, put, added)
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.0.secrets(state)
    }
}

impl Audited for EditProvider {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "provider.edit"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.fields.name, Target::Provider(self.0.id))
    }
}
