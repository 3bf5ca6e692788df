//! Checks which servers of a directory a node can use.

use std::sync::Arc;

use futures::future::join_all;
use ldap3::Scope;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::{Bind, Directory, LdapServer, Security, USER};
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;

use super::{SetupConnection, SetupError};
use crate::ldap::LdapDirectory;
use crate::ldap::connection::ConnectError;
use crate::ldap::failure::ServerError;
use crate::ldap::locator::{DnsError, LDAPS_PORT, Location, Locator};
use crate::ldap::server::{ANYTHING, Server};
use crate::{Directories, DirectoryClient, DirectoryError};

/// The name for which a survey searches. It does not matter whether somebody has it.
const NOBODY: &str = "watchword-test";

/// The servers of a directory, as this node finds them.
#[derive(Debug)]
pub struct Survey {
    /// This node's Active Directory site.
    pub site: Option<String>,
    /// The servers, the preferred one first.
    pub servers: Vec<ServerCheck>,
    /// Why the list is that of the settings, although DNS should have been asked.
    pub dns_failure: Option<DnsError>,
}

/// One server.
#[derive(Debug)]
pub struct ServerCheck {
    /// Its address.
    pub address: LdapServer,
    /// Whether it serves this node's site.
    pub is_in_site: bool,
    /// Why it cannot be used.
    pub trouble: Option<ServerTrouble>,
}

/// Why a server cannot be used.
#[derive(Debug)]
pub struct ServerTrouble {
    /// In plain words.
    pub reason: String,
    /// If its certificate is not trusted: the SHA-256 digest in hexadecimal.
    pub fingerprint: Option<String>,
    /// Whether it answers, but refuses StartTLS.
    pub lacks_tls: bool,
    /// Whether it works, but rejects the service account or the search.
    pub is_rejected: bool,
}

impl Location {
    /// Finds the servers, and connects to all of them at once. It sends no password.
    ///
    /// # Errors
    /// When no server is known, or the certificates to trust are invalid.
    #[compiled_here]
    pub async fn survey(&self) -> Result<Survey, SetupError> {
        let locator = Locator::new(self.clone())?;
        let (survey, _) = reach(&locator).await?;
        Ok(survey)
    }
}

impl Directories {
    /// Checks at each server of an LDAP directory all that a sign-in needs before the user's own
    /// password: the connection, the service account, and the search.
    ///
    /// # Errors
    /// When it is no LDAP directory, or its settings cannot be used.
    #[compiled_here]
    pub async fn survey(
        &self,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<Survey, SetupError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.survey().await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => {
                Err(DirectoryError::NotLdap(directory.name.clone()).into())
            }
        }
    }
}

impl LdapDirectory {
    pub(in crate::ldap) async fn survey(&self) -> Result<Survey, SetupError> {
        let (mut survey, servers) = reach(&self.locator).await?;
        let Bind::Search(search) = &self.bind else { return Ok(survey) };
        let filter = search.filter.replace(USER, NOBODY);
        let mut accepting: Option<&Server> = None;
        let mut rejecting: Option<&Server> = None;
        for (server, check) in servers.iter().zip(&mut survey.servers) {
            if check.trouble.is_some() {
                continue;
            }
            // Each further server would count the wrong password towards a lockout.
            if let (None, Some(other)) = (accepting, rejecting) {
                let reason = format!("not tested, because {other} rejected the service account");
                check.trouble =
                    Some(ServerTrouble { is_rejected: true, ..ServerTrouble::of(reason) });
                continue;
            }
            match server.try_search(&search.base, &filter, self.account(search)).await {
                Ok(()) => accepting = accepting.or(Some(server.as_ref())),
                Err(error) => check.trouble = Some(trouble(&check.address, &error)),
            }
            if server.account_bind().and_then(|it| it.rejection()) == Some(Reason::PasswordWrong) {
                rejecting = Some(server.as_ref());
            }
        }
        if let Some(server) = accepting {
            self.note_password_expiry(server, search).await;
        }
        Ok(survey)
    }
}

/// Finds the servers, and connects to all of them at once. Also returns them, in the same order.
async fn reach(locator: &Locator) -> Result<(Survey, Arc<[Arc<Server>]>), SetupError> {
    let location = locator.location();
    let dns_failure = if location.domain.is_empty() { None } else { locator.look_up().await.err() };
    let dns_failure = match dns_failure {
        Some(error) if location.servers.is_empty() => return Err(error.into()),
        failure => failure,
    };
    let list = locator.list();
    let mut checks = Vec::new();
    for (server, (address, is_in_site)) in list.servers.iter().zip(list.addresses.clone()) {
        checks.push(async move {
            let trouble = probe(server).await.err().map(|error| trouble(&address, &error));
            ServerCheck { address, is_in_site, trouble }
        });
    }
    let servers = join_all(checks).await;
    Ok((Survey { site: list.site.clone(), servers, dns_failure }, list.servers.clone()))
}

impl ServerTrouble {
    fn of(reason: String) -> Self {
        Self { reason, fingerprint: None, lacks_tls: false, is_rejected: false }
    }
}

impl Survey {
    /// The servers that can be used.
    pub fn ready(&self) -> impl Iterator<Item = &LdapServer> {
        self.servers.iter().filter(|one| one.trouble.is_none()).map(|one| &one.address)
    }

    /// Whether any server has answered, if only with a certificate that is not trusted.
    pub fn has_answer(&self) -> bool {
        let mut troubles = self.servers.iter().map(|one| one.trouble.as_ref());
        troubles.any(|trouble| trouble.is_none_or(|trouble| trouble.fingerprint.is_some()))
    }
}

async fn probe(server: &Server) -> Result<(), ServerError> {
    let mut connection = SetupConnection::open(server, None).await?;
    match connection.search(("", Scope::Base), ANYTHING, &["1.1"], 1).await {
        // Some servers show nothing before a bind.
        Ok(_) | Err(ServerError::Unable { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}

fn trouble(address: &LdapServer, error: &ServerError) -> ServerTrouble {
    let unreachable = ServerTrouble::of;
    if address.security != Security::Tls && address.port == LDAPS_PORT {
        return unreachable("the server is not responding; use ldaps:// for this port".to_owned());
    }
    let source = match error {
        ServerError::Connect { source, .. } => source,
        ServerError::Gone(_) | ServerError::Silent(_) => {
            return unreachable("the connection timed out".to_owned());
        }
        other => {
            return ServerTrouble {
                is_rejected: other.is_rejection(),
                ..ServerTrouble::of(chain(other))
            };
        }
    };
    match &**source {
        ConnectError::Certificate(problem) => ServerTrouble {
            fingerprint: Some(problem.fingerprint().to_owned()),
            ..ServerTrouble::of(format!("the server certificate {}", problem.reason()))
        },
        // Neither a new Windows domain nor a new slapd has certificates.
        ConnectError::StartTlsRefused => ServerTrouble {
            reason: "the server rejected StartTLS, probably because it has no certificate"
                .to_owned(),
            fingerprint: None,
            lacks_tls: true,
            is_rejected: false,
        },
        other => unreachable(chain(other)),
    }
}
