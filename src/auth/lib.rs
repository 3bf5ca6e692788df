//! One login, from the request that a front has read to the outcome that it answers with.
//!
//! [`Logins::authenticate`] does all of it. The node examines the request against its own copy of
//! the state, which may be old. It proposes its finding as one log entry. A user gets in only when
//! that entry has been applied.
//!
//! [`Logins`] is a pipeline over components. Each owns its fields, and uses only those in the rows
//! below its own.
//!
//! | Component | Folder | Does |
//! |---|---|---|
//! | [`ApiSignIns`], [`Binds`], [`Transactions`] | `api_login`, `bind`, `transaction` | Turn an API call, an LDAP bind or a Windows logon into a sign-in |
//! | [`Logins`] | `authenticate.rs`, `logins.rs` | Takes one request through its steps |
//! | [`Verifier`], [`Prompts`], [`Deputy`] | `examine`, `out_of_band`, `alone` | Examine a request; ask the user's phone; keep the rules of offline mode |
//! | [`web::WebTokens`], [`RadiusClients`] | `web`, `gateway` | Issue SSO tokens; take accounting |
//! | [`Limits`], `Retries` | `limit`, `retry` | Limit guesses; recognise a repeated request |
//! | [`Factors`], [`Replies`], [`Tickets`], [`Observations`] | `factor`, `reply`, `observe` | Verify one factor; make challenges, outcomes and tickets; count and log |
//! | [`DirectoryAccess`] | `directory_access` | Asks a directory, from this node or through another |
//! | [`Decider`] | `decider` | Reads the state and proposes |

mod alone;
mod api_login;
mod authenticate;
mod backends;
mod bind;
mod decider;
mod directory_access;
mod examine;
mod factor;
mod gateway;
mod limit;
mod logins;
mod observe;
mod out_of_band;
mod reply;
mod request;
mod retry;
mod transaction;
pub mod web;

pub use alone::{
    AlonePeriod, Deputy, DeputyStatus, JournalFile, JournalStorage, MemoryJournal, StoredLease,
};
pub use api_login::PasswordPrompt;
pub use api_login::{
    ApiLogin, ApiSignIns, LoginInput, LoginStatus, OpenLogin, UserAction, UserAnswer,
};
pub use api_login::{FirstQuestion, PasskeyStart};
pub use api_login::{PageAction, PageRequest, PageStatus, Requirement, Way};
pub use backends::Backends;
pub use bind::{BindOutcome, BindRequest, Binds, Bound, own_directory};
pub use decider::Decider;
pub use decider::peer_request::PeerRequest;
pub use directory_access::DirectoryAccess;
pub use directory_access::health::{DirectoryHealth, NodeReport};
pub use directory_access::reach::Reach;
pub use examine::Verifier;
pub use examine::account_lookup::look_up_accounts;
pub use examine::earlier_errors::EarlierErrors;
pub use examine::newcomer::FetchUser;
pub use factor::Factors;
pub use factor::passcode::generator;
pub use factor::passkey::{PasskeyAnswer, PasskeyError, PasskeyQuestion, new_passkey};
pub use factor::passkey_site::{PagePorts, PasskeySite};
pub use factor::password::{
    HashError, PasswordVerifierPool, check_hash, hash_password, is_hash_of_nothing,
};
pub use factor::password_strength::PasswordOwner;
pub use factor::pin::PinError;
pub use gateway::clients::{AccountingResult, RadiusClients};
pub use gateway::traffic::{
    ClusterTraffic, DropRun, DroppedCaller, DroppedRequest, GatewayJudge, GatewayTraffic,
    GatewayVerdict, Judgement, KnownGateway, MinuteCounts, Misconfiguration, SecretProof,
    TRAFFIC_MINUTES, TrafficEvent, TrafficLog, TrafficReport, TrafficTable, judge_gateways,
    learnt_levels,
};
pub use gateway::{AccountingFeed, AccountingRecord, AccountingUsage, FeedBatch};
pub use gateway::{
    AccountingQueue, DrillWatch, FirstRequest, GatewayMonitor, LatestRequests, QueueFull,
    ReceivedReport,
};
pub use limit::Limits;
pub use limit::admission::Admission;
pub use logins::{LoginParts, Logins};
pub use observe::Observations;
pub use observe::handshake::{FailedHandshake, HandshakeLog};
pub use observe::metrics;
pub use observe::recent_errors::{RECENT, RecentError, RecentErrors};
pub use observe::request_log::{RequestLog, RequestNote, RequestStage};
pub use observe::secret_use::{SecretAge, SecretUse, SecretUses};
pub use observe::speed::NodeSpeed;
pub use out_of_band::Prompts;
pub use out_of_band::app::{APP_PAGE, code_digest, in_groups, new_activation};
pub use out_of_band::app::{
    AppAnswer, AppError, EnrolledApp, answer_text, question_text, removal_text, subscription_text,
    test_push_text,
};
pub use out_of_band::app_question::{ApprovalRequest, StandardQuestion, help_desk_question};
pub use out_of_band::app_token::app_key_text;
pub use out_of_band::fraud_mail::fraud_mail;
pub use out_of_band::letters::{fraud_letter, refusal_letter};
pub use out_of_band::provider_callback::ProviderCallback;
pub use out_of_band::voice_webhook::test_call_url;
pub use reply::Replies;
pub use reply::ticket::{Ticket, Tickets};
pub use request::browser_proofs::{BrowserProofs, FirstPasskey};
pub use request::{Credential, Error, Grant, Outcome, Request, Requester, Session, Trace};
pub use transaction::{Check, CheckOutcome, TransactionStatus, TransactionStep, Transactions};
pub use watchword_delivery::{Subscription, SubscriptionKeys};
pub use watchword_directory::{
    Condition, ConnectedServer, DirectoryConnection, NewPasswordError, Relayed, RelayedReply,
};
