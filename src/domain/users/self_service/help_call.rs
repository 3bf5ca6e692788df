//! The caller's part of a verification by passkey: see [`watchword_core::user::recovery`].

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, OwnCallResult};
use watchword_base::{clock, compiled_here};
use watchword_core::command::ConfirmCall;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::recovery::CallerCheck;

use super::account::{SessionHolder, session_holder};
use crate::SelfService;

const NUMBER_MAX: u32 = 9_999;

#[compiled_here]
impl Handler<api::ConfirmOwnCall> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::ConfirmOwnCall) -> Result<OwnCallResult> {
        let (number, state) = (op.body.number, caller.state().await?);
        let SessionHolder { user, session, .. } = session_holder(caller, &state)?;
        if number > NUMBER_MAX {
            let reason = "enter the four digits that the help desk has read out";
            return Err(AdminError::field("number", reason));
        }
        caller.propose(ConfirmCall { user, session, number }.into()).await?;
        let verified = caller.cluster.look(|state| {
            state.help_call(user, clock::now()).is_some_and(|call| call.cleared.is_some())
        });
        Ok(OwnCallResult { verified })
    }
}

/// Whether a help desk waits for `user` to verify with a passkey.
pub(super) fn waits_for_passkey(state: &State, user: UserId, now: Timestamp) -> bool {
    let call = state.help_call(user, now).filter(|call| call.cleared.is_none());
    call.is_some_and(|call| matches!(call.check, CallerCheck::Passkey { .. }))
}
