//! Whether each node reaches a directory.

use std::time::{Duration, UNIX_EPOCH};

use futures::future::join_all;
use watchword_api::{DirectoryState, MemberView, ShowNode, StatusView};
use watchword_sign_in::PageError;

use crate::console::component::{Card, Cell, Table, Text, Tone, sentence};
use crate::console::node::{members, status_of};
use crate::console::shared::request::ConsoleRequest;

/// The full nodes, each with its status if it has answered.
pub(super) struct NodeStatuses(Vec<(MemberView, Option<StatusView>)>);

impl NodeStatuses {
    /// Asks all nodes. `None`: the administrator may not see them.
    pub(super) async fn read(cx: &ConsoleRequest) -> Result<Option<Self>, PageError> {
        if !cx.may::<ShowNode>() {
            return Ok(None);
        }
        let mut nodes = members(cx).await?;
        nodes.retain(|node| !node.is_witness);
        let statuses = join_all(nodes.iter().map(|node| status_of(cx, node))).await;
        Ok(Some(Self(nodes.into_iter().zip(statuses).collect())))
    }

    /// What each of them knows of `directory`.
    pub(super) fn card(&self, directory: &str) -> Card {
        let rows = self.0.iter().map(|(node, status)| {
            let name = Cell::text(node.label()).to(format!("nodes/show?node={}", node.node));
            [name].into_iter().chain(self.cells(directory, status.as_ref())).collect()
        });
        Card::new("Status by node")
            .with(Table::new(&["Node", "Status", "Since", "Connects through"], rows))
            .with(Text::quiet("An idle node may notice an outage only at its next sign-in."))
    }

    fn cells(&self, directory: &str, status: Option<&StatusView>) -> [Cell; 3] {
        let only = |cell| [cell, Cell::default(), Cell::default()];
        let Some(status) = status else {
            return only(Cell::pill(Tone::Warn, "Node not responding"));
        };
        let Some(health) = status.directories.iter().find(|it| it.directory == directory) else {
            return only(pill(DirectoryState::Unknown));
        };
        let since = UNIX_EPOCH + Duration::from_millis(health.since_ms);
        let helper = self.0.iter().find(|(node, _)| Some(node.node) == health.via_node);
        [
            pill(health.state).note(health.reason.as_deref().map(sentence).unwrap_or_default()),
            Cell::time(&humantime::format_rfc3339_seconds(since).to_string()),
            helper.map(|(node, _)| Cell::text(node.label())).unwrap_or_default(),
        ]
    }
}

fn pill(state: DirectoryState) -> Cell {
    match state {
        DirectoryState::Unknown => Cell::pill(Tone::Plain, "No recent request"),
        DirectoryState::Reachable => Cell::pill(Tone::Good, "Reachable"),
        DirectoryState::Busy => Cell::pill(Tone::Warn, "Busy"),
        DirectoryState::Rejected => Cell::pill(Tone::Bad, "Requests rejected"),
        DirectoryState::Unreachable => Cell::pill(Tone::Bad, "Unreachable"),
        DirectoryState::CertificateError => Cell::pill(Tone::Bad, "Certificate error"),
        DirectoryState::Misconfigured => Cell::pill(Tone::Bad, "Misconfigured"),
    }
}
