//! Ends the sessions that a browser has at our sites.

use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, SignOutToken};
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::command::EndAccess;
use watchword_core::id::{AccessId, UserId};
use watchword_core::state::State;

use crate::Sessions;

#[compiled_here]
impl Handler<api::SignOutWithToken> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::SignOutWithToken) -> Result<()> {
        if op.body.session().is_none() {
            return Err(AdminError::field("token", "this is not a sign-out token"));
        }
        match open_session(&caller.state().await?, &op.body) {
            Some((session, _)) => sign_out(caller, session).await,
            None => Ok(()),
        }
    }

    /// A copy finds that the session has ended.
    fn repetition(_: &api::SignOutWithToken) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::SignOutPreviousUser> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::SignOutPreviousUser) -> Result<()> {
        let state = caller.state().await?;
        let current = open_session(&state, &op.body.current).map(|(_, user)| user);
        match open_session(&state, &op.body.previous) {
            Some((session, user)) if Some(user) != current => sign_out(caller, session).await,
            _ => Ok(()),
        }
    }

    /// A copy finds that the session has ended.
    fn repetition(_: &api::SignOutPreviousUser) -> Repetition {
        Repetition::Anew
    }
}

/// The session of `token`, and its user. A wrong token looks like one whose session has ended, and causes
/// no entry.
fn open_session(state: &State, token: &SignOutToken) -> Option<(AccessId, UserId)> {
    let id = token.session()?;
    let session = state.valid_access(id, clock::now())?;
    let user = session.person()?;
    (SignOutToken::new(id, &session.digest) == *token).then_some((id, user))
}

async fn sign_out(caller: &Caller, access: AccessId) -> Result<()> {
    match caller.replica.propose_alone(EndAccess { access }.into()).await {
        Err(AdminError::Refused(Refusal::AccessUnknown)) => Ok(()),
        ended => ended,
    }
}
