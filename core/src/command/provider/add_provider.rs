//! Adds a provider.

use super::put_provider::store_provider;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, PutProvider, Refusal};
use crate::limits::PROVIDERS_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Adds a provider of texts or calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddProvider(pub PutProvider);

impl AddProvider {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditProviders;
}

impl Apply for AddProvider {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        if state.providers.contains_key(&put.id) {
            return Err(Refusal::IdTaken);
        }
        check_count(state.providers.len() + 1, PROVIDERS_MAX, Countable::Providers)?;
        // One transaction may add several.
        let after_others = state.providers.iter().map(|(_, other)| other.added.saturating_add(1));
        let added =
            after_others.filter(|_| state.rules().has_transactions).fold(at.index, u64::max);
        store_provider(state, at, put, added)
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.0.secrets(state)
    }
}

impl Audited for AddProvider {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "provider.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.fields.name, Target::Provider(self.0.id))
    }
}
