//! What a help desk does for a user: blocks, bypasses and PINs.

use watchword_api::{self as api, PinView, UserView};
use watchword_auth::PinError;
use watchword_base::{clock, compiled_here};
use watchword_core::command::{
    BlockUser, ChangeUser, DismissFraudReport, GrantBypass, RecordVersion, UnblockUser, UserChange,
};
use watchword_core::factor::digits;
use watchword_core::id::UserId;
use watchword_core::limits::PIN_DIGITS;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use zeroize::Zeroizing;

use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::BlockUser> for Admin {
    async fn handle(&self, op: api::BlockUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::BlockUser::NEEDS, &op.user)?;
        let for_ms = block_duration_ms(&state, &op.body)?;
        let block =
            BlockUser { user, reason: op.body.reason.into(), by: self.caller_name(&state), for_ms };
        if for_ms.is_none() {
            self.propose(block.into()).await?;
        } else {
            // Somebody else may block the user for longer at this moment.
            self.change(|state| {
                let block = state.without_shortening(block.clone(), clock::now().max(state.time()));
                Ok((RecordVersion::user(state, user), block.into()))
            })
            .await?;
        }
        self.user_by_id(user).await
    }
}

/// How long a block lasts. `None`: until the user is unblocked.
fn block_duration_ms(state: &State, spec: &api::BlockSpec) -> Result<Option<u64>, AdminError> {
    match (spec.seconds, spec.until_unblocked) {
        (Some(_), true) => {
            Err(AdminError::invalid("specify either seconds or until_unblocked, not both"))
        }
        (Some(seconds), false) => Ok(Some(seconds.saturating_mul(1000))),
        (None, true) => Ok(None),
        (None, false) => Ok(state.default_block_ms()),
    }
}

/// Whether unblocking `user` changes anything. The audit log has only what was changed.
pub(crate) fn needs_unblocking(state: &State, (id, user): UserEntry<'_>, now: Timestamp) -> bool {
    user.block.is_some()
        || !user.password_lockout.is_clear()
        || !user.passcode_lockout.is_clear()
        || state.is_inactive((id, user), now)
}

#[compiled_here]
impl Handler<api::UnblockUser> for Admin {
    async fn handle(&self, op: api::UnblockUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, held) = self.find_visible(&state, api::UnblockUser::NEEDS, &op.user)?;
        let (reason, by) = (op.query.reason.into(), self.caller_name(&state));
        let command = UnblockUser { user, reason, by }.into();
        self.check(&state, &command)?;
        let now = clock::now().max(state.time());
        state.check_unlock(&self.context.actor, user, now)?;
        if needs_unblocking(&state, (user, held), now) {
            self.propose(command).await?;
        }
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::DismissFraudReport> for Admin {
    async fn handle(&self, op: api::DismissFraudReport) -> Result<(), AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::DismissFraudReport::NEEDS, &op.user)?;
        self.propose(DismissFraudReport { user }.into()).await
    }
}

#[compiled_here]
impl Handler<api::BypassUser> for Admin {
    async fn handle(&self, op: api::BypassUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::BypassUser::NEEDS, &op.user)?;
        let seconds = op.body.seconds.unwrap_or(state.settings().bypass_seconds());
        if !(10..=86_400).contains(&seconds) {
            let reason = "the bypass duration must be between 10 and 86400 seconds";
            return Err(AdminError::invalid(reason));
        }
        let (reason, by) = (op.body.reason.into(), self.caller_name(&state));
        let for_ms = seconds * 1000;
        self.propose(GrantBypass { user, reason, by, for_ms }.into()).await?;
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::WithdrawBypass> for Admin {
    async fn handle(&self, op: api::WithdrawBypass) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, held) = self.find_visible(&state, api::WithdrawBypass::NEEDS, &op.user)?;
        // A bypass that ends at once replaces it.
        let (reason, by) = ("withdrawn".into(), self.caller_name(&state));
        let command = GrantBypass { user, reason, by, for_ms: 0 }.into();
        self.check(&state, &command)?;
        if held.bypass.is_some() {
            self.propose(command).await?;
        }
        self.user_by_id(user).await
    }
}

#[compiled_here]
impl Handler<api::SetPin> for Admin {
    async fn handle(&self, op: api::SetPin) -> Result<PinView, AdminError> {
        let state = self.state().await?;
        let (id, _) = self.find_visible(&state, api::SetPin::NEEDS, &op.user)?;
        let pin = match op.body.pin {
            Some(typed) => {
                let malformed = || {
                    AdminError::invalid("the PIN must contain only digits")
                        .with_code(api::ProblemCode::PinNotDigits)
                };
                let pin = Zeroizing::new(digits(&typed).ok_or_else(malformed)?);
                if let Err(unfit) = self.logins.try_pin(id, &pin).await?
                    && !(unfit == PinError::Used && self.is_repeated())
                {
                    return Err(unfit.into());
                }
                pin
            }
            None => self.draw_pin(&state, id).await?,
        };
        let new = self.logins.hashed_pin(id, &pin, op.body.temporary).await?;
        let change = UserChange { pin: Some(Some(new)), ..UserChange::default() };
        self.propose(ChangeUser { user: id, change }.into()).await?;
        Ok(PinView { pin: pin.as_str().to_owned() })
    }
}

#[compiled_here]
impl Handler<api::RemovePin> for Admin {
    async fn handle(&self, op: api::RemovePin) -> Result<UserView, AdminError> {
        let (user, _) = self.find_visible(&self.state().await?, api::RemovePin::NEEDS, &op.user)?;
        let change = UserChange { pin: Some(None), ..UserChange::default() };
        self.propose(ChangeUser { user, change }.into()).await?;
        self.user_by_id(user).await
    }
}

impl Admin {
    async fn draw_pin(&self, state: &State, id: UserId) -> Result<Zeroizing<String>, AdminError> {
        let length = usize::try_from(state.settings().pin_digits_min()).unwrap_or_default();
        loop {
            let bytes = self.draw::<{ *PIN_DIGITS.end() as usize }>()?;
            // 250 is the highest multiple of ten that a byte holds.
            let digits = bytes.iter().filter(|byte| **byte < 250).take(length);
            let pin: String = digits.map(|byte| char::from(b'0' + byte % 10)).collect();
            let pin = Zeroizing::new(pin);
            match self.logins.try_pin(id, &pin).await? {
                Ok(()) => return Ok(pin),
                // This very request has set it.
                Err(PinError::Used) if self.is_repeated() => return Ok(pin),
                Err(_) => {}
            }
        }
    }
}
