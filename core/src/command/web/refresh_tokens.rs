//! Replaces the tokens of a client session.

use crate::client::Client;
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, ClientId};
use crate::mutant::Mutant;
use crate::state::State;
use crate::web::{TokenDigest, Tokens};

/// Uses up a refresh token (RFC 9700 section 4.14.2).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefreshTokens {
    /// The client session.
    pub session: AccessId,
    /// The application that shows the token.
    pub client: ClientId,
    /// The token.
    pub shown: TokenDigest,
    /// The new tokens. If the client may repeat a refresh, the proposer derives them from the token that
    /// was shown, so a repeat proposes the same ones. Otherwise it draws them at random.
    pub tokens: Tokens,
}

impl Apply for RefreshTokens {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let held = state.client_session_in_log(self.session);
        let held = held.filter(|held| held.client == self.client).ok_or(Refusal::AccessUnknown)?;
        // The proposer repeats the command because it has not learned the outcome of the first one.
        if held.tokens == self.tokens {
            return Ok(());
        }
        let is_repeat =
            (held.tokens.access, held.tokens.refresh) == (self.tokens.access, self.tokens.refresh);
        if is_repeat && held.repeatable_until.is_some_and(|until| until > at.now) {
            return Ok(());
        }
        if held.tokens.refresh != Some(self.shown) && !Mutant::RefreshAgain.is_active() {
            return Err(Refusal::RedeemedAlready);
        }
        let user = held.user;
        if state.rules().keeps_evidence {
            state.note_activity(user, None, at.now);
        }
        let oidc = state.client(self.client).and_then(Client::oidc);
        let seconds = oidc.map(|oidc| oidc.refresh_repeat_seconds).filter(|seconds| *seconds > 0);
        let repeatable_until = seconds.map(|seconds| at.now.plus_ms(u64::from(seconds) * 1000));
        state.accesses.at_clients.replace_tokens(self.session, self.tokens, repeatable_until);
        Ok(())
    }
}
