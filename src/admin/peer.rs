//! Does what another node asks of this one.

use serde_json::Value;
use watchword_admin_kit::caller::packed::pack;
use watchword_admin_kit::caller::peer::{NodeReply, NodeRequest, NodeTask};
use watchword_admin_kit::{ActorContext, AdminError};
use watchword_api::{self as api, LeaderView};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::node::NodeId;
use watchword_domain_applications::gateway::redundancy::latest_requests;
use watchword_domain_operations::cluster::declaration::edit_member;
use watchword_domain_operations::cluster::headroom::own_speed;

use crate::Admin;
use crate::diagnosis::collect::NodeRecord;

impl Admin {
    /// Does what the member `caller` asks for. Returns the answer for it.
    #[compiled_here]
    pub async fn serve_peer(&self, caller: NodeId, request: &[u8]) -> Vec<u8> {
        let reply = match serde_json::from_slice::<NodeRequest>(request) {
            Ok(request) => {
                self.with_context(ActorContext::node(caller)).run_task(caller, request).await
            }
            Err(_) => other_version(),
        };
        serde_json::to_vec(&reply).unwrap_or_default()
    }

    async fn run_task(&self, caller: NodeId, NodeRequest { task, by }: NodeRequest) -> NodeReply {
        let log = |what: &str| tracing::info!(by, caller, what, "request from another node");
        let done = match task {
            NodeTask::Status => Ok(serde_json::to_value(self.status())),
            NodeTask::CatchUp => {
                self.cluster.catch_up().await.map(|()| Ok(Value::Null)).map_err(AdminError::from)
            }
            NodeTask::Sightings { client } => {
                Ok(serde_json::to_value(self.services.request_log.own_sightings(self, &client)))
            }
            NodeTask::Speed => Ok(serde_json::to_value(own_speed(self).await)),
            NodeTask::Gateways => Ok(serde_json::to_value(latest_requests(&self.logins))),
            NodeTask::Diagnosis => Ok(pack(NodeRecord::own(self).await).await),
            NodeTask::Traffic => Ok(pack(self.logins.observations.gateways.traffic.report()).await),
            NodeTask::Jobs(request) => {
                let Ok(request) = serde_json::from_value(request) else { return other_version() };
                self.services.jobs.serve(self, request).await.map(serde_json::to_value)
            }
            NodeTask::EditCaller(edit) => {
                edit_member(self, caller, edit).await.map(serde_json::to_value)
            }
            NodeTask::Drain { drained } => {
                log(if drained { "drain" } else { "end of a drain" });
                self.call(api::DrainThisNode { body: drained }).await.map(serde_json::to_value)
            }
            NodeTask::Transfer { to } => {
                log("transfer");
                self.call(api::TransferOwnLeadership { body: LeaderView { leader: to } })
                    .await
                    .map(serde_json::to_value)
            }
        };
        match done {
            Ok(Ok(value)) => NodeReply::Done(value),
            Ok(Err(error)) => NodeReply::Refused(error.to_string()),
            Err(error) => NodeReply::Refused(chain(&error)),
        }
    }
}

fn other_version() -> NodeReply {
    NodeReply::Refused("the node runs a different version; run the command on that node".to_owned())
}
