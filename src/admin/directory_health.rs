//! Whether this node reaches its directories, for its status and its alerts.

use watchword_admin_kit::Caller;
use watchword_api::{AlertCode, AlertView, DirectoryHealthView, DirectoryState};
use watchword_auth::{Condition, DirectoryAccess, DirectoryHealth};
use watchword_base::clock::rfc3339;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// What one node knows of its directories, in the API's words.
pub struct DirectoryStatus<'a> {
    node: NodeId,
    directories: &'a DirectoryAccess,
}

impl<'a> DirectoryStatus<'a> {
    /// That of the node at which `caller` works.
    pub fn of(caller: &'a Caller) -> Self {
        Self { node: caller.node(), directories: &caller.logins.directories }
    }

    /// Why RADIUS clients should prefer another node, if they should.
    pub fn lost_directory(&self) -> Option<String> {
        let name = self.directories.steps_back()?;
        Some(format!("this node cannot reach directory \"{name}\", but another node can"))
    }

    pub(crate) fn views(&self, state: &State) -> Vec<DirectoryHealthView> {
        let all = self.directories.report().directories;
        let mut views: Vec<_> = all.into_iter().filter_map(|it| view(state, it)).collect();
        views.sort_by(|one, other| one.directory.cmp(&other.directory));
        views
    }

    /// No sign-in fails while another node helps, so nothing else would show the fault.
    pub(crate) fn forwarding_alerts(&self, state: &State) -> Vec<AlertView> {
        let node = self.node;
        let code = AlertCode::DirectoryForwarded;
        let alert = |health: DirectoryHealthView| {
            let text = format!(
                "Node {node} has been unable to use directory \"{}\" since {}: {}. Node {} checks \
                 its passwords meanwhile.",
                health.directory,
                rfc3339(Timestamp(health.since_ms)),
                health.reason?,
                health.via_node?,
            );
            Some(code.about(format!("{} {node} {code}", health.directory), text))
        };
        self.views(state).into_iter().filter_map(alert).collect()
    }
}

fn view(state: &State, health: DirectoryHealth) -> Option<DirectoryHealthView> {
    Some(DirectoryHealthView {
        directory: state.directory(health.directory)?.name.to_string(),
        state: match health.condition {
            Condition::Unknown => DirectoryState::Unknown,
            Condition::Reachable => DirectoryState::Reachable,
            Condition::Busy => DirectoryState::Busy,
            Condition::Rejected => DirectoryState::Rejected,
            Condition::Unreachable => DirectoryState::Unreachable,
            Condition::CertificateError => DirectoryState::CertificateError,
            Condition::Misconfigured => DirectoryState::Misconfigured,
        },
        since_ms: health.since.0,
        reason: Some(health.reason).filter(|reason| !reason.is_empty()),
        via_node: health.helper,
    })
}
