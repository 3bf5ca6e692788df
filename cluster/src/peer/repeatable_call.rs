//! Makes a call that may safely arrive twice.
//!
//! A connection that broke during a fault looks alive until its idle time-out ends it, seconds after
//! the network has healed. A call that fails with such a connection says nothing about the node, so
//! it is repeated on a new one.

use std::error::Error as _;
use std::future::Future;
use std::time::Duration;

use openraft::Instant as _;
use openraft::type_config::TypeConfigExt;
use tonic::{Code, Response, Status};
use watchword_proto::Frame;

use crate::Cluster;
use crate::peer::client::{PeerHandle, is_unsent};
use crate::raft_types::{NodeId, TypeConfig};

/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(100);

/// The time limits of a call.
#[derive(Clone, Copy)]
pub(crate) struct CallLimits {
    /// How long one attempt may take.
    pub(crate) attempt: Duration,
    /// How long to try again while no connection can be made.
    pub(crate) unreached: Duration,
}

/// Why a call has no result.
pub(crate) enum CallError {
    /// The node does not answer, for this reason.
    Silent(String),
    /// The node itself refuses.
    Refused(Status),
}

impl Cluster {
    /// Calls `node` at `address`. If the connection breaks, repeats the call once on a new one.
    pub(crate) async fn call_repeatable<F>(
        &self,
        (node, address): (NodeId, &str),
        limits: CallLimits,
        call: &impl Fn(PeerHandle) -> F,
    ) -> Result<Frame, CallError>
    where
        F: Future<Output = Result<Response<Frame>, Status>> + Send,
    {
        let silent = |reason: &str| CallError::Silent(reason.to_owned());
        let (mut since, mut has_broken) = (TypeConfig::now(), false);
        loop {
            let peer = self.inner.network.peer(node, address);
            let peer =
                peer.ok_or_else(|| silent("cluster networking is not enabled on this node"))?;
            let status = match TypeConfig::timeout(limits.attempt, call(peer)).await {
                Ok(Ok(answer)) => return Ok(answer.into_inner()),
                Ok(Err(status)) => status,
                Err(_) => return Err(silent("timed out")),
            };
            self.inner.network.note(node, &status);
            // Only a failure of the connection has a source; the node's own refusal has none.
            if status.source().is_none() && status.code() != Code::Unavailable {
                return Err(CallError::Refused(status));
            }
            if !is_unsent(&status) && !has_broken {
                (since, has_broken) = (TypeConfig::now(), true);
            } else if !is_unsent(&status) || since.elapsed() >= limits.unreached {
                return Err(silent(status.message()));
            }
            TypeConfig::sleep(PAUSE).await;
        }
    }
}
