//! Which nodes are members, which one leads, and whether each is fit to serve.

pub(crate) mod address_check;
pub(crate) mod discovery;
pub(crate) mod divergence;
pub(crate) mod election;
mod followers;
pub(crate) mod health_poll;
pub(crate) mod leader_contact;
pub(crate) mod leader_quorum;
pub(crate) mod leader_transfer;
pub(crate) mod left_behind;
pub(crate) mod quorum_check;
pub(crate) mod raft_membership;
pub(crate) mod recovery;
pub(crate) mod rollback_guard;
pub(crate) mod split_brain;
