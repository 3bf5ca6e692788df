//! One login, from the request that a front has read to the outcome that it answers with.
//!
//! [`Logins::authenticate`] does all of it. The node examines the request against its own copy of
//! the state, which may be old. It proposes its finding as one log entry. A user gets in only when
//! that entry has been applied.

mod accounting;
mod api_login;
mod backends;
mod examine;
mod factor;
mod limit;
mod login_handle;
pub mod metrics;
mod out_of_band;
mod prompt;
mod recent_errors;
mod request;
mod request_context;
mod retry;

use std::net::IpAddr;
use std::ops::Deref;
use std::sync::Arc;

pub use accounting::Accounted;
pub use api_login::{Asks, OpenLogin, ProgramLogin, Reply, Standing, Typed};
pub use backends::Reach;
pub use factor::app_token::app_key_text;
pub use factor::passcode::generator;
pub use factor::passkey::domain as passkey_domain;
pub use factor::passkey::{PasskeyAnswer, PasskeyError, PasskeyQuestion, new_passkey};
pub use factor::password::{HashError, PasswordVerifierPool, check_hash, hash_password};
pub use factor::pin::UnfitPin;
pub use out_of_band::app::{APP_PAGE, in_groups, new_activation};
pub use out_of_band::app::{
    AppError, EnrolledApp, LoginQuestion, Word, answer_text, question_text, subscription_text,
};
pub use out_of_band::provider_callback::ProviderNews;
pub use out_of_band::voice_webhook::trial_page;
pub use recent_errors::{Trouble, Troubles};
pub use request::{Credential, Error, Grant, Outcome, Request, Requester, Session, Trace};
use retry::directory_answers::DirectoryAnswers;
pub use watchword_delivery::{Subscription, SubscriptionKeys};
pub use watchword_directory::{Relayed, RelayedReply};

use ::metrics::{Counter, counter};
use examine::Examined;
use factor::passcode::{Pending, Sought, Token, name_digest};
use limit::refusal_batch::Refusals;
use limit::user_lock::Turns;
use limit::write_rate::Bounds;
use out_of_band::call::Calls;
use out_of_band::sms_reply::Considered;
use out_of_band::waiting::Waiting;
use request_context::{Seen, Way};
use retry::failure_cache::Repeats;
use smol_str::SmolStr;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout_at;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;
use watchword_cluster::{Cluster, ProposeError, ReadError};
use watchword_core::client::RadiusHabits;
use watchword_core::command::{Conclude, Decision, Finding};
use watchword_core::id::{ClientId, DirectoryId, RequestId, UserId};
use watchword_core::limits::{TEXT_BYTES_MAX, USER_NAME_BYTES_MAX};
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::held_reply::HeldReply;
use watchword_core::login::policy;
use watchword_core::mutant::Mutant;
use watchword_core::recording::{Recording, Spoken};
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command};

use crate::metrics as names;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_directory::DirectoryError;
use watchword_keys::{Keyring, Owner};

/// How often one request is examined. Then the node gives up, because the state keeps changing.
const EXAMINATIONS_MAX: usize = 5;
/// How often a command is proposed while its fate is unknown. The request id stays the same.
const PROPOSALS_MAX: usize = 3;

/// Decides logins. Clones share everything.
#[derive(Clone)]
pub struct Logins(Arc<LoginParts>);

impl Deref for Logins {
    type Target = LoginParts;

    fn deref(&self) -> &LoginParts {
        &self.0
    }
}

/// What [`Logins`] share.
pub struct LoginParts {
    cluster: Cluster,
    keys: Arc<Keyring>,
    passwords: PasswordVerifierPool,
    reach: Reach,
    turns: Turns,
    waiting: Arc<Waiting>,
    refusals: Refusals,
    repeats: Repeats,
    considered: Considered,
    bounds: Bounds,
    calls: Arc<Calls>,
    meters: Meters,
    /// What has lately kept logins from being decided here.
    pub troubles: Troubles,
}

/// Counters of accepted logins. Counters of refused logins are looked up by the reason.
struct Meters {
    by_passcode: Counter,
    by_bypass: Counter,
    by_unknown_user: Counter,
    by_first_factor: Counter,
    by_trusted_network: Counter,
    by_remembered: Counter,
    by_approval: Counter,
    by_call: Counter,
    by_text: Counter,
    by_reply: Counter,
    by_recovery: Counter,
    by_answers: Counter,
    by_exemption: Counter,
    by_new_pin: Counter,
    by_passkey: Counter,
    by_invitation: Counter,
}

