//! Lifts the block of a gateway.

use super::forget_gateway::gateway_subject;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::RadiusGateway;
use crate::rewind::Withheld;
use crate::state::State;

/// Has the nodes accept the requests of a blocked gateway again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnblockGateway(pub RadiusGateway);

impl UnblockGateway {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for UnblockGateway {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.gateways.blocks.blocked.remove(&self.0).ok_or(Refusal::NoChange)?;
        // A later block is another decision, which the review of a restore must not undo.
        let kept = state.withheld().find(|(_, item)| **item == Withheld::Gateway(self.0));
        if let Some(id) = kept.map(|(id, _)| id) {
            state.forget_withheld(id);
        }
        Ok(())
    }
}

impl Audited for UnblockGateway {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "gateway.unblock"
    }

    fn subject(&self, state: &State) -> Subject {
        gateway_subject(state, self.0)
    }
}
