//! One login, from the request that a front has read to the outcome that it answers with.
//!
//! [`Logins::authenticate`] does all of it. The node examines the request against its own copy of
//! the state, which may be old. It proposes its finding as one log entry. A user gets in only when
//! that entry has been applied.

mod alone;
mod api_login;
mod authenticate;
mod backends;
mod bind;
mod decider;
mod examine;
mod factor;
mod gateway;
mod limit;
mod observe;
mod out_of_band;
mod reply;
mod request;
mod retry;
mod transaction;
pub mod web;

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use watchword_base::clock;
use watchword_cluster::{Cluster, ProposeError, ReadError};
use watchword_core::recording::{PromptKey, Recording};
use watchword_core::state::State;
use watchword_core::{Applied, Command};
use watchword_keys::Keyring;

use crate::alone::DeputyParts;
use crate::bind::BindMemory;
use crate::decider::Decider;
use crate::examine::newcomer::Newcomers;
use crate::limit::failed_names::FailedNames;
use crate::limit::refusal_batch::RefusalBatch;
use crate::limit::user_lock::UserLocks;
use crate::limit::write_rate::WriteLimits;
use crate::observe::metrics::LoginCounters;
use crate::observe::speed::Speedometer;
use crate::out_of_band::call::Calls;
use crate::out_of_band::sms_reply::SeenReplies;
use crate::out_of_band::waiting::WaitingRequests;
use crate::out_of_band::waiting_phones::WaitingPhones;
use crate::retry::failure_cache::FailureCache;

pub use alone::{
    AlonePeriod, DeputyStatus, JournalFile, JournalStorage, MemoryJournal, StoredLease,
};
pub use api_login::PasswordPrompt;
pub use api_login::{ApiLogin, LoginInput, LoginStatus, OpenLogin, UserAction, UserAnswer};
pub use api_login::{FirstQuestion, PasskeyStart};
pub use api_login::{PageAction, PageRequest, PageStatus, Requirement, Way};
pub use backends::Backends;
pub use bind::{BindOutcome, BindRequest, Bound, own_directory};
pub use decider::peer_request::PeerRequest;
pub use examine::account_lookup::look_up_accounts;
pub use examine::newcomer::FetchUser;
pub use factor::passcode::generator;
pub use factor::passkey::{PasskeyAnswer, PasskeyError, PasskeyQuestion, new_passkey};
pub use factor::passkey_site::{PagePorts, PasskeySite};
pub use factor::password::{
    HashError, PasswordVerifierPool, check_hash, hash_password, is_hash_of_nothing,
};
pub use factor::password_strength::PasswordOwner;
pub use factor::pin::PinError;
pub use gateway::clients::AccountingResult;
pub use gateway::{
    AccountingQueue, DrillWatch, FirstRequest, GatewayMonitor, LatestRequests, QueueFull,
    ReceivedReport,
};
pub use limit::admission::Admission;
pub use observe::handshake::{FailedHandshake, HandshakeLog};
pub use observe::metrics;
pub use observe::recent_errors::{RECENT, RecentError, RecentErrors};
pub use observe::request_log::{RequestLog, RequestNote, RequestStage};
pub use observe::secret_use::{SecretAge, SecretUse, SecretUses};
pub use observe::speed::NodeSpeed;
pub use out_of_band::app::{APP_PAGE, code_digest, in_groups, new_activation};
pub use out_of_band::app::{
    AppAnswer, AppError, EnrolledApp, answer_text, question_text, removal_text, subscription_text,
    test_push_text,
};
pub use out_of_band::app_question::{ApprovalRequest, StandardQuestion, help_desk_question};
pub use out_of_band::app_token::app_key_text;
pub use out_of_band::letters::{fraud_letter, refusal_letter};
pub use out_of_band::provider_callback::ProviderCallback;
pub use out_of_band::voice_webhook::test_call_url;
pub use reply::ticket::Ticket;
pub use request::browser_proofs::{BrowserProofs, FirstPasskey};
pub use request::{Credential, Error, Grant, Outcome, Request, Requester, Session, Trace};
pub use transaction::{Check, CheckOutcome, TransactionStatus, TransactionStep};
pub use watchword_delivery::{Subscription, SubscriptionKeys};
pub use watchword_directory::{
    ConnectedServer, DirectoryConnection, NewPasswordError, Relayed, RelayedReply,
};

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
    cluster: Decider,
    deputy: DeputyParts,
    keys: Arc<Keyring>,
    passwords: PasswordVerifierPool,
    backends: Backends,
    /// How many sign-ins this node admits.
    pub admission: Admission,
    user_locks: UserLocks,
    waiting: Arc<WaitingRequests>,
    waiting_phones: Arc<WaitingPhones>,
    refusals: RefusalBatch,
    incomplete: observe::incomplete::IncompleteLogins,
    failure_cache: FailureCache,
    whole_passwords: examine::password_reading::WholePasswords,
    seen_replies: SeenReplies,
    write_limits: Arc<WriteLimits>,
    failed_names: Arc<FailedNames>,
    newcomers: Newcomers,
    pending_activity: observe::activity::PendingActivity,
    binds: Arc<BindMemory>,
    calls: Arc<Calls>,
    counters: LoginCounters,
    speedometer: Speedometer,
    page_ports: OnceLock<PagePorts>,
    web: web::WebMemory,
    /// Why requests of web applications were refused lately.
    pub web_refusals: web::WebRefusalLog,
    /// Who has which email address or NameID.
    pub identifiers: watchword_core::web::IdentifierIndex,
    /// Who still uses a secret that is being replaced.
    pub secret_uses: SecretUses,
    /// Recent errors that kept this node from deciding logins.
    pub recent_errors: Arc<RecentErrors>,
    /// How far the latest requests of each client have got.
    pub request_log: RequestLog,
    /// Why EAP handshakes have failed lately.
    pub failed_handshakes: HandshakeLog,
    /// What this node observes of RADIUS gateways.
    pub gateways: Arc<GatewayMonitor>,
}

