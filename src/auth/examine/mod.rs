//! Examines a request against this node's state, which may be old. `apply` checks each finding.
//!
//! This file chooses the next step. The login of a known user goes through [`first_factor`] to
//! [`second_factor`], or continues in [`challenge_answer`]. Other names go to [`unknown_user`].

pub(crate) mod account_lookup;
mod bind;
pub(crate) mod bind_person;
mod browser_proofs;
mod challenge_answer;
pub(crate) mod directory_answers;
pub(crate) mod earlier_errors;
mod emergency;
mod entrance;
mod expired_password;
mod first_factor;
pub(crate) mod linked_user;
mod mschap;
mod new_pin;
pub(crate) mod newcomer;
pub(crate) mod old_server;
mod optional_code;
mod password_change;
pub(crate) mod password_reading;
mod refusal;
mod second_factor;
pub(crate) mod security_question;
mod synced_passkey;
mod unknown_user;

use std::sync::Arc;

use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::client::FirstFactor;
use watchword_core::command::{Decision, Finding};
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::user::name::UserName;
use watchword_directory::RelayedReply;
use watchword_keys::Keyring;

use crate::examine::newcomer::Newcomers;
use crate::examine::password_reading::WholePasswords;
use crate::examine::refusal::failed;
use crate::factor::credential_split;
use crate::factor::password_keeper::PasswordKeeper;
use crate::logins::NodeParts;
use crate::out_of_band::OutOfBandLogin;
use crate::reply::challenge::{DirectoryToken, PendingLogin};
use crate::request::Observed;
use crate::request::login_context::{UserLookup, client_proof};
use crate::retry::{Retries, pending_login};
use crate::{
    Credential, Decider, DirectoryAccess, Error, Factors, Limits, Observations, Outcome,
    PasswordVerifierPool, Replies, Request,
};

/// The result of an examination.
pub(crate) enum Examination {
    /// A copy of the request has been decided.
    Decided(Decision),
    /// A copy of the request got a challenge, which is sent again.
    StoredChallenge(Outcome),
    /// The user must be asked with the text `prompt`. `reply_attributes` are sent after a right
    /// answer.
    Challenge { login: PendingLogin, prompt: SmolStr, reply_attributes: Option<RelayedReply> },
    /// A directory asks something. `user` is `None` if the name is unknown here.
    DirectoryChallenge {
        user: Option<UserId>,
        token: DirectoryToken,
        reply_attributes: Option<RelayedReply>,
    },
    /// The user must be asked in an app, or on the phone.
    OutOfBand(OutOfBandLogin),
    /// The state was old. The request must be examined again.
    Stale,
    /// The client sent an alias of this user, as a directory has said now or to an earlier request.
    Alias(UserName),
    /// The finding for the log entry, and the attributes for the reply.
    Conclude {
        user: Option<UserId>,
        challenge: Option<ChallengeRef>,
        finding: Finding,
        reply_attributes: Option<RelayedReply>,
    },
}

impl Examination {
    /// Whether the user gets further. That reveals that the password or the passcode is right.
    pub(crate) fn reveals_success(&self) -> bool {
        match self {
            Self::Challenge { .. } | Self::DirectoryChallenge { .. } | Self::OutOfBand(_) => true,
            Self::Conclude { finding: Finding::Failed(reason), .. } => {
                matches!(
                    reason,
                    Reason::PasswordExpired
                        | Reason::PasswordMustChange
                        | Reason::NotInGroup
                        | Reason::NotItsTurn
                )
            }
            Self::Conclude { .. } => true,
            Self::Decided(_) | Self::StoredChallenge(_) | Self::Stale | Self::Alias(_) => false,
        }
    }

    /// The user who was examined, if the name is known here.
    pub(crate) fn user(&self) -> Option<UserId> {
        match self {
            Self::Challenge { login, .. } => Some(login.user),
            Self::OutOfBand(login) => Some(login.user),
            Self::DirectoryChallenge { user, .. } | Self::Conclude { user, .. } => *user,
            Self::Decided(_) | Self::StoredChallenge(_) | Self::Stale | Self::Alias(_) => None,
        }
    }

    /// Whether the login is refused because nothing was typed and the user cannot be asked.
    pub(crate) fn lacks_second_factor(&self) -> bool {
        let missing = Finding::Failed(Reason::PasscodeMissing);
        matches!(self, Self::Conclude { challenge: None, finding, .. } if *finding == missing)
    }

    /// The same, with the attributes for an accepted user. A refused user never gets them.
    pub(crate) fn with_accept_attributes(self, granted: Option<RelayedReply>) -> Self {
        match self {
            Self::Challenge { login, prompt, .. } => {
                Self::Challenge { login, prompt, reply_attributes: granted }
            }
            Self::OutOfBand(asked) => {
                Self::OutOfBand(OutOfBandLogin { reply_attributes: granted, ..asked })
            }
            Self::Conclude {
                user, challenge, finding: finding @ Finding::Proven { .. }, ..
            } => Self::Conclude { user, challenge, finding, reply_attributes: granted },
            other => other,
        }
    }

    /// The same, with the attributes for a refused user.
    fn with_reject_attributes(self, refused: Option<RelayedReply>) -> Self {
        match self {
            Self::Conclude { user, challenge, finding: finding @ Finding::Failed(_), .. } => {
                Self::Conclude { user, challenge, finding, reply_attributes: refused }
            }
            other => other,
        }
    }
}

