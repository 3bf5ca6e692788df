//! What goes back to a client: a challenge with its sealed token, a ticket, or the outcome.

mod attributes;
pub(crate) mod challenge;
mod generation;
mod outcome;
pub(crate) mod prompt;
pub(crate) mod ticket;

use std::sync::Arc;

use watchword_keys::Keyring;

use crate::Decider;
use crate::logins::NodeParts;

/// Makes challenges and outcomes. It remembers nothing, so any node can continue a login.
pub struct Replies {
    decider: Decider,
    keys: Arc<Keyring>,
}

impl Replies {
    pub(crate) fn new(node: &NodeParts, decider: &Decider) -> Self {
        Self { decider: decider.clone(), keys: node.keys.clone() }
    }
}
