//! Revokes a join token.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::TokenId;
use crate::state::State;

/// Takes a token back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RevokeToken {
    /// The token.
    pub token: TokenId,
}

impl RevokeToken {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for RevokeToken {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.nodes.tokens.remove(&self.token).map(drop).ok_or(Refusal::TokenUnknown)
    }
}

impl Audited for RevokeToken {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "token.revoke"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.token.to_string(), Target::Token(self.token))
    }
}
