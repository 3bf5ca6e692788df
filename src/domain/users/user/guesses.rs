//! The guess budget of a user: what administrators see of it, and its reset.

use watchword_admin_kit::search::user_flag::is_suspicious;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, GuessesView, UserView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::command::ResetGuesses;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::user_by_id;
use crate::Users;

#[compiled_here]
impl Handler<api::ResetGuesses> for Users {
    async fn handle(&self, caller: &Caller, op: api::ResetGuesses) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ResetGuesses::NEEDS, &op.user)?;
        caller.propose(ResetGuesses { user, reason: op.query.reason.into() }.into()).await?;
        user_by_id(caller, user).await
    }
}

/// `None`: nothing was guessed for `user`.
pub(crate) fn view(state: &State, user: UserId, now: Timestamp) -> Option<GuessesView> {
    let guesses = state.guesses(user).filter(|it| it.count > 0)?;
    Some(GuessesView {
        spent: guesses.spent,
        left: state.guesses_left(user),
        last: rfc3339(guesses.last),
        suspicious: is_suspicious(state, (user, guesses), now),
    })
}
