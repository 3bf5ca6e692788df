//! Ends a rotation of the data key.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Drops the earlier data keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetireKeys {
    /// Number of the current one.
    pub generation: u64,
}

impl RetireKeys {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for RetireKeys {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { generation } = *self;
        if generation != state.data_keys.generation {
            return Err(Refusal::DataKeyReplaced);
        }
        let left =
            state.secrets().filter(|(_, sealed)| !state.data_keys.is_current(sealed)).count();
        if left > 0 {
            return Err(Refusal::SealedOtherwise(left as u64));
        }
        state.data_keys.is_settled = true;
        state.data_keys.revision = at.index;
        Ok(())
    }
}

impl Audited for RetireKeys {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "rekey.finish"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::Cluster)
    }
}