impl Logins {
    /// Decides logins on this node's replica.
    pub fn new(cluster: Cluster, keys: Arc<Keyring>, reach: Reach) -> Self {
        Self::comparing(cluster, keys, reach, PasswordVerifierPool::default())
    }

    /// The same, but compares passwords in the pool `passwords`.
    pub fn comparing(
        cluster: Cluster,
        keys: Arc<Keyring>,
        reach: Reach,
        passwords: PasswordVerifierPool,
    ) -> Self {
        let accepted =
            |by: &'static str| counter!(names::ATTEMPTS, "verdict" => "accepted", "reason" => by);
        let meters = Meters {
            by_passcode: accepted("passcode"),
            by_bypass: accepted("one-time bypass"),
            by_unknown_user: accepted("unknown user"),
            by_first_factor: accepted("first factor alone"),
            by_trusted_network: accepted("trusted network"),
            by_remembered: accepted("shown lately"),
            by_approval: accepted("approved in the app"),
            by_call: accepted("approved in a call"),
            by_text: accepted("passcode by text"),
            by_reply: accepted("approved by a text"),
            by_recovery: accepted("recovery code"),
            by_answers: accepted("answers to questions"),
            by_exemption: accepted("exempt"),
            by_new_pin: accepted("new PIN"),
            by_passkey: accepted("passkey"),
            by_invitation: accepted("code of an invitation"),
        };
        Self(Arc::new(LoginParts {
            cluster,
            keys,
            passwords,
            reach,
            turns: Turns::default(),
            waiting: Arc::default(),
            refusals: Refusals::default(),
            repeats: Repeats::default(),
            considered: Considered::default(),
            bounds: Bounds::default(),
            calls: Arc::default(),
            meters,
            troubles: Troubles::default(),
        }))
    }

    /// Authenticates one request.
    ///
    /// A copy of a request that was decided in the last minute gets the same decision, whichever
    /// node it reaches.
    ///
    /// # Errors
    /// When nothing could be decided. That is not a refusal: the front must answer in a way that
    /// makes the client ask another node.
    #[compiled_here]
    pub async fn authenticate(&self, request: Request) -> Result<Outcome, Error> {
        let (id, until) = (request.id, tokio::time::Instant::now() + request.timeout);
        let one = self.clone();
        let mut deciding = Box::pin(async move { one.decide(request, until).await });
        let decided = timeout_at(until, &mut deciding).await;
        // The examination goes on without the client. A wrong password must count, even if an
        // attacker makes the examination slow.
        if decided.is_err() && !Mutant::ForgetLateGuesses.is_active() {
            tokio::spawn(deciding);
        }
        let waits = |state: &State| state.open_challenges().of_request(id).is_some();
        match decided.unwrap_or(Err(Error::TooLate)) {
            Err(Error::TooLate) if self.cluster.look(waits) => Err(Error::Unanswered),
            Err(Error::Directory(error)) => {
                if let DirectoryError::Unreachable { directory, .. } = &error {
                    self.troubles.note(Trouble::Directory(directory.clone()));
                }
                Err(Error::Directory(error))
            }
            decided => decided,
        }
    }

