//! What a front passes to [`super::Logins::authenticate`], and what it gets back.

pub(crate) mod browser_proofs;
mod claim;
pub(crate) mod login_context;

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use smol_str::SmolStr;
use watchword_base::sender;
use watchword_cluster::{ProposeError, ReadError};
use watchword_core::client::reply_rule::ReplyPolicy;
use watchword_core::client::{ClientPolicy, FirstFactor};
use watchword_core::command::{FirstProof, Typed};
use watchword_core::factor::TYPED_BYTES_MAX;
use watchword_core::gateway::{GatewayIdentity, SessionDescription};
use watchword_core::id::{ClientId, DirectoryId, RequestId, UserId};
use watchword_core::login::access::policy;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::login::attempt::{Acceptance, Asker, Reason};
use watchword_core::login::browser::Browser;
use watchword_core::login::lockout::admission::{Approach, Entrance};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_directory::{DirectoryError, Relayed, RelayedReply};
use watchword_keys::KeyError;
use zeroize::Zeroizing;

use crate::bind::state::{BindState, DirectoryBind};
use crate::examine::directory_answers::DirectoryAnswers;
use crate::{BrowserProofs, FirstPasskey, PasskeyAnswer};

/// One login, as far as a client has described it. Only [`Request::new`] makes one.
pub struct Request {
    /// Equal for every copy of the same request, on any node.
    pub id: RequestId,
    /// The session that the login is for, as the client describes it. `None`: the description does
    /// not tell one login from another, or it is not protected, so anybody may have written it.
    pub session: Option<Session>,
    /// The gateway or server that has sent the request. `None` at a page.
    pub gateway: Option<Arc<GatewayIdentity>>,
    /// How the gateway identifies the session, if its application uses Disconnect.
    pub gateway_session: Option<Arc<SessionDescription>>,
    /// The client, or the console.
    pub asker: Asker,
    /// The client's revision from which `policy` was taken; zero for the console.
    pub client_revision: u64,
    /// How this client's users are authenticated.
    pub policy: ClientPolicy,
    /// What an accept carries, if the client speaks RADIUS.
    pub reply_policy: ReplyPolicy,
    /// The user name as the client has sent it.
    pub username: SmolStr,
    /// What the user shows.
    pub credential: Credential,
    /// The rest of the request, for directories that speak the client's protocol. It contains what
    /// the client has sent in place of a password.
    pub relayed: Relayed,
    /// The token of the challenge that this request answers.
    pub challenge: Option<Box<[u8]>>,
    /// Where the user is, as far as the client tells.
    pub remote: SmolStr,
    /// The address of the gateway or program that has reported `remote`. It serves only to be denied.
    pub sender: SmolStr,
    /// The user's browser, if the login is at a page.
    pub browser: Browser,
    /// What that browser shows by itself.
    pub proofs: BrowserProofs,
    /// What the app tells the user besides. May be empty.
    pub text: SmolStr,
    /// Whether `remote` is protected by a signature or TLS. If not, it cannot replace the passcode.
    pub is_remote_signed: bool,
    /// Whether `remote` is the client's own address, which all of its users share.
    pub(crate) is_remote_the_client: bool,
    /// Whether the request is protected by a signature or TLS. If not, anybody on the path may have
    /// changed the name in it.
    pub is_signed: bool,
    /// How long the client waits for the answer.
    pub timeout: Duration,
    /// Whether the client polls for the result, in place of waiting for a user who is asked out of
    /// band.
    pub is_polling: bool,
    /// Whether the client repeats its question after a mistake. Then a wrong passcode counts as a
    /// failure, but leaves the challenge open.
    pub allows_retry: bool,
    /// Whether Windows checks the password again after an accept, and has its user change an expired
    /// one.
    pub is_windows_logon: bool,
    /// Whether the client cannot show its user a question, although the user can type.
    pub cannot_prompt: bool,
    /// Whether the client may begin the login again with another response, as it does when an EAP
    /// handshake is lost. Then the session says which login a request continues.
    pub may_restart: bool,
    /// Where the steps of the examination are written down.
    pub trace: Option<Trace>,
    /// The client that an administrator's test is about.
    pub tested_client: Option<ClientId>,
    /// Whether that test uses the stored password, as a sign-in during a directory outage would.
    pub is_outage_drill: bool,
    /// Whether a right first factor leads to a ticket, and not yet to a question.
    pub(crate) wants_ticket: bool,
    /// The first factor that a ticket shows, and whose it is. Then the credential is the second factor.
    pub(crate) first_shown: Option<(UserId, FirstProof)>,
    /// What directories have answered so far.
    pub(crate) directory_answers: DirectoryAnswers,
    /// The bind, if the login is for one.
    pub(crate) bind: Option<Arc<BindState>>,
    /// What the latest examination has noticed besides its finding.
    pub(crate) observed: Mutex<Observed>,
}

