//! Takes or extends a lease, and changes its tokens.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::state::State;

/// The shortest period of a token, in milliseconds.
const PERIOD_MS: u64 = 30_000;

/// Extends a lease to its full length. Only its deputy proposes this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenewLease {
    /// The deputy.
    pub deputy: NodeId,
    /// The revision of the lease that it has seen.
    pub revision: u64,
    /// The number of its process.
    pub holder: u64,
    /// Tokens that it wants. It gets those that it may have.
    pub claim: Vec<DeviceId>,
    /// Tokens that it gives back. It has handed in its journal, and will accept no step of them.
    pub release: Vec<DeviceId>,
}

impl Apply for RenewLease {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let deputy = self.deputy;
        let mut lease = state.lease_at(deputy, self.revision)?.clone();
        if lease.holder != Some(self.holder) {
            // The earlier process may have decided alone, and this disk may be an old copy.
            if lease.holder.is_some() && !Mutant::TrustJournal.is_active() {
                let reach = at.now.plus_ms(lease.lead_ms + state.clock_spread_ms());
                lease.doubt_until = lease.doubt_until.max(reach.min(lease.until));
            }
            (lease.holder, lease.lead_ms) = (Some(self.holder), 0);
        }
        lease.revision = at.index;
        lease.lead_ms = lease.lead_ms.max(state.lead_ms());
        if let Some(terms) = &lease.terms {
            lease.until = lease.until.max(at.stamped.plus_ms(terms.length_ms()));
        }
        if !self.release.is_empty() && state.has_passed(&lease, lease.doubt_until, at.stamped) {
            state.leases.note_lapse(lease.doubt_until);
            for token in &self.release {
                if state.leases.deputy_of(*token) == Some(deputy) {
                    state.leases.tokens.remove(token);
                }
            }
        }
        state.leases.by_deputy.insert(deputy, Arc::new(lease));
        for &token in &self.claim {
            if state.may_claim(deputy, token, at.stamped) {
                let earlier = state.leases.tokens.insert(token, deputy);
                let end = earlier.and_then(|earlier| state.leases.of(earlier)).map(|it| it.end());
                // Only the control takes a token from a lease that still runs.
                let end = end.filter(|_| !Mutant::TakeLeasedToken.is_active());
                end.into_iter().for_each(|end| state.leases.note_lapse(end));
            }
        }
        Ok(())
    }
}

impl State {
    /// How far ahead of the clock `apply` accepts a step of a token that has drifted, in milliseconds.
    pub(crate) fn lead_ms(&self) -> u64 {
        (self.settings.totp_drift_steps_max() + self.settings.totp_window_steps() + 1) * PERIOD_MS
    }
}
