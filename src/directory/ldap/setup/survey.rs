//! Checks which servers of a directory a node can use. It sends no password.

use futures::future::join_all;
use ldap3::Scope;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::{LdapServer, Security};

use super::{SetupConnection, SetupError};
use crate::ldap::connection::ConnectError;
use crate::ldap::failure::ServerError;
use crate::ldap::locator::{DnsError, LDAPS_PORT, Location, Locator};
use crate::ldap::server::{ANYTHING, Server};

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
}

impl Location {
    /// Finds the servers, and connects to all of them at once.
    ///
    /// # Errors
    /// When no server is known, or the certificates to trust are invalid.
    #[compiled_here]
    pub async fn survey(&self) -> Result<Survey, SetupError> {
        let locator = Locator::new(self.clone())?;
        let dns_failure = if self.domain.is_empty() { None } else { locator.look_up().await.err() };
        let dns_failure = match dns_failure {
            Some(error) if self.servers.is_empty() => return Err(error.into()),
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
        Ok(Survey { site: list.site.clone(), servers, dns_failure })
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
    let unreachable = |reason| ServerTrouble { reason, fingerprint: None, lacks_tls: false };
    if address.security != Security::Tls && address.port == LDAPS_PORT {
        return unreachable("the server is not responding; use ldaps:// for this port".to_owned());
    }
    let source = match error {
        ServerError::Connect { source, .. } => source,
        ServerError::Gone(_) | ServerError::Silent(_) => {
            return unreachable("the connection timed out".to_owned());
        }
        other => return unreachable(chain(other)),
    };
    match &**source {
        ConnectError::Certificate(problem) => ServerTrouble {
            reason: format!("the server certificate {}", problem.reason()),
            fingerprint: Some(problem.fingerprint().to_owned()),
            lacks_tls: false,
        },
        // Neither a new Windows domain nor a new slapd has certificates.
        ConnectError::StartTlsRefused => ServerTrouble {
            reason: "the server rejected StartTLS, probably because it has no certificate"
                .to_owned(),
            fingerprint: None,
            lacks_tls: true,
        },
        other => unreachable(chain(other)),
    }
}
