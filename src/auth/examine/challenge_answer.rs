//! A request that answers a challenge. Its token says how far the login has got.

use smol_str::SmolStr;
use watchword_core::command::{Finding, FirstProof, Proof, Typed};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::examine::refusal::failed;
use crate::factor::passkey::Assertion;
use crate::factor::{credential_split, passkey};
use crate::reply::challenge::{
    ChallengeToken, Expected, PendingLogin, PromptKind, TokenContent, challenged_client,
};
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, PasskeyAnswer, Verifier};

impl Verifier {
    /// Examines the answer to a challenge. The token says how the first factor was shown.
    pub(super) async fn examine_answer(
        &self,
        context: &LoginContext<'_>,
        token: &[u8],
    ) -> Result<Examination, Error> {
        let unknown = || Ok(failed(Some(context.id), Reason::ChallengeUnknown));
        let client = challenged_client(context.request);
        let content = TokenContent::open(&self.keys, client, token)
            .filter(|content| !self.decider.look(|state| content.is_revoked(state)));
        let login = match content.map(|content| content.token) {
            Some(ChallengeToken::Pending(login) | ChallengeToken::Alias { login, .. })
                if login.user == context.id && login.cluster == context.decider =>
            {
                login
            }
            // The token may contain the name that the client has sent, instead of the user's name
            // here.
            Some(ChallengeToken::Directory(asked))
                if asked.is_of(&context.user.name)
                    || context
                        .request
                        .directory_answers
                        .alias()
                        .is_some_and(|name| asked.is_of(name)) =>
            {
                let Some(id) = context.directory_at(asked.directory) else { return unknown() };
                let examination =
                    self.examine_directory(context, id, Some(&asked.continuation)).await?;
                return Ok(examination.unwrap_or(Examination::Stale));
            }
            _ => return unknown(),
        };
        let PendingLogin { challenge, expected, reply, .. } = login;
        let typed = context.request.credential.typed();
        // An answered challenge takes no further guess: the time of the comparison would reveal
        // whether it is right. Empty text, or a word that says how to ask the user, may be
        // repeated.
        let signature = match &context.request.credential {
            Credential::Passkey(signature) => Some(signature),
            _ => None,
        };
        let guesses = signature.is_some()
            || !typed.is_empty() && credential_split::parse_choice(typed).is_none();
        let is_answered = |state: &State| state.answered_challenges().contains(challenge);
        // This same login may have answered the challenge: it was accepted, but its client has not
        // got the reply.
        let is_again = context.previous_proof.is_some();
        if guesses && !is_again && self.decider.look(is_answered) {
            return Ok(failed(Some(context.id), Reason::ChallengeAnswered));
        }
        let (first, prompted) = match expected {
            Expected::Factor { first, prompted } => (first, prompted),
            Expected::PasskeyPin { first, .. } => (first, PromptKind::Passcode),
            Expected::Pin(_) | Expected::Answer(_) if challenge.expires <= context.now => {
                return unknown();
            }
            Expected::Pin(pin) => return self.examine_new_pin(context, login, pin).await,
            Expected::Answer(answer) => return self.examine_question(context, login, answer).await,
        };
        context.request.trace_step(format_args!("the request is a response to a challenge"));
        let has_expired = challenge.expires <= context.now
            && !is_again
            && !Mutant::AcceptExpiredChallenge.is_active();
        let reply_attributes = match reply {
            Some(request) if !has_expired => self.replies.held_attributes(request).await?,
            _ => None,
        };
        let is_lost = reply.is_some() && reply_attributes.is_none();
        if has_expired || is_lost || !context.first_factor_holds(first) {
            let user = Some(context.id);
            let finding = Finding::Failed(Reason::ChallengeExpired);
            return Ok(Examination::Conclude {
                user,
                challenge: Some(challenge),
                finding,
                reply_attributes: None,
            });
        }
        let answered = Some((challenge, prompted));
        let examination = match (signature, expected) {
            (Some(signature), _) => {
                self.examine_passkey(context, first, challenge, signature).await?
            }
            (None, Expected::PasskeyPin { device, counter, .. }) => {
                let second = Proof::Passkey { device, counter };
                let pin = Some(Zeroizing::new(typed.to_vec()));
                self.conclude_proven(context, first, Some(challenge), second, pin).await?
            }
            (None, _) => self.examine_second_factor(context, first, answered, typed).await?,
        };
        Ok(examination.with_accept_attributes(reply_attributes))
    }

    /// Examines a signature of a passkey, which answers `challenge`.
    pub(super) async fn examine_passkey(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        challenge: ChallengeRef,
        signature: &PasskeyAnswer,
    ) -> Result<Examination, Error> {
        let request = context.request;
        let asked = self.factors.passkey_challenge(challenge.id).map_err(Error::Challenge)?;
        let site = self.factors.passkey_site(&context.settings).unwrap_or_default();
        let held = context.passkey(&signature.credential);
        let shown = held.map(|(id, held)| (id, passkey::verify(held, signature, (&asked, &site))));
        let needs_pin = context.user.pin.is_some();
        let (question, challenge) = (challenge, Some(challenge));
        if let Some((device, Ok(Assertion { has_become_synced: true, .. }))) = shown
            && let Some(reason) = Box::pin(self.downgrade_passkey(context, device)).await?
        {
            let user = Some(context.id);
            let finding = Finding::Failed(reason);
            return Ok(Examination::Conclude { user, challenge, finding, reply_attributes: None });
        }
        match shown {
            // Somebody who has found the key could use it. The PIN answers the same challenge, so
            // one signature allows one guess.
            Some((device, Ok(shown))) if needs_pin && !shown.is_verified => {
                request.trace_step(format_args!(
                    "second factor: the passkey did not perform user verification; prompting \
                     for the PIN"
                ));
                let expected = Expected::PasskeyPin { first, device, counter: shown.counter };
                let login = PendingLogin::new(context.decider, context.id, question, expected);
                // Only our pages get here, and they have their own words.
                let prompt = SmolStr::default();
                Ok(Examination::Challenge { login, prompt, reply_attributes: None })
            }
            Some((device, Ok(shown))) => {
                request.trace_step(format_args!("second factor: passkey verified"));
                let second = Proof::Passkey { device, counter: shown.counter };
                let finding = Finding::proven(first, second);
                Ok(Examination::Conclude {
                    user: Some(context.id),
                    challenge,
                    finding,
                    reply_attributes: None,
                })
            }
            Some((_, Err(error))) => {
                request.trace_step(format_args!("second factor: passkey rejected: {error}"));
                context.note_typed(Typed::NoGuess);
                self.conclude_wrong(context, challenge, Reason::PasscodeWrong).await
            }
            None => {
                request.trace_step(format_args!(
                    "second factor: the passkey is not registered to this user"
                ));
                context.note_typed(Typed::NoGuess);
                self.conclude_wrong(context, challenge, Reason::PasscodeWrong).await
            }
        }
    }
}
