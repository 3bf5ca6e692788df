//! Names that no user has here: an alias of a user, a user whom only a directory knows, or nobody.

use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::client::FirstFactor;
use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::directory::{Directory, DirectoryKind};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::access::Denial;
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::name::{NameError, UserName};
use watchword_directory::{Answer, Question, Reply};

use crate::examine::Examination;
use crate::examine::bind::examine_unknown_bind;
use crate::examine::first_factor::{directory_challenge, names_match};
use crate::examine::refusal::failed;
use crate::factor::credential_split;
use crate::reply::challenge::{ChallengeToken, DirectoryToken, challenged_client, name_digest};
use crate::request::login_context::{client_proof, directories};
use crate::{Credential, Error, Request, Verifier};

impl Verifier {
    /// An unknown user passes only if the client allows it. The client must also have checked the
    /// first factor itself, or one of its directories must accept the password.
    pub(super) async fn examine_unknown_user(
        &self,
        request: &Request,
        name: Option<&UserName>,
    ) -> Result<Examination, Error> {
        let Some(name) = name else { return Ok(failed(None, Reason::UserNameMalformed)) };
        if let Some(user) = self.user_of_alias_token(request, name) {
            return Ok(Examination::Alias(user));
        }
        let denial =
            self.decider.look(|it| request.situation(it, None, clock::now()).early_denial());
        if let Some(denial @ Denial::Network(_)) = denial {
            self.delay_refusal(request).await?;
            return Ok(failed(None, denial.reason()));
        }
        let found = self.decider.look(|state| state.find_user(&request.username));
        if found == Err(NameError::Shared) {
            request.trace_step(format_args!("multiple users have this username"));
            self.delay_refusal(request).await?;
            return Ok(failed(None, Reason::NameShared));
        }
        if found == Err(NameError::OtherDomain) {
            request
                .trace_step(format_args!("the user with this username is in a different domain"));
            self.delay_refusal(request).await?;
            return Ok(failed(None, Reason::DomainUnknown));
        }
        if self.decider.look(|state| is_denied_part_of_mail(state, request)) {
            request.trace_step(format_args!(
                "the username matches only part of a user's email address"
            ));
            self.delay_refusal(request).await?;
            return Ok(failed(None, Reason::EntryMismatch));
        }
        request.trace_step(format_args!("user not found"));
        if denial.is_none() && UserName::may_pass_unknown(&request.username) {
            if request.policy.first_factor == FirstFactor::None {
                let first = client_proof(request);
                if request.is_name_authentic(first) {
                    return Ok(proven(None, None, first, Proof::UnknownUser));
                }
            }
            if let Some(bind) = request.directory_bind() {
                return examine_unknown_bind(request, bind).await;
            }
            if let Some(examination) = self.examine_directory_user(request, name).await? {
                return Ok(examination);
            }
        }
        self.delay_refusal(request).await?;
        Ok(failed(None, Reason::UserUnknown))
    }

    /// A name that is unknown here may belong to a user of a directory. That user passes with the
    /// password alone.
    async fn examine_directory_user(
        &self,
        request: &Request,
        name: &UserName,
    ) -> Result<Option<Examination>, Error> {
        let (directories, cluster) = self.decider.look(|state| {
            let sources = request.policy.first_factor.sources();
            (directories(state, sources), state.nodes().cluster())
        });
        let challenge = self.directory_challenge_of(request, name);
        if request.challenge.is_some() && challenge.is_none() {
            return Ok(Some(failed(None, Reason::ChallengeUnknown)));
        }
        let both = credential_split::static_challenge(request.credential.typed());
        let password = match (&both, &request.credential) {
            (Some(both), _) => Some(both.password.as_slice()),
            (None, Credential::Typed(typed)) => Some(typed.as_slice()),
            (None, Credential::Response { .. } | Credential::Passkey(_) | Credential::Nothing) => {
                None
            }
        };
        let typed = &request.username;
        for (id, directory) in directories {
            if challenge.as_ref().is_some_and(|challenge| challenge.directory != directory.revision)
            {
                continue;
            }
            // A directory that searches can say who the user is before it checks the password. So
            // the password is checked as that user's, and a wrong one counts for that user.
            if challenge.is_none()
                && password.is_some_and(|password| !password.is_empty())
                && let Some(user) = self.user_found_by(id, &directory, typed).await?
            {
                request.trace_step(format_args!(
                    "directory {} resolved the username to {user}",
                    directory.name
                ));
                return Ok(Some(Examination::Alias(user)));
            }
            let (relayed, continuation) =
                (&request.relayed, challenge.as_ref().map(|one| &one.continuation));
            let is_stranger = true;
            let question = Question {
                name: typed,
                entry: None,
                password,
                relayed,
                continuation,
                is_stranger,
                cluster,
            };
            let reply = self.ask_directory(request, id, &directory, &question).await?;
            let first = FirstProof::Directory { directory: id, revision: directory.revision };
            // A failed bind by a template does not say whose account it was. The name could be an
            // alias of a user, who would then need no second factor.
            let is_identified =
                !reply.names.is_empty() || matches!(directory.kind, DirectoryKind::Winbind(_));
            let is_left_to_windows =
                request.is_windows_logon && reply.windows_may_allow && is_identified;
            let Reply { answer, identity, names, said: reply_attributes, continuation, .. } = reply;
            let answer = if is_left_to_windows { Answer::Right } else { answer };
            let is_right = answer == Answer::Right;
            let names: Vec<_> = names.into_iter().chain(identity.clone()).collect();
            if let Some(user) = self.user_with_any_name(&names).filter(|_| is_right) {
                request.trace_step(format_args!(
                    "directory {} resolved {name} to {user}",
                    directory.name
                ));
                return Ok(Some(Examination::Alias(user)));
            }
            return Ok(Some(match answer {
                Answer::Unknown | Answer::Uncheckable => continue,
                // Otherwise users could avoid their second factor with a name that no user has
                // here.
                Answer::Right
                    if identity.is_some_and(|one| !names_match(name, &one))
                        && !Mutant::TakeForStranger.is_active() =>
                {
                    failed(None, Reason::IdentityDiffers)
                }
                Answer::Right if self.resembles_user(&names) => {
                    failed(None, Reason::IdentityDiffers)
                }
                Answer::Right => proven(None, None, first, Proof::UnknownUser)
                    .with_accept_attributes(reply_attributes),
                Answer::Wrong | Answer::Refused(_)
                    if self.retries.copy_was_checked(request).await? =>
                {
                    Examination::Stale
                }
                Answer::Wrong | Answer::Unanswered => {
                    failed(None, Reason::PasswordWrong).with_reject_attributes(reply_attributes)
                }
                Answer::Refused(reason) => {
                    failed(None, reason).with_reject_attributes(reply_attributes)
                }
                Answer::Asks => {
                    directory_challenge(None, &directory, name, continuation, reply_attributes)
                }
            }));
        }
        Ok(None)
    }

