//! The second factor, once the first one is right: checks what the user has typed, finds what
//! replaces it, or asks for it.

use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::login::access::{Access, Waiver};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;

use crate::examine::Examination;
use crate::examine::optional_code::OptionalCode;
use crate::factor::credential_split;
use crate::factor::credential_split::MethodChoice;
use crate::factor::method_order::Channel;
use crate::factor::passcode::{PasscodeMatch, TypedPin};
use crate::out_of_band::OutOfBandLogin;
use crate::out_of_band::app::code_digest;
use crate::reply::challenge::{Expected, PendingLogin, PromptKind, new_challenge};
use crate::reply::prompt::{no_passkey_prompt, passcode_prompt};
use crate::reply::ticket::ticket_id;
use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

impl Verifier {
    /// Examines the second factor when the first one is right. `typed` should be the passcode. If
    /// it is empty, the user is asked for the second factor.
    pub(crate) async fn examine_second_factor(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        answered: Option<(ChallengeRef, PromptKind)>,
        typed: &[u8],
    ) -> Result<Examination, Error> {
        let examination = self.check_second_factor(context, first, answered, typed).await?;
        if let Examination::Conclude { finding: Finding::Failed(reason), .. } = &examination
            && matches!(reason, Reason::PasscodeWrong | Reason::PasscodeUsed | Reason::PinWrong)
        {
            context.note_denied_input(&self.keys, typed)?;
        }
        Ok(examination)
    }

    async fn check_second_factor(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        answered: Option<(ChallengeRef, PromptKind)>,
        typed: &[u8],
    ) -> Result<Examination, Error> {
        let LoginContext { request, id, .. } = context;
        if let Some(bind) = &request.bind {
            bind.note_right_password();
        }
        let challenge = answered.map(|(challenge, _)| challenge);
        let conclude = |finding| Examination::Conclude {
            user: Some(*id),
            challenge,
            finding,
            reply_attributes: None,
        };
        let waiver = match context.access(&self.decider, request.is_name_authentic(first)) {
            Access::Denied(denial) => return Ok(conclude(Finding::Failed(denial.reason()))),
            Access::Waived(waiver) if !first.is_stored() => Some(waiver),
            Access::Waived(_) | Access::SecondFactor { .. } => None,
        };
        if let Some(reason) = self.unrenewable_password(context, first) {
            return Ok(conclude(Finding::Failed(reason)));
        }
        let proven_by = |second| Ok(conclude(Finding::proven(first, second)));
        if let Some(Waiver::NotDemanded(_)) = waiver {
            request.trace_step(format_args!("second factor: not required by the application"));
            return proven_by(Proof::NotDemanded);
        }
        if typed.is_empty()
            && let Some(examination) = Box::pin(self.examine_first_passkey(context, first)).await?
        {
            return Ok(examination);
        }
        let choice = credential_split::parse_choice(typed);
        let found = match typed.is_empty() || choice.is_some() {
            true => None,
            false => Some(context.match_passcode(&self.keys, typed)?),
        };
        // A session is stepped up only if nothing has replaced the second factor, or may do so.
        if first.session().is_none()
            && !self.guards_new_password(context, first)
            && let Some(waiver) = waiver
        {
            trace_waiver(context, &waiver);
            let second = waiver.proof();
            let Some(found) = found else { return proven_by(second) };
            return match Box::pin(self.check_optional_code(context, answered, found, typed)).await?
            {
                OptionalCode::Right { second, pin } => {
                    request.trace_step(format_args!("second factor: the entered code is correct"));
                    Ok(conclude(Finding::Proven { first, second, pin }))
                }
                // A wrong code uses a bypass up, so it allows no second guess.
                OptionalCode::Wrong(reason) if !matches!(second, Proof::Bypass { .. }) => {
                    request
                        .trace_step(format_args!("second factor: the entered code is incorrect"));
                    self.conclude_wrong(context, challenge, reason).await
                }
                OptionalCode::Wrong(_) | OptionalCode::NoGuess => proven_by(second),
            };
        }
        if let Some(reason) = context.lacks_device() {
            // With a ticket, the user can set up a method and go on. Its first question is refused.
            let is_explained = context.leads_to_portal() || reason == Reason::GuessBudgetSpent;
            if is_explained && request.wants_ticket && answered.is_none() {
                return self.stop_for_ticket(context, first);
            }
            return self.conclude_wrong(context, challenge, reason).await;
        }
        let Some((found, pin)) = found else {
            return self.ask_for_second_factor(context, first, answered, choice);
        };
        match found {
            PasscodeMatch::Fresh { device, moving_factor } => {
                request.trace_step(format_args!("second factor: the passcode is correct"));
                let second = Proof::Passcode { device, moving_factor };
                return self.conclude_proven(context, first, challenge, second, pin).await;
            }
            PasscodeMatch::Used => {
                request.trace_step(format_args!("second factor: the passcode was already used"));
                return self.conclude_wrong(context, challenge, Reason::PasscodeUsed).await;
            }
            PasscodeMatch::Repeated => {
                request.trace_step(format_args!("second factor: the same input was denied before"));
            }
            PasscodeMatch::Wrong => {}
        }
        if let Some((challenge, PromptKind::Text)) = answered.filter(|_| !context.is_budget_spent)
            && found != PasscodeMatch::Repeated
            && let Some((passcode, pin)) = context.texted(typed)
        {
            request.trace_step(format_args!("second factor: checking the SMS passcode"));
            let (passcode, is_wrong) =
                self.factors.compare_text(challenge.id, passcode.as_str())?;
            // The PIN is compared only if the passcode is right. Otherwise the time would tell an
            // attacker without the text whether the PIN is right.
            if is_wrong {
                let reason = self.wrong_passcode(context, typed, Some(challenge.id))?;
                return self.conclude_wrong(context, Some(challenge), reason).await;
            }
            let second = Proof::Texted { passcode };
            return self.conclude_proven(context, first, Some(challenge), second, pin).await;
        }
        if let Some(second) = context.recovery(&self.keys, typed)? {
            request.trace_step(format_args!("second factor: recovery code"));
            return proven_by(second);
        }
        if let Some(second) = self.invitation_proof(context, typed)? {
            request.trace_step(format_args!("second factor: invitation code"));
            return proven_by(second);
        }
        request.trace_step(format_args!(
            "second factor: the passcode does not match any of the user's methods"
        ));
        self.conclude_wrong(context, challenge, self.wrong_passcode(context, typed, None)?).await
    }

