//! Logins of plug-ins that speak privacyIDEA's protocol, which calls an open login a transaction.
//!
//! ```text
//!   check ──► challenge ──► poll, poll … ──► the user approves ──► poll ──► check ──► accepted
//!                      └──► the user types a passcode ────────────────────► check ──► accepted
//! ```
//!
//! An approval alone lets nobody in: the log keeps it until a check collects it. Each check is a request
//! of its own, so none gets the decision of another.

mod id;
mod question;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use smol_str::{SmolStr, ToSmolStr};
use watchword_base::{clock, random};
use watchword_core::Applied;
use watchword_core::client::FirstFactor;
use watchword_core::command::Finding;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::id::{ClientId, RequestId};
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_keys::Keyring;
use zeroize::Zeroizing;

use self::id::{Progress, Transaction};
use self::question::{login_of, prompt_for};
use crate::limit::write_rate::WriteLimits;
use crate::reply::challenge::{ChallengeToken, Expected, PendingLogin, PromptKind};
use crate::reply::prompt::{PromptText, prompt};
use crate::{
    Credential, Decider, Error, Limits, Logins, Observations, Outcome, Replies, Request, Requester,
};

/// One request of a plug-in.
pub struct Check {
    /// The client whose key it has shown.
    pub client: ClientId,
    /// The address of its computer.
    pub address: IpAddr,
    /// The user's name.
    pub username: SmolStr,
    /// The password, a passcode, a word for how the user wants to be asked, or nothing.
    pub typed: Zeroizing<String>,
    /// The id of the transaction that it answers.
    pub transaction: Option<String>,
    /// Whether the plug-in is the credential provider for Windows.
    pub is_windows_logon: bool,
}

/// The answer to a [`Check`].
#[derive(Debug)]
pub enum CheckOutcome {
    /// The user may enter.
    Accept,
    /// The user must do something.
    Challenge {
        /// The id that comes back with the answer, to any node.
        transaction: String,
        /// What the user must do.
        step: TransactionStep,
        /// The same, in the user's language.
        message: SmolStr,
    },
    /// The user may not enter, or not yet.
    Reject {
        /// What the user reads. It names no reason that would help an attacker.
        message: SmolStr,
    },
    /// No user has this name. Only a client that sends no password learns this: there, a challenge shows
    /// who exists in any case.
    UnknownUser,
}

/// What the user of a transaction must do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionStep {
    /// Approve in an app, in a call or by a reply; or type something instead.
    Approval,
    /// Type the passcode that was texted.
    Text,
    /// Type a token's passcode, a new PIN or an answer.
    Passcode,
}

/// What a plug-in that polls may know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionStatus {
    /// The next check collects the approval.
    Approved,
    /// The user has declined.
    Declined,
    /// Anything else, also a transaction that is unknown or over.
    Pending,
}

/// How a check goes on with its transaction.
enum Continuation {
    /// It answers this challenge, under this name.
    Answer(ChallengeToken, SmolStr),
    /// It has come before the user's answer. This tells the user what to do.
    Early(SmolStr),
    /// It is refused, whatever the user has typed.
    Refuse(Reason, Option<ChallengeRef>),
}

/// Turns the checks of privacyIDEA's plug-ins into sign-ins.
pub struct Transactions {
    /// The state that has the applications.
    pub decider: Decider,
    /// Where a front notes what it sees.
    pub observations: Arc<Observations>,
    logins: Logins,
    keys: Arc<Keyring>,
    write_limits: Arc<WriteLimits>,
    replies: Arc<Replies>,
    limits: Arc<Limits>,
}

impl Logins {
    /// What the front for Windows logon needs.
    pub fn transactions(&self) -> Arc<Transactions> {
        Arc::new(Transactions {
            decider: self.decider.clone(),
            observations: self.observations.clone(),
            logins: self.clone(),
            keys: self.node.keys.clone(),
            write_limits: self.node.write_limits.clone(),
            replies: self.replies.clone(),
            limits: self.limits.clone(),
        })
    }
}