/// Examines requests: finds the user, asks directories, and verifies what the user has shown.
pub struct Verifier {
    decider: Decider,
    keys: Arc<Keyring>,
    directories: Arc<DirectoryAccess>,
    passwords: PasswordVerifierPool,
    keeper: Arc<PasswordKeeper>,
    factors: Arc<Factors>,
    replies: Arc<Replies>,
    retries: Arc<Retries>,
    limits: Arc<Limits>,
    observations: Arc<Observations>,
    newcomers: Newcomers,
    whole_passwords: WholePasswords,
}

impl Verifier {
    pub(crate) fn new(
        node: &NodeParts,
        decider: &Decider,
        factors: &Arc<Factors>,
        replies: &Arc<Replies>,
        retries: &Arc<Retries>,
        limits: &Arc<Limits>,
        observations: &Arc<Observations>,
    ) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            directories: node.directories.clone(),
            passwords: node.passwords.clone(),
            keeper: node.keeper.clone(),
            factors: factors.clone(),
            replies: replies.clone(),
            retries: retries.clone(),
            limits: limits.clone(),
            observations: observations.clone(),
            newcomers: Newcomers::default(),
            whole_passwords: WholePasswords::default(),
        }
    }

    /// Examines the request against this node's state.
    pub(crate) async fn examine(&self, request: &Request) -> Result<Examination, Error> {
        *request.observed() = Observed::default();
        let is_single_use = self.decider.look(|state| pending_login::is_single_use(state, request));
        if is_single_use {
            // A copy of the request may have reached another node, which has asked the directory
            // already.
            self.decider.catch_up().await?;
        }
        if let Some(decision) =
            self.retries.failure_cache.find(request, || request.named_user(&self.decider))
        {
            return Ok(Examination::Decided(decision));
        }
        let now = clock::now();
        let lookup = self.decider.look(|state| {
            request.directory_answers.note_generation(state);
            UserLookup::in_state(state, request, now)
        });
        if is_single_use
            && !matches!(lookup, UserLookup::Decided(_))
            && let Some(question) = self.retries.stored_challenge(request)?
        {
            return Ok(Examination::StoredChallenge(question));
        }
        let user = match &lookup {
            UserLookup::Decided(decision) => return Ok(Examination::Decided(*decision)),
            UserLookup::User(context) => Some(context.id),
            UserLookup::Unknown => None,
        };
        if let Some(examination) = self.examine_bind_name(request, user).await? {
            return Ok(examination);
        }
        if !request.can_be_checked() {
            request.trace_step(format_args!(
                "primary authentication: the request contains no supported credentials"
            ));
            return Ok(failed(user, Reason::PasswordUncheckable));
        }
        let context = match lookup {
            UserLookup::Decided(decision) => return Ok(Examination::Decided(decision)),
            UserLookup::Unknown => {
                return match self.retries.pending_user(request)? {
                    Some(user) => Ok(Examination::Alias(user)),
                    None => {
                        let name = UserName::canonical(&request.username).ok();
                        Box::pin(self.examine_unknown_user(request, name.as_ref())).await
                    }
                };
            }
            // Read last, so that the rest of the context may be older than this, but never newer.
            UserLookup::User(mut context) => {
                context.previous_proof = self.retries.previous_proof(request, context.id)?;
                context
            }
        };
        request.trace_step(format_args!("user {} found", context.user.name.as_str()));
        self.note_entrance(&context)?;
        let denial = self.decider.look(|state| {
            let situation = context.situation(state);
            // A lockout or the answer to a prompt ends a sign-in before any stored password is compared,
            // and its record needs the mark, too.
            request.observed().emergency = situation.emergency();
            situation.early_denial()
        });
        if let Some(denial) = denial {
            self.delay_refusal(request).await?;
            return Ok(failed(Some(context.id), denial.reason()));
        }
        if let Some(signed) = request.passkey_alone() {
            return Box::pin(self.examine_passkey_alone(&context, signed)).await;
        }
        if let Some(waiting) = self.retries.join_pending_login(&context).await? {
            return Ok(waiting);
        }
        if let Some((id, old)) = &context.old_server
            && let Some(examination) =
                Box::pin(self.examine_at_old_server(&context, *id, old)).await?
        {
            return Ok(examination);
        }
        if let Some(token) = &request.challenge {
            return Box::pin(self.examine_answer(&context, token)).await;
        }
        if let Some((user, first)) = request.first_shown {
            if user != context.id || !context.first_factor_holds(first) {
                return Ok(failed(Some(context.id), Reason::ChallengeExpired));
            }
            let typed = request.credential.typed();
            return self.examine_second_factor(&context, first, None, typed).await;
        }
        match &request.policy.first_factor {
            FirstFactor::None => {
                request.trace_step(format_args!(
                    "primary authentication: performed by the application"
                ));
                if matches!(request.credential, Credential::Response { .. }) {
                    return Ok(failed(Some(context.id), Reason::PasswordUncheckable));
                }
                let typed = request.credential.typed();
                let both = credential_split::static_challenge(typed).and_then(|both| both.passcode);
                let typed = both.as_deref().map_or(typed, Vec::as_slice);
                let first = client_proof(request);
                self.examine_second_factor(&context, first, None, typed).await
            }
            FirstFactor::Sources(_) | FirstFactor::UserSource(_) => {
                Box::pin(self.examine_first_factor(&context)).await
            }
        }
    }
}
