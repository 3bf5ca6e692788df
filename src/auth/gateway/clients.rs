//! Accounting: passes on what clients report about sessions. It decides nothing.
//!
//! A report goes to the first of the client's directories that takes accounting. This node keeps
//! nothing of it, so it costs no log entry. A client that gets no answer sends the report again.

use std::time::Duration;

use watchword_base::compiled_here;
use watchword_core::directory::{Directory, DirectoryKind};
use watchword_core::id::ClientId;
use watchword_directory::Relayed;

use crate::request::login_context::directories;
use crate::{Error, Logins};

/// What a node has done with a client's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountingResult {
    /// A directory has taken it.
    PassedOn,
    /// None of the client's directories takes accounting.
    Noted,
}

impl Logins {
    /// Passes on what `client` reports about a session.
    ///
    /// # Errors
    /// When the directory has not taken the report within `timeout`.
    #[compiled_here]
    pub async fn account(
        &self,
        client: ClientId,
        attributes: &Relayed,
        timeout: Duration,
    ) -> Result<AccountingResult, Error> {
        let (target, cluster) = self.cluster.look(|state| {
            let sources = state.client(client).map(|client| client.policy.first_factor.sources());
            let directories = sources.map(|sources| directories(state, sources));
            let mut directories = directories.into_iter().flatten();
            let target = directories.find(|(_, directory)| takes_accounting(directory));
            (target, state.nodes().cluster())
        });
        let Some((id, directory)) = target else { return Ok(AccountingResult::Noted) };
        let forwarding = self.backends.directories.account(id, &directory, attributes, cluster);
        tokio::time::timeout(timeout, forwarding).await.map_err(|_| Error::Timeout)??;
        Ok(AccountingResult::PassedOn)
    }
}

fn takes_accounting(directory: &Directory) -> bool {
    match &directory.kind {
        DirectoryKind::Radius(target) => target.accounting_port.is_some(),
        DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) => false,
    }
}