    /// Decides a request. Its client waits for the answer until `until`.
    async fn decide(
        &self,
        mut asked: Request,
        until: tokio::time::Instant,
    ) -> Result<Outcome, Error> {
        let (received, begun) = (clock::now(), clock::monotonic());
        let log_time = self.cluster.look(State::time);
        if let Credential::Typed(typed) = &asked.credential
            && let Some(typed) = factor::credential_split::only_field(typed)
        {
            asked.credential = Credential::Typed(typed);
        }
        let mut turn = None;
        for _ in 0..EXAMINATIONS_MAX {
            self.follow_client(&mut asked)?;
            let request = &asked;
            // Held until the decision is applied.
            if turn.is_none() {
                let taken = timeout_at(until, self.turns.take(request)).await;
                turn = taken.map_err(|_| Error::TooLate)?;
            }
            // Checked in each round, because waiting for a newer state may take seconds.
            if let Some(reason) = self.cluster.cannot_examine() {
                return Err(Error::Unfit(reason));
            }
            let examined = self.examine(request).await?;
            if examined.tells() {
                self.wait_for_guesses(request).await;
                // The client has given up, so a right passcode must not be used up.
                if until <= tokio::time::Instant::now() {
                    return Err(Error::TooLate);
                }
            }
            let (conclude, said) = match examined {
                Examined::Decided(decision) => {
                    request.note(format_args!("this very request was decided before"));
                    return self.outcome(request, decision, None).await;
                }
                Examined::Asked(question) => return Ok(question),
                Examined::DirectoryAsks { user, token, said } => {
                    // A question from a directory may also reveal that the password is right. See
                    // the next arm.
                    self.cluster.catch_up().await?;
                    if self.may_be_asked(request, user) {
                        request.note(format_args!("the directory asks the user something itself"));
                        let token = self.sealed_token(request, &Token::Asked(token))?;
                        let asks = Outcome::Asks { token, said };
                        return self.holding_question(request, asks).await;
                    }
                    continue;
                }
                Examined::Challenge { login, prompt, said } => {
                    // A challenge reveals that the password is right. A locked user must not learn
                    // this, even if the lock came while the password waited for its comparison. A
                    // node that is cut off cannot count failures, so it must not reveal this to
                    // anybody.
                    self.cluster.catch_up().await?;
                    let login = self.holding(request, login, said).await?;
                    if self.may_be_asked(request, Some(login.user)) && self.needs(request, &login) {
                        let asks = self.asking(request, login, prompt)?;
                        return self.holding_question(request, asks).await;
                    }
                    continue;
                }
                Examined::AskElsewhere(login) => {
                    let took = clock::monotonic().saturating_sub(begun);
                    if self.is_overtaken(request, &login, (took, log_time))? {
                        return Err(Error::Superseded);
                    }
                    // The password is checked. Other logins of the same name must not wait for the
                    // user's answer.
                    drop(turn.take());
                    let asking = self.ask_elsewhere(request, received, login);
                    match timeout_at(until, asking).await.map_err(|_| Error::TooLate)?? {
                        Some(outcome) => return Ok(outcome),
                        None => continue,
                    }
                }
                Examined::Is(user) => {
                    // Examine the request again under the user's name here. It keeps the answers of
                    // directories, and takes its turn among that user's logins.
                    if let Ok(presented) = UserName::canonical(&asked.username) {
                        asked.answers.note_presented(presented, asked.username.clone());
                    }
                    asked.username = user.text();
                    turn = None;
                    continue;
                }
                Examined::Old => {
                    request.note(format_args!("the state was old; examining anew"));
                    continue;
                }
                Examined::Conclude { user, challenge, finding, said } => {
                    if !is_guess(finding) {
                        drop(turn.take());
                    }
                    let reply = self.sealed_reply(request, said.as_ref())?;
                    (concluding(request, user, challenge, finding, reply), said)
                }
            };
            let applied = match self.session_of(request, &conclude)? {
                Some(mark) => self.propose(Command::ConcludeLogin { conclude, mark }).await?,
                // A relayed reply may be long, so a refusal with one gets an entry of its own.
                None if matches!(conclude.finding, Finding::Failed(_))
                    && conclude.reply.is_none() =>
                {
                    self.refuse_with_others(conclude).await?
                }
                None => self.propose(Command::Conclude(conclude)).await?,
            };
            match applied {
                Applied::Concluded(decision) => {
                    self.meters.count(&decision);
                    if !request.answers.is_empty() {
                        let took = clock::monotonic().saturating_sub(begun);
                        self.repeats.note(request, self.whose(request), took, decision);
                    }
                    return self.outcome(request, decision, said).await;
                }
                // The client, the user or the password was changed meanwhile, or this node is
                // behind. Examine again, on a state at least as new as the one that `apply` saw.
                Applied::Stale => {
                    request.note(format_args!("the state changed; examining anew"));
                    self.cluster.catch_up().await?;
                }
                Applied::Nothing
                | Applied::Done
                | Applied::Refused(_)
                | Applied::Admitted(_)
                | Applied::Opened(_)
                | Applied::ConcludedAll(_) => {
                    return Err(Error::UnexpectedResult);
                }
            }
        }
        Err(Error::Unsettled)
    }

    /// Gives `request` the present policy of its client, if the client was changed since the
    /// request came.
    fn follow_client(&self, request: &mut Request) -> Result<(), Error> {
        let Some(id) = request.asker.client() else { return Ok(()) };
        self.cluster.look(|state| match state.client(id) {
            Some(client) if client.revision != request.client_revision => {
                if !state.still_takes(id, client, request.client_revision) {
                    return Err(Error::ClientChanged);
                }
                request.policy = client.policy_for(request.asker).into_owned();
                request.client_revision = client.revision;
                Ok(())
            }
            // If the client was removed, `apply` decides what that means for the request.
            Some(_) | None => Ok(()),
        })
    }

