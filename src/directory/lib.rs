//! Directories: asks the customer's LDAP, RADIUS and winbind servers about passwords that Watchword
//! does not keep.
//!
//! A directory's answer is only evidence. The log entry of the login names it, together with the
//! directory's revision. This crate decides nothing and counts nothing. If a directory cannot be
//! asked, that is neither a yes nor a no.

mod condition;
mod contact;
mod failover;
mod ldap;
mod name;
mod password_change;
mod radius;
mod relayed;
mod remote;
mod winbind;

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub use condition::{Condition, Diagnosis};
pub use contact::Contact;
pub use ldap::bind::{
    BindAccount, BindMessage, BindPerson, BindReply, BindResult, ConnectedServer,
    DirectoryConnection, PreparedBind,
};
pub use ldap::setup::{
    BrowsedEntry, Description, EntryKind, EntrySearch, ServerCheck, ServerTrouble, SetupError,
    Survey,
};
pub use ldap::{AccountQuestion, AccountStatus, ServiceAccountStatus};
pub use ldap::{
    DirectoryPerson, DirectoryRead, FullRead, LinkedEntry, Nesting, PickedGroups, ReadError,
    ReadMethod, ReadRequest, ReadStep, ReadSummary, ReportedMemberships, UserAttributeError,
    alias_target, check_filter, check_user_attribute, control,
};
pub use ldap::{DirectoryUser, Dn, EntryRef, Location, Lockout, NameOwner, message, response};
pub use ldap::{compares_names, is_searched};
pub use ldap3::dn_escape;
pub use name::without_domain;
pub use password_change::{NewPasswordError, PasswordReplacement, changes_passwords};
pub use relayed::{Relayed, RelayedReply};
pub use remote::{RemoteAccountQuestion, RemoteQuestion, RemoteReplacement};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::compiled_here;
use watchword_core::directory::{Directory, DirectoryKind, RadiusTransport};
use watchword_core::id::{ClusterId, DirectoryId, ObjectId};
use watchword_core::login::attempt::Reason;
use watchword_core::normalize::composed;
use watchword_core::state::State;
use watchword_core::sync::DirectoryPreset;
use watchword_core::user::name::UserName;
use watchword_keys::tls::TrustError;

use failover::{Fault, HasFault};
use watchword_base::connect::{Dial, over_tcp};
use watchword_base::error_chain::chain;
use watchword_base::text::sent;
use watchword_keys::certificate::ServerCertificate;
use watchword_keys::{KeyError, Keyring, Owner};
use watchword_radius::dictionary::Dictionary;
use watchword_radius::secret::{Secret, SecretError};
use watchword_radius::vendor_secret::VendorSecrets;
use zeroize::Zeroizing;

/// One question to a directory: does this password belong to this user?
#[derive(Clone, Copy)]
pub struct Question<'a> {
    /// The user's name, as the user typed it. In the directory, Watchword's folded form may be the
    /// name of another user.
    pub name: &'a str,
    /// The user's entry. A directory that searches looks for it, and not for the name.
    pub entry: Option<EntryRef>,
    /// The password. `None`: the client has sent something else instead, which is in `relayed`.
    pub password: Option<&'a [u8]>,
    /// What else the client has sent, for a directory that speaks the client's protocol.
    pub relayed: &'a Relayed,
    /// If this is the answer to a question of the directory: where the directory continues.
    pub continuation: Option<&'a Continuation>,
    /// Whether Watchword does not know this user. The reply then lists the names by which the
    /// directory knows the user.
    pub is_stranger: bool,
    /// The cluster that asks. If a request comes back to the same cluster, it must not loop.
    pub cluster: ClusterId,
}

/// Where a directory continues after it has asked the user a question.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Continuation {
    /// The number of the server that has asked. Only this server knows its question.
    pub server: u8,
    /// The server's State attribute, which it expects back with the answer (RFC 2865 section 5.24).
    pub state: Box<[u8]>,
}

/// What a directory replies.
#[derive(Clone, Serialize, Deserialize)]
pub struct Reply {
    /// The answer.
    pub answer: Answer,
    /// The name of the accepted user, if the directory sends it.
    pub identity: Option<SmolStr>,
    /// If Watchword does not know the accepted user: the names by which the directory does.
    pub names: Vec<SmolStr>,
    /// What to pass on to the client.
    pub said: Option<RelayedReply>,
    /// Where the directory continues, if it has asked the user a question.
    pub continuation: Option<Continuation>,
    /// The number of a server that has signed a reply for the first time although it need not.
    pub signs: Option<u8>,
    /// Whether the password is right only by a grace login: it has expired.
    pub is_grace: bool,
    /// Whether a domain has verified the password, and refuses for a reason that a Windows logon can
    /// resolve: the password must be changed, or the account may log on only to certain computers.
    pub windows_may_allow: bool,
}