    /// The typed code of an invitation, if it is the user's.
    fn invitation_proof(
        &self,
        context: &LoginContext<'_>,
        typed: &[u8],
    ) -> Result<Option<Proof>, Error> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Ok(None) };
        if !context.is_invited {
            return Ok(None);
        }
        let code = code_digest(&self.keys, typed).map_err(Error::Challenge)?;
        let invitation = self.decider.look(|state| {
            state.activations().get(&code, context.now).map(|invitation| invitation.user)
        });
        Ok((invitation == Some(context.id)).then_some(Proof::Invited { code }))
    }

    /// Asks the user for the second factor, which was not typed. If that is impossible, the login
    /// is concluded.
    fn ask_for_second_factor(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        answered: Option<(ChallengeRef, PromptKind)>,
        choice: Option<MethodChoice>,
    ) -> Result<Examination, Error> {
        if context.request.wants_ticket && answered.is_none() {
            return self.stop_for_ticket(context, first);
        }
        let user = context.id;
        let (before, prompted) = answered.unzip();
        let out_of_band = |channels, continues| {
            let (challenge, reply_attributes) = (before, None);
            let login = OutOfBandLogin {
                user,
                first,
                channels,
                choice,
                challenge,
                continues,
                reply_attributes,
            };
            Examination::OutOfBand(login)
        };
        let conclude = |challenge, finding| Examination::Conclude {
            user: Some(user),
            challenge,
            finding,
            reply_attributes: None,
        };
        let missing = |challenge| conclude(challenge, Finding::Failed(Reason::PasscodeMissing));
        let not_asked = |challenge| match context.is_out_of_reach {
            true if context.request.policy.exemptions.undelivered
                && context.request.is_name_authentic(first) =>
            {
                conclude(challenge, Finding::proven(first, Proof::OutOfReach))
            }
            true => conclude(challenge, Finding::Failed(Reason::Undelivered)),
            false => missing(challenge),
        };
        // A user who is asked in another way keeps the challenge, and so its expiry: the password
        // was not shown again.
        let challenge = || match before {
            Some(challenge) => Ok(challenge),
            None => {
                let expires = context.now.plus_ms(context.challenge_seconds() * 1000);
                new_challenge(expires).map_err(Error::Challenge)
            }
        };
        let takes_challenge = context.request.takes_challenge();
        let method = match choice {
            Some(MethodChoice::Questions) if takes_challenge => {
                if let Some(challenge_step) = self.begin_questions(context, first, challenge()?)? {
                    return Ok(challenge_step);
                }
                None
            }
            Some(MethodChoice::Method(method)) => Some(method),
            Some(MethodChoice::Questions) | None => None,
        };
        let channels = context.channels(method);
        Ok(match (prompted.filter(|_| choice.is_none()), channels.as_slice().first()) {
            // The user has pressed Enter, so the login that shows a number continues.
            (Some(PromptKind::Number), _) => out_of_band(vec![Channel::App].into_iter(), true),
            (Some(PromptKind::Passcode | PromptKind::NextPasscode | PromptKind::Text), _) => {
                missing(before)
            }
            // A user who has only questions need not type `?` for them.
            (None, None) if takes_challenge => {
                let challenge_step = self.begin_questions(context, first, challenge()?)?;
                challenge_step.unwrap_or_else(|| not_asked(before))
            }
            (None, None) => not_asked(before),
            (None, Some(Channel::Passcode)) => {
                let challenge = challenge()?;
                let prompted = prompted.unwrap_or(PromptKind::Passcode);
                let expected = Expected::Factor { first, prompted };
                let login = PendingLogin::new(context.decider, user, challenge, expected);
                let asker = context.request.asker;
                let prompt = self.decider.look(|state| match context.has_only_useless_passkey() {
                    true => no_passkey_prompt(state, asker, &context.user),
                    false => passcode_prompt(state, asker, Some(&context.user)),
                });
                Examination::Challenge { login, prompt, reply_attributes: None }
            }
            (None, Some(_)) => out_of_band(channels, false),
        })
    }

    /// The second factor is right. A user who has a PIN must have typed the PIN, too.
    pub(crate) async fn conclude_proven(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        challenge: Option<ChallengeRef>,
        second: Proof,
        typed: TypedPin,
    ) -> Result<Examination, Error> {
        let pin = match &context.user.pin {
            None => None,
            Some(pin) if Box::pin(self.factors.is_pin(context.id, pin, typed)).await? => {
                Some(pin.revision)
            }
            Some(_) => {
                context
                    .request
                    .trace_step(format_args!("second factor: the PIN is incorrect or missing"));
                return self.conclude_wrong(context, challenge, Reason::PinWrong).await;
            }
        };
        let finding = Finding::Proven { first, second, pin };
        Ok(Examination::Conclude {
            user: Some(context.id),
            challenge,
            finding,
            reply_attributes: None,
        })
    }

    /// Ends the examination of a right password with a challenge that becomes a ticket. Nobody is
    /// asked yet. So each copy of the request gets the same ticket, however the asking then goes.
    pub(crate) fn stop_for_ticket(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
    ) -> Result<Examination, Error> {
        let expires = context.now.plus_ms(context.settings.sign_in_seconds() * 1000);
        let life = ChallengeRef { id: ticket_id(&self.keys, context.request.id)?, expires };
        let expected = Expected::Factor { first, prompted: PromptKind::Passcode };
        let login = PendingLogin::new(context.decider, context.id, life, expected);
        Ok(Examination::Challenge { login, prompt: Default::default(), reply_attributes: None })
    }
}

fn trace_waiver(LoginContext { request, user, .. }: &LoginContext<'_>, waiver: &Waiver) {
    let skipped = |why| request.trace_step(format_args!("second factor: skipped, {why}"));
    match waiver {
        Waiver::TrustedNetwork(_) => request.trace_step(format_args!(
            "second factor: skipped, {} is in a trusted network",
            request.remote
        )),
        Waiver::Remembered => skipped("recently verified"),
        Waiver::Browser(_) => skipped("remembered browser"),
        Waiver::Bypass(_) => {
            let reason = user.bypass.as_ref().map_or("", |bypass| &bypass.reason);
            request.trace_step(format_args!("second factor: bypassed ({reason})"));
        }
        Waiver::UnknownUser
        | Waiver::NotDemanded(_)
        | Waiver::Disabled
        | Waiver::Unenrolled
        | Waiver::User(_)
        | Waiver::OutOfReach => {
            skipped("the application exempts this user");
        }
    }
}
