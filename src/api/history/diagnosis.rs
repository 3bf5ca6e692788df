//! Why sign-ins fail, from what all nodes have seen in the last minutes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;
use crate::{AttemptView, AuditView, CauseCode, Remedy};

/// The period of a diagnosis, unless the caller chooses another.
pub const DIAGNOSIS_MINUTES: u32 = 15;
/// The longest period. Nodes keep their counts no longer.
pub const DIAGNOSIS_MINUTES_MAX: u32 = 20;

operations! {
    tag: "Reports";
    service: Overall;

    /// Name the likely causes of failed sign-ins, for all users or for one.
    Diagnose: GET "/diagnosis" {
        audience: Needs(SeeLogins),
        query: DiagnosisQuery,
        answer: Json<DiagnosisView>,
    }
}

/// What to diagnose.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DiagnosisQuery {
    /// Also explain the sign-ins under this username. It need not exist.
    #[schemars(transform = schema::user_name)]
    pub user: Option<String>,
    /// How far to look back, from 1 to 20 minutes. The default is 15.
    pub minutes: Option<u32>,
}

/// The likely causes and the facts behind them, as far as the caller may see these.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosisView {
    /// The result in one sentence: the first cause, or that nothing stands out.
    pub summary: String,
    /// The causes, the most likely first. Empty if nothing stands out.
    pub causes: Vec<CauseView>,
    /// The length of the period.
    pub minutes: u32,
    /// When the period began, in milliseconds since 1970.
    pub since_ms: u64,
    /// The user who was asked about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<DiagnosedUser>,
    /// The requests of all gateways. Absent if the caller's role covers only some groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<RequestCounts>,
    /// The gateways that fail, then the busiest.
    pub gateways: Vec<GatewayTraffic>,
    /// The sum of the gateways that are not listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_gateways: Option<OtherGateways>,
    /// The requests of gateways at each full node.
    pub nodes: Vec<NodeTraffic>,
    /// Why sign-ins were denied and requests were dropped, the most frequent first.
    pub reasons: Vec<ReasonTally>,
    /// The nodes, directories and providers.
    pub dependencies: Vec<DependencyView>,
    /// The latest changes to the configuration, newest first. Absent if the caller may not read the
    /// audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<AuditView>>,
    /// The full nodes that did not report. Their requests are missing from the counts.
    pub silent_nodes: Vec<u64>,
}

/// One reason why sign-ins fail.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CauseView {
    /// A stable code, such as `gateway_wrong_secret`.
    pub code: CauseCode,
    /// The gateway's address, the node's ID, or the name of the directory, provider, application, sync
    /// source or user. Empty if it concerns the cluster, or many gateways.
    pub subject: String,
    /// The cause in one sentence.
    pub text: String,
    /// Further sentences: whom it affects, what has changed, and what to do.
    pub details: Vec<String>,
    /// The next step, if Watchword can offer it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<Remedy>,
    /// The number of the audit log entry to which a rule links it. That entry is among `changes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<u64>,
}

/// The user of a diagnosis.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DiagnosedUser {
    /// The username, or the name as it was given if no user has it.
    pub name: String,
    /// Whether a user has this name.
    pub exists: bool,
    /// The latest sign-ins of the period, newest first.
    pub sign_ins: Vec<AttemptView>,
    /// How many requests with this name were dropped in the period.
    pub dropped: u64,
}

/// What became of some requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RequestCounts {
    /// The user was allowed in.
    pub allowed: u64,
    /// The user was denied.
    pub denied: u64,
    /// The request was dropped, or could not be decided.
    pub unanswered: u64,
}

/// The requests of one gateway.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayTraffic {
    /// Its name, or its address if it has none.
    pub name: String,
    /// Its address.
    pub address: String,
    /// Its application.
    pub application: String,
    /// Its requests.
    pub counts: RequestCounts,
    /// `good`, `warning` or `bad`.
    pub health: HealthLevel,
    /// The same in a few words, such as "Wrong secret".
    pub status: String,
    /// More about the status. Often empty.
    pub note: String,
}