impl From<Answer> for Reply {
    fn from(answer: Answer) -> Self {
        Self {
            answer,
            identity: None,
            names: Vec::new(),
            said: None,
            continuation: None,
            signs: None,
            is_grace: false,
            windows_may_allow: false,
        }
    }
}

/// A directory's answer to a name and a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The password is right.
    Right,
    /// The password is wrong.
    Wrong,
    /// The directory does not know the user.
    Unknown,
    /// The user may not log in, whatever the password.
    Refused(#[serde(with = "remote::refusal")] Reason),
    /// The directory asks the user a question.
    Asks,
    /// The directory cannot check what the client has sent instead of a password.
    Uncheckable,
    /// A server has the password, but has not answered in time. It may have counted the password as
    /// a wrong one.
    Unanswered,
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Right => f.write_str("the password is correct"),
            Self::Wrong => f.write_str("the password is incorrect"),
            Self::Unknown => f.write_str("the user was not found"),
            Self::Refused(reason) => write!(f, "the user was denied: {reason}"),
            Self::Asks => f.write_str("the server sent a challenge"),
            Self::Uncheckable => f.write_str("this password type cannot be verified"),
            Self::Unanswered => {
                f.write_str("the request timed out, so the password is treated as incorrect")
            }
        }
    }
}

/// Why a server of a directory has not answered.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// An LDAP server.
    #[error(transparent)]
    Ldap(#[from] ldap::ServerError),
    /// A RADIUS server.
    #[error(transparent)]
    Radius(#[from] radius::ServerError),
    /// Samba's winbind.
    #[error(transparent)]
    Winbind(#[from] winbind::ServerError),
}

impl HasFault for ServerError {
    fn fault(&self) -> Fault {
        match self {
            Self::Ldap(error) => error.fault(),
            Self::Radius(error) => error.fault(),
            Self::Winbind(error) => error.fault(),
        }
    }

    fn has_lost_password(&self) -> bool {
        matches!(self, Self::Ldap(error) if error.has_lost_password())
    }
}

/// Why a directory has not answered.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    /// None of its servers has answered. The source is the failure of the last one.
    #[error("directory {directory:?} {}", outage_text(.source))]
    Unreachable {
        /// Its name.
        directory: Arc<str>,
        /// What went wrong.
        #[source]
        source: Box<ServerError>,
    },
    /// This node knows that it cannot ask the directory, and no other node has answered for it.
    #[error("directory {directory:?} is not responding: {reason}")]
    Unavailable {
        /// Its name.
        directory: Arc<str>,
        /// What went wrong, here or at the other node.
        reason: String,
        /// See [`Self::is_of_request`].
        is_of_request: bool,
        /// See [`Self::has_lost_password`].
        has_lost_password: bool,
    },
    /// The directory does not have the server that should answer.
    #[error("server not found in directory {0:?}")]
    NoServer(Arc<str>),
    /// An application cannot bind there.
    #[error("directory {0:?} is not an LDAP directory")]
    NotLdap(Arc<str>),
    /// The directory accepts no accounting.
    #[error("directory {0:?} does not accept RADIUS accounting")]
    NoAccounting(Arc<str>),
    /// Too many logins already wait for the directory.
    #[error("too many sign-ins are waiting for directory {0:?}")]
    Overloaded(Arc<str>),
    /// The certificates in the directory's settings cannot be used.
    #[error("the TLS settings of directory {directory:?} are invalid")]
    Trust {
        /// Its name.
        directory: Arc<str>,
        /// Why.
        #[source]
        source: TrustError,
    },
    /// This node cannot open the sealed secret of the directory.
    #[error("cannot decrypt the secret of directory {directory:?}")]
    Key {
        /// Its name.
        directory: Arc<str>,
        /// Why.
        #[source]
        source: KeyError,
    },
    /// The shared secret is not valid.
    #[error("cannot query directory {directory:?}")]
    Secret {
        /// Its name.
        directory: Arc<str>,
        /// Why.
        #[source]
        source: SecretError,
    },
}

fn outage_text(error: &ServerError) -> &'static str {
    match error {
        ServerError::Ldap(error) if error.is_rejection() => "cannot be used",
        ServerError::Ldap(_) | ServerError::Radius(_) | ServerError::Winbind(_) => {
            "is not responding"
        }
    }
}

