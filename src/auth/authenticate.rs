//! One login from its request to its outcome: examine, propose the finding, answer.
//!
//! Each login allocates and copies a future that is as large as its largest branch. So the branches
//! that a login with a passcode does not take are in boxes of their own, here and in `examine`.

use std::sync::Arc;

use smol_str::SmolStr;
use tokio::time::timeout_at;
use watchword_base::{clock, compiled_here};
use watchword_cluster::ReadError;
use watchword_core::command::{Conclude, Decision, Finding, FollowUp, LoginClaim};
use watchword_core::id::UserId;
use watchword_core::limits::{TEXT_BYTES_MAX, USER_NAME_BYTES_MAX};
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::state::State;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command};
use watchword_directory::DirectoryError;

use crate::examine::Examination;
use crate::factor::credential_split;
use crate::gateway::with_proven_names;
use crate::reply::challenge::ChallengeToken;
use crate::request::Observed;
use crate::{Credential, Error, Grant, Logins, Outcome, RecentError, RelayedReply, Request};

/// How often one request is examined. Then the node gives up, because the state keeps changing.
pub(crate) const EXAMINATIONS_MAX: usize = 5;

impl Logins {
    /// Authenticates one request.
    ///
    /// A copy of a request that was decided in the last minute gets the same decision, whichever
    /// node it reaches. A front that serves while its site is alone calls this on
    /// [`Logins::for_client`].
    ///
    /// # Errors
    /// When nothing could be decided. That is not a refusal: the front must answer in a way that
    /// makes the client ask another node.
    #[compiled_here]
    pub async fn authenticate(&self, mut request: Request) -> Result<Outcome, Error> {
        if self.cluster.look(State::is_outdated) {
            return Err(ReadError::Lagging.into());
        }
        self.admit(&request)?;
        let (id, until) = (request.id, tokio::time::Instant::now() + request.timeout);
        let logins = self.clone();
        let mut deciding = Box::pin(async move {
            let arrival = logins.arrival();
            let decided = logins.decide(&mut request, until).await;
            logins.note_if_incomplete(&request, arrival, &decided);
            decided
        });
        let decided = timeout_at(until, &mut deciding).await;
        // The examination goes on without the client. A wrong password must count, even if an
        // attacker makes the examination slow.
        if decided.is_err() {
            tokio::spawn(deciding);
        }
        match decided.unwrap_or(Err(Error::Timeout)) {
            Err(Error::Timeout) if self.awaits_user(id) => Err(Error::Unanswered),
            Err(Error::Directory(error)) => Err(self.directory_failed(error)),
            Err(Error::Overloaded) => {
                self.admission.note_overload();
                Err(Error::Overloaded)
            }
            decided => decided,
        }
    }

    /// Notes a directory that does not answer, for the node's status.
    pub(crate) fn directory_failed(&self, error: DirectoryError) -> Error {
        if let DirectoryError::Unreachable { directory, .. } = &error {
            self.recent_errors.record(RecentError::Directory(directory.clone()));
        }
        Error::Directory(error)
    }

