//! The first factor: a local password, or one that a directory checks.
//!
//! If it is right, the examination goes on with the second factor.

use std::iter;
use std::time::Duration;

use watchword_core::client::Source;
use watchword_core::command::FirstProof;
use watchword_core::directory::{Directory, DirectoryKind};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::attempt::Reason;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::name::UserName;
use watchword_directory::{Answer, Continuation, Question, RelayedReply, Reply};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::examine::linked_user::{Asking, has_whole_name, name_at};
use crate::examine::password_reading::PasswordReadings;
use crate::examine::refusal::failed;
use crate::examine::{Examination, password_change};
use crate::factor::credential_split::{CredentialSplit, password_forms, splits};
use crate::reply::challenge::DirectoryToken;
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, Verifier};

impl Verifier {
    /// Checks the first factor. The first source that knows the user decides.
    pub(super) async fn examine_first_factor(
        &self,
        context: &LoginContext<'_>,
    ) -> Result<Examination, Error> {
        if self.repeats_wrong_password(context)? {
            context.request.trace_step(format_args!(
                "primary authentication: the same password was rejected a moment ago"
            ));
            return self.conclude_wrong(context, None, Reason::PasswordWrong).await;
        }
        if context.request.is_drill() {
            return Box::pin(self.examine_drill(context)).await;
        }
        if let Some(bind) = context.request.directory_bind() {
            return self.examine_bind(context, bind).await;
        }
        for source in context.sources {
            let examination = match source {
                Source::Local => self.examine_password(context).await?,
                Source::Directory(id) => match self.examine_directory(context, *id, None).await {
                    Err(Error::Directory(error)) => {
                        return Box::pin(self.examine_without_directory(context, *id, error)).await;
                    }
                    examined => examined?,
                },
            };
            if let Some(examination) = examination {
                return Ok(examination);
            }
        }
        match context.request.credential {
            Credential::Typed(_) | Credential::Passkey(_) | Credential::Nothing => {
                self.delay_refusal(context.request).await?;
                Ok(failed(Some(context.id), self.why_unchecked(context)))
            }
            // This node may be behind: the user may have been allowed MS-CHAPv2 a moment ago.
            Credential::Response { .. } => {
                self.conclude_wrong(context, None, Reason::PasswordUncheckable).await
            }
        }
    }

    /// Why no source has checked the password.
    fn why_unchecked(&self, context: &LoginContext<'_>) -> Reason {
        if context.user.password.is_none() {
            return Reason::PasswordMissing;
        }
        if matches!(context.request.credential, Credential::Nothing) {
            return Reason::PasswordUncheckable;
        }
        let is_unasked = !context.sources.contains(&Source::Local);
        if is_unasked && self.decider.look(|state| state.rules().keeps_record_context) {
            return Reason::NotInDirectory;
        }
        Reason::PasswordMissing
    }

    /// Checks the local password. `None`: the user has none, or the client has sent something that
    /// cannot be compared with it.
    async fn examine_password(
        &self,
        context: &LoginContext<'_>,
    ) -> Result<Option<Examination>, Error> {
        let Some(password) = &context.user.password else { return Ok(None) };
        let Credential::Typed(typed) = &context.request.credential else {
            return self.examine_response(context, password).await;
        };
        let first = FirstProof::Password { revision: password.revision };
        let hash = self
            .keys
            .open(Owner::UserPassword(context.id), &password.hash)
            .map_err(|source| context.key_error(source))?;
        self.examine_hash(context, first, typed, hash).await.map(Some)
    }

    /// Compares a password with `hash`, and finds out whether a passcode follows it in the same field.
    pub(super) async fn examine_hash(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
        typed: &Zeroizing<Vec<u8>>,
        hash: Zeroizing<Vec<u8>>,
    ) -> Result<Examination, Error> {
        // Also for a user with a bypass, who needs no passcode but may type one.
        let appended = context.appended_passcode(&self.keys)?;
        let cache_lifetime = Duration::from_secs(context.settings.password_remembered_seconds());
        let input = context.request.policy.passcode_input;
        for split in splits(input, typed, appended, context.pin_form()) {
            let mut is_match = false;
            for password in password_forms(&split.password) {
                let (hash, compared) = (hash.clone(), &context.compared);
                let verifying =
                    self.passwords.verify_cached(password, hash, cache_lifetime, compared);
                is_match = verifying.await?;
                if is_match {
                    break;
                }
            }
            let right = is_match || Mutant::SkipPassword.is_active();
            context.request.trace_step(format_args!(
                "primary authentication: the password ({}) is {}",
                if split.passcode.is_some() { "with appended passcode" } else { "as entered" },
                if right { "correct" } else { "incorrect" },
            ));
            if right {
                let passcode = split.passcode.unwrap_or_default();
                return self.examine_second_factor(context, first, None, &passcode).await;
            }
        }
        self.conclude_wrong(context, None, Reason::PasswordWrong).await
    }

