//! When a session in a browser stands in for a factor: see [`crate::web`].

use super::verdict::Stale;
use crate::client::Client;
use crate::command::LoginClaim;
use crate::id::{AccessId, ClientId, UserId};
use crate::login::attempt::{Acceptance, Asker, Verdict};
use crate::state::State;
use crate::web::WebSession;

/// Checks that the session `sid` has a first factor that the client takes.
pub(super) fn check_password(
    state: &State,
    claim: &LoginClaim,
    sid: AccessId,
) -> Result<(), Stale> {
    let (user, (_, client), session) = find(state, claim, sid)?;
    if session.has_password_for(state, state.user(user).ok_or(Stale)?, client) {
        Ok(())
    } else {
        Err(Stale)
    }
}

/// Accepts a login if the session `sid` has a second factor that the client takes.
pub(super) fn check_factor(
    state: &State,
    claim: &LoginClaim,
    sid: AccessId,
) -> Result<Verdict, Stale> {
    let (user, client, session) = find(state, claim, sid)?;
    let shown = session.factor_for(state, user, client, state.time, None);
    shown.map(|_| Verdict::Accepted(Acceptance::Session)).ok_or(Stale)
}

fn find<'a>(
    state: &'a State,
    claim: &LoginClaim,
    sid: AccessId,
) -> Result<(UserId, (ClientId, &'a Client), &'a WebSession), Stale> {
    let (Some(user), Asker::Client(client)) = (claim.user, claim.asker) else { return Err(Stale) };
    let (_, session) = state.web_session(user, sid, state.time).ok_or(Stale)?;
    Ok((user, (client, state.client(client).ok_or(Stale)?), session))
}
