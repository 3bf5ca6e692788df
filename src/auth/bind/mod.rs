//! A bind of an LDAP application, from its name and password to the response.
//!
//! ```text
//!   name ── whom does it mean? ─┬─ a lookup account ── its password is enough
//!                               └─ anybody else ────── Logins::authenticate
//! ```
//!
//! The directory checks the password on the connection that the application will use. That
//! connection and the directory's success stay here until the login is accepted. In every other
//! case the connection is closed, so a front never holds the rights of somebody who was not accepted.

mod bound;
mod enrolment_mail;
mod lookup;
pub mod own_directory;
mod refusal;
pub(crate) mod state;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use watchword_base::{clock, compiled_here, random};
use watchword_core::client::{Client, LookupAccount, SecondFactor};
use watchword_core::directory::Directory;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::id::{ClientId, DirectoryId, RequestId, UserId};
use watchword_core::login::access::evidence::Evidence;
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_directory::{BindAccount, BindMessage, DirectoryConnection};
use watchword_keys::Keyring;
use zeroize::Zeroizing;

use self::bound::BindBasis;
pub use self::bound::Bound;
use self::enrolment_mail::EnrolmentMails;
use self::lookup::LookupGuesses;
use self::refusal::RefusalForms;
use self::state::{BindState, DirectoryBind, Subject};
use crate::examine::bind_person::Identity;
use crate::{
    Backends, Credential, Decider, DirectoryAccess, Error, Limits, Logins, Observations, Outcome,
    PasswordVerifierPool, Replies, Request, Requester, Trace, Verifier,
};

const SUCCESS: u32 = 0;

/// A bind with a name and a password.
pub struct BindRequest {
    /// The application.
    pub client: ClientId,
    /// Its revision when the front admitted the bind.
    pub revision: u64,
    /// Its address, for the record. LDAP does not say where the user is.
    pub peer: Option<IpAddr>,
    /// The name, in any form.
    pub name: String,
    /// The password, and whatever the user has typed after it.
    pub password: Zeroizing<Vec<u8>>,
    /// The id of the application's message.
    pub message_id: i32,
    /// The message's whole element of controls; empty if it has none.
    pub controls: Vec<u8>,
    /// The application's connection to the directory, if it has no request in progress.
    pub connection: Option<DirectoryConnection>,
    /// Makes it an administrator's test, whose steps are written down here.
    pub test: Option<Trace>,
}

impl BindRequest {
    /// The first message of a connection, without controls.
    pub fn new(
        client: ClientId,
        revision: u64,
        name: impl Into<String>,
        password: Zeroizing<Vec<u8>>,
    ) -> Self {
        Self {
            client,
            revision,
            peer: None,
            name: name.into(),
            password,
            message_id: 1,
            controls: Vec::new(),
            connection: None,
            test: None,
        }
    }
}

/// The decision about a bind.
pub enum BindOutcome {
    /// The application's connection now has the rights of `bound`.
    Accepted {
        /// The whole message for the application.
        response: Vec<u8>,
        /// The bound connection to the directory, if the client has one.
        connection: Option<DirectoryConnection>,
        /// The account.
        bound: Bound,
        /// The recorded login. A lookup account has none.
        login: Option<Outcome>,
    },
    /// The application's connection is anonymous.
    Refused {
        /// The whole message for the application.
        response: Vec<u8>,
        /// Why; for the record, not for the application.
        reason: Reason,
        /// The recorded login, if it is over.
        login: Option<Outcome>,
    },
}

/// What a node remembers between binds.
#[derive(Default)]
pub(crate) struct BindMemory {
    lookup_guesses: LookupGuesses,
    refusal_forms: RefusalForms,
    enrolment_mails: EnrolmentMails,
}

/// One bind, and its client as it was when the bind came.
struct BindContext {
    id: ClientId,
    client: Client,
    directory: Option<(DirectoryId, Arc<Directory>)>,
    /// Whether the directory has turned out to be Active Directory.
    is_windows: bool,
    message: BindMessage,
    /// When the application gives up.
    until: Instant,
}

