//! Removes a provider.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::ProviderId;
use crate::state::State;

/// Removes a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveProvider {
    /// The provider.
    pub provider: ProviderId,
}

impl RemoveProvider {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditProviders;
}

impl Apply for RemoveProvider {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.outbox.providers.remove(&self.provider);
        state.providers.remove(&self.provider).map(drop).ok_or(Refusal::ProviderUnknown)
    }
}

impl Audited for RemoveProvider {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "provider.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        let name = state.provider(self.provider).map(|provider| &*provider.fields.name);
        Subject::new(name.unwrap_or_default(), Target::Provider(self.provider))
    }
}