    /// How many requests only wait for their users' answers.
    pub fn waiting(&self) -> usize {
        self.waiting.count()
    }

    /// Looks at this node's state, for fronts that look clients up; see [`Cluster::look`].
    pub fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.cluster.look(look)
    }

    /// A copy of this node's state, for work that takes longer.
    pub fn state(&self) -> State {
        self.cluster.state()
    }

    /// The recording that an administrator has made for calls, if there is one.
    pub fn recording(&self, spoken: Spoken) -> Option<Recording> {
        self.cluster.look(|state| state.recording(spoken).cloned())
    }

    /// Accepts hosts through which this node reaches its providers, until `stop`.
    #[compiled_here]
    pub async fn take_hosts(
        self,
        mut hosts: mpsc::Receiver<TlsStream<TcpStream>>,
        stop: CancellationToken,
    ) {
        while let Some(Some(host)) = stop.run_until_cancelled(hosts.recv()).await {
            let (one, stop) = (self.clone(), stop.clone());
            tokio::spawn(async move {
                let is_known = |digest: &[u8; 32]| {
                    one.cluster.look(|state| {
                        state.providers().iter().any(|(_, one)| one.fields.through.contains(digest))
                    })
                };
                let attached = one.reach.deliveries.attach(host, is_known);
                // When the node stops, it finishes its calls before it leaves the host.
                let ended = async {
                    stop.cancelled().await;
                    one.calls.ended().await;
                };
                let attached = tokio::select! {
                    attached = attached => attached,
                    () = ended => Ok(()),
                };
                if let Err(error) = attached {
                    log_throttle::once_a_second("relay", |suppressed| {
                        let error = chain(&error);
                        tracing::warn!(error, suppressed, "a host that delivers has left");
                    });
                }
            });
        }
    }

    /// Whether this node can commit decisions now.
    pub fn is_ready(&self) -> bool {
        self.cluster.status().is_ready()
    }

    /// Records how a client sends requests from one of its addresses, as an accepted login has
    /// shown. `revision` is the client's revision at that login. Before feature level 2, the record
    /// is about the whole client.
    ///
    /// # Errors
    /// When the log does not take the record. Nothing depends on it: the next login shows the same.
    pub async fn learn_client(
        &self,
        (client, revision): (ClientId, u64),
        address: IpAddr,
        habits: RadiusHabits,
    ) -> Result<(), ProposeError> {
        let learn = match self.cluster.look(State::is_exact) {
            true => Command::LearnAddress { client, revision, address, habits },
            false => Command::LearnClient { client, habits },
        };
        self.cluster.propose(learn).await.map(drop)
    }

    /// Records that a directory's server signs its replies, so that all nodes demand signatures. No
    /// login waits for this.
    fn learn_server(&self, directory: DirectoryId, revision: u64, server: Option<u8>) {
        let Some(server) = server else { return };
        let cluster = self.cluster.clone();
        tokio::spawn(async move {
            let learn = Command::LearnServer { directory, revision, server };
            if let Err(error) = cluster.propose(learn).await {
                tracing::warn!(%directory, %error, "that its server signs was not recorded");
            }
        });
    }

    /// Proposes a command, and proposes it again if its fate is unknown. That is safe: both entries
    /// have the same request id, so the second repeats the decision of the first.
    async fn propose(&self, command: Command) -> Result<Applied, ProposeError> {
        let mut proposals = 0;
        loop {
            proposals += 1;
            match self.cluster.propose(command.clone()).await {
                Err(ProposeError::OutcomeUnknown) if proposals < PROPOSALS_MAX => {}
                result => return result,
            }
        }
    }

    /// The challenge that asks the user with the text `prompt`.
    fn asking(&self, request: &Request, login: Pending, prompt: SmolStr) -> Result<Outcome, Error> {
        request.note(format_args!("the user is asked by a challenge"));
        let seconds = login.challenge.expires.ms_since(clock::now()).div_ceil(1000);
        let token = match request.answers.presented() {
            Some(name) => Token::Presented { login, name: name_digest(name) },
            None => Token::Pending(login),
        };
        let token = self.sealed_token(request, &token)?;
        Ok(Outcome::Challenge { token, prompt, seconds })
    }

    /// Whether the user may be asked anything. A name that is unknown here (`None`) always may.
    fn may_be_asked(&self, request: &Request, user: Option<UserId>) -> bool {
        let (now, exempts_disabled) = (clock::now(), request.policy.exemptions.disabled);
        let admits = |state: &State, user: &User| {
            policy::admit_for(request.asker, user, now.max(state.time()), exempts_disabled).is_ok()
        };
        self.cluster.look(|state| {
            user.is_none_or(|id| state.user(id).is_some_and(|user| admits(state, user)))
        })
    }

    /// Whether the login still needs what it is about to ask for. The user may no longer need a
    /// token's passcode. Or the user is asked in another way by now: a copy of the request may have
    /// reached a node that knows a new telephone already, and that node has sent a text.
    fn needs(&self, request: &Request, login: &Pending) -> bool {
        if !matches!(login.sought, Sought::Factor { .. }) {
            return true;
        }
        let now = clock::now();
        self.cluster.look(|state| match Seen::in_state(state, request, now) {
            Seen::User(subject) => {
                let has_bypass = subject.user.bypass_at(subject.now).is_some();
                subject.id == login.user
                    && !has_bypass
                    && matches!(subject.ways(None).next(), Some(Way::Passcode))
            }
            Seen::Decided(_) | Seen::Nobody => false,
        })
    }

    /// Has all nodes keep the attributes `said` until the user has answered. Returns the login with
    /// a reference to them.
    async fn holding(
        &self,
        request: &Request,
        login: Pending,
        said: Option<RelayedReply>,
    ) -> Result<Pending, Error> {
        let Some(sealed) = self.sealed_reply(request, said.as_ref())? else { return Ok(login) };
        let expires = login.challenge.expires;
        let held = HeldReply { request: request.id, expires, sealed };
        match self.propose(Command::HoldReply(held)).await? {
            Applied::Done => Ok(Pending { reply: Some(request.id), ..login }),
            _ => Err(Error::ReplyLost),
        }
    }

    /// The token as the client of `request` gets it.
    fn sealed_token(&self, request: &Request, token: &Token) -> Result<Vec<u8>, Error> {
        token.seal(&self.keys, challenged_client(request)).map_err(Error::Challenge)
    }

    fn sealed_reply(
        &self,
        request: &Request,
        said: Option<&RelayedReply>,
    ) -> Result<Option<Arc<[u8]>>, Error> {
        let Some(said) = said else { return Ok(None) };
        let sealed = self.keys.seal(Owner::Reply(request.id), said.as_bytes());
        Ok(Some(sealed.map_err(Error::Reply)?.as_bytes().into()))
    }

    /// Returns what `find` finds. If it finds nothing, it looks again on a fresh state, because
    /// another node may have recorded it a moment ago.
    async fn find<T>(&self, find: impl Fn(&State) -> Option<T>) -> Result<Option<T>, ReadError> {
        if let Some(found) = self.cluster.look(&find) {
            return Ok(Some(found));
        }
        self.cluster.catch_up().await?;
        Ok(self.cluster.look(find))
    }

    /// The attributes that are kept for a login whose user has answered, if there are any.
    async fn promised(&self, login: &Pending) -> Result<Option<RelayedReply>, Error> {
        let Some(request) = login.reply else { return Ok(None) };
        self.held(request).await?.ok_or(Error::ReplyLost).map(Some)
    }

    /// The attributes that are kept for the reply to `request`. `None`: there are none, or they
    /// cannot be opened any more.
    async fn held(&self, request: RequestId) -> Result<Option<RelayedReply>, Error> {
        let held = self
            .find(|state| state.held_replies().get(request).map(|held| held.sealed.clone()))
            .await?;
        let opened = held.and_then(|held| self.keys.open_bytes(Owner::Reply(request), &held).ok());
        Ok(opened.map(RelayedReply::new))
    }

    /// The outcome to answer with. `said` are the attributes for the reply, if this node knows them
    /// already.
    async fn outcome(
        &self,
        request: &Request,
        decision: Decision,
        said: Option<RelayedReply>,
    ) -> Result<Outcome, Error> {
        let Decision { verdict, attempt, repeated, has_reply } = decision;
        if verdict == Verdict::Refused(Reason::PinExpired) {
            // The kept attributes are for the login that continues with a new PIN.
            let asked = match request.takes_challenge() {
                true => self.ask_for_pin(request, decision)?,
                false => None,
            };
            let reason = Reason::PinExpired;
            return Ok(asked.unwrap_or(Outcome::Reject { reason, attempt, repeated, said: None }));
        }
        let said = match (has_reply, repeated) {
            (false, _) => None,
            (true, false) => said,
            (true, true) => Some(self.held(request.id).await?.ok_or(Error::ReplyLost)?),
        };
        Ok(match verdict {
            Verdict::Refused(Reason::Superseded) => return Err(Error::Superseded),
            Verdict::Accepted(by) => {
                let (policy, groups) = (request.policy.clone(), self.groups(request, by));
                let grant = Box::new(Grant { policy, groups, said });
                Outcome::Accept { by, attempt, repeated, grant }
            }
            Verdict::Refused(reason) => Outcome::Reject { reason, attempt, repeated, said },
        })
    }
}

