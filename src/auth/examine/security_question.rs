//! Questions that only the user can answer. A user who has no other factor at hand types `?` in
//! place of a passcode.
//!
//! All questions of one login are one challenge, and only its end tells whether all answers were
//! right. So each guess at the answers is one log entry, which counts, even if an attacker uses
//! many nodes at once.

use smol_str::format_smolstr;
use watchword_base::text::sent;
use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::factor::question::{first_normal, normal};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::factor::passcode::PasscodeMatch;
use crate::reply::challenge::{Expected, PendingLogin, QuestionProgress};
use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

impl Verifier {
    /// Asks the first question. `None`: the user has no questions, or the client does not allow
    /// them.
    pub(crate) fn begin_questions(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        challenge: ChallengeRef,
    ) -> Result<Option<Examination>, Error> {
        let Some((device, _)) = context.questions() else { return Ok(None) };
        context.request.trace_step(format_args!("second factor: prompting for security questions"));
        let answer = QuestionProgress { first, device, asked: 0, latest: 0, is_wrong: false };
        let expected = Expected::Answer(answer);
        let login = PendingLogin::new(context.decider, context.id, challenge, expected);
        self.next_question(context, login, answer).map(Some)
    }

    /// Asks the next question. The order is the same in each login. Otherwise an attacker could
    /// begin one login after the other, until one asks a question whose answer is known.
    fn next_question(
        &self,
        context: &LoginContext<'_>,
        login: PendingLogin,
        answer: QuestionProgress,
    ) -> Result<Examination, Error> {
        let Some((_, questions)) = context.questions() else { return Ok(Examination::Stale) };
        let left = (0u8..).zip(questions).filter(|(number, _)| answer.asked & (1 << number) == 0);
        let left: Vec<_> = left.collect();
        let parts = [&answer.device.0[..], &[answer.asked]];
        let digest = self.keys.short_digest("question", &parts).map_err(Error::Challenge)?;
        let drawn = left.get(usize::from(digest[0]) % left.len().max(1));
        let Some(&(latest, question)) = drawn else { return Ok(Examination::Stale) };
        let asked = answer.asked | 1 << latest;
        let expected = Expected::Answer(QuestionProgress { asked, latest, ..answer });
        let prompt = format_smolstr!("{} ", question.text);
        Ok(Examination::Challenge {
            login: PendingLogin { expected, ..login },
            prompt,
            reply_attributes: None,
        })
    }

    /// Examines an answer.
    pub(crate) async fn examine_question(
        &self,
        context: &LoginContext<'_>,
        login: PendingLogin,
        mut answer: QuestionProgress,
    ) -> Result<Examination, Error> {
        let (user, challenge) = (Some(context.id), Some(login.challenge));
        let found = context.questions().filter(|(device, _)| *device == answer.device);
        let found = found.filter(|_| context.first_factor_holds(answer.first));
        let question = found.and_then(|(_, all)| Some((all.get(usize::from(answer.latest))?, all)));
        let Some((question, all)) = question else {
            let finding = Finding::Failed(Reason::ChallengeExpired);
            return Ok(Examination::Conclude { user, challenge, finding, reply_attributes: None });
        };
        // A recovery code is taken wherever a login asks.
        if let Some(second) = context.recovery(&self.keys, context.request.credential.typed())? {
            context.request.trace_step(format_args!("second factor: recovery code"));
            let reply_attributes = self.replies.attributes_of_login(&login).await?;
            let finding = Finding::proven(answer.first, second);
            return Ok(Examination::Conclude { user, challenge, finding, reply_attributes });
        }
        // So is a token's passcode.
        let typed = context.request.credential.typed();
        if let (PasscodeMatch::Fresh { device, moving_factor }, pin) =
            context.match_passcode(&self.keys, typed)?
        {
            context.request.trace_step(format_args!("second factor: the passcode is correct"));
            let (reply_attributes, second) = (
                self.replies.attributes_of_login(&login).await?,
                Proof::Passcode { device, moving_factor },
            );
            let shown = self.conclude_proven(context, answer.first, challenge, second, pin).await?;
            return Ok(shown.with_accept_attributes(reply_attributes));
        }
        let hash = self.keys.open(Owner::DeviceKey(answer.device), &question.answer);
        let hash = hash.map_err(|source| context.key_error(source))?;
        let is_wrong = !self.is_answer(typed, &hash).await?;
        // A right code would have ended the login, so a guesser would never reach the last question.
        if is_wrong && context.could_be_code(typed) {
            return self.conclude_wrong(context, challenge, Reason::AnswerWrong).await;
        }
        answer.is_wrong |= is_wrong;
        let wanted = context.settings.questions_asked().min(all.len() as u64);
        if u64::from(answer.asked.count_ones()) < wanted {
            return self.next_question(context, login, answer);
        }
        if answer.is_wrong {
            context.request.trace_step(format_args!("second factor: an answer is incorrect"));
            return self.conclude_wrong(context, challenge, Reason::AnswerWrong).await;
        }
        context.request.trace_step(format_args!("second factor: the answers are correct"));
        let reply_attributes = self.replies.attributes_of_login(&login).await?;
        let finding = Finding::proven(answer.first, Proof::Answered { device: answer.device });
        Ok(Examination::Conclude { user, challenge, finding, reply_attributes })
    }

    /// Whether `typed` is the answer with this `hash`.
    async fn is_answer(&self, typed: &[u8], hash: &Zeroizing<Vec<u8>>) -> Result<bool, Error> {
        let typed = sent(typed);
        let (meant, first) = (normal(&typed), first_normal(&typed));
        let first = (first != meant).then_some(first);
        for form in [Some(meant), first].into_iter().flatten() {
            let form = Zeroizing::new(form.into_bytes());
            if self.passwords.verify(form, Some(hash.clone())).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
