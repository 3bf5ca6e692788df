//! Removes a shared policy.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::ExemptionScope;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::PolicyId;
use crate::state::State;

/// Removes a shared policy that no client uses, and the exemptions of users under it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemovePolicy {
    /// The policy.
    pub policy: PolicyId,
}

impl RemovePolicy {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for RemovePolicy {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if let Some((_, client)) = state.clients_with_policy(self.policy).next() {
            return Err(Refusal::PolicyInUse(client.name.clone()));
        }
        state.policies.remove(&self.policy).ok_or(Refusal::PolicyUnknown)?;
        state.end_exemptions(|_, scope| scope == ExemptionScope::Policy(self.policy));
        Ok(())
    }
}

impl Audited for RemovePolicy {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "policy.remove"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(
            state.policy(self.policy).map_or("", |it| &it.name),
            Target::Policy(self.policy),
        )
    }
}