impl Transactions {
    /// Begins a login, or goes on with a transaction.
    ///
    /// # Errors
    /// When nothing could be decided. That is no refusal: the plug-in should ask another node.
    pub async fn check(&self, check: Check) -> Result<CheckOutcome, Error> {
        let mut request = self.request_of_check(&check)?;
        let transaction = check.transaction.as_deref();
        let transaction = transaction.map(|id| Transaction::open(&self.keys, check.client, id));
        self.admit_check(&check, transaction.as_ref().and_then(Option::as_ref))?;
        let continuation = match transaction {
            None => return self.authenticate_check(&check, request).await,
            Some(None) => Continuation::Refuse(Reason::ChallengeUnknown, None),
            Some(Some(transaction)) => {
                let is_same_name = transaction.name == self.name_digest_of(&check)?;
                let caught_up = tokio::time::timeout(request.timeout, self.decider.catch_up());
                caught_up.await.map_err(|_| Error::Timeout)??;
                self.decider.look(|state| continuation(state, &check, &transaction, is_same_name))
            }
        };
        match continuation {
            Continuation::Answer(token, username) => {
                request.challenge = Some(self.replies.seal_token(&request, &token)?.into());
                request.username = username;
                self.authenticate_check(&check, request).await
            }
            Continuation::Early(message) => Ok(CheckOutcome::Reject { message }),
            Continuation::Refuse(reason, challenge) => {
                self.record_refused_check(&request, reason, challenge).await?;
                Ok(self.refusal_of_check(&check, reason))
            }
        }
    }

    /// The status of a transaction of `client`. This looks only at this node's state, which may be old:
    /// the plug-in asks again in a moment, and the status lets nobody in.
    pub fn transaction_status(&self, client: ClientId, transaction: &str) -> TransactionStatus {
        let transaction = Transaction::open(&self.keys, client, transaction);
        transaction.map_or(TransactionStatus::Pending, |transaction| {
            self.decider.look(|state| match transaction.progress(state) {
                Progress::Open(open) if is_ready(state, open) => TransactionStatus::Approved,
                Progress::Ended(Some(
                    Reason::Declined | Reason::FraudReported | Reason::NumberWrong,
                )) => TransactionStatus::Declined,
                Progress::Typed
                | Progress::Open(_)
                | Progress::Unanswered(_)
                | Progress::Ended(_) => TransactionStatus::Pending,
            })
        })
    }

    fn request_of_check(&self, check: &Check) -> Result<Request, Error> {
        let requester = self.decider.look(|state| {
            let client = state.client(check.client)?;
            Some(Requester {
                asker: Asker::Client(check.client),
                revision: client.revision,
                policy: client.policy.clone(),
                timeout: Duration::from_millis(client.pace.timeout_ms),
            })
        });
        let requester = requester.ok_or(Error::ClientChanged)?;
        let id = random::bytes().map(RequestId).map_err(|error| Error::Challenge(error.into()))?;
        let credential = Credential::Typed(Zeroizing::new(check.typed.as_bytes().to_vec()));
        let mut request = Request::new(id, requester, check.username.clone(), credential);
        request.remote = check.address.to_smolstr();
        request.is_remote_the_client = true;
        request.gateway = Some(Arc::new(GatewayIdentity::at(check.address)));
        // The plug-in has shown its key, over TLS.
        request.is_remote_signed = true;
        request.is_signed = true;
        request.is_polling = true;
        request.allows_retry = true;
        request.is_windows_logon = check.is_windows_logon;
        Ok(request)
    }

    /// Counts a check against the client's rate, unless it collects an approval: Windows sends that only
    /// once.
    fn admit_check(&self, check: &Check, transaction: Option<&Transaction>) -> Result<(), Error> {
        let rate = self.decider.look(|state| {
            let progress = transaction.map(|transaction| transaction.progress(state));
            let collects = check.typed.is_empty()
                && matches!(progress, Some(Progress::Open(open)) if open.approved.is_some())
                && transaction.is_some_and(|it| it.is_of(state, &check.username) == Some(true));
            state.client(check.client)?.pace.rate_per_second.filter(|_| !collects)
        });
        rate.map_or(Ok(()), |rate| self.write_limits.admit_api_login(check.client, rate))
    }

    async fn authenticate_check(
        &self,
        check: &Check,
        request: Request,
    ) -> Result<CheckOutcome, Error> {
        let id = request.id;
        match self.logins.authenticate(request).await {
            Ok(Outcome::Accept { .. }) => Ok(CheckOutcome::Accept),
            Ok(Outcome::Reject { reason, .. }) => Ok(self.refusal_of_check(check, reason)),
            Ok(Outcome::Challenge { token, prompt, .. }) => {
                self.pass_on_challenge(check, id, &token, prompt)
            }
            Ok(Outcome::DirectoryChallenge { token, reply_attributes }) => {
                let message = reply_attributes.map(|reply| reply.message()).unwrap_or_default();
                self.pass_on_challenge(check, id, &token, message.into())
            }
            Err(Error::Unanswered) => {
                match self.decider.look(|state| state.open_challenges().of_request(id).cloned()) {
                    Some(open) => self.announce(check, &open),
                    // An approval would have kept it open.
                    None => Ok(self.refusal_of_check(check, Reason::Unanswered)),
                }
            }
            Err(error) => Err(error),
        }
    }