    /// Decides a request. Its client waits for the answer until `until`.
    async fn decide(
        &self,
        current: &mut Request,
        until: tokio::time::Instant,
    ) -> Result<Outcome, Error> {
        if self.lacks_cluster() {
            let reason =
                "the site is in offline mode, and this type of sign-in requires the cluster";
            return Err(Error::NodeUnfit(reason.to_owned()));
        }
        if self.is_throttled(current)? {
            return Ok(Box::pin(self.throttle(current)).await);
        }
        let (received, begun) = (clock::now(), clock::monotonic());
        let log_time = self.cluster.look(State::time);
        if let Credential::Typed(typed) = &current.credential
            && let Some(typed) = credential_split::only_field(typed)
        {
            current.credential = Credential::Typed(typed);
        }
        let (mut lock, mut has_caught_up) = (None, false);
        for round in 0..EXAMINATIONS_MAX {
            self.refresh_client(current)?;
            current.expose_denied_address();
            if self.name_bind(current)? {
                lock = None;
            }
            let request = &*current;
            // Held until the decision is applied.
            if lock.is_none() {
                lock = self.user_locks.take(request, until).await?;
            }
            // Checked in each round, because waiting for a newer state may take seconds.
            if let Some(reason) = self.cluster.cannot_examine().await {
                return Err(Error::NodeUnfit(reason));
            }
            self.check_alone(request)?;
            if round == 0 {
                self.fetch_newcomer(request, until).await?;
            }
            let examined_at = self.cluster.applied();
            let examination = self.examine(request).await?;
            self.track_spray(request, &examination);
            // A node that is behind may not know of a new phone or a bypass, and `apply` cannot tell
            // whether this request could have used them.
            if examination.lacks_second_factor() && !has_caught_up {
                self.catch_up().await?;
                has_caught_up = true;
                if self.cluster.applied() != examined_at {
                    request
                        .trace_step(format_args!("data changed during the sign-in; re-evaluating"));
                    continue;
                }
            }
            let (examination, note) = self.take_turn(request, examination).await?;
            if examination.reveals_success() {
                self.wait_for_guesses(examination.user()).await;
                // The client has given up, so a right passcode must not be used up.
                if until <= tokio::time::Instant::now() {
                    return Err(Error::Timeout);
                }
            }
            let (conclude, reply_attributes) = match examination {
                Examination::Decided(decision) => {
                    request.trace_step(format_args!("this request was already processed"));
                    return self.outcome(request, decision, None).await;
                }
                Examination::StoredChallenge(challenge) => return Ok(challenge),
                Examination::DirectoryChallenge { user, token, reply_attributes } => {
                    // A question from a directory may also reveal that the password is right. See
                    // the next arm.
                    self.catch_up().await?;
                    if self.may_be_challenged(request, user) {
                        request.trace_step(format_args!("the directory sent its own challenge"));
                        let token = self.seal_token(request, &ChallengeToken::Directory(token))?;
                        let outcome = Outcome::DirectoryChallenge { token, reply_attributes };
                        return Box::pin(self.store_challenge(request, outcome)).await;
                    }
                    continue;
                }
                Examination::Challenge { login, prompt, reply_attributes } => {
                    // A challenge reveals that the password is right. A locked user must not learn
                    // this, even if the lock came while the password waited for its comparison. A
                    // node that is cut off cannot count failures, so it must not reveal this to
                    // anybody.
                    self.catch_up().await?;
                    let holding =
                        Box::pin(self.hold_reply_attributes(request, login, reply_attributes));
                    let login = holding.await?;
                    if self.may_be_challenged(request, Some(login.user))
                        && self.still_needs(request, &login)
                    {
                        let outcome = self.issue_challenge(request, login, prompt)?;
                        return Box::pin(self.store_challenge(request, outcome)).await;
                    }
                    continue;
                }
                Examination::OutOfBand(login) => {
                    let took = clock::monotonic().saturating_sub(begun);
                    if self.is_overtaken(request, &login, (took, log_time))? {
                        return Err(Error::Superseded);
                    }
                    // The password is checked. Other logins of the same name must not wait for the
                    // user's answer.
                    drop(lock.take());
                    let asking = Box::pin(self.ask_out_of_band(request, received, login));
                    match timeout_at(until, asking).await.map_err(|_| Error::Timeout)?? {
                        Some(outcome) => return Ok(outcome),
                        None => continue,
                    }
                }
                Examination::Alias(user) => {
                    // Examine the request again under the user's name here. It keeps the answers of
                    // directories, and takes its turn among that user's logins.
                    if let Ok(alias) = UserName::canonical(&current.username) {
                        current.directory_answers.set_alias(alias, current.username.clone());
                    }
                    current.username = user.text();
                    lock = None;
                    continue;
                }
                Examination::Stale => {
                    request.trace_step(format_args!("data was out of date; re-evaluating"));
                    continue;
                }
                Examination::Conclude { user, challenge, finding, reply_attributes } => {
                    if !is_guess(finding) {
                        drop(lock.take());
                    }
                    let challenge =
                        challenge.filter(|_| !(request.allows_retry && is_mistyped(finding)));
                    let reply = self.seal_reply_attributes(request, reply_attributes.as_ref())?;
                    let claim = self.conclusion_of(request, user, challenge, finding, reply);
                    let follow_up = self.follow_up(request, false);
                    (LoginClaim { follow_up, note, ..claim }, reply_attributes)
                }
            };
            let applied = match self.session_of(request, &conclude)? {
                Some(mark) => {
                    self.propose(Conclude { claim: conclude, mark: Some(mark) }.into()).await?
                }
                // A relayed reply may be long, so a refusal with one gets an entry of its own.
                None if matches!(conclude.finding, Finding::Failed(_))
                    && conclude.reply.is_none() =>
                {
                    self.propose_refusal(conclude).await?
                }
                None => self.propose(Command::from(conclude)).await?,
            };
            match applied {
                Applied::Concluded(decision) => {
                    self.count(&decision);
                    if !request.directory_answers.is_empty() {
                        let took = clock::monotonic().saturating_sub(begun);
                        self.failure_cache.record(
                            request,
                            self.user_named(request),
                            took,
                            decision,
                        );
                    }
                    return self.outcome(request, decision, reply_attributes).await;
                }
                // The client, the user or the password was changed meanwhile, or this node is
                // behind. Examine again, on a state at least as new as the one that `apply` saw.
                Applied::Stale => {
                    request
                        .trace_step(format_args!("data changed during the sign-in; re-evaluating"));
                    self.catch_up().await?;
                }
                Applied::Nothing
                | Applied::Done
                | Applied::Refused(_)
                | Applied::Admitted(_)
                | Applied::Opened(_)
                | Applied::Synchronised(_)
                | Applied::ConcludedAll(_) => {
                    return Err(Error::UnexpectedResult);
                }
            }
        }
        Err(Error::StateChanging)
    }

