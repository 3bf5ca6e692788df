//! Connections to a node that the others cannot connect to, such as one behind NAT.
//!
//! That node connects to each voter and offers the connection (`offer.rs`). A voter that does not
//! reach the node by itself parks the connection until it needs one (`parking.rs`). A member that
//! has no offer asks the leader to relay (`relay.rs`). If the node hears no leader, it asks the
//! voters who leads (`leader_search.rs`).
//!
//! All of this only replaces TCP's `connect`. The two nodes then make the usual handshake on the
//! bare connection. So certificates decide who may call what, as always, and a relay reads nothing.

mod leader_search;
mod link;
mod offer;
mod parking;
pub(crate) mod relay;

use std::io;

use openraft::type_config::TypeConfigExt;
use watchword_base::error_chain::chain;

use crate::Cluster;
use crate::peer::listener::HANDSHAKE;
use crate::peer::transport::{Caller, Transport};
use crate::raft_types::TypeConfig;
use link::Request;
pub(crate) use link::{ALPN, Link};
pub(crate) use offer::{Holders, Offering};
pub(crate) use parking::ParkedConnections;

/// Serves a member that has connected with [`ALPN`].
pub(crate) async fn serve(cluster: Cluster, transport: Transport, caller: Caller, link: Link) {
    if let Err(error) = answer(&cluster, &transport, caller, link).await {
        tracing::debug!(?caller, error = chain(&error), "a reverse connection has ended");
    }
}

async fn answer(
    cluster: &Cluster,
    transport: &Transport,
    caller: Caller,
    mut link: Link,
) -> io::Result<()> {
    let request =
        TypeConfig::timeout(HANDSHAKE, link.request()).await.map_err(link::timed_out)??;
    match (request, caller) {
        (Request::Offer { instance }, Caller::Node(node) | Caller::Witness(node)) => {
            parking::hold(cluster, transport, node, instance, link).await
        }
        (Request::Relay { to }, Caller::Node(node)) => {
            relay::serve(cluster, transport, node, to, link).await
        }
        (Request::Leader, Caller::Node(_) | Caller::Witness(_)) => {
            leader_search::answer(cluster, link).await
        }
        (Request::Relay { .. }, Caller::Witness(_)) | (_, Caller::Token(_)) => {
            Err(io::ErrorKind::PermissionDenied.into())
        }
    }
}
