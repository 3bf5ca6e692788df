//! The review after a restore or a recovery that may have lost changes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

operations! {
    tag: "Nodes";
    service: RestoreReviews;

    /// Show what may be missing after a restore, and what is on hold until the review is finished.
    ShowRestoreReview: GET "/restore-review" {
        audience: Needs(EditAdministrators),
        also: SeeUsers & SeeClients,
        answer: Json<RestoreReview>,
    }

    /// Name the one owner whose role is not on hold.
    NameRestoreReviewer: POST "/restore-review/owner" {
        audience: Local(EditAdministrators),
        influence: NamedUsers,
        body: Json<ReviewerSpec>,
        answer: Json<RestoreReview>,
    }

    /// Finish the review. What is not kept is revoked, and all holds end.
    FinishRestoreReview: POST "/restore-review/finish" {
        audience: Needs(EditAdministrators),
        also: SeeUsers & SeeClients,
        influence: Everybody,
        body: Json<ReviewDecision>,
        answer: Json<FinishedReview>,
    }
}

state_words! {
    /// What a review keeps or revokes.
    HeldKind {
        /// The legacy MFA server of an application.
        LegacyServer = "legacy_server",
        /// The roles that a user was given directly.
        User = "user",
        /// The roles of a group.
        Group = "group",
        /// An API key with administrative permissions.
        ApiKey = "api_key",
        /// A kind of a later release.
        #[serde(other)]
        Other = "other",
    }

    /// Whether a source has reported the leavers of the gap.
    LeaverCheck {
        /// A sync has succeeded since, or an administrator has confirmed a SCIM source.
        Synced = "synced",
        /// The directory has not been synced yet.
        SyncPending = "sync_pending",
        /// The directory cannot be synced, because its sync fails or is paused.
        SyncStopped = "sync_stopped",
        /// A SCIM client sends each change only once.
        NotHeardFrom = "not_heard_from",
        /// These are the local users.
        NoSource = "no_source",
        /// A state of a later release.
        #[serde(other)]
        Other = "other",
    }
}

/// The review of a restore. All lists are empty if none is open.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RestoreReview {
    /// Whether a review waits to be finished.
    pub open: bool,
    /// Changes with each further restore or recovery.
    pub version: u64,
    /// The periods whose changes may be missing, the oldest first.
    pub gaps: Vec<RestoreGap>,
    /// The owner whose role is not on hold. `null`: none is named yet.
    pub owner: Option<String>,
    /// What the review keeps or revokes.
    pub items: Vec<HeldItem>,
    /// Where the users come from.
    pub sources: Vec<ReviewedSource>,
    /// How many users have signed in since.
    pub signed_in: u64,
    /// Those of them whom no sync has confirmed: the latest 500 at most, the latest first.
    pub unconfirmed_users: Vec<UnconfirmedUser>,
    /// How many applications there are. Their secrets are as before the gap.
    pub applications: u64,
    /// How many exemptions of users there are.
    pub exemptions: u64,
    /// How many later revocations `restore --until` has kept. Finishing the review makes them final.
    #[serde(default)]
    pub kept_revocations: u64,
}

/// A period whose changes and sign-ins may be missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreGap {
    /// `restore`, `recovery` or `copied_directory`.
    pub cause: String,
    /// The data is complete until this time.
    pub from: String,
    /// The end of the period.
    pub until: String,
    /// Its length.
    pub seconds: u64,
    /// Whether an operator has stated that Watchword stopped at that end. If not, it is when the cluster went on.
    pub stop_stated: bool,
    /// Whether it needs a review.
    pub long: bool,
    /// Where the data came from.
    pub source: String,
    /// Signs that more is missing than the times say.
    pub doubts: Vec<String>,
}

/// Something that a review keeps or revokes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HeldItem {
    /// Names it in `keep`, such as `user:mara`.
    pub id: String,
    /// What it is.
    pub kind: HeldKind,
    /// The user, group or application.
    pub name: String,
    /// What else tells it apart, such as the label of a key.
    pub detail: String,
    /// Its roles or permissions.
    pub permissions: Vec<String>,
    /// Its last use before the gap, if one is known. For a key, only the day is exact.
    pub last_used: Option<String>,
    /// Whether it is kept in any case, as the role of the named owner is.
    pub always_kept: bool,
}

/// A source of users, or all local users.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReviewedSource {
    /// Its name. `null`: the local users.
    pub name: Option<String>,
    /// How many users it has.
    pub users: u64,
    /// Whether it has reported the leavers of the gap.
    pub check: LeaverCheck,
    /// The last successful sync of a directory, if that was after the gap.
    pub synced: Option<String>,
    /// How many of its users it has disabled since the gap.
    pub disabled: u64,
    /// How many of its users have signed in since the gap.
    pub signed_in: u64,
}

/// A user who has signed in, and may have left during the gap.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UnconfirmedUser {
    /// The username.
    pub username: String,
    /// The full name.
    pub full_name: String,
    /// The user's source. `null`: a local user.
    pub source: Option<String>,
    /// The latest sign-in.
    pub signed_in: String,
    /// Whether the user is blocked or disabled by now.
    pub denied: bool,
}

/// The owner who reviews a restore.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReviewerSpec {
    /// A user who has the role `owner`.
    pub username: String,
}

/// What a review keeps. It needs either `keep` or `keep_all`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReviewDecision {
    /// The IDs of the items to keep. All others are revoked.
    pub keep: Option<Vec<String>>,
    /// Keep everything that is on hold.
    pub keep_all: bool,
    /// The version that was reviewed. Absent: the current one.
    pub version: Option<u64>,
}

/// What a review has decided.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FinishedReview {
    /// What works again.
    pub kept: Vec<HeldItem>,
    /// What was revoked.
    pub revoked: Vec<HeldItem>,
}

impl RestoreGap {
    /// What has lost the changes, as a noun.
    pub fn cause_name(&self) -> &'static str {
        match self.cause.as_str() {
            "recovery" => "Recovery",
            "copied_directory" => "Copied data directory",
            _ => "Restore",
        }
    }

    /// The period, in a sentence.
    pub fn warning(&self) -> String {
        format!("Changes between {} and {} may be missing.", self.from, self.until)
    }
}

impl HeldItem {
    /// Who or what has it.
    pub fn holder(&self) -> String {
        let name = &self.name;
        match self.kind {
            HeldKind::LegacyServer => format!("Legacy MFA server of {name}"),
            HeldKind::Group => format!("Group {name}"),
            HeldKind::ApiKey => format!("API key of {name}"),
            HeldKind::User | HeldKind::Other => name.clone(),
        }
    }
}

impl ReviewedSource {
    /// Its name, for people.
    pub fn label(&self) -> &str {
        self.name.as_deref().unwrap_or("Local users")
    }

    /// Its status, and what follows from that.
    pub fn status(&self) -> (String, String) {
        let (status, next) = match (self.check, &self.synced) {
            (LeaverCheck::Synced, Some(time)) => {
                return (format!("Synced at {time}"), format!("Users disabled: {}", self.disabled));
            }
            (LeaverCheck::Synced, None) => ("Confirmed", ""),
            (LeaverCheck::SyncPending, _) => {
                ("Sync pending", "Its users wait five minutes at most")
            }
            (LeaverCheck::SyncStopped, _) => ("Not synced", "The sync fails, or is paused"),
            (LeaverCheck::NotHeardFrom, _) => {
                ("Not heard from", "Restart provisioning at the provider")
            }
            (LeaverCheck::NoSource | LeaverCheck::Other, _) => ("Check by hand", ""),
        };
        (status.to_owned(), next.to_owned())
    }
}