    /// The log entry for a finding. Texts from outside are cut to the length that the record allows.
    pub(crate) fn conclusion_of(
        &self,
        request: &Request,
        user: Option<UserId>,
        challenge: Option<ChallengeRef>,
        finding: Finding,
        reply: Option<Arc<[u8]>>,
    ) -> LoginClaim {
        let cut = |text: &SmolStr, max: usize| {
            if text.len() <= max {
                text.clone()
            } else {
                text[..text.floor_char_boundary(max)].into()
            }
        };
        let Observed { entrance, typed } = *request.observed();
        let node = Some(self.node());
        let gateway_session = match (&request.gateway_session, user) {
            (Some(description), Some(user)) => {
                Some(self.cluster.look(|state| with_proven_names(state, description, user)))
            }
            _ => None,
        };
        LoginClaim {
            request: request.id,
            asker: request.asker,
            client_revision: request.client_revision,
            username: cut(&request.username, USER_NAME_BYTES_MAX),
            user,
            remote: cut(&request.remote, TEXT_BYTES_MAX),
            // So nodes of all releases neither trust nor remember a text that names no place.
            is_remote_signed: request.place().is_some(),
            browser: request.browser,
            challenge,
            finding,
            reply,
            follow_up: FollowUp::default(),
            note: None,
            entrance,
            typed,
            node,
            gateway_session,
        }
    }

    /// Gives `request` the present policy of its client, if the client was changed since the
    /// request came.
    fn refresh_client(&self, request: &mut Request) -> Result<(), Error> {
        let Some(id) = request.asker.client() else { return Ok(()) };
        self.cluster.look(|state| match state.client(id) {
            Some(client) if client.revision != request.client_revision => {
                if !client.accepts_revision(request.client_revision) {
                    return Err(Error::ClientChanged);
                }
                request.policy = client.policy_for(request.asker).into_owned();
                request.reply_policy = client.kind.reply().cloned().unwrap_or_default();
                request.client_revision = client.revision;
                Ok(())
            }
            // If the client was removed, `apply` decides what that means for the request.
            Some(_) | None => Ok(()),
        })
    }