    /// Has a directory check the password, or sends it the answer to its question at
    /// `continuation`. `None`: the directory does not know the user, or cannot check what the
    /// client has sent. The directory usually checks only one reading of the typed text: a second one
    /// counts there as a second wrong password.
    pub(super) async fn examine_directory(
        &self,
        context: &LoginContext<'_>,
        id: DirectoryId,
        continuation: Option<&Continuation>,
    ) -> Result<Option<Examination>, Error> {
        let LoginContext { request, user, .. } = context;
        let Some(directory) = context.directory(id) else { return Ok(Some(Examination::Stale)) };
        if self.decider.look(|state| password_change::is_unsolicited(state, context, directory)) {
            request.trace_step(format_args!(
                "primary authentication: the request changes a password that has not expired"
            ));
            return self.conclude_wrong(context, None, Reason::PasswordUncheckable).await.map(Some);
        }
        let (entry, means_user) =
            match self.decider.look(|state| Asking::of(state, request, user, id, directory)) {
                Asking::ByEntry(entry) => (Some(entry), true),
                Asking::Never => (None, false),
                Asking::ByWholeName => {
                    let name = name_at(directory, user, &request.username);
                    let names = self.directories.names(id, directory, &name).await?;
                    (None, has_whole_name(user, &names))
                }
                // Directories are asked without the domain, so this one may mean somebody else.
                Asking::ByName => {
                    let is_clear = continuation.is_some()
                        || !self.decider.look(|state| state.shares_name(context.id));
                    (None, is_clear || self.directory_means_user(context, id, directory).await?)
                }
            };
        // The directory certainly knows the name that the client has sent.
        let typed = request.directory_answers.typed().unwrap_or(&request.username);
        let name = if !means_user {
            None
        } else if entry.is_some() {
            Some(typed.into())
        } else {
            self.name_for_password((id, directory), user, typed).await?
        };
        let Some(name) = name else {
            request.trace_step(format_args!(
                "the username belongs to a different user in directory {}",
                directory.name
            ));
            return Ok(None);
        };
        let readings = match (&request.credential, continuation) {
            (Credential::Response { .. } | Credential::Passkey(_) | Credential::Nothing, _) => None,
            // The answer to the directory's own question contains nothing for this node.
            (Credential::Typed(typed), Some(_)) => {
                Some(PasswordReadings::only(CredentialSplit::password(typed)))
            }
            (Credential::Typed(typed), None) => Some(self.read_for_directory(context, typed)?),
        };
        let mut split = readings.as_ref().map(|readings| &readings.first);
        let question = Question {
            name: &name,
            entry,
            password: split.map(|split| split.password.as_slice()),
            relayed: &request.relayed,
            continuation,
            is_stranger: false,
            cluster: context.cluster,
        };
        let mut reply = self.ask_directory(request, id, directory, &question).await?;
        if reply.answer == Answer::Wrong
            && let Some(second) = readings.as_ref().and_then(|readings| readings.second.as_ref())
        {
            self.keep_password(context, id, split, Answer::Wrong)?;
            let question = Question { password: Some(second.password.as_slice()), ..question };
            let asked = Box::pin(self.ask_directory(request, id, directory, &question)).await;
            let answer = asked.as_ref().ok().map(|reply| reply.answer);
            Box::pin(self.note_second_reading(context, second, answer)).await?;
            reply = asked?;
            split = Some(second);
        }
        request.trace_step(format_args!(
            "primary authentication: response from directory {}: {}",
            directory.name, reply.answer
        ));
        let (answer, first) = self.directory_finding(request, (id, directory), &reply);
        let is_gone = answer == Answer::Unknown && entry.is_some();
        let has_expired = answer == Answer::Right && (reply.is_grace || reply.answer != answer);
        if is_gone || has_expired {
            self.keeper.note_unusable(context.id, id);
        } else if answer == Answer::Wrong {
            self.keep_password(context, id, split, answer)?;
        } else if let (Answer::Unknown, Some(readings)) = (answer, &readings) {
            // Anybody can type a spelling that the directory does not know, so it takes the user's own password.
            for reading in iter::once(&readings.first).chain(&readings.second) {
                self.keep_password(context, id, Some(reading), Answer::Wrong)?;
            }
        }
        let Reply { identity, said: reply_attributes, continuation, .. } = reply;
        if answer == Answer::Right
            && self.may_mean_namesake(context, directory, identity.as_deref())
        {
            return Ok(Some(failed(Some(context.id), Reason::IdentityDiffers)));
        }
        Ok(match answer {
            Answer::Unknown | Answer::Uncheckable => None,
            Answer::Right if identity.is_some_and(|one| !names_match(&user.name, &one)) => {
                Some(failed(Some(context.id), Reason::IdentityDiffers))
            }
            Answer::Right => {
                if !has_expired {
                    self.keep_password(context, id, split, answer)?;
                }
                let passcode = split.and_then(|split| split.passcode.as_deref());
                let passcode = passcode.map_or(&[][..], Vec::as_slice);
                let examination =
                    self.examine_second_factor(context, first, None, passcode).await?;
                Some(examination.with_accept_attributes(reply_attributes))
            }
            Answer::Wrong | Answer::Refused(_)
                if self.retries.copy_was_checked(request).await? =>
            {
                Some(Examination::Stale)
            }
            Answer::Wrong | Answer::Unanswered => {
                let wrong = self.conclude_wrong(context, None, Reason::PasswordWrong).await?;
                Some(wrong.with_reject_attributes(reply_attributes))
            }
            Answer::Refused(reason) => {
                Some(failed(Some(context.id), reason).with_reject_attributes(reply_attributes))
            }
            Answer::Asks => Some(directory_challenge(
                Some(context.id),
                directory,
                &user.name,
                continuation,
                reply_attributes,
            )),
        })
    }

