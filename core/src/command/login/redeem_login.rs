//! Uses up an accepted login: see [`crate::login::memory::redemption`].

use crate::command::{Apply, Moment, Refusal, level_four};
use crate::id::{ClientId, UserId};
use crate::limits::REDEEM_MS;
use crate::login::attempt::{Asker, Attempt};
use crate::login::memory::redemption::Redemption;
use crate::mutant::Mutant;
use crate::node::FOUNDER;
use crate::state::State;

/// Lets a program complete one sign-in with one accepted login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedeemLogin {
    /// The program.
    pub client: ClientId,
    /// Whom it is about to let in. `None`: a name that belongs to no user.
    pub user: Option<UserId>,
    /// The login and the sign-in.
    pub redemption: Redemption,
}

impl Apply for RedeemLogin {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let redemption = self.redemption;
        let earlier = state.redemptions.of_attempt(redemption.attempt);
        if earlier == Some(&redemption) {
            return Ok(());
        }
        let is_used = earlier.is_some() || state.redemptions.has_sign_in(redemption.sign_in);
        if is_used && !Mutant::RedeemAgain.is_active() {
            return Err(Refusal::RedeemedAlready);
        }
        let attempt = state.attempts.get(redemption.attempt);
        let counts = attempt.is_some_and(|attempt| self.counts(state, at, attempt));
        if !counts {
            return Err(Refusal::NotRedeemable);
        }
        state.redemptions.expire(&state.attempts, at.now);
        state.redemptions.insert(redemption);
        Ok(())
    }
}

impl RedeemLogin {
    /// Whether `attempt` has lately accepted this user at this client, for a reason that still holds.
    fn counts(&self, state: &State, at: Moment, attempt: &Attempt) -> bool {
        let number = self.redemption.attempt;
        // A restored cluster does not know which of the earlier logins were redeemed.
        let founded = state.nodes.get(FOUNDER).map(|founder| founder.admitted);
        let is_its = attempt.alone.is_none()
            && Some(attempt.time) > founded
            && attempt.asker == Asker::Client(self.client)
            && attempt.user == self.user
            && at.now.ms_since(attempt.time) < REDEEM_MS;
        let is_upheld = if state.rules().keeps_evidence {
            let evidence = state.evidence_of(number);
            evidence.is_some_and(|evidence| state.upholds_sign_in(self.user, &evidence, at.now))
        } else {
            let client = state.client(self.client);
            client.is_some_and(|client| level_four::may_redeem(state, client, number, attempt))
        };
        is_its && is_upheld
    }
}
