//! The revocations that `restore --until` has kept, and that an owner can undo during the review.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Page;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

operations! {
    tag: "Nodes";
    service: RestoreReviews;

    /// List what was revoked after the time to which the cluster was restored, and still is.
    ListKeptRevocations: GET "/restore-review/revocations" {
        audience: Needs(EditAdministrators),
        also: SeeUsers & SeeClients,
        query: RevocationQuery,
        answer: Page<KeptRevocation>,
    }

    /// Undo such revocations. Erased users, replaced passwords and used passcodes never return.
    UndoKeptRevocations: POST "/restore-review/reinstate" {
        audience: Needs(EditAdministrators),
        also: SeeUsers & SeeClients,
        influence: Everybody,
        slow: true,
        body: Json<ReinstateSpec>,
        answer: Json<Reinstated>,
    }
}

state_words! {
    /// What was revoked.
    RevocationKind {
        /// A user was deleted.
        DeletedUser = "deleted_user",
        /// A user was disabled or deprovisioned, or got an earlier end date.
        DisabledUser = "disabled_user",
        /// A user was blocked.
        BlockedUser = "blocked_user",
        /// A method, a hardware token or the link to an Entra account was removed.
        Method = "method",
        /// A password was replaced, or a PIN set. It must be set again.
        Password = "password",
        /// An alias was removed.
        Alias = "alias",
        /// A user was removed from a group, or added to a stricter one.
        Membership = "membership",
        /// A role was removed from a user or group, or lost permissions.
        Role = "role",
        /// An exemption or a grace period was ended or shortened.
        Exemption = "exemption",
        /// An API key was revoked.
        ApiKey = "api_key",
        /// An application or sync source was deleted, or an application lost its secret.
        Application = "application",
        /// An application, shared policy or setting became stricter.
        Policy = "policy",
        /// A gateway was blocked.
        BlockedGateway = "blocked_gateway",
    }
}

/// A revocation that came after the restored time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeptRevocation {
    /// Names it in `ids`.
    pub id: u64,
    /// Its kind, such as `deleted_user`.
    pub kind: RevocationKind,
    /// The user or other record that it concerns.
    pub name: String,
    /// What has happened, for people.
    pub change: String,
    /// Whether it can be undone.
    pub can_undo: bool,
}

/// A selection of kept revocations.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RevocationQuery {
    /// Only those of this kind.
    pub kind: Option<RevocationKind>,
    /// Only those whose name contains this text.
    pub search: Option<String>,
    /// The `next` of the page before.
    pub after: Option<String>,
    /// How many at most: 1 to 1,000.
    pub limit: Option<usize>,
}

/// The revocations to undo. It needs either `ids` or `all`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReinstateSpec {
    /// These.
    pub ids: Vec<u64>,
    /// All that can be undone, and that `kind` and `search` select.
    pub all: bool,
    /// Only those of this kind.
    pub kind: Option<RevocationKind>,
    /// Only those whose name contains this text.
    pub search: Option<String>,
}

/// The result of undoing revocations.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Reinstated {
    /// How many were undone. Each has an audit record.
    pub undone: u64,
    /// Those that stay.
    pub failed: Vec<FailedReinstatement>,
}

/// A revocation that could not be undone.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FailedReinstatement {
    /// The revocation.
    pub revocation: KeptRevocation,
    /// Why.
    pub reason: String,
}

impl RevocationKind {
    /// All kinds, each with its name for people.
    pub const ALL: [(Self, &str); 13] = [
        (Self::DeletedUser, "Deleted users"),
        (Self::DisabledUser, "Disabled users"),
        (Self::BlockedUser, "Blocked users"),
        (Self::Method, "Methods"),
        (Self::Password, "Passwords and PINs"),
        (Self::Alias, "Aliases"),
        (Self::Membership, "Group memberships"),
        (Self::Role, "Roles"),
        (Self::Exemption, "Exemptions"),
        (Self::ApiKey, "API keys"),
        (Self::Application, "Applications and sync sources"),
        (Self::Policy, "Policies and settings"),
        (Self::BlockedGateway, "Blocked gateways"),
    ];
}

impl std::fmt::Display for FailedReinstatement {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let KeptRevocation { id, name, change, .. } = &self.revocation;
        write!(f, "{id} ({name}: {change}): {}", self.reason)
    }
}
