//! Resynchronises a token.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::factor::totp;
use crate::id::DeviceId;
use crate::state::State;
use crate::user::device::Oath;

/// Moves a device to the place that two consecutive passcodes have shown; both are used up.
///
/// It can only move forwards. Otherwise passcodes that were accepted or skipped before would work
/// again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResyncDevice {
    /// The device.
    pub device: DeviceId,
    /// Time step or counter of the first of the two passcodes.
    pub first: u64,
}

impl ResyncDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for ResyncDevice {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { device: id, first } = *self;
        let counters = state.settings.hotp_resync_counters();
        let steps = u32::try_from(state.settings.totp_resync_steps()).unwrap_or(u32::MAX);
        let is_spent = (0..2).any(|next| state.is_spent(id, first.saturating_add(next)));
        let device = state.token_mut(id).ok_or(Refusal::DeviceUnknown)?;
        let second = first.checked_add(1).ok_or(Refusal::ResyncTooFar)?;
        match device.oath_mut().ok_or(Refusal::DeviceMalformed)? {
            Oath::Hotp(hotp) => {
                if first < hotp.next_counter {
                    return Err(Refusal::ResyncBehind);
                }
                if first - hotp.next_counter >= counters {
                    return Err(Refusal::ResyncTooFar);
                }
                hotp.next_counter = second.checked_add(1).ok_or(Refusal::ResyncTooFar)?;
            }
            Oath::Totp(totp) => {
                if is_spent || totp.last_step.is_some_and(|last| first <= last) {
                    return Err(Refusal::ResyncBehind);
                }
                let current = totp::step(at.now, totp.period_seconds);
                if !totp::window(current, 0, steps).contains(&first) {
                    return Err(Refusal::ResyncTooFar);
                }
                totp.drift = totp::offset(second, current);
                totp.deviation = 0;
                totp.last_step = Some(second);
            }
        }
        state.note_token_synced(id);
        state.enrolments.end_of_device(id);
        Ok(())
    }
}

impl Audited for ResyncDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, state.owner_of(self.device))
    }

    fn action(&self) -> &'static str {
        "device.resync"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }
}
