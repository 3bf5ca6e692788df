//! The part of a login that differs for a bind: its user must be the person whose entry is bound,
//! and the directory checks the password on the application's own connection.

use watchword_base::clock;
use watchword_core::command::{FirstProof, Proof};
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_directory::Answer;

use crate::bind::state::{DirectoryBind, Subject};
use crate::examine::Examination;
use crate::examine::bind_person::Identity;
use crate::examine::password_reading::PasswordReadings;
use crate::examine::refusal::failed;
use crate::examine::unknown_user::proven;
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, Request, Verifier};

impl Verifier {
    /// Ends the examination of a bind whose person is not `named`, the user whom the request's name
    /// has found.
    pub(super) async fn examine_bind_name(
        &self,
        request: &Request,
        named: Option<UserId>,
    ) -> Result<Option<Examination>, Error> {
        let bind = match request.bind.as_deref().map(|bind| &bind.subject) {
            None | Some(Subject::Own) => return Ok(None),
            Some(Subject::Nobody) => {
                request.trace_step(format_args!(
                    "the username does not match a unique directory entry"
                ));
                self.delay_refusal(request).await?;
                return Ok(Some(failed(None, Reason::EntryUnknown)));
            }
            Some(Subject::Entry(bind)) => bind,
        };
        Ok(match (self.identity(request, bind), named) {
            (Identity::User(user), Some(named)) if user == named => None,
            (Identity::Unknown, None) => None,
            (Identity::Unclear, _) => {
                request
                    .trace_step(format_args!("the directory entry does not match a unique user"));
                let has_namesake = bind.person.own_names.is_empty();
                Some(failed(
                    None,
                    if has_namesake { Reason::EntryUnknown } else { Reason::EntryMismatch },
                ))
            }
            // Somebody was added or renamed a moment ago.
            (Identity::User(_) | Identity::Unknown, _) => Some(Examination::Stale),
        })
    }

    /// Has the directory check the password of a user's bind, and goes on with the second factor.
    pub(super) async fn examine_bind(
        &self,
        context: &LoginContext<'_>,
        bind: &DirectoryBind,
    ) -> Result<Examination, Error> {
        let Credential::Typed(typed) = &context.request.credential else {
            return Err(Error::UnexpectedResult);
        };
        let PasswordReadings { first: mut split, second } =
            self.read_for_directory(context, typed)?;
        let begun = clock::monotonic();
        let mut answer = bind.check(&split.password).await?;
        self.observations.speedometer.directories.note(bind.directory, begun);
        if answer == Answer::Wrong
            && let Some(second) = second
        {
            self.keep_password(context, bind.directory, Some(&split), answer)?;
            let asked = Box::pin(bind.check_second_reading(&second.password)).await;
            let second_answer = asked.as_ref().ok().copied();
            Box::pin(self.note_second_reading(context, &second, second_answer)).await?;
            answer = asked?;
            split = second;
        }
        self.keep_password(context, bind.directory, Some(&split), answer)?;
        match first_proof(context.request, bind, answer) {
            Ok(first) => {
                let passcode = split.passcode.unwrap_or_default();
                self.examine_second_factor(context, first, None, &passcode).await
            }
            Err(Reason::PasswordWrong) => {
                self.conclude_wrong(context, None, Reason::PasswordWrong).await
            }
            Err(reason) => Ok(failed(Some(context.id), reason)),
        }
    }
}

/// The same for somebody who is no user, at a client that lets such people pass.
pub(super) async fn examine_unknown_bind(
    request: &Request,
    bind: &DirectoryBind,
) -> Result<Examination, Error> {
    // Without the entry's other names, nobody knows whether a user has one of them.
    if bind.person.all_names.is_empty() {
        request.trace_step(format_args!("the directory did not return this user's usernames"));
        return Ok(failed(None, Reason::UserUnknown));
    }
    let answer = bind.check(request.credential.typed()).await?;
    Ok(match first_proof(request, bind, answer) {
        Ok(first) => proven(None, None, first, Proof::UnknownUser),
        Err(reason) => failed(None, reason),
    })
}

/// The proof of the first factor, or the reason to refuse.
fn first_proof(
    request: &Request,
    bind: &DirectoryBind,
    answer: Answer,
) -> Result<FirstProof, Reason> {
    request.trace_step(format_args!("primary authentication: directory response: {answer}"));
    match answer {
        Answer::Right => {
            Ok(FirstProof::Directory { directory: bind.directory, revision: bind.revision })
        }
        Answer::Refused(reason) => Err(reason),
        Answer::Unknown => Err(Reason::EntryUnknown),
        Answer::Wrong | Answer::Unanswered | Answer::Asks | Answer::Uncheckable => {
            Err(Reason::PasswordWrong)
        }
    }
}
