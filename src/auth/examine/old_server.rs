//! Passes the login of somebody who has not moved yet to the client's old server.
//!
//! The old server gets what the client has sent, and checks both factors. Its questions reach the user
//! like those of any RADIUS directory. `apply` checks that the user still has not moved.

use std::sync::Arc;

use watchword_base::clock;
use watchword_core::client::FirstFactor;
use watchword_core::command::{FirstProof, Proof};
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_core::user::name_index::FullName;
use watchword_directory::{Answer, Question, Reply};

use crate::examine::Examination;
use crate::examine::first_factor::{directory_challenge, names_match};
use crate::examine::refusal::failed;
use crate::examine::unknown_user::proven;
use crate::request::login_context::{LoginContext, client_proof};
use crate::{Credential, Error, Request, Verifier};

/// The old server, if `request` goes there.
pub(crate) fn old_server_for(
    state: &State,
    request: &Request,
) -> Option<(DirectoryId, Arc<Directory>)> {
    let old = request.policy.old_server?;
    let (id, user) = state.named(&request.username)?;
    let now = clock::now().max(state.time());
    // The old server must check the very name that is checked here.
    let names_user = request.directory_answers.alias().is_none()
        && FullName::canonical(&request.username)
            .is_ok_and(|name| !state.is_from_elsewhere(id, &name))
        && (request.is_signed || request.policy.first_factor != FirstFactor::None)
        && !request.relayed.may_name_another();
    let goes_there = names_user
        && request.first_shown.is_none()
        && request.situation(state, Some((id, user)), now).is_for_old_server(&request.username);
    let directory = state.directory(old.directory).filter(|_| goes_there)?;
    Some((old.directory, directory.clone()))
}

impl Verifier {
    /// Asks the old server `directory`. `None`: the request answers a question of somebody else.
    pub(super) async fn examine_at_old_server(
        &self,
        context: &LoginContext<'_>,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Option<Examination>, Error> {
        let LoginContext { request, user, .. } = context;
        let revision = directory.revision;
        let asked = self.directory_challenge_of(request, &user.name);
        let asked = asked.filter(|asked| asked.directory == revision);
        if request.challenge.is_some() && asked.is_none() {
            return Ok(None);
        }
        let question = Question {
            name: &request.username,
            entry: None,
            password: match &request.credential {
                Credential::Typed(typed) => Some(typed.as_slice()),
                Credential::Response { .. } | Credential::Passkey(_) | Credential::Nothing => None,
            },
            relayed: &request.relayed,
            continuation: asked.as_ref().map(|asked| &asked.continuation),
            is_stranger: false,
            cluster: context.cluster,
        };
        request.trace_step(format_args!(
            "the user is not migrated yet; forwarding to legacy MFA server {}",
            directory.name
        ));
        let Reply { answer, identity, said, continuation, .. } =
            self.ask_directory(request, id, directory, &question).await?;
        request.trace_step(format_args!("legacy MFA server response: {answer}"));
        let is_user = |name: &str| match self.decider.look(|state| state.find_user(name)) {
            Ok(Some(named)) => named == context.id,
            Ok(None) | Err(_) => names_match(&user.name, name),
        };
        if answer == Answer::Right
            && self.may_mean_namesake(context, directory, identity.as_deref())
        {
            return Ok(Some(failed(Some(context.id), Reason::IdentityDiffers)));
        }
        Ok(Some(match answer {
            Answer::Right if identity.is_some_and(|name| !is_user(&name)) => {
                failed(Some(context.id), Reason::IdentityDiffers)
            }
            Answer::Right => {
                let first = match request.policy.first_factor {
                    FirstFactor::None => client_proof(request),
                    FirstFactor::Sources(_) | FirstFactor::UserSource(_) => {
                        FirstProof::Directory { directory: id, revision }
                    }
                };
                let second = Proof::OldServer { directory: id, revision };
                proven(Some(context.id), None, first, second).with_accept_attributes(said)
            }
            Answer::Asks => {
                directory_challenge(Some(context.id), directory, &user.name, continuation, said)
            }
            Answer::Wrong | Answer::Refused(_)
                if self.retries.copy_was_checked(request).await? =>
            {
                Examination::Stale
            }
            Answer::Refused(reason) => {
                failed(Some(context.id), reason).with_reject_attributes(said)
            }
            // RADIUS does not say which factor was wrong.
            Answer::Wrong | Answer::Unanswered | Answer::Unknown | Answer::Uncheckable => {
                let wrong = self.conclude_wrong(context, None, Reason::PasswordWrong).await?;
                wrong.with_reject_attributes(said)
            }
        }))
    }
}
