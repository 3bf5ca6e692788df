//! What a help desk does for a user: blocks, bypasses and PINs.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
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

use super::user_by_id;
use crate::Users;

#[compiled_here]
impl Handler<api::BlockUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::BlockUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::BlockUser::NEEDS, &op.user)?;
        let for_ms = block_duration_ms(&state, &op.body)?;
        let block = BlockUser {
            user,
            reason: op.body.reason.into(),
            by: caller.caller_name(&state),
            for_ms,
        };
        if for_ms.is_none() {
            caller.propose(block.into()).await?;
        } else {
            // Somebody else may block the user for longer at this moment.
            caller
                .change(|state| {
                    let block =
                        state.without_shortening(block.clone(), clock::now().max(state.time()));
                    Ok((RecordVersion::user(state, user), block.into()))
                })
                .await?;
        }
        user_by_id(caller, user).await
    }
}

/// How long a block lasts. `None`: until the user is unblocked.
fn block_duration_ms(state: &State, spec: &api::BlockSpec) -> Result<Option<u64>> {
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
impl Handler<api::UnblockUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::UnblockUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, held) = caller.find_visible(&state, api::UnblockUser::NEEDS, &op.user)?;
        let (reason, by) = (op.query.reason.into(), caller.caller_name(&state));
        let command = UnblockUser { user, reason, by }.into();
        caller.check(&state, &command)?;
        let now = clock::now().max(state.time());
        state.check_unlock(&caller.context.actor, user, now)?;
        if needs_unblocking(&state, (user, held), now) {
            caller.propose(command).await?;
        }
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::DismissFraudReport> for Users {
    async fn handle(&self, caller: &Caller, op: api::DismissFraudReport) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::DismissFraudReport::NEEDS, &op.user)?;
        caller.propose(DismissFraudReport { user }.into()).await
    }
}

#[compiled_here]
impl Handler<api::BypassUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::BypassUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::BypassUser::NEEDS, &op.user)?;
        let seconds = op.body.seconds.unwrap_or(state.settings().bypass_seconds());
        if !(10..=86_400).contains(&seconds) {
            let reason = "the bypass duration must be between 10 and 86400 seconds";
            return Err(AdminError::invalid(reason));
        }
        let (reason, by) = (op.body.reason.into(), caller.caller_name(&state));
        let for_ms = seconds * 1000;
        caller.propose(GrantBypass { user, reason, by, for_ms }.into()).await?;
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::WithdrawBypass> for Users {
    async fn handle(&self, caller: &Caller, op: api::WithdrawBypass) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, held) = caller.find_visible(&state, api::WithdrawBypass::NEEDS, &op.user)?;
        // A bypass that ends at once replaces it.
        let (reason, by) = ("withdrawn".into(), caller.caller_name(&state));
        let command = GrantBypass { user, reason, by, for_ms: 0 }.into();
        caller.check(&state, &command)?;
        if held.bypass.is_some() {
            caller.propose(command).await?;
        }
        user_by_id(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::SetPin> for Users {
    async fn handle(&self, caller: &Caller, op: api::SetPin) -> Result<PinView> {
        let state = caller.state().await?;
        let (id, _) = caller.find_visible(&state, api::SetPin::NEEDS, &op.user)?;
        let pin = match op.body.pin {
            Some(typed) => {
                let malformed = || {
                    AdminError::invalid("the PIN must contain only digits")
                        .with_code(api::ProblemCode::PinNotDigits)
                };
                let pin = Zeroizing::new(digits(&typed).ok_or_else(malformed)?);
                if let Err(unfit) = caller.logins.factors.try_pin(id, &pin).await?
                    && !(unfit == PinError::Used && caller.is_repeated())
                {
                    return Err(unfit.into());
                }
                pin
            }
            None => draw_pin(caller, &state, id).await?,
        };
        let new = caller.logins.factors.hashed_pin(id, &pin, op.body.temporary).await?;
        let change = UserChange { pin: Some(Some(new)), ..UserChange::default() };
        caller.propose(ChangeUser { user: id, change }.into()).await?;
        Ok(PinView { pin: pin.as_str().to_owned() })
    }
}

#[compiled_here]
impl Handler<api::RemovePin> for Users {
    async fn handle(&self, caller: &Caller, op: api::RemovePin) -> Result<UserView> {
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::RemovePin::NEEDS, &op.user)?;
        let change = UserChange { pin: Some(None), ..UserChange::default() };
        caller.propose(ChangeUser { user, change }.into()).await?;
        user_by_id(caller, user).await
    }
}

async fn draw_pin(caller: &Caller, state: &State, id: UserId) -> Result<Zeroizing<String>> {
    let length = usize::try_from(state.settings().pin_digits_min()).unwrap_or_default();
    loop {
        let bytes = caller.draw::<{ *PIN_DIGITS.end() as usize }>()?;
        // 250 is the highest multiple of ten that a byte holds.
        let digits = bytes.iter().filter(|byte| **byte < 250).take(length);
        let pin: String = digits.map(|byte| char::from(b'0' + byte % 10)).collect();
        let pin = Zeroizing::new(pin);
        match caller.logins.factors.try_pin(id, &pin).await? {
            Ok(()) => return Ok(pin),
            // This very request has set it.
            Err(PinError::Used) if caller.is_repeated() => return Ok(pin),
            Err(_) => {}
        }
    }
}
