//! Invitations that users request themselves: see [`watchword_core::user::first_method`].

use watchword_admin_kit::mail::reminder::{code_of, open_code};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ProblemCode};
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::campaign::outreach::NewCode;
use watchword_core::client::PORTAL;
use watchword_core::command::RequestInvitation;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_keys::Keyring;

use super::password::own_login;
use crate::SelfService;
use crate::user::invitation::await_email;

#[compiled_here]
impl Handler<api::RequestInvitation> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::RequestInvitation) -> Result<()> {
        let login = own_login(caller, Asker::Client(PORTAL), Default::default());
        let ended = || AdminError::NotFound { what: "sign-in", name: String::new() };
        let ticket =
            caller.logins.tickets.open_ticket(login.asker, &op.body.ticket).ok_or_else(ended)?;
        let state = caller.state().await?;
        let user = caller.logins.api().ticket_holder(&login, ticket).ok_or_else(ended)?;
        if !can_email_invitation(&caller.keys, &state, user) {
            return Err(Refusal::NotOffered.into());
        }
        let now = clock::now();
        let open = state.activations().of_user(user, now);
        if open.and_then(|it| it.requests).is_some_and(|earlier| now < earlier.next_allowed()) {
            return Err(too_soon());
        }
        let seed = match state.invitation_seed(user, now) {
            Some(seed) => seed,
            None => caller.draw()?,
        };
        let (_, digest) = code_of(&caller.keys, &seed)?;
        let request =
            RequestInvitation { user, node: caller.node(), code: NewCode { digest, seed } };
        match caller.replica.propose_alone(request.into()).await {
            Err(AdminError::Refused(Refusal::NoChange)) => return Err(too_soon()),
            proposed => proposed?,
        }
        let email = await_email(caller, user).await;
        let Some(reason) = email.unsent.filter(|_| !email.is_queued) else { return Ok(()) };
        tracing::warn!(reason, "cannot email an invitation that a user has requested");
        Err(AdminError::Conflict("cannot send the invitation email; try again later".to_owned()))
    }

    /// The log limits the emails, so a copy sends none.
    fn repetition(_: &api::RequestInvitation) -> Repetition {
        Repetition::Anew
    }
}

/// Whether `user` can have an invitation emailed. A code that only its issuer has seen cannot be repeated.
pub(crate) fn can_email_invitation(keys: &Keyring, state: &State, user: UserId) -> bool {
    let now = clock::now();
    state.may_request_invitation(user)
        && (!state.activations().invites(user, now)
            || matches!(open_code(keys, state, user, now), Ok(Some(_))))
}

fn too_soon() -> AdminError {
    let reason = "an invitation was requested recently; check your email, or try again later";
    AdminError::invalid(reason).with_code(ProblemCode::TooManyChanges)
}
