//! Binds of applications, on connections that the LDAP front then relays.
//!
//! A bind has two steps. The first needs no password: it connects, and finds out whom the name
//! means ([`name`]). The second sends the password once, with the name of the entry that was found,
//! to the server that has found it. So the account that is bound is the one that was looked up,
//! however the server would have read the application's spelling.

pub(super) mod message;
mod name;

use std::io;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use watchword_base::connect::Wire;
use watchword_base::{clock, compiled_here};
use watchword_core::client::LookupAccount;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::sync::DirectoryPreset;

pub use message::{BindMessage, BindResult};
pub(super) use name::Domain;
pub use name::{BindAccount, BindPerson};

use super::result_code::{self, code};
use super::server::Server;
use super::{LdapDirectory, ServerError, person};
use crate::failover::FailoverServer;
use crate::{Answer, Directories, DirectoryClient, DirectoryError};

/// A connection to a directory that serves one connection of an application.
pub struct DirectoryConnection {
    /// Its bytes, inside TLS if the directory has that.
    pub wire: Wire,
    /// The server at its other end.
    pub server: ConnectedServer,
}

/// Tells whether a connection leads to the server that a bind should go to.
#[derive(Clone)]
pub struct ConnectedServer(Weak<Server>);

/// A connection that is ready for one bind.
pub struct PreparedBind {
    directory: Arc<LdapDirectory>,
    server: Arc<Server>,
    wire: Wire,
}

/// What a directory has answered to a bind.
pub struct BindReply {
    /// What that says about the password.
    pub answer: Answer,
    /// The answer itself. `None`: the password was not sent, or not answered in time.
    pub result: Option<BindResult>,
    /// The bound connection, if the password was right. Otherwise it is closed.
    pub connection: Option<DirectoryConnection>,
}

impl Directories {
    /// Opens an anonymous connection to the first server of `directory` that answers.
    ///
    /// # Errors
    /// When none does.
    #[compiled_here]
    pub async fn connect(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<DirectoryConnection, DirectoryError> {
        let client = self.ldap_client(id, directory)?;
        let servers = client.servers().await;
        let (server, wire) = client.first_answer(&servers, open).await?;
        let server = ConnectedServer(Arc::downgrade(&client.shared(&servers, server)?));
        Ok(DirectoryConnection { wire, server })
    }

    /// Connects to one server of `directory` for another node, which then speaks TLS and LDAP itself.
    ///
    /// # Errors
    /// When the directory has no such server, or that cannot be reached in time.
    #[compiled_here]
    pub async fn dial_server(
        &self,
        id: DirectoryId,
        directory: &Directory,
        host: &str,
        port: u16,
    ) -> io::Result<Wire> {
        let client = self.ldap_client(id, directory).map_err(io::Error::other)?;
        let mut listed = client.locator.location().servers.iter();
        let is_known = listed.any(|server| *server.host == *host && server.port == port)
            || client.servers().await.iter().any(|server| server.is_at(host, port));
        if !is_known {
            return Err(io::Error::other(DirectoryError::NoServer(directory.name.clone())));
        }
        let timeout = client.locator.location().timeout;
        tokio::time::timeout(timeout, (self.dial)(host.into(), port)).await?
    }

    /// Finds out whom the bind name `name` means, and connects to the server that has said so.
    /// `idle` is used if it leads there; it must have no request in progress.
    ///
    /// # Errors
    /// When no server answers.
    #[compiled_here]
    pub async fn prepare_bind(
        &self,
        id: DirectoryId,
        directory: &Directory,
        name: &str,
        lookup_accounts: &[LookupAccount],
        idle: Option<DirectoryConnection>,
    ) -> Result<(BindAccount, PreparedBind), DirectoryError> {
        let client = self.ldap_client(id, directory)?;
        let (servers, idle) = (client.servers().await, Mutex::new(idle));
        let preparing =
            client.ask_any(&servers, |server| client.prepare(server, name, lookup_accounts, &idle));
        let (server, wire, account) = preparing.await?;
        let server = client.shared(&servers, server)?;
        Ok((account, PreparedBind { directory: client, server, wire }))
    }

    /// The lookup account that `name` means, in any spelling. A distinguished name needs no entry:
    /// the administrator of OpenLDAP has none. `None`: it means no single account.
    ///
    /// # Errors
    /// When no server answers.
    #[compiled_here]
    pub async fn lookup_account(
        &self,
        id: DirectoryId,
        directory: &Directory,
        name: &str,
    ) -> Result<Option<LookupAccount>, DirectoryError> {
        let client = self.ldap_client(id, directory)?;
        let servers = client.servers().await;
        client.first_answer(&servers, |server| client.lookup_account(server, name)).await
    }

    fn ldap_client(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Arc<LdapDirectory>, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => Ok(client),
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => {
                Err(DirectoryError::NotLdap(directory.name.clone()))
            }
        }
    }
}