    /// The user whose entry a directory finds for `typed`. After a rename, only the entry's id
    /// leads to a leaver, or to somebody whose source is paused.
    async fn user_found_by(
        &self,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
    ) -> Result<Option<UserName>, Error> {
        let directories = &self.directories;
        if self.decider.look(|state| state.sources().any(|(_, it)| it.directory().is_some())) {
            let objects = directories.entry_ids(id, directory, typed).await?;
            let linked = self.decider.look(|state| {
                let found = objects.iter().find_map(|&object| state.user_of_any_source(object));
                found.map(|(_, user)| user.name.clone())
            });
            if linked.is_some() {
                return Ok(linked);
            }
        }
        Ok(self.user_with_any_name(&directories.names(id, directory, typed).await?))
    }

    /// The user who has one of these names.
    fn user_with_any_name(&self, names: &[SmolStr]) -> Option<UserName> {
        let known = self.decider.look(|state| {
            let id = names.iter().find_map(|name| state.find_user_of_entry(name).ok()?)?;
            state.user(id).map(|user| user.name.clone())
        });
        known.filter(|_| !Mutant::TakeForStranger.is_active())
    }

    /// Whether one of these names may be a user's, although it leads to none.
    fn resembles_user(&self, names: &[SmolStr]) -> bool {
        self.decider.look(|state| {
            let mut found = names.iter().map(|name| state.find_user_of_entry(name));
            found.any(|it| matches!(it, Err(NameError::OtherDomain | NameError::Shared)))
        })
    }

    /// The user whom `name` means in an answer to a challenge. A directory has said so when the
    /// login began.
    fn user_of_alias_token(&self, request: &Request, name: &UserName) -> Option<UserName> {
        let token = request.challenge.as_ref()?;
        match ChallengeToken::open(&self.keys, challenged_client(request), token)? {
            ChallengeToken::Alias { login, name: alias } if alias == name_digest(name) => {
                self.decider.look(|state| state.user(login.user).map(|user| user.name.clone()))
            }
            _ => None,
        }
    }

    /// The question of a directory that the request answers, if the directory has asked this user.
    pub(super) fn directory_challenge_of(
        &self,
        request: &Request,
        name: &UserName,
    ) -> Option<DirectoryToken> {
        let token = request.challenge.as_ref()?;
        match ChallengeToken::open(&self.keys, challenged_client(request), token)? {
            ChallengeToken::Directory(challenge) if challenge.is_of(name) => Some(challenge),
            _ => None,
        }
    }
}

/// Whether the name resembles a user's email address, and cannot be treated as unknown.
fn is_denied_part_of_mail(state: &State, request: &Request) -> bool {
    let Request { username, policy, .. } = request;
    // The client or its directory may know that user by this name, who would need no second factor.
    let would_pass = !policy.require_user_match;
    would_pass && state.occupant(username) != state.find_user(username)
}

pub(super) fn proven(
    user: Option<UserId>,
    challenge: Option<ChallengeRef>,
    first: FirstProof,
    second: Proof,
) -> Examination {
    Examination::Conclude {
        user,
        challenge,
        finding: Finding::proven(first, second),
        reply_attributes: None,
    }
}
