//! Proposes how an out-of-band challenge has ended: with the answer of the user, or unanswered.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, log_throttle};
use watchword_cluster::ProposeError;
use watchword_core::command::{AnswerChallenge, ChallengeReport, ContactFailure, Decision};
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::{Applied, Command, Refusal};

use crate::Prompts;
use crate::limit::write_rate::without_effect;
use crate::out_of_band::waiting::decision;

/// Pause between two looks for logins that nobody has answered in time.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);
/// How many unanswered logins are concluded at once.
const CONCLUDED_MAX: usize = 512;

/// Whether an approval that ends with `reason` has counted: the sign-in continues with a new PIN or password.
pub(super) fn awaits_renewal(reason: Reason) -> bool {
    matches!(reason, Reason::PinExpired | Reason::PasswordExpired | Reason::PasswordMustChange)
}

impl Prompts {
    /// Proposes an answer to a challenge, from an app or a phone.
    pub(crate) async fn answer_challenge(
        &self,
        open: &OpenChallenge,
        answer: ChallengeReport,
    ) -> Result<Applied, ProposeError> {
        self.propose_answer(
            open,
            answer,
            AnswerChallenge { challenge: open.id, answer, sms: None }.into(),
        )
        .await
    }

    /// Proposes `command`, which contains `answer` to the challenge `open`.
    pub(crate) async fn propose_answer(
        &self,
        open: &OpenChallenge,
        answer: ChallengeReport,
        command: Command,
    ) -> Result<Applied, ProposeError> {
        let applied = {
            let _turn = self.write_limits.lock_challenge(open).await;
            match self.decider.look(|state| without_effect(state, open, answer)) {
                Some(applied) => applied,
                // Each entry counts one wrong PIN, so it is never proposed twice.
                None if matches!(answer, ChallengeReport::WrongPin(_)) => {
                    self.decider.propose_once(command).await?
                }
                None => self.decider.propose(command).await?,
            }
        };
        if let Applied::Concluded(decision) = &applied {
            self.observations.count(decision);
        }
        // The entry may have been proposed twice, because the fate of the first proposal was
        // unknown.
        let is_over =
            matches!(applied, Applied::Refused(Refusal::ChallengeUnknown | Refusal::PinReplaced));
        let earlier = self.decided_by(open, answer).filter(|_| is_over);
        let applied = earlier.map_or(applied, Applied::Concluded);
        if let Applied::Concluded(decision) = &applied {
            self.notify(open, decision.verdict);
        }
        Ok(applied)
    }

    /// Proposes an answer to a challenge. Returns the result, if it is known. If it is not, the
    /// login is refused when its time is over.
    pub(crate) async fn try_answer_challenge(
        &self,
        open: &OpenChallenge,
        answer: ChallengeReport,
    ) -> Option<Applied> {
        let answered = self.answer_challenge(open, answer).await;
        let failed = |error: &ProposeError| {
            log_throttle::once_a_second("answer", |suppressed| {
                let error = chain(error);
                tracing::warn!(error, suppressed, "cannot commit the answer to a challenge");
            });
        };
        answered.inspect_err(failed).ok()
    }

    /// The decision on a login, if this answer has led to it.
    fn decided_by(&self, open: &OpenChallenge, answer: ChallengeReport) -> Option<Decision> {
        let decision = decision(&self.decider, open.unanswered.request)?;
        let is_so = match (answer, decision.verdict) {
            (
                ChallengeReport::Approved(by),
                Verdict::Accepted(
                    Acceptance::Approved(device)
                    | Acceptance::Called(device)
                    | Acceptance::Replied(device),
                ),
            ) => by.device == device,
            (ChallengeReport::Approved(_), Verdict::Refused(reason)) => awaits_renewal(reason),
            (ChallengeReport::Declined(_), Verdict::Refused(Reason::Declined))
            | (ChallengeReport::Fraud(_), Verdict::Refused(Reason::FraudReported)) => true,
            _ => false,
        };
        is_so.then_some(decision)
    }

    /// Until `stop`, concludes logins that nobody has answered in time, and logins whose calling
    /// node has ended. Only the leader does this.
    #[compiled_here]
    pub async fn conclude_unanswered(self: Arc<Self>, stop: CancellationToken) {
        let mut look = tokio::time::interval(EXPIRY_INTERVAL);
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = look.tick() => {}
            }
            // If one batch cannot take all of them, the rest does not wait for the next look.
            while self.conclude_expired().await {}
        }
    }

    /// Concludes some of them. Returns whether there may be more.
    async fn conclude_expired(&self) -> bool {
        if !self.decider.leads() {
            return false;
        }
        let now = clock::now();
        let commands: Vec<_> = self.decider.look(|state| {
            let unanswered =
                state.open_challenges().expired(now).map(|id| (id, ChallengeReport::None));
            let abandoned = self.abandoned_calls(state);
            let abandoned =
                abandoned.map(|id| (id, ChallengeReport::Unreached(ContactFailure::Abandoned)));
            let all = unanswered.chain(abandoned).take(CONCLUDED_MAX);
            all.map(|(challenge, answer)| AnswerChallenge { challenge, answer, sms: None }.into())
                .collect()
        });
        let is_full = commands.len() == CONCLUDED_MAX;
        if commands.is_empty() {
            return false;
        }
        match self.decider.propose_many(commands).await {
            Ok(applied) => {
                for applied in &applied {
                    if let Applied::Concluded(decision) = applied {
                        self.observations.count(decision);
                    }
                }
                is_full && applied.iter().any(|one| matches!(one, Applied::Concluded(_)))
            }
            Err(error) => {
                let error = chain(&error);
                tracing::debug!(error, "cannot conclude unanswered logins yet");
                false
            }
        }
    }
}