impl BindContext {
    fn lookup_accounts(&self) -> &[LookupAccount] {
        self.client.ldap().map(|ldap| &*ldap.lookup_accounts).unwrap_or_default()
    }

    /// The accept of a bind. `held` is what a directory has answered.
    fn accepted(
        &self,
        held: Option<(Vec<u8>, DirectoryConnection)>,
        bound: Bound,
        login: Option<Outcome>,
    ) -> Result<BindOutcome, Error> {
        let (response, connection) = match (held, &self.directory) {
            (Some((response, connection)), Some(_)) => (response, Some(connection)),
            (None, None) => (self.message.response(SUCCESS, "", &[]), None),
            (Some(_), None) | (None, Some(_)) => return Err(Error::UnexpectedResult),
        };
        Ok(BindOutcome::Accepted { response, connection, bound, login })
    }
}

/// Turns LDAP binds into sign-ins.
pub struct Binds {
    /// The state that has the applications.
    pub decider: Decider,
    /// Where a front notes what it sees.
    pub observations: Arc<Observations>,
    logins: Logins,
    keys: Arc<Keyring>,
    backends: Backends,
    directories: Arc<DirectoryAccess>,
    passwords: PasswordVerifierPool,
    replies: Arc<Replies>,
    limits: Arc<Limits>,
    verifier: Arc<Verifier>,
    memory: Arc<BindMemory>,
}

impl Logins {
    /// What the LDAP front needs.
    pub fn binds(&self) -> Arc<Binds> {
        Arc::new(Binds {
            decider: self.decider.clone(),
            observations: self.observations.clone(),
            logins: self.clone(),
            keys: self.node.keys.clone(),
            backends: self.node.backends.clone(),
            directories: self.directories.clone(),
            passwords: self.node.passwords.clone(),
            replies: self.replies.clone(),
            limits: self.limits.clone(),
            verifier: self.verifier.clone(),
            memory: self.node.bind_memory.clone(),
        })
    }
}

impl Binds {
    /// Decides a bind, within its client's time-out.
    ///
    /// # Errors
    /// When nothing could be decided. That is not a refusal: the application should ask another
    /// node.
    #[compiled_here]
    pub async fn bind(self: &Arc<Self>, bind: BindRequest) -> Result<BindOutcome, Error> {
        // A wrong password must count, even if the application leaves at once.
        let side = match self.logins.fork_for(bind.client) {
            Some(fork) => fork.binds(),
            None => self.clone(),
        };
        let deciding = tokio::spawn(async move { side.decide_bind(bind).await });
        deciding.await.map_err(|_| Error::UnexpectedResult)?
    }

    /// Opens an anonymous connection to the directory of `client`. `None`: it has no directory.
    ///
    /// # Errors
    /// When no server of the directory answers, or the client is gone.
    #[compiled_here]
    pub async fn connect_directory(
        &self,
        client: ClientId,
    ) -> Result<Option<DirectoryConnection>, Error> {
        let directory = self.decider.look(|state| Some(directory_of(state, state.client(client)?)));
        let Some((id, directory)) = directory.ok_or(Error::ClientChanged)? else { return Ok(None) };
        let connected = self.directories.connect(id, &directory).await;
        connected.map(Some).map_err(|error| self.observations.directory_failed(error))
    }