/// What an examination notices on its way, and `apply` must know.
#[derive(Clone, Copy, Default)]
pub(crate) struct Observed {
    pub(crate) entrance: Entrance,
    pub(crate) typed: Typed,
    /// The directory whose active emergency covers the sign-in.
    pub(crate) emergency: Option<DirectoryId>,
}

/// The client that asks for a login, as the front knew it when the request came.
pub struct Requester {
    /// The client, and what it asks for.
    pub asker: Asker,
    /// The client's revision from which `policy` was taken; zero for an administrator's test.
    pub revision: u64,
    /// How this client's users are authenticated.
    pub policy: ClientPolicy,
    /// How long the client waits for the answer.
    pub timeout: Duration,
}

/// The session that a login is for, as its client describes it. A client that gives up on a request
/// and sends another describes the same session.
pub struct Session {
    /// A hash of the whole description.
    pub digest: [u8; 32],
    /// The same without the port from which the user connects. It differs when the user begins
    /// again.
    pub place: [u8; 32],
    /// Whether the next session of the same user from the same place would have another
    /// description.
    pub is_unique: bool,
}

/// What the user shows to log in.
pub enum Credential {
    /// The text that the user has typed: password, passcode or both, as the policy says.
    Typed(Zeroizing<Vec<u8>>),
    /// Something that was computed from the password. It is in [`Request::relayed`]. Some
    /// directories can check it. This node can check MS-CHAPv2, for users who are allowed to use
    /// it.
    Response {
        /// Whether the user can be asked for a passcode as the answer to it.
        takes_challenge: bool,
    },
    /// A signature of a passkey, in answer to a question.
    Passkey(Box<PasskeyAnswer>),
    /// The name alone: the client has checked the password. A gateway that sends this shows its
    /// users nothing; a program does.
    Nothing,
}

impl Credential {
    /// The typed text; empty if the client has sent something else.
    pub(crate) fn typed(&self) -> &[u8] {
        match self {
            Self::Typed(typed) => typed,
            Self::Response { .. } | Self::Passkey(_) | Self::Nothing => &[],
        }
    }
}

impl Request {
    /// A login of `username`, who shows `credential`. The front then sets the fields that its
    /// protocol knows. The defaults trust nothing: the request is unsigned, belongs to no session,
    /// answers no challenge, and does not say where the user is.
    pub fn new(
        id: RequestId,
        requester: Requester,
        username: impl Into<SmolStr>,
        credential: Credential,
    ) -> Self {
        Self {
            id,
            session: None,
            gateway: None,
            gateway_session: None,
            asker: requester.asker,
            client_revision: requester.revision,
            policy: requester.policy,
            reply_policy: ReplyPolicy::default(),
            username: username.into(),
            credential,
            relayed: Relayed::default(),
            challenge: None,
            remote: SmolStr::default(),
            sender: SmolStr::default(),
            browser: Browser::default(),
            proofs: BrowserProofs::default(),
            text: SmolStr::default(),
            is_remote_signed: false,
            is_remote_the_client: false,
            is_signed: false,
            timeout: requester.timeout,
            is_polling: false,
            allows_retry: false,
            is_windows_logon: false,
            cannot_prompt: false,
            may_restart: false,
            trace: None,
            tested_client: None,
            is_outage_drill: false,
            wants_ticket: false,
            first_shown: None,
            directory_answers: DirectoryAnswers::default(),
            bind: None,
            observed: Mutex::default(),
        }
    }

    /// What the latest examination has noticed.
    pub(crate) fn observed(&self) -> MutexGuard<'_, Observed> {
        self.observed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The bind at a directory, if the login is for one.
    pub(crate) fn directory_bind(&self) -> Option<&DirectoryBind> {
        self.bind.as_ref()?.directory()
    }

    /// Where the user is, if that is known.
    pub(crate) fn place(&self) -> Option<&str> {
        policy::place(&self.remote, self.is_remote_signed).filter(|place| sender::is_place(place))
    }

    /// If the request may come from a denied network, makes that its address. So no text in place of an IP
    /// address avoids the denial, and the record shows what was denied.
    pub(crate) fn expose_denied_address(&mut self) {
        if self.policy.denied_networks.is_empty() || self.policy.denies(&self.remote).is_some() {
            return;
        }
        for address in sender::possible_addresses(&self.remote, &self.sender) {
            if self.policy.denied_networks.iter().any(|network| network.contains(&address)) {
                self.remote = address.to_string().into();
                self.is_remote_signed = false;
                return;
            }
        }
    }

