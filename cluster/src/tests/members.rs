//! How a cluster is founded, and a node admitted to it.

use watchword_core::Command;
use watchword_core::command::{AdmitNode, CreateToken, Found};
use watchword_core::id::{ClusterId, TokenId};
use watchword_core::node::Authority;
use watchword_core::sealed::Sealed;

pub(crate) const CLUSTER: ClusterId = ClusterId([9; 16]);

/// Founds a cluster on node 1, which is reached at `address`.
pub(crate) fn founding(address: &str) -> Command {
    Found {
        authority: Authority {
            cluster: CLUSTER,
            certificate: [1].into(),
            key: Sealed::new(b"sealed"),
        },
        address: address.into(),
        public_key: [1].into(),
    }
    .into()
}

/// Creates the token by which [`admission`] admits nodes.
pub(crate) fn token() -> Command {
    let (token, public_key) = (TokenId([1; 16]), [100].into());
    CreateToken { token, public_key, for_ms: 60_000, uses: 8, for_witness: false }.into()
}

/// Admits `node`, the next one, which is reached at `address`.
pub(crate) fn admission(node: u64, address: &str) -> Command {
    let public_key = [u8::try_from(node).expect("small")].into();
    AdmitNode::new(TokenId([1; 16]), address.into(), public_key).into()
}
