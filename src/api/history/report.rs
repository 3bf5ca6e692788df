//! Alerts, and counts of users and logins.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Items, Json};
use crate::{AlertCode, ReasonCode, Remedy};
use crate::{ProviderReport, UserStatus};

operations! {
    tag: "Reports";
    service: Overall;

    /// List what needs attention.
    ListAlerts: GET "/alerts" {
        audience: Needs(SeeLogins),
        answer: Items<AlertView>,
    }

    /// Send a test alert to every mail address and webhook that gets alerts.
    TestAlerts: POST "/alerts/test" {
        audience: Needs(EditSettings),
        influence: Nobody,
        slow: true,
        answer: Items<ProviderReport>,
    }

    /// Count users by status and group.
    CountPeople: GET "/reports/people" {
        service: Search,
        audience: Needs(SeeUsers),
        answer: Json<PeopleReport>,
    }

    /// Count logins by period, method, reason and country.
    CountLogins: GET "/reports/logins" {
        service: Reports,
        audience: Needs(SeeLogins),
        query: UsageQuery,
        answer: Json<UsageReport>,
    }
}

/// Something that needs attention.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AlertView {
    /// What it is about.
    pub kind: AlertKind,
    /// Its cause, such as `node_down`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<AlertCode>,
    /// Which one: a node's id, the name of a site, a directory, a provider or a user, or a gateway's address.
    pub subject: String,
    /// What is wrong, in a sentence or two.
    pub text: String,
    /// The next step, if Watchword can offer it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<Remedy>,
    /// When it happened, if the alert is about an event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
}

/// What an alert is about.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum AlertKind {
    /// A node is down.
    Node,
    /// The cluster can lose no other node.
    Tolerance,
    /// The loss of one site would stop all logins.
    Site,
    /// A certificate expires soon.
    Certificate,
    /// A node's disk is nearly full.
    Disk,
    /// A scheduled backup has failed, or is overdue.
    Backup,
    /// The syslog server does not take the records.
    Syslog,
    /// A directory does not answer.
    Directory,
    /// A provider takes no texts, calls, pushes or mail.
    Provider,
    /// A gateway's requests are dropped.
    Gateway,
    /// A user has reported a fraud.
    Fraud,
    /// Refusals are unusually frequent for this hour of the week.
    Refusals,
    /// The runs of a source keep failing.
    Sync,
    /// Leavers of a source wait for an approval.
    Leavers,
    /// Invitations of a source wait for a mail server or a setting.
    Invitations,
    /// A restore may have enabled leavers of a source again.
    Restore,
    /// A node reaches no leader. The node itself sends this; no list has it.
    Leader,
    /// A site is alone, or may be.
    Alone,
    /// A site's deputy cannot decide logins alone.
    Deputy,
    /// Every second time-based code is refused, because a deputy may have accepted it.
    Codes,
    /// A site that was alone has accepted logins that the cluster would have refused.
    Objection,
}

impl AlertKind {
    /// Whether somebody should act at once.
    pub fn is_critical(self) -> bool {
        matches!(
            self,
            Self::Node
                | Self::Leader
                | Self::Tolerance
                | Self::Directory
                | Self::Provider
                | Self::Alone
                | Self::Deputy
        )
    }

    /// Whether it keeps people from logging in. Help desks need to know that, too.
    pub fn stops_logins(self) -> bool {
        matches!(
            self,
            Self::Directory
                | Self::Provider
                | Self::Gateway
                | Self::Alone
                | Self::Deputy
                | Self::Codes
        )
    }
}

/// How many users there are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleReport {
    /// All users whom the caller may see.
    pub all: PeopleCount,
    /// The same for each group.
    pub groups: BTreeMap<String, PeopleCount>,
    /// Whether this node has read all logins. Until then it counts nobody as `inactive`.
    pub is_complete: bool,
}

/// How many users there are, and of how many of them something is true.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleCount {
    /// All of them.
    pub total: u64,
    /// By the `status` with which the list of users finds them.
    pub status: BTreeMap<String, u64>,
}

impl PeopleCount {
    /// Of how many this is true.
    pub fn of(&self, status: UserStatus) -> u64 {
        self.status.get(status.name()).copied().unwrap_or(0)
    }
}

/// Which logins to count.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UsageQuery {
    /// Count the last so many periods, the present one included: 1 to 3,660. Absent: 24. Another number
    /// counts as the nearest of these.
    pub periods: Option<u32>,
    /// Count by days, which begin at midnight UTC. Otherwise by hours.
    pub daily: bool,
}

/// How many logins there were. A login that took several attempts counts once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UsageReport {
    /// The periods, the oldest first.
    pub periods: Vec<PeriodCount>,
    /// The refused logins, by their reasons.
    pub reasons: BTreeMap<String, u64>,
    /// All sign-ins, allowed or not, by their `reason_code`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reason_codes: BTreeMap<ReasonCode, u64>,
    /// The logins by text or call, by the country of the phone, such as `GB +44`.
    pub countries: BTreeMap<String, DeliveryCount>,
    /// Whether this node has read all logins. Until then the report is empty.
    pub is_complete: bool,
    /// From this time on the sign-in log is complete. Earlier counts are unknown, although they are 0.
    /// `/reports/period` reaches further back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub complete_since: Option<String>,
}

/// The logins of an hour or a day.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeriodCount {
    /// When it begins.
    pub since: String,
    /// How many were accepted.
    pub accepted: u64,
    /// How many were refused.
    pub refused: u64,
    /// The accepted ones, by what the user has shown.
    pub methods: BTreeMap<String, u64>,
}

/// Logins that needed a text or a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeliveryCount {
    /// The user got in by it.
    pub reached: u64,
    /// No provider has taken it, or the text did not arrive.
    pub undelivered: u64,
    /// The phone rang, and nobody confirmed.
    pub unanswered: u64,
}
