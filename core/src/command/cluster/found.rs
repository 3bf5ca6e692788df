//! Founds the cluster.

use std::sync::Arc;

use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::limits::{KEY_BYTES_MAX, SEALED_BYTES_MAX};
use crate::node::{Authority, FOUNDER, Node};
use crate::state::State;

/// Founds the cluster: its certificate authority and first node. The seal of the authority's key
/// defines the first data key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The authority that will certify the nodes.
    pub authority: Authority,
    /// The founder's address for its peers.
    pub address: Arc<str>,
    /// The key of the founder's first certificate, a DER SubjectPublicKeyInfo.
    pub public_key: Arc<[u8]>,
}

impl Apply for Found {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.nodes.authority.is_some() {
            return Err(Refusal::FoundedAlready);
        }
        check_key(&self.authority.certificate)?;
        check_key(&self.public_key)?;
        if self.authority.key.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(Refusal::KeyMalformed);
        }
        check_text(&self.address, false, Text::Address)?;
        state.nodes.authority = Some(Arc::new(self.authority.clone()));
        state.data_keys.current = self.authority.key.key();
        state.data_keys.revision = at.index;
        let founder = Node::new(self.address.clone(), self.public_key.clone(), at.now);
        state.nodes.nodes.insert(FOUNDER, Arc::new(founder));
        Ok(())
    }
}

pub(super) fn check_key(key: &[u8]) -> Result<(), Refusal> {
    let fits = !key.is_empty() && key.len() <= KEY_BYTES_MAX;
    if fits { Ok(()) } else { Err(Refusal::KeyMalformed) }
}
