//! Operations that concern one node, whichever node is asked.

use std::time::Duration;

use watchword_admin_kit::caller::peer::NodeTask;
use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, DrainView, LeaderView, MemberEdit, StatusView};
use watchword_auth::NodeSpeed;
use watchword_base::compiled_here;
use watchword_core::node::NodeId;

use super::headroom::own_speed;
use crate::Nodes;

/// How long it may take for a fresh read, besides the round trips.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
/// How long it may take to measure its speed, besides the round trips.
const SPEED_TIMEOUT: Duration = Duration::from_secs(5);

#[compiled_here]
impl Handler<api::ShowNode> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::ShowNode) -> Result<StatusView> {
        caller.status_of(op.id).await
    }
}

#[compiled_here]
impl Handler<api::DrainMember> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::DrainMember) -> Result<DrainView> {
        let (node, drained) = (op.id, op.body);
        if node == caller.node() {
            return caller.call(self, api::DrainThisNode { body: drained }).await;
        }
        caller.ask(node, NodeTask::Drain { drained }).await
    }

    fn repetition(_: &api::DrainMember) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::TransferLeadership> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::TransferLeadership) -> Result<LeaderView> {
        let to = op.body.leader;
        match caller.cluster.status().leader {
            Some(leader) if leader != caller.node() => {
                caller.ask(leader, NodeTask::Transfer { to }).await
            }
            Some(_) | None => {
                caller
                    .call(self, api::TransferOwnLeadership { body: LeaderView { leader: to } })
                    .await
            }
        }
    }

    fn repetition(_: &api::TransferLeadership) -> Repetition {
        Repetition::Anew
    }
}

/// How fast `node` is. `None`: it takes no logins now, or does not say, or this node is cut off.
pub(super) async fn speed_of(caller: &Caller, node: NodeId) -> Option<NodeSpeed> {
    if caller.cluster.cut_off_since().is_some() {
        return None;
    }
    if node == caller.node() {
        return own_speed(caller).await;
    }
    caller.query_if_up(node, NodeTask::Speed, SPEED_TIMEOUT).await?
}

/// Whether `node` confirms that it has every change that this node has made so far.
pub(crate) async fn has_caught_up(caller: &Caller, node: NodeId) -> bool {
    if node == caller.node() {
        return true;
    }
    if !caller.is_full_member(node) || caller.cluster.status().down().contains(&node) {
        return false;
    }
    let asked = caller.query::<()>(node, NodeTask::CatchUp);
    let timeout = caller.cluster.timeout(CATCH_UP_TIMEOUT, 6);
    matches!(tokio::time::timeout(timeout, asked).await, Ok(Ok(())))
}

/// Has `node` edit the record of this one.
pub(super) async fn ask_to_edit_this_node(
    caller: &Caller,
    node: NodeId,
    edit: MemberEdit,
) -> Result<()> {
    caller.ask(node, NodeTask::EditCaller(edit)).await
}
