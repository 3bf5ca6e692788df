//! Gives an API key another owner; see [`crate::access::key_owner`].

use super::add_key::authorize_key;
use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::key_owner::KeyOwner;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::{Apply, Moment, Refusal};
use crate::id::AccessId;
use crate::state::State;

/// Makes the administrator who asks the owner of a key. That ends its hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TakeOverKey {
    /// The key.
    pub key: AccessId,
}

impl TakeOverKey {
    /// The permission that it needs, besides those of the key.
    pub const PERMISSION: Permission = Permission::EditClients;

    fn holder<'a>(&self, state: &'a State) -> Option<&'a Holder> {
        state.accesses.get(self.key).map(|access| &access.holder)
    }
}

impl Apply for TakeOverKey {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Some(Holder::Application { .. }) = self.holder(state) else {
            return Err(Refusal::AccessUnknown);
        };
        let owner = state.key_owner_for(at.issuer);
        let former = state.key_owner(self.key).and_then(KeyOwner::user);
        if state.is_key_held(self.key) && owner.and_then(KeyOwner::user) == former {
            return Err(Refusal::KeyHeld);
        }
        state.set_key_owner(self.key, owner);
        Ok(())
    }
}

impl Audited for TakeOverKey {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        match self.holder(state) {
            Some(Holder::Application { client, permissions, .. }) => {
                authorize_key(state, actor, *client, permissions)
            }
            Some(Holder::Person { .. }) | None => {
                state.check_permission(actor, Self::PERMISSION, None)
            }
        }
    }

    fn action(&self) -> &'static str {
        "key.take_over"
    }

    fn subject(&self, state: &State) -> Subject {
        match self.holder(state) {
            Some(&Holder::Application { client, .. }) => {
                Subject::new(client_name(state, client), Target::Access(self.key))
            }
            Some(Holder::Person { .. }) | None => Subject::new("", Target::None),
        }
    }
}