impl LoginParts {
    fn new(
        cluster: Decider,
        keys: Arc<Keyring>,
        backends: Backends,
        passwords: PasswordVerifierPool,
    ) -> Self {
        Self {
            gateways: Arc::new(GatewayMonitor::new(cluster.replica())),
            cluster,
            deputy: DeputyParts::default(),
            keys,
            passwords,
            backends,
            admission: Admission::default(),
            user_locks: UserLocks::default(),
            waiting: Arc::default(),
            waiting_phones: Arc::default(),
            refusals: RefusalBatch::default(),
            incomplete: observe::incomplete::IncompleteLogins::default(),
            failure_cache: FailureCache::default(),
            whole_passwords: Default::default(),
            seen_replies: SeenReplies::default(),
            write_limits: Arc::default(),
            failed_names: Arc::default(),
            newcomers: Newcomers::default(),
            pending_activity: Default::default(),
            binds: Arc::default(),
            calls: Arc::default(),
            counters: LoginCounters::new(),
            speedometer: Speedometer::default(),
            page_ports: OnceLock::new(),
            web: web::WebMemory::default(),
            web_refusals: web::WebRefusalLog::default(),
            identifiers: Default::default(),
            secret_uses: SecretUses::default(),
            recent_errors: Arc::default(),
            request_log: RequestLog::default(),
            failed_handshakes: HandshakeLog::default(),
        }
    }
}

impl Logins {
    /// Decides logins on this node's replica.
    pub fn new(cluster: Cluster, keys: Arc<Keyring>, backends: Backends) -> Self {
        Self::with_password_pool(cluster, keys, backends, PasswordVerifierPool::default())
    }

    /// The same, but compares passwords in the pool `passwords`.
    pub fn with_password_pool(
        cluster: Cluster,
        keys: Arc<Keyring>,
        backends: Backends,
        passwords: PasswordVerifierPool,
    ) -> Self {
        Self(Arc::new(LoginParts::new(Decider::cluster(cluster), keys, backends, passwords)))
    }

    /// Logins that `cluster` decides. They share with these what belongs to the node, and nothing that
    /// depends on a state.
    fn deciding_by(&self, cluster: Decider) -> Self {
        let (keys, backends) = (self.keys.clone(), self.backends.clone());
        Self(Arc::new(LoginParts {
            write_limits: self.write_limits.clone(),
            failed_names: self.failed_names.clone(),
            binds: self.binds.clone(),
            calls: self.calls.clone(),
            page_ports: self.page_ports.clone(),
            recent_errors: self.recent_errors.clone(),
            gateways: self.gateways.clone(),
            ..LoginParts::new(cluster, keys, backends, self.passwords.clone())
        }))
    }

    /// How many requests only wait for their users' answers.
    pub fn waiting(&self) -> usize {
        self.waiting.count() + self.alone().map_or(0, |alone| alone.waiting.count())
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
    pub fn recording(&self, spoken: PromptKey) -> Option<Recording> {
        self.cluster.look(|state| state.recording(spoken).cloned())
    }

    /// Whether this side can commit decisions now. [`Logins::serves`] asks both.
    pub fn is_ready(&self) -> bool {
        self.cluster.is_ready() && !self.cluster.look(State::is_outdated)
    }

    /// Whether this node can decide logins now: with the cluster, or alone as a deputy.
    pub fn serves(&self) -> bool {
        self.is_ready() || self.alone().is_some_and(|alone| alone.is_ready())
    }

    /// Whether this node decides alone, and hears no leader. What needs the cluster then fails at once,
    /// so that its caller has time to ask another node.
    pub fn lacks_cluster(&self) -> bool {
        self.alone().is_some() && !self.cluster.replica().status().in_contact
    }

    /// Waits until this side's state has everything that was decided before.
    async fn catch_up(&self) -> Result<(), ReadError> {
        if self.lacks_cluster() {
            return Err(ReadError::NoQuorum);
        }
        self.cluster.catch_up().await
    }

    /// Proposes a command, and proposes it again if its fate is unknown. That is safe: both entries
    /// have the same request id, so the second repeats the decision of the first.
    async fn propose(&self, command: Command) -> Result<Applied, ProposeError> {
        if self.lacks_cluster() {
            return Err(ProposeError::NoLeader);
        }
        let sign_ins = if let Command::ConcludeAll(all) = &command { all.0.len() } else { 1 };
        let pending = self.admission.begin(sign_ins);
        let mut proposals = 0;
        loop {
            proposals += 1;
            let begun = clock::monotonic();
            match self.cluster.propose(command.clone()).await {
                Err(ProposeError::OutcomeUnknown) if proposals < PROPOSALS_MAX => {}
                Err(error) => return Err(error),
                Ok(applied) => {
                    let delay = clock::monotonic().saturating_sub(begun);
                    self.speedometer.commits.note((), begun);
                    pending.applied(delay, || self.cluster.replica().unloaded_commit_time());
                    return Ok(applied);
                }
            }
        }
    }

    /// Returns what `find` finds. If it finds nothing, it looks again on a fresh state, because
    /// another node may have recorded it a moment ago.
    async fn find<T>(&self, find: impl Fn(&State) -> Option<T>) -> Result<Option<T>, ReadError> {
        if let Some(found) = self.cluster.look(&find) {
            return Ok(Some(found));
        }
        self.catch_up().await?;
        Ok(self.cluster.look(find))
    }
}