    /// What this node will ask for in place of a refusal. `passcode`: whether it asks a user who cannot
    /// be reached for a token's passcode.
    pub(crate) fn follow_up(&self, request: &Request, passcode: bool) -> FollowUp {
        FollowUp { new_pin: request.takes_challenge(), passcode, other_claim: false }
    }

    /// The outcome to answer with. `reply_attributes` are the attributes for the reply, if this
    /// node knows them already.
    pub(crate) async fn outcome(
        &self,
        request: &Request,
        decision: Decision,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<Outcome, Error> {
        let Decision { verdict, attempt, repeated, has_reply } = decision;
        if verdict == Verdict::Refused(Reason::PinExpired) {
            // The kept attributes are for the login that continues with a new PIN.
            let asked = match request.takes_challenge() {
                true => self.ask_for_pin(request, decision)?,
                false => None,
            };
            let reason = Reason::PinExpired;
            return Ok(asked.unwrap_or(Outcome::Reject {
                reason,
                attempt,
                repeated,
                reply_attributes: None,
            }));
        }
        let reply_attributes = match (has_reply, repeated) {
            (false, _) => None,
            (true, false) => reply_attributes,
            (true, true) => Some(self.held_attributes(request.id).await?.ok_or(Error::ReplyLost)?),
        };
        Ok(match verdict {
            // A gateway that has sent the login again has given up on this request. But a device may
            // begin again at another gateway, and the first would take silence for a dead node.
            Verdict::Refused(Reason::Superseded) if !request.may_restart => {
                return Err(Error::Superseded);
            }
            Verdict::Accepted(by) => {
                let (policy, groups) = (request.reply_policy.clone(), self.groups(request, by));
                let interim_seconds =
                    request.policy.disconnect.as_ref().map(|rule| rule.interim_seconds());
                let grant = Box::new(Grant { policy, groups, reply_attributes, interim_seconds });
                Outcome::Accept { by, attempt, repeated, grant }
            }
            Verdict::Refused(reason) => {
                Outcome::Reject { reason, attempt, repeated, reply_attributes }
            }
        })
    }

    /// The groups of the accepted user, if one of the client's reply rules is for a group. Nothing
    /// else needs them.
    fn groups(&self, request: &Request, by: Acceptance) -> Arc<[Arc<str>]> {
        // A user who was unknown at the decision is in no group, even if a user has that name by
        // now.
        let is_asked = request.reply_policy.rules.iter().any(|rule| rule.group.is_some());
        if !is_asked || by == Acceptance::UnknownUser {
            return Arc::default();
        }
        let groups = |state: &State| Some(state.named(&request.username)?.1.profile.groups.clone());
        self.cluster.look(groups).unwrap_or_default()
    }
}

/// Whether the next login of the same user must wait until this finding is decided. It need not
/// wait if nothing was compared.
fn is_guess(finding: Finding) -> bool {
    !matches!(
        finding,
        Finding::Failed(
            Reason::UserUnknown
                | Reason::DomainUnknown
                | Reason::NetworkDenied
                | Reason::AccountEnded
                | Reason::Inactive
                | Reason::UserDisabled
                | Reason::UserBlocked
                | Reason::PasswordLocked
                | Reason::PasscodeLocked
        )
    )
}

/// Whether the user may have made a mistake in typing the second factor.
fn is_mistyped(finding: Finding) -> bool {
    matches!(
        finding,
        Finding::Failed(
            Reason::PasscodeWrong
                | Reason::PasscodeUsed
                | Reason::PasscodeMissing
                | Reason::GuessBudgetSpent
                | Reason::PinWrong
                | Reason::NotItsTurn
        )
    )
}