impl DirectoryError {
    /// Whether a server has received the password and has not answered.
    fn is_unanswered(&self) -> bool {
        matches!(self, Self::Unreachable { source, .. } if source.fault() == Fault::Unanswered)
    }

    /// Whether a server has failed after it was sent the password. It may have counted a wrong one, so the
    /// request must not be repeated.
    pub fn has_lost_password(&self) -> bool {
        match self {
            Self::Unreachable { source, .. } => source.has_lost_password(),
            Self::Unavailable { has_lost_password, .. } => *has_lost_password,
            Self::NoServer(_)
            | Self::NotLdap(_)
            | Self::NoAccounting(_)
            | Self::Overloaded(_)
            | Self::Trust { .. }
            | Self::Key { .. }
            | Self::Secret { .. } => false,
        }
    }

    /// Whether this login is the reason: its request cannot be sent, or the answer to it cannot be
    /// read. Other logins may succeed.
    pub fn is_of_request(&self) -> bool {
        if let Self::Unavailable { is_of_request, .. } = self {
            return *is_of_request;
        }
        matches!(
            self,
            Self::Unreachable { source, .. } if matches!(
                &**source,
                ServerError::Radius(
                    radius::ServerError::Build { .. }
                        | radius::ServerError::Unreadable { .. }
                        | radius::ServerError::Packet { .. }
                )
            )
        )
    }
}

/// The connections to all directories that this node has asked. A node has one such object.
pub struct Directories {
    keys: Arc<Keyring>,
    certificate: Option<Arc<ServerCertificate>>,
    dial: Dial,
    known: Mutex<HashMap<DirectoryId, (u64, DirectoryClient)>>,
    /// The last user whose password each directory has accepted in a test.
    tested: Mutex<HashMap<DirectoryId, UserName>>,
    /// The vendor attributes that RADIUS servers encrypt, and the revision of the dictionaries that
    /// define them.
    secrets: Mutex<(Option<u64>, Arc<VendorSecrets>)>,
}

/// The client of one directory.
#[derive(Clone)]
enum DirectoryClient {
    Ldap(Arc<ldap::LdapDirectory>),
    Radius(Arc<radius::RadiusDirectory>),
    Winbind(Arc<winbind::WinbindDirectory>),
}

impl Directories {
    /// Creates a client without connections. It shows `certificate` to RADIUS servers over TLS.
    pub fn new(keys: Arc<Keyring>, certificate: Option<Arc<ServerCertificate>>) -> Self {
        Self::dialling(keys, certificate, over_tcp())
    }

    /// The same, but `dial` opens the connections to LDAP servers, and to RADIUS servers over TLS.
    pub fn dialling(
        keys: Arc<Keyring>,
        certificate: Option<Arc<ServerCertificate>>,
        dial: Dial,
    ) -> Self {
        let (known, tested, secrets) = Default::default();
        Self { keys, certificate, dial, known, tested, secrets }
    }

    /// A client for settings that are not saved yet. Logins must never use its connections.
    #[must_use]
    pub fn for_draft(&self) -> Self {
        self.through(self.dial.clone())
    }

    /// A client of its own, whose connections `dial` opens.
    #[must_use]
    pub fn through(&self, dial: Dial) -> Self {
        Self::dialling(self.keys.clone(), self.certificate.clone(), dial)
    }

