//! Hands a new key to every full node, over the connections between members and never through the
//! log.
//!
//! This module does not know what the key is for, or how a node keeps it.

use std::future::Future;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tonic::{Response, Status};
use watchword_base::compiled_here;
use watchword_proto::Frame;

use crate::Cluster;
use crate::peer::client::{self, PeerHandle};
use crate::peer::repeatable_call::{CallError, CallLimits};
use crate::raft_types::NodeId;

/// How long a node may take to store a key. With a passphrase or a hardware token that is slow.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long to try a node that cannot be reached.
const UNREACHED: Duration = Duration::from_secs(3);

/// Why a node does not have the key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyDistributionError {
    /// It does not answer.
    #[error("node {0} is not responding; bring it back online or remove it first")]
    Silent(NodeId),
    /// It answers that it cannot, or will not.
    #[error("node {node} rejected the new data encryption key: {reason}")]
    Refused {
        /// The node.
        node: NodeId,
        /// The reason.
        reason: String,
    },
}

impl Cluster {
    /// Asks every other full node whether it is there. No key is handed out before all answer.
    /// Otherwise a key that is never used could stay in the keyrings of some nodes.
    ///
    /// # Errors
    /// Names the one that does not answer.
    #[compiled_here]
    pub async fn poll_all(&self) -> Result<(), KeyDistributionError> {
        let request = client::frame(&()).unwrap_or_default();
        self.call_all(async |mut peer| peer.survey(request.clone()).await).await.map(drop)
    }

    /// Hands `key` to every other full node of the record. Returns their ids and this node's.
    /// Each has the key on its disk when this returns.
    ///
    /// # Errors
    /// Names a node that has not got the key. Others may have got it.
    #[compiled_here]
    pub async fn hand_out(&self, key: &[u8]) -> Result<Vec<NodeId>, KeyDistributionError> {
        let request = Frame { data: key.to_vec().into(), ..Frame::default() };
        self.call_all(async |mut peer| peer.hold_key(request.clone()).await).await
    }

    async fn call_all<F>(
        &self,
        call: impl Fn(PeerHandle) -> F,
    ) -> Result<Vec<NodeId>, KeyDistributionError>
    where
        F: Future<Output = Result<Response<Frame>, Status>> + Send,
    {
        let (state, me) = (self.state(), self.inner.node_id);
        let calls: FuturesUnordered<_> = state
            .nodes()
            .full()
            .filter(|(id, _)| *id != me)
            .map(|(id, node)| self.call_in_time(id, node.address.to_string(), &call))
            .collect();
        let mut answers: Vec<_> = calls.collect().await;
        answers.sort_unstable_by_key(|(id, _)| *id);
        let mut nodes = vec![me];
        for (id, answer) in answers {
            answer?;
            nodes.push(id);
        }
        Ok(nodes)
    }

    /// Makes one call. It may be repeated: a node that gets a key twice keeps it once.
    async fn call_in_time<F>(
        &self,
        node: NodeId,
        address: String,
        call: &impl Fn(PeerHandle) -> F,
    ) -> (NodeId, Result<(), KeyDistributionError>)
    where
        F: Future<Output = Result<Response<Frame>, Status>> + Send,
    {
        // Either may have to connect first.
        let [attempt, unreached] =
            [TIMEOUT, UNREACHED].map(|work| self.timeouts().for_node(node, work, 3));
        let limits = CallLimits { attempt, unreached };
        let answer = self.call_repeatable((node, &address), limits, call).await;
        let error = |error| match error {
            CallError::Silent(_) => KeyDistributionError::Silent(node),
            CallError::Refused(status) => {
                KeyDistributionError::Refused { node, reason: status.message().to_owned() }
            }
        };
        (node, answer.map(drop).map_err(error))
    }
}
