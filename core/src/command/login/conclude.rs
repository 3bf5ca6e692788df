//! Decides a login.

use super::verdict::{conclude, conclude_after};
use crate::command::{Applied, Apply, Command, Decision, LoginClaim, Moment, Refusal};
use crate::login::attempt::Verdict;
use crate::login::challenge::open_challenge::LoginMark;
use crate::login::memory::recent_accepts::AcceptedLogin;
use crate::state::State;

/// Decides an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conclude {
    /// What the node has found.
    pub claim: LoginClaim,
    /// Shows which requests are the same login, if the client may ask for it with another request: a
    /// keyed hash of the client, the user and everything that the client says about the session.
    pub mark: Option<LoginMark>,
}

impl Apply<Applied> for Conclude {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        Ok(match self.mark {
            Some(mark) => conclude_login(state, at, &self.claim, mark),
            None => conclude(state, at, &self.claim),
        })
    }
}

impl From<LoginClaim> for Command {
    fn from(claim: LoginClaim) -> Self {
        Conclude { claim, mark: None }.into()
    }
}

/// Decides a request of the login `mark`. If this login was accepted a moment ago, its client has
/// not got the answer, and gets the same one again.
fn conclude_login(state: &mut State, at: Moment, command: &LoginClaim, mark: LoginMark) -> Applied {
    let before = let_in(state, at, command, mark);
    let concluded = match before {
        // The first request has closed the question that this one answers.
        Some(_) => {
            conclude_after(state, at, &LoginClaim { challenge: None, ..command.clone() }, before)
        }
        None => conclude(state, at, command),
    };
    if let Applied::Concluded(decision) = concluded
        && let Decision { verdict: Verdict::Accepted(_), attempt, repeated: false, .. } = decision
        && let Some(second) = command.finding.typed()
    {
        // This works for one minute in all, however often the client asks.
        let since = before.map_or(at.now, |before| before.since);
        state.accepted_logins.note(AcceptedLogin { mark, second, since, attempt }, at.now);
    }
    concluded
}

/// Returns the login that this request repeats, if it was accepted a moment ago: for the same user,
/// client and session, and with the same passcode.
fn let_in(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    mark: LoginMark,
) -> Option<AcceptedLogin> {
    let login = state.accepted_logins.find(&mark, command.finding.typed()?, at.now)?;
    let ldap = command.asker.client().and_then(|id| state.client(id)?.ldap());
    if ldap.is_some_and(|ldap| at.now.ms_since(login.since) >= ldap.passcode_window_ms()) {
        return None;
    }
    let whose @ (user, _) = (command.user?, command.asker);
    let earlier =
        state.attempts.get(login.attempt).filter(|_| !state.is_revoked(user, login.attempt))?;
    (earlier.user.map(|user| (user, earlier.asker)) == Some(whose)).then_some(login)
}
