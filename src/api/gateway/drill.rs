//! Failover drills, and their results.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::output::csv::Cell;
pub use watchword_core::limits::DRILL_MS;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json};

/// Many users give up a sign-in that takes longer, in seconds.
const SLOW_FAILOVER_SECONDS: u64 = 30;

operations! {
    tag: "Gateways";
    service: Gateways;

    /// Start a failover drill: one node or site ignores RADIUS sign-ins for a set time.
    StartDrill: POST "/drills" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<DrillSpec>,
        answer: Json<DrillView>,
    }

    /// Stop the running drill.
    StopDrill: POST "/drills/stop" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: Json<DrillView>,
    }

    /// List the drills, the latest first, without the results for each gateway.
    ListDrills: GET "/drills" {
        audience: Needs(SeeNodes),
        answer: Items<DrillView>,
    }

    /// Show a drill with the result for each gateway.
    ShowDrill: GET "/drills/{id}" {
        audience: Needs(SeeNodes),
        path: { id: u64 },
        answer: Json<DrillView>,
    }
}

/// A drill to start. It names either a node or a site.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DrillSpec {
    /// The ID of the node to silence.
    #[serde(default)]
    pub node: Option<u64>,
    /// The site to silence.
    #[serde(default)]
    pub site: Option<String>,
    /// The duration.
    #[schemars(range(min = *DRILL_MS.start() / 1000, max = *DRILL_MS.end() / 1000))]
    pub seconds: u64,
}

/// A drill. While it runs, the results are those so far.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DrillView {
    /// Its number.
    pub id: u64,
    /// The name of the silenced node or site.
    pub silenced: String,
    /// The IDs of the silenced nodes.
    pub nodes: Vec<u64>,
    /// When it started.
    pub started: String,
    /// When it ends at the latest.
    pub until: String,
    /// How long it has lasted.
    pub seconds: u64,
    /// When it ended. Absent while it runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,
    /// Why it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<DrillEnding>,
    /// The node that failed or restarted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending_node: Option<u64>,
    /// Gateways that failed over, or were not affected.
    pub passed: u64,
    /// Gateways that did not fail over.
    pub failed: u64,
    /// Gateways that sent nothing, or whose result is inconclusive.
    pub not_tested: u64,
    /// Ignored sign-ins that were answered later.
    pub delayed_sign_ins: u64,
    /// Ignored sign-ins that were never answered.
    pub failed_sign_ins: u64,
    /// Ignored sign-ins that were still waiting at the end. They may have failed.
    pub interrupted_sign_ins: u64,
    /// The result for each gateway, the worst first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gateways: Vec<GatewayResultView>,
}

/// The result of a drill for one gateway.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GatewayResultView {
    /// The number of the drill.
    pub drill: u64,
    /// The gateway's application, by the name that it had then.
    pub application: String,
    /// The gateway's address.
    pub address: String,
    /// The verdict.
    pub verdict: DrillVerdict,
    /// The longest time that a failover took.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u64>,
    /// Ignored sign-ins that were answered later.
    pub delayed_sign_ins: u64,
    /// Ignored sign-ins that were never answered.
    pub failed_sign_ins: u64,
    /// Ignored sign-ins that were still waiting at the end.
    pub interrupted_sign_ins: u64,
}

state_words! {
    /// Why a drill ended.
    DrillEnding {
        /// Its time was over.
        Completed = "completed",
        /// An administrator stopped it.
        Stopped = "stopped",
        /// A node failed, was drained, or lost the quorum.
        NodeFailed = "node_failed",
        /// A node restarted.
        NodeRestarted = "node_restarted",
    }

    /// What a gateway did during a drill.
    #[derive(PartialOrd, Ord)]
    DrillVerdict {
        /// It lost a sign-in, and did not turn to another node.
        DidNotFailOver = "did_not_fail_over",
        /// The drill ended while it waited for its first ignored sign-in.
        Inconclusive = "inconclusive",
        /// It turned to another node.
        FailedOver = "failed_over",
        /// It sent all its sign-ins to other nodes.
        Unaffected = "unaffected",
        /// It sent no sign-in.
        SentNothing = "sent_nothing",
    }
}

