//! Creates a join token.

use std::sync::Arc;

use super::found::check_key;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::id::TokenId;
use crate::limits::{NODES_MAX, TOKEN_MS_MAX, TOKENS_MAX};
use crate::node::JoinToken;
use crate::state::State;

/// Makes a token that admits nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateToken {
    /// Drawn at random by the proposer.
    pub token: TokenId,
    /// The token's public key, a DER SubjectPublicKeyInfo.
    pub public_key: Arc<[u8]>,
    /// How long it admits nodes, in milliseconds.
    pub for_ms: u64,
    /// How many nodes it admits.
    pub uses: u32,
    /// Whether it admits only witnesses.
    pub for_witness: bool,
}

impl CreateToken {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for CreateToken {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { token: id, ref public_key, for_ms, uses, for_witness } = *self;
        check_key(public_key)?;
        if for_ms == 0 || for_ms > TOKEN_MS_MAX || uses == 0 || uses > NODES_MAX {
            return Err(Refusal::TokenMalformed);
        }
        if state.nodes.tokens.contains_key(&id) || state.nodes.token_of(public_key).is_some() {
            return Err(Refusal::IdTaken);
        }
        if state.nodes.tokens.len() >= TOKENS_MAX {
            // A token that has expired makes room. It is kept until then, so that a node that shows it
            // learns why it is refused.
            let lapsed = state.nodes.tokens().filter(|(_, token)| !token.is_open(at.now));
            let oldest = lapsed.min_by_key(|(_, token)| token.expires).map(|(id, _)| id);
            let too_many = Refusal::TooMany { what: Countable::Tokens, max: TOKENS_MAX as u64 };
            state.nodes.tokens.remove(&oldest.ok_or(too_many)?);
        }
        let (expires, issuer) = (state.capped_expiry(at.issuer, at.now.plus_ms(for_ms)), at.issuer);
        let public_key = public_key.clone();
        let token = JoinToken { public_key, expires, uses_left: uses, issuer, for_witness };
        state.nodes.tokens.insert(id, token);
        Ok(())
    }
}

impl Audited for CreateToken {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        // Somebody with a node of their own may do everything there.
        state.check_permission(actor, Permission::EditAdministrators, None)
    }

    fn action(&self) -> &'static str {
        "token.create"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.token.to_string(), Target::Token(self.token))
    }
}
