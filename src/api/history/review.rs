//! Reviews what an administrator or API key has changed, and reverts it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::output::csv::Cell;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json};
use crate::{AuditView, DryRun};

operations! {
    tag: "Records";
    service: Overall;

    /// Show what somebody has changed, what is still in effect, and what has depended on it.
    ReviewChanges: GET "/events/review" {
        audience: Needs(SeeChanges),
        also: SeeLogins,
        slow: true,
        query: ReviewQuery,
        answer: Json<ReviewView>,
    }

    /// Revert some changes of a review. Each revert needs the permissions of the ordinary changes that it
    /// stands for, and is made completely or not at all.
    RevertChanges: POST "/events/revert" {
        audience: Needs(EditUsers),
        also: SeeChanges,
        influence: Everybody,
        slow: true,
        query: DryRun,
        body: Json<RevertSpec>,
        answer: Items<RevertResult>,
    }
}

/// Whose changes to review, and of which time. It names either `by` or `key`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReviewQuery {
    /// An administrator, or any other name that the audit log has as `by`.
    pub by: Option<String>,
    /// The ID of an API key, even of a revoked one.
    pub key: Option<String>,
    /// The start, in milliseconds since 1970. Absent: 7 days ago.
    pub since: Option<u64>,
    /// The end, in milliseconds since 1970. Absent: now.
    pub until: Option<u64>,
}

/// A review.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReviewView {
    /// Whose changes these are.
    pub subject: String,
    /// The start of the period.
    pub since: String,
    /// Its end.
    pub until: String,
    /// What the reviewer must know, such as that the log is shorter than the period.
    pub warnings: Vec<String>,
    /// What the account can still do, if it is a user's and can sign in.
    pub account: Option<ReviewedAccount>,
    /// The changes, the latest first. With those that others could make only because of them.
    pub changes: Vec<ReviewedChange>,
}

/// An account under review that can still sign in.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReviewedAccount {
    /// Its username.
    pub username: String,
    /// Its roles.
    pub roles: Vec<String>,
    /// How many sessions it has.
    pub sessions: u64,
}

/// A change under review.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReviewedChange {
    /// Its audit log entry.
    pub entry: AuditView,
    /// What has become of it.
    pub status: ChangeStatus,
    /// The number of the change that has made it possible, if the subject did not make it directly.
    pub depends_on: Option<u64>,
    /// How many changes of this review it has made possible.
    pub dependent_changes: u64,
    /// How many allowed sign-ins have relied on it.
    pub sign_in_count: u64,
    /// The numbers of the first 20 of them.
    pub sign_ins: Vec<u64>,
    /// The audit log entries that its revert would make, if all later changes are reverted, too.
    pub revert: Vec<AuditView>,
    /// Why that revert would be refused.
    pub refusal: Option<String>,
    /// What an administrator must do, because no revert can.
    pub next_steps: Vec<ManualStep>,
}

state_words! {
    /// What has become of a change.
    ChangeStatus {
        /// It is still in effect, and can be reverted.
        InEffect = "in_effect",
        /// It needs an administrator: see `next_steps` and `refusal`.
        NeedsAction = "needs_action",
        /// It was reverted.
        Reverted = "reverted",
        /// It has expired, was replaced, or never had a lasting effect.
        Ended = "ended",
    }

    /// What an administrator must do about a change.
    ManualStep {
        /// Compare the record with the audit log entry.
        Compare = "compare",
        /// Create the record again.
        Recreate = "recreate",
        /// Have the user enrol again.
        Reenrol = "reenrol",
        /// Reset the password.
        ResetPassword = "reset_password",
        /// Reset the PIN.
        ResetPin = "reset_pin",
        /// Set a new secret.
        ReplaceSecret = "replace_secret",
        /// Replace the tokens.
        ReplaceTokens = "replace_tokens",
        /// Replace all secrets.
        ReplaceAllSecrets = "replace_all_secrets",
        /// Check the nodes.
        CheckNodes = "check_nodes",
        /// Restore the deleted user, and review again.
        RestoreUser = "restore_user",
        /// Review the administrators who have gained rights.
        ReviewOthers = "review_others",
        /// Nothing can be done.
        Permanent = "permanent",
        /// A step of a later release.
        #[serde(other)]
        Other = "other",
    }
}

/// Which changes to revert.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RevertSpec {
    /// The review.
    pub review: ReviewQuery,
    /// The numbers of their audit log entries, up to 10,000.
    pub changes: Vec<u64>,
    /// With an empty list of `changes`: all that are still in effect, even if there are more than a review shows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all: bool,
}

