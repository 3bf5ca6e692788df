//! Uses up what another server has accepted since a device was imported.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::factor::recovery::RecoveryDigest;
use crate::id::DeviceId;
use crate::state::State;
use crate::user::device::{Kind, Oath};
use crate::user::import::{ImportMark, UsedUp};

/// Brings a device up to date with a later export. It can only use up more, so an older export
/// changes nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvanceDevice {
    /// The device.
    pub device: DeviceId,
    /// The mark for a device that was enrolled in another way.
    pub mark: ImportMark,
    /// The passcodes that the export has used up, if it is a token.
    pub used: UsedUp,
    /// The drift of a TOTP token. It counts only if the export has a later step, and so knows better.
    pub drift: Option<i32>,
    /// The codes that the export has left, if these are scratch codes.
    pub codes: Arc<[RecoveryDigest]>,
}

impl AdvanceDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for AdvanceDevice {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let device = state.device_mut(self.device).ok_or(Refusal::DeviceUnknown)?;
        device.imported.get_or_insert_with(|| Arc::new(self.mark));
        match &mut device.kind {
            Kind::Oath { oath, .. } => {
                let is_later = self.used.second > oath.used_up().second;
                oath.use_up(self.used);
                if let (Oath::Totp(token), Some(drift), true) = (oath, self.drift, is_later) {
                    token.drift = drift;
                    token.deviation = 0;
                }
            }
            Kind::ScratchCodes { codes, .. } => {
                *codes = codes.iter().copied().filter(|code| self.codes.contains(code)).collect();
            }
            Kind::App { .. }
            | Kind::Phone(_)
            | Kind::Codes(_)
            | Kind::Questions(_)
            | Kind::Passkey(_) => {}
        }
        Ok(())
    }
}

impl Audited for AdvanceDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, state.owner_of(self.device))
    }

    fn action(&self) -> &'static str {
        "device.advance"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::device(state, self.device)
    }
}
