//! The report that an auditor asks for.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::Json;
use crate::{DrillView, IntegrityView, PeriodReport, RestoreGap};

operations! {
    tag: "Reports";
    service: Reports;

    /// Show the evidence for a period: coverage, administrators, exemptions, bypasses, passes, drills and
    /// the verification of the logs. The caller must be able to see all of these, as an auditor can.
    ShowEvidence: GET "/reports/evidence" {
        audience: Needs(SeeChanges),
        also: SeeAdministrators & SeeLogins & SeeUsers & SeeClients & SeeNodes,
        slow: true,
        query: EvidenceQuery,
        answer: Json<EvidenceReport>,
    }
}

/// The period of an evidence report.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct EvidenceQuery {
    /// As for `/reports/period`, such as `2027-01` or `2027-Q1`. Absent: `last-quarter`.
    pub period: Option<String>,
}

/// The evidence for a period.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EvidenceReport {
    /// The name of the organisation.
    pub organisation: String,
    /// When the report was made.
    pub generated: String,
    /// The period with its sign-ins and coverage.
    pub usage: PeriodReport,
    /// The times of the period whose sign-ins and changes a restore or a recovery may have lost. No list is
    /// complete for these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<RestoreGap>,
    /// Each role that somebody had during the period.
    pub administrators: Vec<TenureView>,
    /// Each exemption of a user, and each rule by which an application asked for no second factor.
    pub exemptions: Vec<TenureView>,
    /// From when these two lists are complete, if that is after the start of the period.
    pub tenures_complete_since: Option<String>,
    /// The one-time bypasses that were granted.
    pub bypasses: Vec<TenureView>,
    /// The temporary access passes that were issued.
    pub access_passes: Vec<TenureView>,
    /// From when these two lists are complete, if that is after the start of the period.
    pub audit_complete_since: Option<String>,
    /// The directory emergencies. They are complete from the same time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub emergencies: Vec<TenureView>,
    /// The failover drills, without the results for each gateway.
    pub drills: Vec<DrillView>,
    /// How long the sign-in log is kept, in days.
    pub sign_in_retention_days: u64,
    /// How long the audit log is kept, in days.
    pub audit_retention_days: u64,
    /// The verification of all records on the node that has made the report.
    pub verification: IntegrityView,
}

/// A role, exemption, bypass, pass or emergency, and how long it lasted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenureView {
    /// The user, application or directory, by the name of that time.
    pub name: String,
    /// The role with its scope, the kind of exemption, or the reason.
    pub detail: String,
    /// Who has given it. Empty: a sync, or unknown.
    pub by: String,
    /// When it began. `null`: before the records do.
    pub since: Option<String>,
    /// When it has ended, or expires. `null`: it has no end.
    pub until: Option<String>,
}
