//! Ends the sessions that a browser has at our other sites.

use watchword_api::{self as api, SignOutToken};
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::command::EndAccess;

use crate::{Admin, AdminError, Handler, Repetition};

#[compiled_here]
impl Handler<api::SignOutWithToken> for Admin {
    async fn handle(&self, op: api::SignOutWithToken) -> Result<(), AdminError> {
        let Some(id) = op.body.session() else {
            return Err(AdminError::field("token", "this is not a sign-out token"));
        };
        let state = self.state().await?;
        let session = state.valid_access(id, clock::now()).filter(|it| it.person().is_some());
        // A wrong token looks like one whose session has ended, and causes no entry.
        if session.is_none_or(|session| SignOutToken::new(id, &session.digest) != op.body) {
            return Ok(());
        }
        match self.replica.propose_alone(EndAccess { access: id }.into()).await {
            Err(AdminError::Refused(Refusal::AccessUnknown)) => Ok(()),
            ended => ended,
        }
    }

    /// A copy finds that the session has ended.
    fn repetition(_: &api::SignOutWithToken) -> Repetition {
        Repetition::Anew
    }
}
