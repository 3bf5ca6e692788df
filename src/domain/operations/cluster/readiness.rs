//! The alerts about nodes that run, but decide no logins.
//!
//! They follow from the same `not_ready` that `/health/ready` shows. The node itself often cannot
//! propose or read, so the leader raises them. A node without a leader sends its own.

use watchword_api::{AlertCode, AlertView, StatusView};
use watchword_cluster::{NotReadyCause, PeerHealth};
use watchword_core::node::NodeId;

/// The alert for each cause. There must be no wildcard here: a new cause needs an alert.
pub(crate) fn code_of(cause: NotReadyCause) -> AlertCode {
    match cause {
        NotReadyCause::Stopped | NotReadyCause::Joining | NotReadyCause::WitnessLeads => {
            AlertCode::NodeNotReady
        }
        NotReadyCause::Drained => AlertCode::NodeDrained,
        NotReadyCause::CatchingUp => AlertCode::NodeCatchingUp,
        NotReadyCause::Inconsistent => AlertCode::DataInconsistent,
        NotReadyCause::Duplicate => AlertCode::DuplicateNode,
        NotReadyCause::Clock => AlertCode::ClockOutOfSync,
        NotReadyCause::NoQuorum | NotReadyCause::LeaderUnreachable => AlertCode::NodeDisconnected,
    }
}

/// The alert about the node with this status. `None` only if it is ready.
pub fn of_node(status: &StatusView) -> Option<AlertView> {
    let reason = status.not_ready.as_deref()?;
    Some(alert(status.not_ready_code.unwrap_or(AlertCode::NodeNotReady), status.node, reason))
}

/// The same from the health report of a member whose status is not known, such as a witness.
pub fn of_peer(peer: &PeerHealth) -> Option<AlertView> {
    let reason = peer.not_ready.as_deref().filter(|reason| peer.is_up() && !reason.is_empty())?;
    let code = if peer.drained { AlertCode::NodeDrained } else { AlertCode::NodeNotReady };
    Some(alert(code, peer.id, reason))
}

/// The alert about states that differ while no majority says which is wrong. All stay ready then.
pub fn of_states(statuses: &[StatusView]) -> Option<AlertView> {
    if statuses.iter().any(|status| status.not_ready_code == Some(AlertCode::DataInconsistent)) {
        return None;
    }
    // A node remembers a difference until it restarts, also after the other node was replaced.
    let unresolved = statuses.iter().filter(|it| it.states_differ_at > it.states_equal_at);
    let entry = unresolved.filter_map(|status| status.states_differ_at).min()?;
    let text = format!(
        "The nodes' data is inconsistent as of entry {entry}. Create a backup on each node, then \
         replace the node whose data is wrong."
    );
    Some(AlertCode::DataInconsistent.about("data", text))
}

fn alert(code: AlertCode, node: NodeId, reason: &str) -> AlertView {
    // Kind and subject identify an alert, so the node's id alone would hide a later `node_down`.
    // `node_disconnected` has a kind of its own.
    let subject = if code == AlertCode::NodeDisconnected {
        node.to_string()
    } else {
        format!("{node} {code}")
    };
    code.about(subject, format!("Node {node} is not ready: {reason}."))
}