    /// Whether the user can be asked for a passcode, or shown a number.
    pub(crate) fn takes_challenge(&self) -> bool {
        match &self.credential {
            Credential::Typed(_) | Credential::Passkey(_) => {
                self.bind.is_none() && !self.cannot_prompt
            }
            Credential::Response { takes_challenge } => *takes_challenge,
            Credential::Nothing => self.is_polling,
        }
    }

    /// This request of `user` as the rules of access see it, before its first factor is known.
    pub(crate) fn situation<'a>(
        &'a self,
        state: &'a State,
        user: Option<(UserId, &'a User)>,
        now: Timestamp,
    ) -> Situation<'a> {
        let origin = Origin {
            address: &self.remote,
            is_signed: self.place().is_some(),
            is_name_authentic: false,
            browsers: &self.proofs.remembered,
            entrance: self.observed().entrance,
            evidence: None,
        };
        let (asker, client) = (self.asker, self.asker.client().or(self.tested_client));
        Situation { state, asker, client, policy: &self.policy, user, origin, now }
    }

    /// Whether `user` may go on with this request; see [`State::admit`].
    pub(crate) fn admit(
        &self,
        state: &State,
        user: (UserId, &User),
        now: Timestamp,
    ) -> Result<(), Reason> {
        let origin = self.situation(state, Some(user), now).origin;
        state.admit(Approach::new(self.asker, &self.policy, origin), user, now)
    }

    /// Whether the name certainly belongs to the user who has shown the factor `first`. If the
    /// client has checked the password itself, it must have signed the name. Otherwise nothing may
    /// replace the second factor.
    pub(crate) fn is_name_authentic(&self, first: FirstProof) -> bool {
        !first.is_vouched() || self.is_signed || self.asker == Asker::AdminTest
    }

    /// Whether the request contains something that can be checked as the first factor. A password
    /// can be too long, or it can be missing although the client has not checked it.
    pub(crate) fn can_be_checked(&self) -> bool {
        match &self.credential {
            Credential::Typed(typed) => typed.len() <= TYPED_BYTES_MAX,
            Credential::Response { .. } => true,
            Credential::Passkey(_) => self.challenge.is_some(),
            Credential::Nothing => {
                self.policy.first_factor == FirstFactor::None || self.passkey_alone().is_some()
            }
        }
    }

    /// The passkey, if the user has shown it and nothing else.
    pub(crate) fn passkey_alone(&self) -> Option<&FirstPasskey> {
        self.proofs.passkey.as_deref().filter(|_| matches!(self.credential, Credential::Nothing))
    }

    /// Writes a step down, if there is a trace.
    pub(crate) fn trace_step(&self, step: fmt::Arguments<'_>) {
        if let Some(trace) = &self.trace {
            trace.push(step);
        }
    }
}

impl Error {
    /// Whether this happens in ordinary logins, or has an alert of its own, so that it need not be logged.
    pub fn is_usual(&self) -> bool {
        matches!(self, Self::Unanswered | Self::Superseded | Self::Busy)
    }

    /// Whether the reason lies in this request, so that no other node could decide it either.
    pub fn is_of_request(&self) -> bool {
        matches!(self, Self::Directory(error) if error.is_of_request())
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request")
            .field("id", &self.id)
            .field("asker", &self.asker)
            .field("username", &self.username)
            .field("answers_challenge", &self.challenge.is_some())
            .finish_non_exhaustive()
    }
}

/// The steps of one login, for the administrator who tests it. Contains no secret.
#[derive(Clone, Default)]
pub struct Trace {
    steps: Arc<Mutex<Vec<String>>>,
    /// What the sign-in log keeps about the test.
    label: Option<Arc<str>>,
}

impl Trace {
    /// The trace of a test whose sign-ins get `label` in the log.
    pub fn labelled(label: Option<Arc<str>>) -> Self {
        Self { label, ..Self::default() }
    }

    fn push(&self, step: fmt::Arguments<'_>) {
        self.steps.lock().unwrap_or_else(PoisonError::into_inner).push(step.to_string());
    }