    /// Whether a RADIUS server may have accepted somebody of another domain. It gets the name as it was typed,
    /// and may pass it on to that domain's server. `identity` is the name in its reply.
    pub(super) fn may_mean_namesake(
        &self,
        context: &LoginContext<'_>,
        directory: &Directory,
        identity: Option<&str>,
    ) -> bool {
        if !matches!(directory.kind, DirectoryKind::Radius(_)) {
            return false;
        }
        let mut names = identity.into_iter().chain([&*context.request.username]);
        let foreign =
            self.decider.look(|state| names.find(|name| !state.has_domain_of(context.id, name)));
        if let Some(name) = foreign {
            context.request.trace_step(format_args!(
                "the domain of {name} is not known to be this user's; if it is, add it to user.realms"
            ));
        }
        foreign.is_some()
    }

    /// Whether the directory finds this very user, by a name that nobody else has.
    async fn directory_means_user(
        &self,
        context: &LoginContext<'_>,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<bool, Error> {
        let name = name_at(directory, &context.user, &context.request.username);
        let names = self.directories.names(id, directory, &name).await?;
        let means = |state: &State| {
            names.iter().any(|name| state.find_user_of_entry(name) == Ok(Some(context.id)))
        };
        Ok(self.decider.look(means))
    }
}

/// A directory asks the user `name` something, and continues at `continuation`.
pub(super) fn directory_challenge(
    user: Option<UserId>,
    directory: &Directory,
    name: &UserName,
    continuation: Option<Continuation>,
    reply_attributes: Option<RelayedReply>,
) -> Examination {
    let continuation = continuation.unwrap_or_default();
    Examination::DirectoryChallenge {
        user,
        token: DirectoryToken::new(directory.revision, name, continuation),
        reply_attributes,
    }
}

/// Whether `name`, as a directory writes it, may mean `user`. The domain before or after the name
/// does not matter.
pub(super) fn names_match(user: &UserName, name: &str) -> bool {
    let local = |name: &str| {
        let name = name.rsplit_once('\\').map_or(name, |(_, user)| user);
        let name = name.split_once('@').map_or(name, |(user, _)| user);
        UserName::canonical(name).ok()
    };
    let user = local(user.as_str());
    user.is_some() && user == local(name)
}