    /// The user whom a bind with `name` at this revision of `client` would sign in. It checks no password.
    ///
    /// # Errors
    /// When no server of the directory answers, or the client has changed.
    #[compiled_here]
    pub async fn user_of_bind(
        &self,
        client: ClientId,
        revision: u64,
        name: &str,
    ) -> Result<Option<UserId>, Error> {
        let context =
            self.bind_context(&BindRequest::new(client, revision, name, Zeroizing::default()))?;
        let Some((id, directory)) = &context.directory else {
            let named = self.decider.look(|state| own_directory::login_name(state, name));
            return Ok(named.and_then(|(_, user)| user));
        };
        let lookups = context.lookup_accounts();
        let preparing = self.directories.prepare_bind(*id, directory, name, lookups, None);
        let prepared = timeout_at(context.until, preparing).await.map_err(|_| Error::Timeout)?;
        let (account, prepared) =
            prepared.map_err(|error| self.observations.directory_failed(error))?;
        let BindAccount::Person(person) = account else { return Ok(None) };
        let request = login_request(&context, name, Zeroizing::default(), None, None)?;
        let entry =
            DirectoryBind::new((*id, directory.revision), person, context.message, prepared);
        Ok(match self.verifier.identity(&request, &entry) {
            Identity::User(user) => Some(user),
            Identity::Unknown | Identity::Unclear => None,
        })
    }

    async fn decide_bind(&self, bind: BindRequest) -> Result<BindOutcome, Error> {
        let mut context = self.bind_context(&bind)?;
        let BindRequest { name, password, peer, connection, test, .. } = bind;
        let mut request = login_request(&context, &name, password, peer, test)?;
        let subject = match context.directory.clone() {
            None => match self.decider.look(|state| own_directory::login_name(state, &name)) {
                Some((_, Some(user))) if self.is_lookup_user(&context, user) => {
                    return self.bind_lookup_user(&context, &request, user).await;
                }
                Some((username, _)) => {
                    request.username = username.into();
                    Subject::Own
                }
                None => Subject::Nobody,
            },
            Some((id, directory)) => {
                let lookups = context.lookup_accounts();
                let preparing =
                    self.directories.prepare_bind(id, &directory, &name, lookups, connection);
                let prepared = timeout_at(context.until, preparing).await;
                let prepared = prepared.map_err(|_| Error::Timeout)?;
                let (account, prepared) =
                    prepared.map_err(|error| self.observations.directory_failed(error))?;
                context.is_windows = prepared.is_windows();
                match account {
                    BindAccount::Lookup { account, dn } => {
                        let lookup = (account, dn);
                        return self.bind_lookup_entry(&context, &request, lookup, prepared).await;
                    }
                    BindAccount::Person(person) => {
                        let (directory, message) = ((id, directory.revision), &context.message);
                        request.trace_step(format_args!("the username resolves to {}", person.dn));
                        let bind = DirectoryBind::new(directory, person, message.clone(), prepared);
                        // The entry may belong to a user of whom this node has not heard yet.
                        if !matches!(self.verifier.identity(&request, &bind), Identity::User(_)) {
                            self.decider.catch_up().await?;
                        }
                        Subject::Entry(Box::new(bind))
                    }
                    BindAccount::Unknown => Subject::Nobody,
                }
            }
        };
        self.log_in(&context, request, subject).await
    }