impl LdapDirectory {
    async fn prepare<'a>(
        &self,
        server: &'a Server,
        name: &str,
        lookup_accounts: &[LookupAccount],
        idle: &Mutex<Option<DirectoryConnection>>,
    ) -> Result<(&'a Server, Wire, BindAccount), ServerError> {
        let leads_there = |it: &mut DirectoryConnection| std::ptr::eq(it.server.0.as_ptr(), server);
        let idle = idle.lock().unwrap_or_else(PoisonError::into_inner).take_if(leads_there);
        let connecting = async move {
            match idle {
                Some(idle) => Ok(idle.wire),
                None => server.open().await,
            }
        };
        let finding = self.bind_account(server, name, lookup_accounts);
        let (wire, account) = futures::future::try_join(connecting, finding).await?;
        if self.preset.is_none() {
            self.is_windows.get_or_try_init(|| self.names_a_domain(server)).await?;
        }
        Ok((server, wire, account))
    }

    /// Whether `server` describes itself as a domain controller.
    pub(super) async fn names_a_domain(&self, server: &Server) -> Result<bool, ServerError> {
        match server.read("", self.search_account(), &[name::CONFIGURATION]).await {
            Ok(root) => {
                Ok(root.is_some_and(|it| person::first(&it, name::CONFIGURATION).is_some()))
            }
            // A domain controller tells this to everybody.
            Err(ServerError::Unable { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// The handle of `server`, which is one of `servers`.
    fn shared(
        &self,
        servers: &[Arc<Server>],
        server: &Server,
    ) -> Result<Arc<Server>, DirectoryError> {
        let found = servers.iter().find(|one| std::ptr::eq(Arc::as_ptr(one), server));
        found.cloned().ok_or_else(|| self.silent(None))
    }
}

async fn open(server: &Server) -> Result<(&Server, Wire), ServerError> {
    Ok((server, server.open().await?))
}

impl PreparedBind {
    /// Whether the directory is Active Directory.
    pub fn is_windows(&self) -> bool {
        self.directory.preset == Some(DirectoryPreset::ActiveDirectory)
            || self.directory.is_windows.get() == Some(&true)
    }

    /// Binds as `dn`. No other server is tried if this one fails: it may have counted the password.
    ///
    /// # Errors
    /// When the connection breaks, or the answer says nothing about the password. A referral is such
    /// an answer: an application that followed it would bind without a second factor.
    #[compiled_here]
    pub async fn bind(
        self,
        dn: &str,
        password: &[u8],
        message: &BindMessage,
    ) -> Result<BindReply, DirectoryError> {
        Ok(self.try_bind(dn, password, message).await?.0)
    }

    /// The same, but returns the connection if the directory has found the password wrong.
    ///
    /// # Errors
    /// As [`Self::bind`].
    #[compiled_here]
    pub async fn try_bind(
        self,
        dn: &str,
        password: &[u8],
        message: &BindMessage,
    ) -> Result<(BindReply, Option<Self>), DirectoryError> {
        let Self { directory, server, mut wire } = self;
        let unsent = |answer| Ok((BindReply { answer, result: None, connection: None }, None));
        // Such a bind checks nothing and succeeds (RFC 4513 section 5.1.2). For a server that is
        // written in C, a password may end at its first zero.
        if password.first().is_none_or(|byte| *byte == 0) {
            return unsent(Answer::Wrong);
        }
        let asked = clock::monotonic();
        let result = server.password_checked(message.exchange(&mut wire, dn, password)).await;
        let answered = result.and_then(|result| {
            let said = result.to_library();
            // After a reset, OpenLDAP binds the user only for changing the password. The
            // application needs that connection, and learns the rest from the controls.
            let answer = match said.rc {
                code::SUCCESS => Some(Answer::Right),
                _ => result_code::answer(&said),
            };
            answer.map(|answer| (answer, result)).ok_or_else(|| server.unable(said))
        });
        server.note(asked, &answered);
        match answered {
            Ok((answer @ Answer::Wrong, result)) => {
                let reply = BindReply { answer, result: Some(result), connection: None };
                Ok((reply, Some(Self { directory, server, wire })))
            }
            Ok((answer, result)) => {
                let server = ConnectedServer(Arc::downgrade(&server));
                let bound = DirectoryConnection { wire, server };
                let connection = (answer == Answer::Right).then_some(bound);
                Ok((BindReply { answer, result: Some(result), connection }, None))
            }
            Err(ServerError::Unanswered(_)) => unsent(Answer::Unanswered),
            Err(error) => Err(directory.silent(Some(error))),
        }
    }
}