impl Logins {
    /// The groups of the accepted user, if one of the client's reply rules is for a group. Nothing
    /// else needs them.
    fn groups(&self, request: &Request, by: Acceptance) -> Arc<[Arc<str>]> {
        // A user who was unknown at the decision is in no group, even if a user has that name by
        // now.
        let is_asked = request.policy.reply_rules.iter().any(|rule| rule.group.is_some());
        if !is_asked || by == Acceptance::UnknownUser {
            return Arc::default();
        }
        let groups = |state: &State| Some(state.named(&request.username)?.1.profile.groups.clone());
        self.cluster.look(groups).unwrap_or_default()
    }
}

impl Meters {
    /// Counts a decision, unless it repeats an earlier one.
    fn count(&self, decision: &Decision) {
        if decision.repeated {
            return;
        }
        match decision.verdict {
            Verdict::Accepted(acceptance) => self.of(acceptance).increment(1),
            Verdict::Refused(reason) => {
                let reason = reason.to_string();
                counter!(names::ATTEMPTS, "verdict" => "refused", "reason" => reason).increment(1);
            }
        }
    }

    fn of(&self, acceptance: Acceptance) -> &Counter {
        match acceptance {
            Acceptance::Passcode(_) => &self.by_passcode,
            Acceptance::Bypass => &self.by_bypass,
            Acceptance::UnknownUser => &self.by_unknown_user,
            Acceptance::FirstFactor => &self.by_first_factor,
            Acceptance::TrustedNetwork => &self.by_trusted_network,
            Acceptance::Remembered => &self.by_remembered,
            Acceptance::Approved(_) => &self.by_approval,
            Acceptance::Called(_) => &self.by_call,
            Acceptance::Texted(_) => &self.by_text,
            Acceptance::Replied(_) => &self.by_reply,
            Acceptance::Recovery(_) => &self.by_recovery,
            Acceptance::Answered(_) => &self.by_answers,
            Acceptance::Exempt(_) => &self.by_exemption,
            Acceptance::NewPin => &self.by_new_pin,
            Acceptance::Passkey(_) => &self.by_passkey,
            Acceptance::Invited => &self.by_invitation,
        }
    }
}

