//! One login from its request to its outcome: examine, propose the finding, answer.
//!
//! Each login allocates and copies a future that is as large as its largest branch. So the branches
//! that a login with a passcode does not take are in boxes of their own, here and in `examine`.

use std::time::Duration;

use smol_str::SmolStr;
use tokio::sync::MutexGuard;
use tokio::time::{Instant, timeout_at};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_cluster::ReadError;
use watchword_core::command::{Conclude, Finding, LoginClaim};
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command};
use watchword_directory::DirectoryError;

use crate::examine::Examination;
use crate::factor::credential_split;
use crate::out_of_band::OutOfBandLogin;
use crate::reply::challenge::{ChallengeToken, DirectoryToken, PendingLogin};
use crate::{Credential, Decider, Error, LoginParts, Logins, Outcome, RelayedReply, Request};

/// How often one request is examined. Then the node gives up, because the state keeps changing.
pub(crate) const EXAMINATIONS_MAX: usize = 5;

const NEEDS_CLUSTER: &str =
    "the site is in offline mode, and this type of sign-in requires the cluster";
const DATA_CHANGED: &str = "data changed during the sign-in; re-evaluating";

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
        if self.decider.look(State::is_outdated) {
            return Err(ReadError::Lagging.into());
        }
        self.limits.admit(&request)?;
        let id = request.id;
        let until = tokio::time::Instant::now() + request.timeout;
        let logins = self.clone();
        let mut deciding = Box::pin(async move {
            let arrival = logins.observations.arrival();
            let decided = logins.decide(&mut request, until).await;
            logins.observations.note_if_incomplete(&request, arrival, &decided);
            decided
        });
        let decided = timeout_at(until, &mut deciding).await;
        // The examination goes on without the client. A wrong password must count, even if an
        // attacker makes the examination slow.
        if decided.is_err() {
            tokio::spawn(deciding);
        }
        match decided.unwrap_or(Err(Error::Timeout)) {
            Err(Error::Timeout) if self.decider.awaits_user(id) => Err(Error::Unanswered),
            Err(Error::Directory(error)) => Err(self.observations.directory_failed(error)),
            Err(Error::Overloaded) => {
                self.decider.admission.note_overload();
                Err(Error::Overloaded)
            }
            decided => decided,
        }
    }
}

impl LoginParts {
    /// Decides a request. Its client waits for the answer until `until`.
    async fn decide(&self, request: &mut Request, until: Instant) -> Result<Outcome, Error> {
        if self.decider.lacks_cluster() {
            return Err(Error::NodeUnfit(NEEDS_CLUSTER.to_owned()));
        }
        if self.limits.is_throttled(request)? {
            return Ok(Box::pin(self.limits.throttle(request)).await);
        }
        let mut attempt = Attempt::begin(&self.decider, until);
        unwrap_only_field(request);
        for round in 0..EXAMINATIONS_MAX {
            // Examine, on a state that may be old.
            self.prepare(request, &mut attempt).await?;
            if round == 0 {
                self.verifier.fetch_newcomer(request, until).await?;
            }
            let examined_at = self.decider.applied();
            let examination = match self.verifier.examine(request).await {
                // LDAP has no retransmissions, and a denied bind would look like a wrong password.
                Err(Error::Directory(error))
                    if error.has_lost_password() && request.bind.is_none() =>
                {
                    return Box::pin(self.deny_lost_password(request, &attempt, error)).await;
                }
                examined => examined?,
            };
            self.limits.track_spray(request, &examination);
            if examination.lacks_second_factor()
                && self.was_behind(&mut attempt, examined_at).await?
            {
                request.trace_step(format_args!("{DATA_CHANGED}"));
                continue;
            }
            let (examination, note) = self.deputy.take_turn(request, examination).await?;
            if examination.reveals_success() {
                self.limits.wait_for_guesses(examination.user()).await;
                attempt.check_client_waits()?;
            }
            // Ask the user, or let the log decide. Without an outcome, examine again.
            let outcome = match examination {
                Examination::Conclude { user, challenge, finding, reply_attributes } => {
                    if !is_guess(finding) {
                        attempt.lock = None;
                    }
                    let reply =
                        self.replies.seal_reply_attributes(request, reply_attributes.as_ref())?;
                    let challenge = ended_challenge(request, challenge, finding);
                    let mut claim =
                        request.conclusion(&self.decider, user, challenge, finding, reply);
                    claim.follow_up = request.follow_up(false);
                    claim.note = note;
                    self.conclude(request, &attempt, claim, reply_attributes).await?
                }
                Examination::Challenge { login, prompt, reply_attributes } => {
                    Box::pin(self.challenge(request, login, prompt, reply_attributes)).await?
                }
                Examination::DirectoryChallenge { user, token, reply_attributes } => {
                    Box::pin(self.relay_challenge(request, user, token, reply_attributes)).await?
                }
                Examination::OutOfBand(login) => {
                    Box::pin(self.prompt(request, &mut attempt, login)).await?
                }
                Examination::StoredChallenge(challenge) => Some(challenge),
                Examination::Decided(decision) => {
                    request.trace_step(format_args!("this request was already processed"));
                    Some(self.replies.outcome(request, decision, None).await?)
                }
                Examination::Alias(user) => {
                    attempt.continue_as(request, &user);
                    None
                }
                Examination::Stale => {
                    request.trace_step(format_args!("data was out of date; re-evaluating"));
                    None
                }
            };
            if let Some(outcome) = outcome {
                return Ok(outcome);
            }
        }
        Err(Error::StateChanging)
    }