/// The revert of one change.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RevertResult {
    /// The change.
    pub entry: AuditView,
    /// What the revert changes. The numbers of these entries are 0.
    pub revert: Vec<AuditView>,
    /// Why it is not reverted. `null`: it is, or would be.
    pub refusal: Option<String>,
    /// What is left to an administrator.
    pub next_steps: Vec<ManualStep>,
}

impl ChangeStatus {
    /// In words.
    pub fn label(self) -> &'static str {
        match self {
            Self::InEffect => "still in effect",
            Self::NeedsAction => "needs action",
            Self::Reverted => "reverted",
            Self::Ended => "expired or replaced",
        }
    }
}

impl ManualStep {
    /// Why the change cannot be reverted, and what to do.
    pub fn advice(self) -> &'static str {
        match self {
            Self::Compare | Self::Other => {
                "This cannot be reverted automatically. Compare the record with the audit log entry, and correct it."
            }
            Self::Recreate => "The deleted record is not kept. Create it again if it is needed.",
            Self::Reenrol => {
                "The user may lack a method, because removed ones are not kept. Invite them to enrol."
            }
            Self::ResetPassword => {
                "The password may be compromised, and old ones are not kept. Set a new password."
            }
            Self::ResetPin => "Old PINs are not kept. Set a new PIN.",
            Self::ReplaceSecret => {
                "A revert revokes this secret, and old ones are not kept. Set a new secret afterwards."
            }
            Self::ReplaceTokens => "Exported keys cannot be recalled. Replace these tokens.",
            Self::ReplaceAllSecrets => {
                "A backup contains all secrets and cannot be recalled. Replace the secrets of applications, \
                 directories and providers, and all tokens."
            }
            Self::CheckNodes => {
                "Check the cluster's nodes, and remove any that you do not recognise."
            }
            Self::RestoreUser => {
                "The user is deleted, and a restore also brings back unwanted changes. If you restore the \
                 user, under another username if theirs is taken, run this review again."
            }
            Self::ReviewOthers => {
                "Existing administrators gained rights. Review their activity, too."
            }
            Self::Permanent => "This change is permanent.",
        }
    }
}

impl ReviewedAccount {
    /// Such as "This account can still sign in, with the role helpdesk and 2 sessions."
    pub fn summary(&self) -> String {
        let roles = match self.roles.as_slice() {
            [] => "no role".to_owned(),
            [role] => format!("the role {role}"),
            roles => format!("the roles {}", crate::listed(roles, "and")),
        };
        let plural = if self.sessions == 1 { "" } else { "s" };
        format!(
            "This account can still sign in. It has {roles} and {} session{plural}.",
            self.sessions
        )
    }
}

impl ReviewedChange {
    /// What has relied on it, such as "3 sign-ins, 1 change". Empty: nothing.
    pub fn usage(&self) -> String {
        let counts = [(self.sign_in_count, "sign-in"), (self.dependent_changes, "change")];
        let counted = counts.into_iter().filter(|(count, _)| *count > 0);
        let words = counted
            .map(|(count, noun)| format!("{count} {noun}{}", if count == 1 { "" } else { "s" }));
        words.collect::<Vec<_>>().join(", ")
    }

    /// Why its revert is refused, and the steps that are left.
    pub fn advice(&self) -> Vec<String> {
        let refusal = self.refusal.iter().map(|reason| format!("Cannot be reverted: {reason}."));
        refusal.chain(self.next_steps.iter().map(|step| step.advice().to_owned())).collect()
    }
}

impl ReviewView {
    /// The headings of [`Self::csv_rows`].
    pub const CSV_HEADINGS: [&str; 10] = [
        "number",
        "time",
        "by",
        "from",
        "change",
        "status",
        "depends_on",
        "sign_ins",
        "dependent_changes",
        "next_step",
    ];

    /// Such as "11 changes, 6 still in effect".
    pub fn summary(&self) -> String {
        let in_effect =
            self.changes.iter().filter(|it| it.status == ChangeStatus::InEffect).count();
        let plural = if self.changes.len() == 1 { "" } else { "s" };
        format!("{} change{plural}, {in_effect} still in effect", self.changes.len())
    }

    /// A row for each change.
    pub fn csv_rows(&self) -> impl Iterator<Item = [Cell; 10]> {
        self.changes.iter().map(|change| {
            let entry = &change.entry;
            [
                Cell::Number(entry.number),
                Cell::Time(entry.time.clone()),
                Cell::Text(entry.by.clone()),
                Cell::Text(entry.from.clone()),
                Cell::Text(entry.summary()),
                Cell::Text(change.status.to_string()),
                change.depends_on.map_or(Cell::Text(String::new()), Cell::Number),
                Cell::Number(change.sign_in_count),
                Cell::Number(change.dependent_changes),
                Cell::Text(change.advice().join(" ")),
            ]
        })
    }
}
