//! Asks another member to do something that concerns it alone, and takes such requests.
//!
//! This module does not know what that is. The node that asks has checked who wants it.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::type_config::TypeConfigExt;
use tonic::service::Routes;
use tonic::{Request, Response, Status};
use watchword_base::compiled_here;
use watchword_proto::Frame;
use watchword_proto::management_server::{Management, ManagementServer};

use crate::Cluster;
use crate::peer::client::{self, PeerHandle};
use crate::peer::repeatable_call::{CallError, CallLimits};
use crate::peer::transport::Caller;
use crate::raft_types::{NodeId, TypeConfig};

/// How long the member may take. It may have to hand the leadership over first.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Why another member has not done what it was asked for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManagementError {
    /// There is no such member.
    #[error("node {0} not found")]
    Unknown(NodeId),
    /// It does not answer.
    #[error("node {node} is not responding: {reason}")]
    Silent {
        /// The node.
        node: NodeId,
        /// The reason.
        reason: String,
    },
}

impl Cluster {
    /// Adds a service to `routes` that gives each request of a full node to `answer`.
    pub fn with_management<F>(
        &self,
        routes: Routes,
        answer: impl Fn(NodeId, Bytes) -> F + Send + Sync + 'static,
    ) -> Routes
    where
        F: Future<Output = Vec<u8>> + Send + 'static,
    {
        let answer: Answer = Box::new(move |caller, request| Box::pin(answer(caller, request)));
        routes
            .add_service(ManagementServer::new(ManagementService { cluster: self.clone(), answer }))
    }

    /// Asks `node`. The meaning of request and answer is the caller's.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn ask_member(
        &self,
        node: NodeId,
        request: Vec<u8>,
    ) -> Result<Vec<u8>, ManagementError> {
        let address = self.address_for_management(node)?;
        let silent = |reason: String| ManagementError::Silent { node, reason };
        let timeout = self.timeouts().for_failover(TIMEOUT);
        // The request itself must not arrive twice, so a harmless one tests the connection first.
        let probe = client::frame(&()).unwrap_or_default();
        let probe = |mut peer: PeerHandle| {
            let probe = probe.clone();
            async move { peer.survey(probe).await }
        };
        let limits = CallLimits { attempt: timeout, unreached: Duration::ZERO };
        let probed = self.call_repeatable((node, &address), limits, &probe).await;
        if let Err(CallError::Silent(reason)) = probed {
            return Err(silent(reason));
        }
        let Some(mut peer) = self.inner.network.manager(node, &address) else {
            return Err(silent("cluster networking is not enabled on this node".to_owned()));
        };
        let request = Frame { data: request.into(), ..Frame::default() };
        match TypeConfig::timeout(timeout, peer.ask(request)).await {
            Ok(Ok(answer)) => Ok(answer.into_inner().data.to_vec()),
            Ok(Err(status)) => Err(silent(status.message().to_owned())),
            Err(_) => Err(silent("timed out".to_owned())),
        }
    }

    /// The same for a question that changes nothing. It may arrive twice, so the connection needs
    /// no test, which saves a round trip.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn query_member(
        &self,
        node: NodeId,
        request: Vec<u8>,
    ) -> Result<Vec<u8>, ManagementError> {
        let address = self.address_for_management(node)?;
        let request = Frame { data: request.into(), ..Frame::default() };
        let ask = |_: PeerHandle| {
            let (manager, request) = (self.inner.network.manager(node, &address), request.clone());
            async move {
                match manager {
                    Some(mut manager) => manager.ask(request).await,
                    None => {
                        Err(Status::unavailable("cluster networking is not enabled on this node"))
                    }
                }
            }
        };
        let attempt = self.timeouts().for_failover(TIMEOUT);
        let limits = CallLimits { attempt, unreached: Duration::ZERO };
        match self.call_repeatable((node, &address), limits, &ask).await {
            Ok(answer) => Ok(answer.data.to_vec()),
            Err(CallError::Refused(status)) => {
                Err(ManagementError::Silent { node, reason: status.message().to_owned() })
            }
            Err(CallError::Silent(reason)) => Err(ManagementError::Silent { node, reason }),
        }
    }

    fn address_for_management(&self, node: NodeId) -> Result<String, ManagementError> {
        let known = |state: &watchword_core::State| {
            let one = state.nodes().get(node).filter(|one| one.removed.is_none())?;
            Some(one.address.to_string())
        };
        self.look(known).ok_or(ManagementError::Unknown(node))
    }
}

type Answer = Box<dyn Fn(NodeId, Bytes) -> BoxFuture<'static, Vec<u8>> + Send + Sync>;

struct ManagementService {
    cluster: Cluster,
    answer: Answer,
}

#[tonic::async_trait]
impl Management for ManagementService {
    async fn ask(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let is_full = |node: NodeId| {
            self.cluster.look(|state| state.nodes().full().any(|(id, _)| id == node))
        };
        let caller = match request.extensions().get::<Caller>() {
            Some(&Caller::Node(node)) if is_full(node) => node,
            _ => return Err(Status::permission_denied("only cluster members are allowed")),
        };
        let answer = (self.answer)(caller, request.into_inner().data).await;
        Ok(Response::new(Frame { data: answer.into(), ..Frame::default() }))
    }
}
