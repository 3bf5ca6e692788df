//! Whether a directory is out of reach for the whole cluster. Only that is an [outage](watchword_core::outage).

use std::sync::Arc;

use futures::future::join_all;
use watchword_base::compiled_here;
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_directory::{Condition, DirectoryError};

use super::DirectoryAccess;
use super::health::{DirectoryHealth, NodeReport};

/// What the full nodes find when they probe a directory. A node that is down reaches nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reach {
    /// None gets any answer.
    Unreachable,
    /// This is no outage, for this reason. A bad certificate, for one, may be an attack.
    Answers(String),
    /// The next probes will tell.
    Unknown,
}

impl DirectoryAccess {
    /// Probes the directory `id` from this node, and from the others if this one does not reach it.
    #[compiled_here]
    pub async fn reach(self: Arc<Self>, id: DirectoryId) -> Reach {
        let own = self.clone().probed_report(id).await;
        let mut reach = reach_from(self.decider.node(), own, id);
        if matches!(reach, Reach::Answers(_)) {
            return reach;
        }
        let peers = self.peers();
        let mut asked = Vec::new();
        for peer in &peers {
            asked.push(self.report_of(*peer, id));
        }
        let reports = join_all(asked).await;
        for (peer, report) in peers.iter().zip(reports) {
            match report.map(|report| reach_from(*peer, report, id)) {
                Ok(Reach::Unreachable) | Err(_) => {}
                Ok(Reach::Unknown) => reach = Reach::Unknown,
                Ok(answers) => return answers,
            }
        }
        reach
    }

    /// Whether a request has failed with `error` because neither this node nor a helper reaches the directory.
    pub(crate) fn is_outage(&self, id: DirectoryId, error: &DirectoryError) -> bool {
        let Some(health) = health_of(self.report(), id) else { return false };
        let is_unanswered = match error {
            // A request that has not waited for the directory shows nothing by itself.
            DirectoryError::Unavailable { .. } | DirectoryError::Overloaded(_) => {
                health.is_confirmed
            }
            _ => error.diagnosis().is_some_and(|it| it.condition == Condition::Unreachable),
        };
        is_unanswered && has_no_way(&health)
    }

    /// The same by the latest probe, for a directory that the request has not come to.
    pub(crate) async fn is_out_of_reach(self: Arc<Self>, id: DirectoryId) -> bool {
        let health = health_of(self.probed_report(id).await, id);
        health.is_some_and(|health| health.is_confirmed && has_no_way(&health))
    }

    /// The error with which the directory fails this node's sign-ins, if that is no outage.
    pub(crate) async fn error_of(self: Arc<Self>, id: DirectoryId) -> Option<String> {
        let health = health_of(self.probed_report(id).await, id)?;
        let is_served = matches!(health.condition, Condition::Reachable | Condition::Unknown)
            || health.helper.is_some();
        if is_served || has_no_way(&health) { None } else { Some(health.reason) }
    }
}

fn has_no_way(health: &DirectoryHealth) -> bool {
    health.condition == Condition::Unreachable && !health.is_stalled && health.helper.is_none()
}

fn health_of(report: NodeReport, id: DirectoryId) -> Option<DirectoryHealth> {
    report.directories.into_iter().find(|health| health.directory == id)
}

fn reach_from(node: NodeId, report: NodeReport, id: DirectoryId) -> Reach {
    let Some(health) = health_of(report, id) else { return Reach::Unknown };
    match health.condition {
        Condition::Unreachable if health.is_stalled => {
            Reach::Answers(format!("node {node} can connect to it, but {}", health.reason))
        }
        Condition::Unreachable if health.is_confirmed => Reach::Unreachable,
        Condition::Unreachable | Condition::Unknown => Reach::Unknown,
        Condition::Reachable => Reach::Answers(format!("node {node} reaches it")),
        Condition::Busy
        | Condition::Rejected
        | Condition::CertificateError
        | Condition::Misconfigured => Reach::Answers(format!("node {node}: {}", health.reason)),
    }
}