    async fn record_refused_check(
        &self,
        request: &Request,
        reason: Reason,
        challenge: Option<ChallengeRef>,
    ) -> Result<(), Error> {
        let finding = Finding::Failed(reason);
        let claim = request.conclusion(
            &self.decider,
            request.named_user(&self.decider),
            challenge,
            finding,
            None,
        );
        let applied = tokio::time::timeout(request.timeout, self.limits.propose_refusal(claim));
        match applied.await.map_err(|_| Error::Timeout)?? {
            Applied::Concluded(decision) => {
                self.observations.count(&decision);
                Ok(())
            }
            // The client or the user was changed at this moment.
            _ => Err(Error::StateChanging),
        }
    }

    fn refusal_of_check(&self, check: &Check, reason: Reason) -> CheckOutcome {
        let text: PromptText = match reason {
            Reason::ChallengeUnknown | Reason::ChallengeExpired | Reason::ChallengeAnswered => {
                Settings::prompt_ended
            }
            Reason::NotItsTurn => Settings::prompt_next_passcode,
            _ => Settings::prompt_refused,
        };
        self.decider.look(|state| {
            let client = state.client(check.client);
            let shows_users = client.is_some_and(|it| it.policy.first_factor == FirstFactor::None);
            if shows_users && reason == Reason::UserUnknown {
                return CheckOutcome::UnknownUser;
            }
            // The user's own language would show that the user exists, too.
            let user = state.named(&check.username).filter(|_| shows_users);
            let user = user.map(|(_, user)| &**user);
            let message = prompt(state, Asker::Client(check.client), user, text, &[]);
            CheckOutcome::Reject { message }
        })
    }
}

/// How `check` goes on with its transaction. `is_same_name`: it has the very name with which the login
/// began.
fn continuation(
    state: &State,
    check: &Check,
    transaction: &Transaction,
    is_same_name: bool,
) -> Continuation {
    // A name that no user has may be an alias, which a directory has resolved when the login began.
    let is_theirs = transaction.is_of(state, &check.username).unwrap_or(is_same_name);
    if !is_theirs {
        return Continuation::Refuse(Reason::ChallengeUnknown, None);
    }
    let Some(login) = transaction.login() else {
        return Continuation::Answer(transaction.token.clone(), check.username.clone());
    };
    let answer = |login: PendingLogin| {
        let username = match transaction.is_of(state, &check.username) {
            Some(true) => check.username.clone(),
            Some(false) | None => state.own_name(login.user),
        };
        Continuation::Answer(ChallengeToken::Pending(login), username)
    };
    match (transaction.progress(state), login.expected) {
        (Progress::Typed, _) => answer(login),
        (Progress::Open(open), _) if check.typed.is_empty() && open.approved.is_none() => {
            Continuation::Early(prompt_for(state, open))
        }
        (Progress::Open(open), _) => {
            // The cluster stays the one that has asked, so that a restored one takes no earlier answer.
            let now =
                login_of(state, open).map(|now| PendingLogin { cluster: login.cluster, ..now });
            now.map_or(Continuation::Refuse(Reason::ChallengeUnknown, None), answer)
        }
        (Progress::Unanswered(challenge), Expected::Factor { first, .. }) => {
            let expected = Expected::Factor { first, prompted: PromptKind::Passcode };
            answer(PendingLogin::new(login.cluster, login.user, challenge, expected))
        }
        (Progress::Unanswered(_) | Progress::Ended(_), _) => {
            Continuation::Refuse(Reason::ChallengeExpired, Some(login.challenge))
        }
    }
}

/// Whether a check would let the user of `open` in. Windows drops a further question that answers its own
/// check. So a user whose PIN has expired must press Enter, and is then asked for a new one.
fn is_ready(state: &State, open: &OpenChallenge) -> bool {
    let now = clock::now();
    let pin = open.unanswered.user.and_then(|user| state.user(user)?.pin.as_deref());
    open.approved.is_some()
        && open.expires > now
        && !pin.is_some_and(|pin| pin.has_expired(now, state.settings()))
}