    /// The steps so far.
    pub fn steps(&self) -> Vec<String> {
        self.steps.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// What the front answers. Only [`Outcome::Accept`] lets a user in, and only an applied log entry
/// can lead to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The user may enter.
    Accept {
        /// Why the user was accepted, such as the second factor that was shown.
        by: Acceptance,
        /// Number of the attempt in the record.
        attempt: u64,
        /// True when this repeats an earlier decision on the same request.
        repeated: bool,
        /// What the client is told about the user's access.
        grant: Box<Grant>,
    },
    /// A directory asks the user a question of its own.
    DirectoryChallenge {
        /// A sealed token that comes back with the answer, to any node.
        token: Vec<u8>,
        /// The question, as attributes for the reply.
        reply_attributes: Option<RelayedReply>,
    },
    /// The first factor was right; the passcode is missing.
    Challenge {
        /// A sealed token that comes back with the answer, to any node.
        token: Vec<u8>,
        /// What to ask the user.
        prompt: SmolStr,
        /// Seconds within which the answer must come.
        seconds: u64,
    },
    /// The user may not enter.
    Reject {
        /// Why; for the record, not for the user.
        reason: Reason,
        /// Number of the attempt in the record, or [`Outcome::NO_ATTEMPT`].
        attempt: u64,
        /// True when this repeats an earlier decision on the same request.
        repeated: bool,
        /// Attributes that a directory adds to the reply.
        reply_attributes: Option<RelayedReply>,
    },
}

impl Outcome {
    /// The number in a refusal that the log has no record of.
    pub const NO_ATTEMPT: u64 = u64::MAX;
}

/// What the reply tells the client about an accepted user. The front translates it into the
/// client's protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    /// What the accept carries. The client may have been changed since it sent the request.
    pub policy: ReplyPolicy,
    /// The user's groups, if a reply rule of the policy is for a group. Empty for a user whom
    /// Watchword does not know.
    pub groups: Arc<[Arc<str>]>,
    /// Attributes that a directory adds to the reply.
    pub reply_attributes: Option<RelayedReply>,
    /// How often the gateway should report the session, if its application uses Disconnect.
    pub interim_seconds: Option<u32>,
}

/// The login could not be decided. This is never a refusal: the client should ask another node.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The log did not take the decision, or its fate is unknown.
    #[error("cannot save the sign-in result")]
    Propose(#[from] ProposeError),
    /// A sealed secret could not be used.
    #[error("cannot use a stored secret of user {username:?}")]
    Key {
        /// The user.
        username: SmolStr,
        /// Why.
        source: KeyError,
    },
    /// The client does not wait any longer. The login may still be decided; a copy of the request
    /// then gets the decision.
    #[error("the sign-in timed out")]
    Timeout,
    /// The same, because the user has not answered yet. Another request of the same login continues
    /// to wait for the answer.
    #[error("the user has not responded yet")]
    Unanswered,
    /// The user has shown only a passkey, and that is not enough here. The same signature counts
    /// together with the password.
    #[error("a password is required in addition to the passkey")]
    PasswordNeeded,
    /// The login continues with another request, which gets the answer.
    #[error("this request was superseded by a newer request for the same sign-in")]
    Superseded,
    /// This node cannot get a fresh state. An old state may not show that the user is locked, or
    /// that the password was changed.
    #[error("cannot read current data from the cluster")]
    Read(#[from] ReadError),
    /// This node's clock or state differs from that of the other nodes.
    #[error("this node cannot process sign-ins: {0}")]
    NodeUnfit(String),
    /// A directory has not said whether the password is right.
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    /// The client asks more often than its rate allows.
    #[error("the application exceeded its rate limit for sign-ins per second")]
    RateLimited,
    /// The cluster has more sign-ins than it can commit in time. Nothing of this one was examined.
    #[error("the node is overloaded; retry later")]
    Busy,
    /// Too many passwords wait to be compared.
    #[error("too many pending password verifications")]
    Overloaded,
    /// A copy of the request was decided, but the attributes of the directory's reply are lost.
    /// They may limit what the user may do, so the node must not accept without them.
    #[error("the reply attributes for this sign-in are no longer available")]
    ReplyLost,
    /// The attributes for the reply could not be sealed.
    #[error("cannot encrypt the reply attributes")]
    Reply(#[source] KeyError),
    /// An administrator has replaced the client's secret or its address. The client must send the
    /// request again with the new ones.
    #[error("the application was modified during the sign-in")]
    ClientChanged,
    /// The state changed during every examination.
    #[error("the data changed repeatedly while the sign-in was being evaluated")]
    StateChanging,
    /// The passwords' worker pool is shut down, or one of its threads died.
    #[error("cannot verify the password")]
    Password,
    /// A challenge could not be made.
    #[error("cannot create a challenge")]
    Challenge(#[source] KeyError),
    /// A code, a token or a signature for a web application could not be made.
    #[error("cannot create the response for the web application")]
    Web(#[source] KeyError),
    /// The entry's result has the wrong kind: an internal contradiction.
    #[error("the cluster returned an unexpected result")]
    UnexpectedResult,
}