impl DrillView {
    /// The headings of [`Self::csv_rows`].
    pub const CSV_HEADINGS: [&str; 12] = [
        "drill",
        "silenced",
        "started",
        "ended",
        "ending",
        "application",
        "address",
        "verdict",
        "seconds",
        "delayed_sign_ins",
        "failed_sign_ins",
        "interrupted_sign_ins",
    ];

    /// One row for each gateway.
    pub fn csv_rows(&self) -> impl Iterator<Item = [Cell; 12]> {
        self.gateways.iter().map(|result| {
            [
                Cell::Number(self.id),
                Cell::Text(self.silenced.clone()),
                Cell::Time(self.started.clone()),
                Cell::Time(self.ended.clone().unwrap_or_default()),
                Cell::Text(self.ending.map_or("running", DrillEnding::as_str).to_owned()),
                Cell::Text(result.application.clone()),
                Cell::Text(result.address.clone()),
                Cell::Text(result.verdict.to_string()),
                result.seconds.map_or(Cell::Text(String::new()), Cell::Number),
                Cell::Number(result.delayed_sign_ins),
                Cell::Number(result.failed_sign_ins),
                Cell::Number(result.interrupted_sign_ins),
            ]
        })
    }

    /// Whether it runs, or why it ended.
    pub fn status(&self) -> String {
        let node = self.ending_node.map_or_else(|| "a node".to_owned(), |id| format!("node {id}"));
        match self.ending {
            None => format!("running until {}", self.until),
            Some(DrillEnding::Completed) => "completed".to_owned(),
            Some(DrillEnding::Stopped) => "stopped by an administrator".to_owned(),
            Some(DrillEnding::NodeFailed) => format!("ended early: {node} became unavailable"),
            Some(DrillEnding::NodeRestarted) => format!("ended early: {node} restarted"),
        }
    }

    /// "40 passed, 1 failed, 175 not tested".
    pub fn summary(&self) -> String {
        let counts =
            [(self.passed, "passed"), (self.failed, "failed"), (self.not_tested, "not tested")];
        let parts = counts
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{count} {what}"));
        let summary = parts.collect::<Vec<_>>().join(", ");
        if summary.is_empty() { "no gateways".to_owned() } else { summary }
    }
}

impl GatewayResultView {
    /// The verdict in words.
    pub fn label(&self) -> String {
        match (self.verdict, self.seconds) {
            (DrillVerdict::FailedOver, Some(seconds)) => format!("failed over in {seconds} s"),
            (DrillVerdict::FailedOver, None) => "failed over".to_owned(),
            (DrillVerdict::DidNotFailOver, _) => "did not fail over".to_owned(),
            (DrillVerdict::Inconclusive, _) => "inconclusive".to_owned(),
            (DrillVerdict::Unaffected, _) => "not affected".to_owned(),
            (DrillVerdict::SentNothing, _) => "not tested".to_owned(),
        }
    }

    /// Why a failover is not good enough, if it is not.
    pub fn caveat(&self) -> Option<&'static str> {
        if self.verdict != DrillVerdict::FailedOver {
            None
        } else if self.failed_sign_ins > 0 {
            Some("the first sign-in fails")
        } else {
            self.seconds.filter(|&it| it > SLOW_FAILOVER_SECONDS).map(|_| "users may give up first")
        }
    }

    /// What the verdict rests on, or its caveat. May be empty.
    pub fn note(&self) -> &'static str {
        match self.verdict {
            DrillVerdict::FailedOver => self.caveat().unwrap_or(""),
            DrillVerdict::DidNotFailOver => "",
            DrillVerdict::Inconclusive => "a sign-in was still waiting",
            DrillVerdict::Unaffected => "used only other nodes",
            DrillVerdict::SentNothing => "no sign-ins during the drill",
        }
    }
}
