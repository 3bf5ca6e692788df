//! Refusals. Each takes the same time whatever its reason, and rests on a fresh state.

use std::sync::atomic::Ordering;

use watchword_core::client::Source;
use watchword_core::command::{Finding, FollowUp, LoginClaim, Typed};
use watchword_core::factor::DIGITS_MIN;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::id::{ChallengeId, RequestId, UserId};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::examine::mschap::compare_dummy_response;
use crate::factor::credential_split;
use crate::factor::credential_split::{AppendedPasscode, password_forms, splits};
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, Request, Verifier};

impl Verifier {
    /// Concludes that the user has shown something wrong. Before this counts, the node gets a fresh
    /// state: on an old one, a new password looks wrong, and so do the next passcodes of a token
    /// that was used at another node. `apply` cannot check this later, because it does not see what
    /// the user has typed.
    pub(crate) async fn conclude_wrong(
        &self,
        context: &LoginContext<'_>,
        challenge: Option<ChallengeRef>,
        reason: Reason,
    ) -> Result<Examination, Error> {
        let compared = context.compared.load(Ordering::Relaxed);
        // The failure counts even if that time cannot be spent. Otherwise an attacker could keep
        // the node busy and go on guessing.
        drop(Box::pin(self.equalise_time(context.request, compared)).await);
        self.decider.catch_up().await?;
        if !self.decider.look(|state| context.is_current(state)) {
            return Ok(Examination::Stale);
        }
        if reason == Reason::PasswordWrong {
            // Digits that matched no token were checked as part of the password. The password's failure is
            // not enough: a login that needs no second factor clears it.
            if context.has_missed_code.load(Ordering::Relaxed) {
                let missed = Reason::PasscodeWrong;
                Box::pin(self.count_extra_failure(
                    context,
                    "missed code",
                    missed,
                    Typed::BlindGuess,
                ))
                .await?;
            }
            self.note_wrong_password(context)?;
        }
        let finding = Finding::Failed(reason);
        Ok(Examination::Conclude {
            user: Some(context.id),
            challenge,
            finding,
            reply_attributes: None,
        })
    }

    /// Counts a failure beside the one that decides the request. It counts once for each `purpose`.
    pub(super) async fn count_extra_failure(
        &self,
        context: &LoginContext<'_>,
        purpose: &str,
        reason: Reason,
        typed: Typed,
    ) -> Result<(), Error> {
        let id = self.keys.short_digest(purpose, &[&context.request.id.0]);
        let request = RequestId(id.map_err(Error::Challenge)?);
        context.note_typed(typed);
        let finding = Finding::Failed(reason);
        let claim =
            context.request.conclusion(&self.decider, Some(context.id), None, finding, None);
        context.note_typed(Typed::Plain);
        // Reports must count one sign-in, not two.
        let follow_up = FollowUp { other_claim: true, ..claim.follow_up };
        // If this is stale, so is the other failure, and the request is examined again.
        self.limits.propose_refusal(LoginClaim { request, follow_up, ..claim }).await?;
        Ok(())
    }

    /// Takes the time of all comparisons, before a refusal that needed none. Then it brings this
    /// node's state up to date.
    pub(super) async fn delay_refusal(&self, request: &Request) -> Result<(), Error> {
        Box::pin(self.equalise_time(request, 0)).await?;
        Ok(self.decider.catch_up().await?)
    }

    /// Makes all refusals take the same time, whatever their reason. `compared` comparisons have
    /// taken their time already. The time must not tell an attacker whether the user exists or is
    /// locked, or whether the password is right.
    async fn equalise_time(&self, request: &Request, compared: usize) -> Result<(), Error> {
        let compares = request.policy.first_factor.sources().contains(&Source::Local);
        match &request.credential {
            Credential::Typed(typed) if compares && request.challenge.is_none() => {
                self.compare_dummy_passwords(request, typed, compared).await?;
            }
            Credential::Response { .. } if compares && compared == 0 => {
                compare_dummy_response(request);
            }
            Credential::Typed(_)
            | Credential::Response { .. }
            | Credential::Passkey(_)
            | Credential::Nothing => {}
        }
        Ok(())
    }

    async fn compare_dummy_passwords(
        &self,
        request: &Request,
        typed: &Zeroizing<Vec<u8>>,
        compared: usize,
    ) -> Result<(), Error> {
        let appended = credential_split::appended(typed, usize::from(DIGITS_MIN));
        let appended = appended.map(|at| AppendedPasscode { at, is_right: false });
        // As many splits as any user could have.
        let splits = splits(
            request.policy.passcode_input,
            typed,
            appended,
            credential_split::PinForm::Digits,
        );
        for password in splits.iter().flat_map(|one| password_forms(&one.password)).skip(compared) {
            self.passwords.verify(password, None).await?;
        }
        Ok(())
    }

    /// The reason to refuse `typed`, which is none of the user's codes. `texted` is the challenge of an SMS
    /// that it answers. Notes if it is no guess.
    pub(super) fn wrong_passcode(
        &self,
        context: &LoginContext<'_>,
        typed: &[u8],
        texted: Option<ChallengeId>,
    ) -> Result<Reason, Error> {
        if context.is_budget_spent && !context.has_two_passcodes(typed) {
            return Ok(Reason::GuessBudgetSpent);
        }
        if let Some(reason) = context.earlier_denial(&self.keys, typed)? {
            return Ok(reason);
        }
        if context.is_budget_spent {
            return Ok(Reason::PasscodeWrong);
        }
        let texted = texted.zip(context.texted(typed));
        let mut is_typo = context.is_typo(&self.keys, typed)?;
        if let Some((challenge, (passcode, _))) = &texted {
            for meant in passcode.neighbours() {
                is_typo |= !self.factors.compare_text(*challenge, meant.as_str())?.1;
            }
        }
        // Nobody can guess a recovery code or a pass. With a PIN, 16 characters may be a passcode, too.
        let is_unguessable = RecoveryCode::parse(&String::from_utf8_lossy(typed)).is_some()
            && context.readings(&context.tokens(), typed).is_empty();
        let has_chance = texted.is_some() || (context.could_be_code(typed) && !is_unguessable);
        if is_typo || !has_chance {
            context.note_typed(Typed::NoGuess);
        }
        Ok(Reason::PasscodeWrong)
    }
}

pub(super) fn failed(user: Option<UserId>, reason: Reason) -> Examination {
    Examination::Conclude {
        user,
        challenge: None,
        finding: Finding::Failed(reason),
        reply_attributes: None,
    }
}