    /// Whether a RADIUS server of `directory` answers Status-Server (RFC 5997). That proves the address
    /// and the shared secret, but not every server supports it.
    ///
    /// # Errors
    /// When the settings cannot be used.
    #[compiled_here]
    pub async fn answers_status(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<bool, DirectoryError> {
        Ok(match self.client(id, directory)? {
            DirectoryClient::Radius(client) => client.answers_status().await,
            DirectoryClient::Ldap(_) | DirectoryClient::Winbind(_) => false,
        })
    }

    /// Asks `directory`. Another server gets the password only if the one before cannot answer; see
    /// `failover`.
    ///
    /// # Errors
    /// When it does not answer. That says nothing about the password.
    #[compiled_here]
    pub async fn check(
        &self,
        id: DirectoryId,
        directory: &Directory,
        question: &Question<'_>,
    ) -> Result<Reply, DirectoryError> {
        let secrets = self.secrets().1.clone();
        let answered = match self.client(id, directory)? {
            DirectoryClient::Radius(client) => client.check(question, &secrets).await,
            DirectoryClient::Winbind(client) => client.check(question).await,
            DirectoryClient::Ldap(client) => match question.password.map(text) {
                // A bind with an empty password checks nothing and succeeds (RFC 4513 section
                // 5.1.2).
                Some(password) if password.is_empty() => Ok(Answer::Wrong.into()),
                Some(password) => {
                    client
                        .check(question.name, question.entry, &password, question.is_stranger)
                        .await
                }
                None => Ok(Answer::Uncheckable.into()),
            },
        };
        match answered {
            Err(error) if error.is_unanswered() => {
                tracing::warn!(error = chain(&error), "counting an unanswered password as wrong");
                Ok(Answer::Unanswered.into())
            }
            answered => answered,
        }
    }

    /// Whether [`Self::follow`] has read the present dictionaries of `state`.
    pub fn follows(&self, state: &State) -> bool {
        self.secrets().0 == Some(state.dictionaries_revision())
    }

    /// Reads the dictionaries of `state`. They define which attributes RADIUS servers encrypt. This
    /// may take milliseconds.
    pub fn follow(&self, state: &State) {
        let revision = Some(state.dictionaries_revision());
        let secrets = match revision {
            Some(_) => {
                let texts = state.dictionaries().map(|(name, one)| (&**name, &*one.text));
                // If this release does not understand one of them, the built-in table still counts.
                let read = Dictionary::read(texts).or_else(|_| Dictionary::read([]));
                read.map(|(names, _)| names.vendor_secrets()).unwrap_or_default()
            }
            None => VendorSecrets::default(),
        };
        *self.secrets() = (revision, Arc::new(secrets));
    }

    fn secrets(&self) -> MutexGuard<'_, (Option<u64>, Arc<VendorSecrets>)> {
        self.secrets.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Searches for the user whose name was typed as `typed`, and returns all names by which the
    /// directory knows this user. This needs no password. The list is empty if the directory cannot
    /// search.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn names(
        &self,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
    ) -> Result<Vec<SmolStr>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.names(typed).await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(Vec::new()),
        }
    }

    /// The same search, for the ids by which a source may know this user.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn entry_ids(
        &self,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
    ) -> Result<Vec<ObjectId>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.entry_ids(typed).await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(Vec::new()),
        }
    }

    /// Passes on a client's accounting request, until a server has accepted it.
    ///
    /// # Errors
    /// When no server has accepted it, or the directory accepts no accounting.
    #[compiled_here]
    pub async fn account(
        &self,
        id: DirectoryId,
        directory: &Directory,
        relayed: &Relayed,
        cluster: ClusterId,
    ) -> Result<(), DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Radius(client) => client.account(relayed.attributes(), cluster).await,
            DirectoryClient::Ldap(_) | DirectoryClient::Winbind(_) => {
                Err(DirectoryError::NoAccounting(directory.name.clone()))
            }
        }
    }

    /// Asks each server in turn, also those that have failed lately, until one refuses the
    /// password. Returns each server's answer.
    ///
    /// # Errors
    /// When none can be asked.
    #[compiled_here]
    pub async fn try_each(
        &self,
        id: DirectoryId,
        directory: &Directory,
        question: &Question<'_>,
    ) -> Result<Vec<(String, Result<Answer, ServerError>)>, DirectoryError> {
        let answers = match self.client(id, directory)? {
            DirectoryClient::Radius(client) => named(client.try_each(question).await),
            DirectoryClient::Winbind(client) => named(client.try_each(question).await),
            DirectoryClient::Ldap(client) => {
                let password = question.password.map(text).unwrap_or_default();
                named(client.try_each(question.name, &password).await)
            }
        };
        if answers.iter().any(|(_, answer)| matches!(answer, Ok(Answer::Right)))
            && let Ok(name) = UserName::canonical(question.name)
        {
            self.tested.lock().unwrap_or_else(PoisonError::into_inner).insert(id, name);
        }
        Ok(answers)
    }

    /// Whether `directory` knows the user `name`, without a password. `None`: it cannot search, and
    /// its latest test at this node was not with this user. Its settings need not be saved yet.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn knows(
        &self,
        id: DirectoryId,
        directory: &Directory,
        name: &UserName,
        entry: Option<EntryRef>,
    ) -> Result<Option<bool>, DirectoryError> {
        if matches!(directory.kind, DirectoryKind::Ldap(_))
            && let DirectoryClient::Ldap(client) = self.for_draft().client(id, directory)?
            && let Some(is_found) = client.finds(name.as_str(), entry).await?
        {
            return Ok(Some(is_found));
        }
        let tested = self.tested.lock().unwrap_or_else(PoisonError::into_inner);
        Ok((tested.get(&id) == Some(name)).then_some(true))
    }

    /// Lists all users that a directory would find. `None`: it does not search for users.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn people(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Option<Vec<DirectoryUser>>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.people().await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(None),
        }
    }

    /// The rules by which a directory locks accounts. The list is empty if the directory does not
    /// tell them.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn lockouts(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Vec<Lockout>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.lockouts().await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(Vec::new()),
        }
    }

    /// Recognises the product of a directory. `None`: it cannot be searched.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn preset(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Option<DirectoryPreset>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.preset().await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(None),
        }
    }

    /// Searches the groups or units of a directory. `None`: it cannot be searched.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn browse(
        &self,
        id: DirectoryId,
        directory: &Directory,
        kind: EntryKind,
        search: &EntrySearch<'_>,
    ) -> Result<Option<Vec<BrowsedEntry>>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.browse(kind, *search).await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(None),
        }
    }

    /// Returns the client for this revision of the directory, a new one if necessary.
    fn client(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<DirectoryClient, DirectoryError> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((revision, client)) = known.get(&id)
            && *revision == directory.revision
        {
            if let (DirectoryClient::Radius(client), DirectoryKind::Radius(target)) =
                (client, &directory.kind)
            {
                client.note_signs(target);
            }
            return Ok(client.clone());
        }
        let name = || directory.name.clone();
        let secret = match directory.kind.secret() {
            None => None,
            Some(sealed) => Some(
                self.keys
                    .open(Owner::DirectorySecret(id), sealed)
                    .map_err(|source| DirectoryError::Key { directory: name(), source })?,
            ),
        };
        let client = match &directory.kind {
            DirectoryKind::Ldap(settings) => {
                let client = ldap::LdapDirectory::new(name(), settings, secret, self.dial.clone())
                    .map_err(|source| DirectoryError::Trust { directory: name(), source })?;
                DirectoryClient::Ldap(Arc::new(client))
            }
            DirectoryKind::Radius(target) => {
                let transport = match &target.transport {
                    RadiusTransport::Udp(_) => {
                        let secret = Secret::new(&secret.unwrap_or_default());
                        radius::Transport::Udp(secret.map_err(|source| DirectoryError::Secret {
                            directory: name(),
                            source,
                        })?)
                    }
                    RadiusTransport::Tls(trust) => {
                        let tls = radius::tls::client(trust, self.certificate.clone());
                        let tls = tls.map_err(|source| DirectoryError::Trust {
                            directory: name(),
                            source,
                        })?;
                        radius::Transport::Tls(tls, self.dial.clone())
                    }
                };
                DirectoryClient::Radius(Arc::new(radius::RadiusDirectory::new(
                    name(),
                    target,
                    &transport,
                )))
            }
            DirectoryKind::Winbind(settings) => {
                DirectoryClient::Winbind(Arc::new(winbind::WinbindDirectory::new(name(), settings)))
            }
        };
        known.insert(id, (directory.revision, client.clone()));
        Ok(client)
    }
}

/// How many passwords a node has `directory` check at the same time, at most.
pub fn checks_at_once(directory: &Directory) -> u64 {
    match &directory.kind {
        DirectoryKind::Ldap(_) => ldap::IN_FLIGHT_MAX as u64,
        DirectoryKind::Radius(_) => radius::IN_FLIGHT_MAX as u64,
        DirectoryKind::Winbind(winbind) => winbind.helpers.into(),
    }
}

/// Converts a password for a server that expects UTF-8. RADIUS servers get the bytes that the
/// client has sent.
fn text(password: &[u8]) -> Zeroizing<String> {
    Zeroizing::new(composed(&Zeroizing::new(sent(password).into_owned())))
}

fn named<E: Into<ServerError>>(
    said: Vec<(String, Result<Answer, E>)>,
) -> Vec<(String, Result<Answer, ServerError>)> {
    said.into_iter().map(|(server, answer)| (server, answer.map_err(Into::into))).collect()
}