/// The gateways that a diagnosis does not list.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OtherGateways {
    /// How many there are.
    pub count: u64,
    /// How many of them fail or are silent.
    pub failing: u64,
    /// Their requests.
    pub counts: RequestCounts,
}

/// The requests of gateways at one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct NodeTraffic {
    /// Its ID.
    pub node: u64,
    /// Its name, or "node" and its ID.
    pub name: String,
    /// Its requests. Absent if it did not report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<RequestCounts>,
    /// How many minutes these cover, if that is less than the period, as after a restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minutes: Option<u32>,
}

/// How often sign-ins have failed for one reason.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReasonTally {
    /// The `reason_code` of the sign-in log, or why the requests were dropped.
    pub code: String,
    /// The same for people.
    pub label: String,
    /// Whether these requests were dropped. The sign-in log does not have them.
    pub dropped: bool,
    /// How many there were.
    pub count: u64,
}

/// Something that sign-ins depend on.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DependencyView {
    /// `nodes`, `directory` or `provider`.
    pub kind: DependencyKind,
    /// Its name. Empty for the nodes.
    pub name: String,
    /// `good`, `warning` or `bad`.
    pub health: HealthLevel,
    /// The same in a few words, such as "3 of 3 ready".
    pub status: String,
    /// More about the status. Often empty.
    pub note: String,
}

state_words! {
    /// How well something works.
    #[derive(PartialOrd, Ord)]
    HealthLevel {
        /// Sign-ins fail.
        Bad = "bad",
        /// It needs attention.
        Warning = "warning",
        /// No fault is known.
        Good = "good",
    }

    /// What sign-ins depend on.
    DependencyKind {
        /// The nodes of the cluster.
        Nodes = "nodes",
        /// A directory.
        Directory = "directory",
        /// A notification provider.
        Provider = "provider",
    }
}

impl DiagnosisView {
    /// The requests of all gateways, and the period that the nodes have counted.
    pub fn totals(&self) -> Option<String> {
        let RequestCounts { allowed, denied, unanswered } = self.total?;
        let reporting = self.nodes.iter().filter(|it| it.counts.is_some());
        let covered = reporting.map(|it| it.minutes.unwrap_or(self.minutes));
        let longest = covered.max().unwrap_or(self.minutes);
        let mut sentences = vec![format!(
            "RADIUS requests in {}: {allowed} allowed, {denied} denied, {unanswered} unanswered.",
            last_minutes(longest)
        )];
        for node in &self.nodes {
            if let Some(minutes) = node.minutes.filter(|&it| it < longest) {
                let period = last_minutes(minutes);
                sentences.push(format!("The counts of {} cover only {period}.", node.name));
            }
        }
        if !self.silent_nodes.is_empty() {
            sentences.push("Not all nodes have reported.".to_owned());
        }
        Some(sentences.join(" "))
    }
}

/// A period for a sentence, such as "the last 15 minutes".
pub fn last_minutes(minutes: u32) -> String {
    match minutes {
        1 => "the last minute".to_owned(),
        _ => format!("the last {minutes} minutes"),
    }
}

impl OtherGateways {
    /// Their heading, such as "311 others".
    pub fn label(&self) -> String {
        format!("{} {}", self.count, if self.count == 1 { "other" } else { "others" })
    }

    /// Their status in a few words.
    pub fn status(&self) -> String {
        match self.failing {
            0 => "Normal".to_owned(),
            failing => format!("{failing} failing"),
        }
    }
}

impl DependencyView {
    /// Its heading, such as "Directory corp".
    pub fn label(&self) -> String {
        match self.kind {
            DependencyKind::Nodes => "Nodes".to_owned(),
            DependencyKind::Directory => format!("Directory {}", self.name),
            DependencyKind::Provider => format!("Provider {}", self.name),
        }
    }
}

impl RequestCounts {
    /// All requests.
    pub fn sum(self) -> u64 {
        self.allowed + self.denied + self.unanswered
    }
}

impl std::ops::AddAssign for RequestCounts {
    fn add_assign(&mut self, other: Self) {
        self.allowed += other.allowed;
        self.denied += other.denied;
        self.unanswered += other.unanswered;
    }
}
