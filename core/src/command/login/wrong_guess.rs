//! Counts wrong passwords and second factors: towards the locks, and against the guess budget.

use crate::alone::{Guess, JournalItem};
use crate::command::{Finding, LoginClaim, Moment, Typed};
use crate::id::UserId;
use crate::login::attempt::Reason;
use crate::login::lockout::guess_budget::ANSWER_COST;
use crate::state::State;

/// Counts a failed second factor towards its lock.
pub(super) fn count_failure(state: &mut State, at: Moment, user: UserId) {
    count_guess(state, at, user, Guess::Passcode);
}

/// Counts a wrong password or second factor towards its lock.
pub(in crate::command) fn count_guess(state: &mut State, at: Moment, user: UserId, guess: Guess) {
    state.journal(|| JournalItem::Failure { user, guess, time: at.now });
    let (password, passcode) = (state.settings.password_limits(), state.settings.passcode_limits());
    let Some(user) = state.user_mut(user) else { return };
    match guess {
        Guess::Password => user.password_lockout.record_failure(at.now, password),
        Guess::Passcode => user.passcode_lockout.record_failure(at.now, passcode),
    };
}

/// Counts the wrong password of `claim`, unless the same one was counted a moment ago.
pub(super) fn count_password(state: &mut State, at: Moment, id: UserId, claim: &LoginClaim) {
    if !state.rules().has_smart_lockout {
        return count_guess(state, at, id, Guess::Password);
    }
    let limits = state.settings.password_limits();
    let mark = match claim.typed {
        Typed::Password(mark) | Typed::DirectoryPassword(mark) => Some(mark),
        Typed::Plain
        | Typed::Response
        | Typed::NoGuess
        | Typed::BlindGuess
        | Typed::TwoPasscodes
        | Typed::Guess(_)
        | Typed::Mistake(_)
        | Typed::Repeat(_) => None,
    };
    let Some(user) = state.user(id) else { return };
    let is_repeat =
        mark.is_some_and(|mark| user.password_lockout.has_counted(mark, at.now, limits));
    if is_repeat && matches!(claim.typed, Typed::Password(_)) {
        return;
    }
    state.count_against_pass(claim.asker, id);
    let is_known = state.is_known(claim.asker, id, claim.origin());
    // Without a familiar origin, there is nobody to keep the other half for.
    let has_origins = state.habits(id).is_some_and(|habits| !habits.origins.is_empty());
    count_guess(state, at, id, Guess::Password);
    let Some(lockout) = state.user_mut(id).map(|user| &mut *user.password_lockout) else { return };
    let has_half = |failures: u32| (1..=u64::from(failures)).contains(&limits.unfamiliar());
    // A phone with an old Wi-Fi password would use up the rest, too.
    let is_stuck = claim.typed == Typed::Response && is_known && has_half(lockout.failures);
    let passwords = lockout.passwords.get_or_insert_default();
    passwords.unfamiliar += u32::from(!is_known);
    passwords.is_closed |= is_stuck || (has_origins && has_half(passwords.unfamiliar));
    if let Some(mark) = mark.filter(|_| !is_repeat) {
        passwords.recent.rotate_right(mark.len());
        passwords.recent.iter_mut().zip(mark).for_each(|(byte, new)| *byte = new);
    }
    if let Some(place) = claim.place().filter(|_| is_stuck) {
        state.forget_origin(id, place);
    }
}

/// Remembers a denied second factor, and charges the guess budget for it. Returns false for a repeat,
/// which does not count towards the lockout either.
pub(super) fn charge_input(state: &mut State, at: Moment, claim: &LoginClaim) -> bool {
    let (Finding::Failed(reason), Some(user)) = (claim.finding, claim.user) else { return true };
    let mut is_new = true;
    if let Typed::Guess(mark) | Typed::Mistake(mark) | Typed::Repeat(mark) = claim.typed
        && state.rules().charges_inputs_once
    {
        is_new = claim.typed != Typed::Repeat(mark) && !state.was_just_denied(user, mark);
        state.note_denied_input(user, mark, reason);
    }
    if is_new {
        charge_budget(state, at, claim);
    }
    is_new
}

/// Charges the guess budget if the node has compared a guess. The verdict does not matter: the time
/// that an answer takes may show whether the guess was right.
fn charge_budget(state: &mut State, at: Moment, claim: &LoginClaim) {
    let Finding::Failed(reason) = claim.finding else { return };
    let is_guess = state.rules().has_smart_lockout
        && !matches!(claim.typed, Typed::NoGuess | Typed::Mistake(_));
    let Some(id) = claim.user.filter(|_| is_guess) else { return };
    let cost = match (reason, state.user(id)) {
        (Reason::PasscodeWrong, Some(user)) => state.passcode_cost(user),
        // An answer is compared with the tokens, too.
        (Reason::AnswerWrong, Some(user)) => state.passcode_cost(user).max(ANSWER_COST),
        _ => return,
    };
    if claim.typed == Typed::BlindGuess {
        state.journal(|| JournalItem::BlindGuess { user: id, cost });
        state.charge_blind_guess(id, cost);
    } else {
        state.journal(|| JournalItem::Guess { user: id, cost });
        state.charge_guess(at.index, id, cost);
    }
}
