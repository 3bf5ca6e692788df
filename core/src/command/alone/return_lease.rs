//! Gives a lease back.

use crate::command::{Apply, Moment, Refusal};
use crate::node::NodeId;
use crate::state::State;

/// Gives all steps back to the cluster, because the deputy stops or is no deputy any more. It has
/// handed in its journal, and will decide nothing alone before it has taken the lease again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReturnLease {
    /// The deputy.
    pub deputy: NodeId,
    /// The revision of the lease that it has seen. Its own process holds that, or none.
    pub revision: u64,
}

impl Apply for ReturnLease {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { deputy, revision } = *self;
        let lease = state.lease_at(deputy, revision)?;
        let doubt_until = lease.doubt_until;
        if lease.terms.is_none() && state.has_passed(lease, doubt_until, at.stamped) {
            state.leases.note_lapse(doubt_until);
            state.leases.forget(deputy);
        } else if let Some(lease) = state.leases.of_mut(deputy) {
            (lease.holder, lease.until) = Default::default();
            lease.revision = at.index;
        }
        Ok(())
    }
}
