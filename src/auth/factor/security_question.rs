//! Questions that only the user can answer. A user who has no other factor at hand types `?` in
//! place of a passcode.
//!
//! All questions of one login are one challenge, and only its end tells whether all answers were
//! right. So each guess at the answers is one log entry, which counts, even if an attacker uses
//! many nodes at once.

use smol_str::format_smolstr;
use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::factor::question::{first_normal, normal};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use zeroize::Zeroizing;

use crate::examine::Examined;
use crate::factor::passcode::{PasscodeMatch, Pending, Sought, SoughtAnswer};
use crate::request_context::Subject;
use crate::{Error, Logins};
use watchword_base::text::sent;
use watchword_keys::Owner;

impl Logins {
    /// Asks the first question. `None`: the user has no questions, or the client does not allow
    /// them.
    pub(crate) fn begin_questions(
        &self,
        subject: &Subject<'_>,
        first: FirstProof,
        challenge: ChallengeRef,
    ) -> Result<Option<Examined>, Error> {
        let Some((device, _)) = subject.questions() else { return Ok(None) };
        subject.request.note(format_args!("second factor: questions are asked"));
        let answer = SoughtAnswer { first, device, asked: 0, latest: 0, is_wrong: false };
        let sought = Sought::Answer(answer);
        let login = Pending::new(subject.cluster, subject.id, challenge, sought);
        self.next_question(subject, login, answer).map(Some)
    }

    /// Asks the next question. The order is the same in each login. Otherwise an attacker could
    /// begin one login after the other, until one asks a question whose answer is known.
    fn next_question(
        &self,
        subject: &Subject<'_>,
        login: Pending,
        answer: SoughtAnswer,
    ) -> Result<Examined, Error> {
        let Some((_, questions)) = subject.questions() else { return Ok(Examined::Old) };
        let left = (0u8..).zip(questions).filter(|(number, _)| answer.asked & (1 << number) == 0);
        let left: Vec<_> = left.collect();
        let parts = [&answer.device.0[..], &[answer.asked]];
        let digest = self.keys.short_digest("question", &parts).map_err(Error::Challenge)?;
        let drawn = left.get(usize::from(digest[0]) % left.len().max(1));
        let Some(&(latest, question)) = drawn else { return Ok(Examined::Old) };
        let asked = answer.asked | 1 << latest;
        let sought = Sought::Answer(SoughtAnswer { asked, latest, ..answer });
        let prompt = format_smolstr!("{} ", question.text);
        Ok(Examined::Challenge { login: Pending { sought, ..login }, prompt, said: None })
    }

    /// Examines an answer.
    pub(crate) async fn examine_question(
        &self,
        subject: &Subject<'_>,
        login: Pending,
        mut answer: SoughtAnswer,
    ) -> Result<Examined, Error> {
        let (user, challenge) = (Some(subject.id), Some(login.challenge));
        let found = subject.questions().filter(|(device, _)| *device == answer.device);
        let found = found.filter(|_| subject.vouches(answer.first));
        let question = found.and_then(|(_, all)| Some((all.get(usize::from(answer.latest))?, all)));
        let Some((question, all)) = question else {
            let finding = Finding::Failed(Reason::ChallengeExpired);
            return Ok(Examined::Conclude { user, challenge, finding, said: None });
        };
        // A recovery code is taken wherever a login asks.
        if let Some(second) = subject.recovery(subject.request.credential.typed()) {
            subject.request.note(format_args!("second factor: a recovery code"));
            let said = self.promised(&login).await?;
            let finding = Finding::proven(answer.first, second);
            return Ok(Examined::Conclude { user, challenge, finding, said });
        }
        // So is a token's passcode.
        let typed = subject.request.credential.typed();
        if let (PasscodeMatch::Fresh { device, moving_factor }, pin) =
            subject.match_passcode(&self.keys, typed)?
        {
            subject.request.note(format_args!("second factor: the passcode is right"));
            let (said, second) =
                (self.promised(&login).await?, Proof::Passcode { device, moving_factor });
            let shown = self.conclude_proven(subject, answer.first, challenge, second, pin).await?;
            return Ok(shown.granting(said));
        }
        let hash = self.keys.open(Owner::DeviceKey(answer.device), &question.answer);
        let hash = hash.map_err(|source| subject.key_error(source))?;
        answer.is_wrong |= !self.is_answer(subject.request.credential.typed(), &hash).await?;
        let wanted = subject.settings.questions_asked().min(all.len() as u64);
        if u64::from(answer.asked.count_ones()) < wanted {
            return self.next_question(subject, login, answer);
        }
        if answer.is_wrong {
            subject.request.note(format_args!("second factor: an answer is wrong"));
            return self.conclude_wrong(subject, challenge, Reason::AnswerWrong).await;
        }
        subject.request.note(format_args!("second factor: the answers are right"));
        let said = self.promised(&login).await?;
        let finding = Finding::proven(answer.first, Proof::Answered { device: answer.device });
        Ok(Examined::Conclude { user, challenge, finding, said })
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