    /// Runs the login of anybody but a lookup account.
    async fn log_in(
        &self,
        context: &BindContext,
        mut request: Request,
        subject: Subject,
    ) -> Result<BindOutcome, Error> {
        let (state, username) = (Arc::new(BindState::new(subject)), request.username.clone());
        request.bind = Some(state.clone());
        request.timeout = context.until.saturating_duration_since(tokio::time::Instant::now());
        // An administrator's test grants nothing, so it has no evidence.
        let is_test = request.asker == Asker::AdminTest;
        let accepted = |user: Option<UserId>, login| {
            let dn = match (state.directory(), user) {
                (Some(bind), _) => bind.person.dn.clone(),
                (None, Some(user)) => self.decider.look(|it| own_directory::user_dn(it, user)),
                (None, None) => return Err(Error::UnexpectedResult),
            };
            let held = state.directory().and_then(DirectoryBind::release);
            let evidence = match login {
                Some(Outcome::Accept { attempt, .. }) if !is_test => {
                    self.decider.look(|it| it.evidence_of(attempt)).ok_or(Error::ClientChanged)?
                }
                _ => Evidence::missing(context.id, SecondFactor::Any, clock::now()),
            };
            let basis = BindBasis::SignIn(Arc::new(evidence));
            context.accepted(held, Bound { dn, user, basis }, login)
        };
        let decided = tokio::select! {
            biased;
            () = state.password_was_right(), if Mutant::ReleaseBindEarly.is_active() => {
                return accepted(self.decider.look(|it| it.named(&username).map(|(id, _)| id)), None);
            }
            decided = self.logins.authenticate(request) => decided,
        };
        let user_of = |attempt| self.decider.look(|it| it.attempts().get(attempt)?.user);
        let said = state.directory().and_then(DirectoryBind::answer);
        match decided {
            Ok(login @ Outcome::Accept { attempt, .. }) => accepted(user_of(attempt), Some(login)),
            Ok(login @ Outcome::Reject { reason, attempt, .. }) => {
                if reason == Reason::DeviceMissing {
                    self.mail_portal_link(attempt);
                }
                self.refuse_bind(context, reason, said, Some(login))
            }
            // The node works. If the application asked another one, the user would be asked again.
            Err(Error::Unanswered | Error::Timeout)
                if state.is_asked() && self.decider.is_ready() =>
            {
                self.refuse_bind(context, Reason::Unanswered, said, None)
            }
            Ok(Outcome::Challenge { .. } | Outcome::DirectoryChallenge { .. }) => {
                Err(Error::UnexpectedResult)
            }
            Err(error) => Err(error),
        }
    }

    fn bind_context(&self, bind: &BindRequest) -> Result<BindContext, Error> {
        let id = u32::try_from(bind.message_id).map_err(|_| Error::UnexpectedResult)?;
        let message = BindMessage { id, controls: bind.controls.clone() };
        self.decider.look(|state| {
            let client = state.client(bind.client).filter(|client| client.ldap().is_some());
            let client = client.filter(|client| client.accepts_revision(bind.revision));
            let client = client.ok_or(Error::ClientChanged)?.clone();
            let until = tokio::time::Instant::now() + Duration::from_millis(client.pace.timeout_ms);
            let directory = directory_of(state, &client);
            Ok(BindContext {
                id: bind.client,
                client,
                directory,
                is_windows: false,
                message,
                until,
            })
        })
    }
}

/// Each bind is a request of its own, so only its client's burst setting lets a passcode come twice.
fn login_request(
    context: &BindContext,
    name: &str,
    password: Zeroizing<Vec<u8>>,
    peer: Option<IpAddr>,
    test: Option<Trace>,
) -> Result<Request, Error> {
    let id = random::bytes().map(RequestId).map_err(|error| Error::Challenge(error.into()))?;
    let Client { revision, policy, pace, .. } = &context.client;
    let (asker, revision, remote) = match test {
        Some(_) => (Asker::AdminTest, 0, Some("console".to_owned())),
        None => {
            (Asker::Client(context.id), *revision, peer.map(|it| it.to_canonical().to_string()))
        }
    };
    let (policy, timeout) = (policy.clone(), Duration::from_millis(pace.timeout_ms));
    let requester = Requester { asker, revision, policy, timeout };
    let mut request = Request::new(id, requester, name, Credential::Typed(password));
    request.tested_client = test.is_some().then_some(context.id);
    // The address is the application's. If it counted as the user's place, a trusted network would
    // exempt everybody.
    request.remote = remote.unwrap_or_default().into();
    request.gateway = peer.filter(|_| test.is_none()).map(GatewayIdentity::at).map(Arc::new);
    request.trace = test;
    Ok(request)
}

fn directory_of(state: &State, client: &Client) -> Option<(DirectoryId, Arc<Directory>)> {
    let id = client.ldap_directory()?;
    Some((id, state.directory(id)?.clone()))
}