    /// Brings `request` up to date, waits for its turn among its user's logins, and checks that this
    /// node may examine it.
    async fn prepare<'a>(
        &'a self,
        request: &mut Request,
        attempt: &mut Attempt<'a>,
    ) -> Result<(), Error> {
        self.refresh_client(request)?;
        request.expose_denied_address();
        if self.verifier.name_bind(request)? {
            attempt.lock = None;
        }
        if attempt.lock.is_none() {
            attempt.lock = self.limits.user_locks.take(request, attempt.until).await?;
        }
        // Checked in each round, because waiting for a newer state may take seconds.
        if let Some(reason) = self.decider.cannot_examine().await {
            return Err(Error::NodeUnfit(reason));
        }
        self.deputy.check_alone(request)
    }

    /// Catches up, once for each login, and says whether that has brought entries after `examined_at`.
    ///
    /// A node that is behind may not know of a new phone or a bypass, and `apply` cannot tell whether
    /// a request could have used them.
    async fn was_behind(&self, attempt: &mut Attempt<'_>, examined_at: u64) -> Result<bool, Error> {
        if attempt.has_caught_up {
            return Ok(false);
        }
        self.decider.catch_up().await?;
        attempt.has_caught_up = true;
        Ok(self.decider.applied() != examined_at)
    }

    /// Proposes `claim`, and answers with the log's decision. `None`: the request must be examined again.
    async fn conclude(
        &self,
        request: &Request,
        attempt: &Attempt<'_>,
        claim: LoginClaim,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<Option<Outcome>, Error> {
        let applied = match self.retries.session_of(request, &claim)? {
            Some(mark) => self.decider.propose(Conclude { claim, mark: Some(mark) }.into()).await?,
            // A relayed reply may be long, so a refusal with one gets an entry of its own.
            None if matches!(claim.finding, Finding::Failed(_)) && claim.reply.is_none() => {
                self.limits.propose_refusal(claim).await?
            }
            None => self.decider.propose(Command::from(claim)).await?,
        };
        match applied {
            Applied::Concluded(decision) => {
                self.observations.count(&decision);
                if !request.directory_answers.is_empty() {
                    let took = attempt.elapsed();
                    let user = request.named_user(&self.decider);
                    self.retries.failure_cache.record(request, user, took, decision);
                }
                Ok(Some(self.replies.outcome(request, decision, reply_attributes).await?))
            }
            // The client, the user or the password was changed meanwhile, or this node is behind.
            // Examine again, on a state at least as new as the one that `apply` saw.
            Applied::Stale => {
                request.trace_step(format_args!("{DATA_CHANGED}"));
                self.decider.catch_up().await?;
                Ok(None)
            }
            Applied::Nothing
            | Applied::Done
            | Applied::Refused(_)
            | Applied::Admitted(_)
            | Applied::Opened(_)
            | Applied::Synchronised(_)
            | Applied::ConcludedAll(_) => Err(Error::UnexpectedResult),
        }
    }

    /// Ends a sign-in whose password a directory may have counted. Without a decision, the client would send the
    /// password again. It is no failed attempt, so the user can try again at once.
    async fn deny_lost_password(
        &self,
        request: &Request,
        attempt: &Attempt<'_>,
        error: DirectoryError,
    ) -> Result<Outcome, Error> {
        request.trace_step(format_args!("primary authentication: {}", chain(&error)));
        let error = self.observations.directory_failed(error);
        let user = request.named_user(&self.decider);
        let finding = Finding::Failed(Reason::DirectoryUnavailable);
        let claim = request.conclusion(&self.decider, user, None, finding, None);
        self.conclude(request, attempt, claim, None).await?.ok_or(error)
    }

    /// Asks the user through the client. `None`: the request must be examined again.
    async fn challenge(
        &self,
        request: &Request,
        login: PendingLogin,
        prompt: SmolStr,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<Option<Outcome>, Error> {
        // A challenge reveals that the password is right. A locked user must not learn this, even if
        // the lock came while the password waited for its comparison. A node that is cut off cannot
        // count failures, so it must not reveal this to anybody.
        self.decider.catch_up().await?;
        let replies = &*self.replies;
        let login = replies.hold_reply_attributes(request, login, reply_attributes).await?;
        if !replies.may_be_challenged(request, Some(login.user))
            || !replies.still_needs(request, &login)
        {
            return Ok(None);
        }
        let outcome = replies.issue_challenge(request, login, prompt)?;
        self.retries.store_challenge(request, outcome).await.map(Some)
    }

    /// Passes a directory's question on. `None`: the request must be examined again.
    async fn relay_challenge(
        &self,
        request: &Request,
        user: Option<UserId>,
        token: DirectoryToken,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<Option<Outcome>, Error> {
        // Like a challenge of our own, it may reveal that the password is right.
        self.decider.catch_up().await?;
        if !self.replies.may_be_challenged(request, user) {
            return Ok(None);
        }
        request.trace_step(format_args!("the directory sent its own challenge"));
        let token = self.replies.seal_token(request, &ChallengeToken::Directory(token))?;
        let outcome = Outcome::DirectoryChallenge { token, reply_attributes };
        self.retries.store_challenge(request, outcome).await.map(Some)
    }

    /// Asks the user's phone, and waits for the answer. `None`: the request must be examined again.
    async fn prompt(
        &self,
        request: &Request,
        attempt: &mut Attempt<'_>,
        login: OutOfBandLogin,
    ) -> Result<Option<Outcome>, Error> {
        if self.retries.is_overtaken(request, &login, (attempt.elapsed(), attempt.log_time))? {
            return Err(Error::Superseded);
        }
        // The password is checked. Other logins of the same name must not wait for the user's answer.
        attempt.lock = None;
        let asking = self.prompts.ask_out_of_band(request, attempt.received, login);
        timeout_at(attempt.until, asking).await.map_err(|_| Error::Timeout)?
    }

    /// Gives `request` the present policy of its client, if the client was changed since the
    /// request came.
    fn refresh_client(&self, request: &mut Request) -> Result<(), Error> {
        let Some(id) = request.asker.client() else { return Ok(()) };
        self.decider.look(|state| match state.client(id) {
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
}

/// What one login keeps from one examination to the next.
struct Attempt<'a> {
    /// When the client gives up.
    until: Instant,
    /// When the request came, by the wall clock, the steady clock and the log.
    received: Timestamp,
    begun: Duration,
    log_time: Timestamp,
    /// Its turn among the logins of its user. Held until the decision is applied.
    lock: Option<MutexGuard<'a, ()>>,
    has_caught_up: bool,
}

impl Attempt<'_> {
    fn begin(decider: &Decider, until: Instant) -> Self {
        Self {
            until,
            received: clock::now(),
            begun: clock::monotonic(),
            log_time: decider.look(State::time),
            lock: None,
            has_caught_up: false,
        }
    }

    fn elapsed(&self) -> Duration {
        clock::monotonic().saturating_sub(self.begun)
    }

    /// Fails if the client has given up, because a right passcode must not be used up then.
    fn check_client_waits(&self) -> Result<(), Error> {
        if self.until <= tokio::time::Instant::now() {
            return Err(Error::Timeout);
        }
        Ok(())
    }

    /// Gives `request` the name that its user has here. It keeps the answers of directories, and
    /// takes its turn among that user's logins.
    fn continue_as(&mut self, request: &mut Request, user: &UserName) {
        if let Ok(alias) = UserName::canonical(&request.username) {
            request.directory_answers.set_alias(alias, request.username.clone());
        }
        request.username = user.text();
        self.lock = None;
    }
}

/// See [`credential_split::only_field`].
fn unwrap_only_field(request: &mut Request) {
    if let Credential::Typed(typed) = &request.credential
        && let Some(typed) = credential_split::only_field(typed)
    {
        request.credential = Credential::Typed(typed);
    }
}

/// The challenge that `finding` ends. It stays open if the client lets its user type again.
fn ended_challenge(
    request: &Request,
    answered: Option<ChallengeRef>,
    finding: Finding,
) -> Option<ChallengeRef> {
    if request.allows_retry && is_mistyped(finding) { None } else { answered }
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
