//! How a running node answers nodes that know the bootstrap secret.

use std::io;

use futures::future::BoxFuture;
use tokio_rustls::StartHandshake;
use watchword_admin::cluster::member::last_node_at;
use watchword_admin::{Admin, AdminError};
use watchword_api::{self as api, TokenSpec};
use watchword_base::error_chain::chain;
use watchword_bootstrap::{ALPN, Invitation, JoinRequest, Peer};
use watchword_cluster::GuestProtocol;
use watchword_cluster::peer::socket::BoxedStream;
use watchword_core::node::VotePolicy;

/// The applicant uses it at once.
const TOKEN: TokenSpec = TokenSpec { seconds: 60, uses: 1, witness: false };

pub(crate) struct Member {
    pub(crate) peer: Peer,
    pub(crate) admin: Admin,
}

impl GuestProtocol for Member {
    fn alpn(&self) -> &'static [u8] {
        ALPN
    }

    fn serve(&self, connection: StartHandshake<BoxedStream>) -> BoxFuture<'_, io::Result<()>> {
        let invite =
            move |request| async move { self.invite(request).await.map_err(|it| chain(&it)) };
        Box::pin(self.peer.answer_as_member(connection, invite))
    }
}

impl Member {
    /// Removes the node that was at the applicant's address, and makes a token for the applicant.
    async fn invite(&self, request: JoinRequest) -> Result<Invitation, AdminError> {
        let address = &request.address;
        // In this order, or a late request could remove the node that the applicant has become.
        let former = last_node_at(&self.admin, address).await?;
        self.peer.confirm(&request).await.map_err(AdminError::Conflict)?;
        match &former {
            Some((id, node))
                if request.is_witness && !node.is_witness && node.removed.is_none() =>
            {
                return Err(AdminError::Conflict(format!(
                    "node {id} at {address} is a full node; to replace it with a witness, first \
                     run: watchword remove {id}"
                )));
            }
            Some((id, node)) if node.removed.is_none() => {
                self.admin.call(api::RemoveMember { id: *id }).await?;
                tracing::warn!(node = id, address, "removed a node that has lost its data");
            }
            Some((id, _)) if !request.is_witness && !self.peer.peers.contains(address) => {
                return Err(AdminError::Conflict(format!(
                    "node {id} at {address} was removed from the cluster; to add it again, list it \
                     in [bootstrap] peers of the other nodes"
                )));
            }
            Some(_) | None => {}
        }
        let body = TokenSpec { witness: request.is_witness, ..TOKEN };
        let token = self.admin.call(api::AddJoinToken { body }).await?.token;
        let former = former.map(|(_, node)| node);
        Ok(Invitation {
            token,
            name: former.as_ref().and_then(|node| node.name.as_deref()).map(str::to_owned),
            site: former.as_ref().and_then(|node| node.site.as_deref()).map(str::to_owned),
            is_learner: !request.is_witness
                && former.is_some_and(|node| node.vote == VotePolicy::Never),
        })
    }
}
