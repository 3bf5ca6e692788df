//! Ends the leases of deputies that are gone.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Takes an administrator's word that all deputies that were removed, or that `recover` or a restore
/// has left behind, are switched off for good. If one still runs, a passcode can count twice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReclaimLeases;

impl ReclaimLeases {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for ReclaimLeases {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        // They may have accepted the steps of tokens that run ahead.
        let now = at.now.plus_ms(state.clock_spread_ms());
        let deputies = state.leases.iter().map(|(deputy, _)| deputy);
        let removed: Vec<_> = deputies.filter(|deputy| state.nodes.is_removed(*deputy)).collect();
        if removed.is_empty() && state.leases.lost_until(at.now).is_none() {
            return Err(Refusal::LeaseInvalid(
                "no leases are held by unreachable deputy nodes".into(),
            ));
        }
        let reach = now.plus_ms(state.lead_ms());
        state.leases.lost_until = state.leases.lost_until.min(reach);
        // A deputy that is still a member may have lost tokens to a clock that was ahead, and go on with them.
        let members = state.leases.iter().filter(|(deputy, _)| !state.nodes.is_removed(*deputy));
        let running = members.map(|(_, lease)| lease.until).fold(reach, Ord::max);
        state.leases.lapsed_until = state.leases.lapsed_until.min(running);
        for deputy in removed {
            let Some(lease) = state.leases.of_mut(deputy) else { continue };
            lease.doubt_until = lease.end().min(now.plus_ms(lease.lead_ms));
            (lease.terms, lease.holder, lease.until) = Default::default();
        }
        Ok(())
    }
}

impl Audited for ReclaimLeases {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "site.reclaim"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::None)
    }
}
