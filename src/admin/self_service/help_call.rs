//! The caller's part of a verification by passkey: see [`watchword_core::user::recovery`].

use watchword_api::{self as api, OwnCallResult};
use watchword_base::{clock, compiled_here};
use watchword_core::command::ConfirmCall;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::recovery::CallerCheck;

use crate::self_service::account::SessionHolder;
use crate::{Admin, AdminError, Handler};

const NUMBER_MAX: u32 = 9_999;

#[compiled_here]
impl Handler<api::ConfirmOwnCall> for Admin {
    async fn handle(&self, op: api::ConfirmOwnCall) -> Result<OwnCallResult, AdminError> {
        let (number, state) = (op.body.number, self.state().await?);
        let SessionHolder { user, session, .. } = self.session_holder(&state)?;
        if number > NUMBER_MAX {
            let reason = "enter the four digits that the help desk has read out";
            return Err(AdminError::field("number", reason));
        }
        self.propose(ConfirmCall { user, session, number }.into()).await?;
        let verified = self.cluster.look(|state| {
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
