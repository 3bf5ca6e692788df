//! Fills an entry of the catalogue with the nodes' addresses and an application's values.

use watchword_api::{
    Advice, ClientSetup, RadiusListenerView, Recipe, RecipeStep, StatusView, listed,
};
use watchword_core::client::{Client, ClientKind};
use watchword_core::state::State;

use super::entry::{Entry, Step};
use super::web;
use crate::client::setup::value;

/// Stands for a secret that cannot be shown any more.
const NO_SECRET: &str = "SECRET";
/// How long one try of a gateway may take. NAT on Linux forgets an unanswered UDP flow after 30 seconds.
const TRY_SECONDS_MAX: u64 = 25;

/// What the placeholders of an entry stand for.
pub(crate) struct Placeholders<'a> {
    pub(in crate::client) state: &'a State,
    pub(in crate::client) client: &'a Client,
    /// The nodes that answer.
    pub(in crate::client) nodes: &'a [StatusView],
    /// The secret, if it was just made.
    pub(in crate::client) secret: Option<&'a str>,
}

impl Placeholders<'_> {
    /// The values that each RADIUS gateway needs.
    pub(in crate::client) fn radius_setup(&self) -> ClientSetup {
        let servers = self.servers();
        let mut ports: Vec<_> = servers.iter().map(|(_, server)| server.port).collect();
        ports.dedup();
        let mut values = Vec::new();
        for (number, (node, server)) in (1..).zip(&servers) {
            let name = format!("Server {number}");
            values.push(value(&name, &server.host, &format!("Node {node}.")));
            if ports.len() > 1 {
                values.push(value(
                    &format!("Port of server {number}"),
                    &server.port.to_string(),
                    "",
                ));
            }
        }
        if let [port] = ports.as_slice() {
            values.push(value("Port", &port.to_string(), "UDP."));
        }
        values.extend(self.secret.map(|secret| value("Shared secret", secret, "")));
        let note =
            "Total timeout in seconds, including retries. Allows time for users to complete MFA.";
        values.push(value("Time-out", &self.seconds(), note));
        ClientSetup::new(values, self.radius_warnings().into_iter().map(Advice::from))
    }

    pub(in crate::client) fn recipe(&self, entry: &Entry) -> Recipe {
        let steps: Vec<_> = entry.steps.iter().map(|step| self.step(step)).collect();
        let lacks_secret =
            self.secret.is_none() && steps.iter().any(|step| step.code.contains(NO_SECRET));
        let no_secret = lacks_secret.then(|| {
            format!("Replace {NO_SECRET} with the secret that was shown when it was generated.")
        });
        let guide = entry
            .guide
            .iter()
            .map(|page| format!("For more information, see docs/{page} in the manual."));
        let notes = entry.notes.iter().map(|note| self.fill(note));
        Recipe {
            title: entry.title.clone(),
            noun: entry.noun.clone(),
            steps,
            notes: no_secret.into_iter().chain(notes).chain(guide).collect(),
            evidence: entry.evidence.sentences(),
        }
    }

    fn step(&self, step: &Step) -> RecipeStep {
        let mut code = step.code.clone();
        for (number, (_, server)) in (1..).zip(self.servers()) {
            let lines = step.each_server.replace("{server}", &server.host);
            let lines = lines.replace("{port}", &server.port.to_string());
            code.push_str(&lines.replace("{number}", &format!("{number}")));
        }
        code.push_str(&step.end);
        let code = self.fill(&code);
        // A placeholder that is left is for a node that the cluster does not have.
        let is_filled = |line: &&str| !line.contains("{server") && !line.contains("{secret");
        let lines: Vec<_> = code.lines().filter(is_filled).collect();
        RecipeStep { text: self.fill(&step.text), code: lines.join("\n") }
    }

    fn fill(&self, text: &str) -> String {
        let servers = self.servers();
        let port = servers.first().map_or(1812, |(_, server)| server.port);
        let text = text.replace("{port}", &port.to_string()).replace("{timeout}", &self.seconds());
        let seconds = self.client.pace.timeout_ms.div_ceil(1_000);
        let tries = seconds.div_ceil(TRY_SECONDS_MAX);
        let text = text.replace("{try_seconds}", &(seconds / tries).to_string());
        let text = text.replace("{tries}", &tries.to_string());
        let text = (1..).zip(servers).fold(text, |text, (number, (_, server))| {
            let text = text.replace(&format!("{{server{number}}}"), &server.host);
            text.replace(&format!("{{secret{number}}}"), "{secret}")
        });
        let text = text.replace("{secret}", self.secret.unwrap_or(NO_SECRET));
        let of_web = web::placeholders(self.state, self.client);
        of_web.iter().fold(text, |text, (placeholder, value)| text.replace(placeholder, value))
    }

    fn seconds(&self) -> String {
        self.client.pace.timeout_ms.div_ceil(1_000).to_string()
    }

    /// One port of each node: the first that other hosts reach.
    fn servers(&self) -> Vec<(u64, &RadiusListenerView)> {
        let best = self.nodes.iter().filter_map(|status| {
            Some((status.node, status.radius.iter().min_by_key(|port| port.is_local)?))
        });
        best.collect()
    }

    fn radius_warnings(&self) -> Vec<String> {
        let ClientKind::Radius(radius) = &self.client.kind else { return Vec::new() };
        let is_remote = radius.addresses.iter().any(|range| !range.addr().is_loopback());
        let servers = self.servers();
        let local = servers.iter().filter(|(_, server)| server.is_local && is_remote);
        let local = listed(local.map(|(node, _)| format!("node {node}")), "and");
        let local = (!local.is_empty()).then(|| {
            format!(
                "other hosts cannot reach {local} at a loopback address; enter a routable IP \
                 address on the RADIUS client, and check [radius] listen in the configuration \
                 file"
            )
        });
        let nodes = self.state.nodes().full().map(|(node, _)| node);
        let missing = nodes.filter(|node| servers.iter().all(|(id, _)| id != node));
        let missing = missing.map(|node| {
            format!(
                "node {node} is missing from the server list: it is not responding, or did not \
                 report a RADIUS listener"
            )
        });
        local.into_iter().chain(missing).collect()
    }
}
