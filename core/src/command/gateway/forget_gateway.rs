//! Removes a gateway from the coverage.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::RadiusGateway;
use crate::state::State;

/// Forgets where a gateway was seen, because it was retired or reconfigured. Its next request adds it again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForgetGateway(pub RadiusGateway);

impl ForgetGateway {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for ForgetGateway {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.gateways.coverage.forget(self.0);
        Ok(())
    }
}

impl Audited for ForgetGateway {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "gateway.forget"
    }

    fn subject(&self, state: &State) -> Subject {
        gateway_subject(state, self.0)
    }
}

/// What the audit log calls a gateway.
pub(in crate::command) fn gateway_subject(state: &State, gateway: RadiusGateway) -> Subject {
    let RadiusGateway { client, address } = gateway;
    Subject::new(&format!("{} ({address})", client_name(state, client)), Target::None)
}
