//! Records what logins show about RADIUS peers: which clients and servers sign their packets.

use std::net::IpAddr;

use watchword_cluster::ProposeError;
use watchword_core::client::{GatewayMark, RadiusCapabilities};
use watchword_core::command::{LearnClient, LearnServer, LoginOrigin};
use watchword_core::id::{ClientId, DirectoryId};

use crate::Logins;

impl Logins {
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
        if self.alone().is_some() {
            return Ok(());
        }
        let origin = Some(LoginOrigin { revision, address });
        self.cluster
            .propose(LearnClient { client, capabilities, origin, gateway }.into())
            .await
            .map(drop)
    }

    /// Records that a directory's server signs its replies, so that all nodes demand signatures. No
    /// login waits for this.
    pub(crate) fn learn_server(&self, directory: DirectoryId, revision: u64, server: Option<u8>) {
        let Some(server) = server.filter(|_| !self.cluster.is_fork()) else { return };
        let cluster = self.cluster.clone();
        tokio::spawn(async move {
            let learn = LearnServer { directory, revision, server }.into();
            if let Err(error) = cluster.propose(learn).await {
                tracing::warn!(%directory, %error, "cannot record that a server of the directory signs its replies");
            }
        });
    }
}
