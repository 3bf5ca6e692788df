//! Account recovery: temporary access passes, the check of a caller, and a second administrator's approval.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::{ACCESS_PASS_MS, ACCESS_PASS_USES};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{NoFields, Wait};

operations! {
    tag: "Users";
    service: Recovery;

    /// Issue a temporary access pass, in place of an earlier one.
    IssueAccessPass: POST "/users/{user}/access-pass" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<AccessPassSpec>,
        answer: Created<IssuedAccessPass>,
    }

    /// Revoke a temporary access pass, and end the user's sessions.
    RevokeAccessPass: DELETE "/users/{user}/access-pass" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: NoContent,
    }

    /// Verify a caller by a passkey in the portal.
    VerifyByPasskey: POST "/users/{user}/passkey-verifications" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<NoFields>,
        answer: Created<HelpCallView>,
    }

    /// Show a user's pass and the check of the caller, and wait for its result.
    ShowRecovery: GET "/users/{user}/recovery" {
        audience: Needs(SeeUsers),
        path: { user: String },
        query: Wait,
        answer: Json<RecoveryView>,
    }

    /// Ask a second administrator to approve the recovery of a caller who cannot be verified.
    RequestRecovery: POST "/users/{user}/recovery" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<RecoveryRequestSpec>,
        answer: Created<HelpCallView>,
    }

    /// Approve another administrator's recovery request.
    ApproveRecovery: POST "/users/{user}/recovery/approval" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<RecoveryApprovalSpec>,
        answer: NoContent,
    }

    /// Reject a recovery request, or end a verification or an approval.
    EndRecovery: DELETE "/users/{user}/recovery" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: NoContent,
    }

    /// List the pending and approved recovery requests, oldest first.
    ListRecoveries: GET "/recoveries" {
        audience: Needs(HelpUsers),
        answer: Items<HelpCallView>,
    }
}

/// A temporary access pass to issue.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessPassSpec {
    /// The reason.
    #[schemars(transform = schema::name)]
    pub reason: String,
    /// How long it lasts, in seconds. The default is 8 hours.
    #[schemars(range(min = *ACCESS_PASS_MS.start() / 1000, max = *ACCESS_PASS_MS.end() / 1000))]
    pub seconds: Option<u64>,
    /// How many sign-ins it allows. The default is 5.
    #[schemars(range(min = *ACCESS_PASS_USES.start(), max = *ACCESS_PASS_USES.end()))]
    pub uses: Option<u32>,
}

impl AccessPassSpec {
    /// A working day.
    pub const DEFAULT_SECONDS: u64 = 8 * 3_600;
    /// Enough for the VPN, the mailbox and the portal, and for a second try.
    pub const DEFAULT_USES: u32 = 5;
}

/// A new temporary access pass.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct IssuedAccessPass {
    /// The code to read to the user. It is shown only once.
    pub pass: String,
    /// When it expires.
    pub expires: String,
    /// How many sign-ins it allows.
    pub uses: u32,
    /// Where the user signs in with it to add a method.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub portal_url: Option<String>,
    /// Why the user cannot add a method with it. It still works at applications.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub portal_obstacle: Option<String>,
}

/// A temporary access pass, without its code.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AccessPassView {
    /// When it expires.
    pub expires: String,
    /// How many more sign-ins it allows.
    pub uses_left: u32,
    /// Who issued it.
    pub issued_by: String,
    /// The reason.
    pub reason: String,
}

/// The state of a user's recovery.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryView {
    /// Always true.
    pub is_available: bool,
    /// Whether you must verify the caller, or get an approval, before you give the user a way to sign in.
    pub must_verify: bool,
    /// The latest check of a caller, until it expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<HelpCallView>,
    /// The user's temporary access pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_pass: Option<AccessPassView>,
    /// A pass that is used up, while a session or token from it lasts. Revoking the pass ends those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_access_pass: Option<AccessPassView>,
    /// Why the user could not add a method with a pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub portal_obstacle: Option<String>,
}

impl RecoveryView {
    /// The check, if it is yours. That of another administrator does not count for you.
    pub fn own_call(&self) -> Option<&HelpCallView> {
        self.call.as_ref().filter(|call| call.is_own)
    }
}

/// The check of somebody who calls the help desk and claims to be a user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct HelpCallView {
    /// Tells it from other checks of the same user.
    pub id: String,
    /// The user.
    pub username: String,
    /// `method`, `passkey` or `approval`.
    pub check: CallerCheckKind,
    /// Who took the call.
    pub helper: String,
    /// Whether you took it.
    pub is_own: bool,
    /// When the check began.
    pub started: String,
    /// When it expires.
    pub expires: String,
    /// When the caller was verified, or the recovery approved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleared: Option<String>,
    /// For `passkey`: the number to read to the caller. Only the helper gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u32>,
    /// For `passkey`: the page at which the caller enters the number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// For `approval`: how the helper identified the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether it waits for an approval that you may give.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_approve: bool,
}

state_words! {
    /// How a caller is checked.
    CallerCheckKind {
        /// By a push notification, a passcode, an SMS or a voice call.
        Method = "method",
        /// By a passkey in the portal.
        Passkey = "passkey",
        /// By a second administrator.
        Approval = "approval",
    }
}

/// A request for a second administrator's approval.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryRequestSpec {
    /// How you identified the caller.
    #[schemars(transform = schema::name)]
    pub reason: String,
}

/// Which request is approved.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryApprovalSpec {
    /// The request that you reviewed. Without it, you approve the one that is pending now.
    pub id: Option<String>,
}
