//! Passes on what clients report about sessions, and records which of them sign their packets. It
//! decides nothing.
//!
//! A report goes to the first of the client's directories that takes accounting. This node keeps
//! nothing of it, so it costs no log entry. A client that gets no answer sends the report again.

use std::net::IpAddr;
use std::time::Duration;

use watchword_base::compiled_here;
use watchword_cluster::ProposeError;
use watchword_core::client::{GatewayMark, RadiusCapabilities};
use watchword_core::command::{LearnClient, LoginOrigin};
use watchword_core::directory::{Directory, DirectoryKind};
use watchword_core::id::ClientId;
use watchword_directory::Relayed;

use crate::logins::NodeParts;
use crate::request::login_context::directories;
use crate::{Backends, Decider, Error};

/// What a node has done with a client's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountingResult {
    /// A directory has taken it.
    PassedOn,
    /// None of the client's directories takes accounting.
    Noted,
}

/// Takes what RADIUS clients tell a node besides their logins.
pub struct RadiusClients {
    decider: Decider,
    backends: Backends,
}

impl RadiusClients {
    pub(crate) fn new(node: &NodeParts, decider: &Decider) -> Self {
        Self { decider: decider.clone(), backends: node.backends.clone() }
    }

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
        let (target, cluster) = self.decider.look(|state| {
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

    /// Records how one gateway of a client sends requests, as an accepted login has
    /// shown. `revision` is the client's revision at that login. Before feature level 2, the record
    /// is about the whole client.
    ///
    /// # Errors
    /// When the log does not take the record. Nothing depends on it: the next login shows the same.
    pub async fn learn_client(
        &self,
        (client, revision): (ClientId, u64),
        (address, gateway): (IpAddr, GatewayMark),
        capabilities: RadiusCapabilities,
    ) -> Result<(), ProposeError> {
        // Each login would try again, for as long as the cut lasts.
        if self.decider.has_fork() {
            return Ok(());
        }
        let origin = Some(LoginOrigin { revision, address });
        self.decider
            .propose_once(LearnClient { client, capabilities, origin, gateway }.into())
            .await
            .map(drop)
    }
}

fn takes_accounting(directory: &Directory) -> bool {
    match &directory.kind {
        DirectoryKind::Radius(target) => target.accounting_port.is_some(),
        DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) => false,
    }
}