/// Whether the next login of the same user must wait until this finding is decided. It need not
/// wait if nothing was compared.
fn is_guess(finding: Finding) -> bool {
    !matches!(
        finding,
        Finding::Failed(
            Reason::UserUnknown
                | Reason::UserDisabled
                | Reason::UserBlocked
                | Reason::PasswordLocked
                | Reason::PasscodeLocked
        )
    )
}

/// The client that a challenge is bound to; the console counts as one.
fn challenged_client(request: &Request) -> ClientId {
    client_of(request.asker)
}

fn client_of(asker: Asker) -> ClientId {
    asker.client().unwrap_or(ClientId([0; 16]))
}

/// The log entry for a finding. Texts from outside are cut to the length that the record allows.
fn concluding(
    request: &Request,
    user: Option<UserId>,
    challenge: Option<ChallengeRef>,
    finding: Finding,
    reply: Option<Arc<[u8]>>,
) -> Conclude {
    let cut = |text: &SmolStr, max: usize| {
        if text.len() <= max { text.clone() } else { text[..text.floor_char_boundary(max)].into() }
    };
    Conclude {
        request: request.id,
        asker: request.asker,
        client_revision: request.client_revision,
        username: cut(&request.username, USER_NAME_BYTES_MAX),
        user,
        remote: cut(&request.remote, TEXT_BYTES_MAX),
        is_remote_signed: request.is_remote_signed,
        challenge,
        finding,
        reply,
    }
}
