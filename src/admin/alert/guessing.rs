//! The alerts about guessed passcodes. Only somebody who has got past the password can guess one.

use watchword_admin_kit::search::user_flag::suspicious;
use watchword_api::{Advice, AlertCode, AlertView, Remedy};
use watchword_base::clock::rfc3339;
use watchword_core::access::role::UserScope;
use watchword_core::id::UserId;
use watchword_core::login::lockout::guess_budget::Guesses;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// More users than this share one alert. A leaked list of passwords must not fill a mailbox.
const SINGLE_ALERTS_MAX: usize = 10;

/// The alerts about the users within `reach`.
pub(super) fn alerts(state: &State, reach: &UserScope, now: Timestamp) -> Vec<AlertView> {
    let is_covered = |user| state.user(user).is_some_and(|user| reach.covers(Some(user)));
    let guessed: Vec<_> = suspicious(state, now).filter(|(user, _)| is_covered(*user)).collect();
    if guessed.len() > SINGLE_ALERTS_MAX {
        let spent = guessed.iter().filter(|(user, _)| state.is_budget_spent(*user)).count();
        return vec![summary(guessed.len(), spent)];
    }
    guessed.into_iter().map(|(user, guesses)| of_user(state, user, guesses)).collect()
}

fn of_user(state: &State, user: UserId, guesses: Guesses) -> AlertView {
    let (name, last) = (state.own_name(user).to_string(), rfc3339(guesses.last));
    let (code, budget) = match state.guesses_left(user) {
        0 => (AlertCode::GuessBudgetSpent, "Single passcodes no longer work".to_owned()),
        left => (AlertCode::PasscodeGuessing, format!("Guesses left: {left}")),
    };
    let text = format!(
        "Someone got past the password of {name} and guessed passcodes, most recently at {last}. \
         {budget}. Have the password changed, then reset the guess budget."
    );
    code.about(&name, Advice::new(text, Remedy::ResetGuesses { user: name.clone() }))
}

/// Its subject changes with each power of ten, so that it is sent again when the attack grows.
fn summary(users: usize, spent: usize) -> AlertView {
    let magnitude = 10_usize.pow(users.saturating_sub(1).checked_ilog10().unwrap_or(0));
    let text = format!(
        "Someone got past the passwords of {users} users and guessed passcodes. Guess budgets used \
         up: {spent}. Have these passwords changed, then reset the guess budgets."
    );
    let advice = Advice::new(text, Remedy::ReviewGuessedUsers);
    AlertCode::WidespreadGuessing.about(format!("more than {magnitude} users"), advice)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_is_a_new_alert_with_each_power_of_ten() {
        let subjects = [11, 100, 101].map(|users| summary(users, 0).subject);
        assert_eq!(subjects, ["more than 10 users", "more than 10 users", "more than 100 users"]);
    }
}
