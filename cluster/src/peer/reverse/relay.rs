//! Connects two members through the leader, which reaches all of them.
//!
//! Branches often reach only the main sites. They need each other seldom: for a new data key, for
//! records that one of them lacks, or for a command that concerns the other. Voters never use a
//! relay between them, because they must reach each other when the leader is lost.

use std::io;
use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, select};
use openraft::RaftMetrics;
use openraft::type_config::TypeConfigExt;

use super::link::{Link, Request, timed_out};
use crate::Cluster;
use crate::peer::idle_timeout::IdleTimeout;
use crate::peer::socket::BoxedStream;
use crate::peer::transport::Transport;
use crate::raft_types::{NodeId, TypeConfig};

/// How long a direct connection is tried alone.
const HEAD_START: Duration = Duration::from_millis(300);

/// The member through which another one can be reached.
pub(crate) struct Relay {
    leader: NodeId,
    address: String,
}

impl Relay {
    /// The relay from this node to `node`, if there is one.
    pub(crate) fn to(node: NodeId, metrics: &RaftMetrics<TypeConfig>) -> Option<Self> {
        let membership = metrics.membership_config.membership();
        let ends = [metrics.id, node];
        let votes = |id: &NodeId| membership.voter_ids().any(|voter| voter == *id);
        let leader = metrics.current_leader.filter(|leader| !ends.contains(leader))?;
        let address = membership.get_node(&leader)?.addr.clone();
        (node != metrics.id && !ends.iter().all(votes)).then_some(Self { leader, address })
    }

    /// Returns a connection to `node`, without TLS yet. It has no time-out.
    pub(crate) async fn dial(
        &self,
        transport: &Transport,
        node: NodeId,
    ) -> io::Result<BoxedStream> {
        let stream = transport.dial(&self.address).await?;
        let mut link = transport.secure_link(stream, self.leader).await?;
        link.ask(Request::Relay { to: node }).await?;
        link.released().await
    }
}

/// Returns the first connection that is made. `relayed` begins when `direct` has failed or is slow
/// (as in RFC 8305). If both fail, the error is that of `direct`.
pub(crate) async fn race<T>(
    direct: impl Future<Output = io::Result<T>> + Send,
    relayed: impl Future<Output = io::Result<T>>,
) -> io::Result<T> {
    let (mut direct, relayed) = (pin!(direct), pin!(relayed));
    let first = match TypeConfig::timeout(HEAD_START, &mut direct).await {
        Ok(early) => Either::Left((early, relayed)),
        Err(_) => select(direct, relayed).await,
    };
    match first {
        Either::Left((Ok(stream), _)) | Either::Right((Ok(stream), _)) => Ok(stream),
        Either::Left((Err(error), relayed)) => relayed.await.map_err(|_| error),
        Either::Right((Err(_), direct)) => direct.await,
    }
}

/// Connects the member `from` to the member `to`, and passes bytes on until one of them closes.
pub(super) async fn serve(
    cluster: &Cluster,
    transport: &Transport,
    from: NodeId,
    to: NodeId,
    link: Link,
) -> io::Result<()> {
    let may_relay = cluster.is_member(from) && !cluster.runs_as_witness();
    let address = cluster.address_of(to).filter(|_| may_relay);
    let address = address.ok_or(io::ErrorKind::PermissionDenied)?;
    let far = cluster.inner.network.parked().dial(transport, to, &address);
    let far = TypeConfig::timeout(cluster.timeouts().to_connect(), far).await;
    let mut far = far.map_err(timed_out)??;
    // If both ends vanish, neither closes.
    let mut near = IdleTimeout::new(link.release().await?, None, cluster.timeouts().clone());
    tokio::io::copy_bidirectional(&mut near, &mut far).await.map(drop)
}

#[cfg(test)]
mod tests {
    use openraft::Instant as _;

    use super::*;

    /// Which way wins, and after how many milliseconds. Each way has its time, and whether it works.
    async fn winner(direct: (u64, bool), relayed: (u64, bool)) -> (String, u128) {
        let way = async |name: &str, (ms, works): (u64, bool)| {
            TypeConfig::sleep(Duration::from_millis(ms)).await;
            if works { Ok(name.to_owned()) } else { Err(io::Error::other(format!("no {name}"))) }
        };
        let begun = TypeConfig::now();
        let won = race(way("direct", direct), way("relayed", relayed)).await;
        (won.unwrap_or_else(|error| error.to_string()), begun.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn the_relay_is_used_if_the_direct_way_fails_or_is_slow() {
        assert_eq!(winner((200, true), (10, true)).await, ("direct".into(), 200));
        assert_eq!(winner((10, false), (50, true)).await, ("relayed".into(), 60));
        assert_eq!(winner((2_000, false), (50, true)).await, ("relayed".into(), 350));
        assert_eq!(winner((600, true), (50, false)).await, ("direct".into(), 600));
        assert_eq!(winner((400, false), (500, false)).await, ("no direct".into(), 800));
    }
}
