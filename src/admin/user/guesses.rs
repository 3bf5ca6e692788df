//! The guess budget of a user: what administrators see of it, and its reset.

use watchword_api::{self as api, GuessesView, UserView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::command::ResetGuesses;
use watchword_core::id::UserId;
use watchword_core::login::lockout::guess_budget::Guesses;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ResetGuesses> for Admin {
    async fn handle(&self, op: api::ResetGuesses) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ResetGuesses::NEEDS, &op.user)?;
        self.propose(ResetGuesses { user, reason: op.query.reason.into() }.into()).await?;
        self.user_by_id(user).await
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

/// The users whose password somebody else may know.
pub(crate) fn suspicious(state: &State, now: Timestamp) -> impl Iterator<Item = (UserId, Guesses)> {
    state.guessed_users().filter(move |guessed| is_suspicious(state, *guessed, now))
}

fn is_suspicious(state: &State, (user, guesses): (UserId, Guesses), now: Timestamp) -> bool {
    guesses.are_suspicious(now) || state.is_budget_spent(user)
}
