//! What a help desk does for a user: blocks, bypasses, PINs, and checks of who is calling.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::{PIN_DIGITS, TEXT_BYTES_MAX};

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Created, Json, NoContent};
use crate::{ConfirmationView, NoFields, UserView, Wait};

operations! {
    tag: "Users";
    service: Users;

    /// Refuse every login of a user.
    BlockUser: POST "/users/{user}/block" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<BlockSpec>,
        answer: Json<UserView>,
    }

    /// Lift a block and any lock, also that for inactivity.
    UnblockUser: DELETE "/users/{user}/block" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        query: UnblockReason,
        answer: Json<UserView>,
    }

    /// Restore a user's guess budget. Have the password changed first.
    ResetGuesses: DELETE "/users/{user}/guesses" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        query: ResetReason,
        answer: Json<UserView>,
    }

    /// Dismiss the alert about a user's fraud reports. A block stays.
    DismissFraudReport: DELETE "/users/{user}/fraud-report" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        path: { user: String },
        answer: NoContent,
    }

    /// Let a user in once without second factor.
    BypassUser: POST "/users/{user}/bypass" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<BypassSpec>,
        answer: Json<UserView>,
    }

    /// Withdraw a bypass that was not used.
    WithdrawBypass: DELETE "/users/{user}/bypass" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: Json<UserView>,
    }

    /// Set a PIN.
    SetPin: POST "/users/{user}/pin" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<PinSpec>,
        answer: Json<PinView>,
    }

    /// Remove the PIN.
    RemovePin: DELETE "/users/{user}/pin" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: Json<UserView>,
    }

    /// Sign a user out everywhere.
    EndSessions: DELETE "/users/{user}/sessions" {
        service: Sessions,
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: NoContent,
    }

    /// Ask in the app whether the user is the one who calls.
    VerifyCaller: POST "/users/{user}/verifications" {
        service: SignIns,
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<NoFields>,
        answer: Created<ConfirmationView>,
    }

    /// Verify a caller by a passcode, an SMS or a call.
    VerifyByMethod: POST "/users/{user}/method-verifications" {
        service: SignIns,
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<VerificationSpec>,
        answer: Created<ConfirmationView>,
    }

    /// Show the state of a verification, and wait for the user.
    ShowVerification: GET "/users/{user}/verifications/{id}" {
        service: SignIns,
        id: "verification",
        audience: Needs(HelpUsers),
        path: { user: String, id: String },
        query: Wait,
        answer: Json<ConfirmationView>,
    }
}

/// Blocks a user.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BlockSpec {
    /// The reason.
    #[schemars(transform = schema::name)]
    pub reason: String,
    /// How long the block lasts, in seconds. Without this, it lasts until the user is unblocked, unless the
    /// setting `block.days` gives a default. It never shortens an earlier block. The answer's `restrictions` say
    /// when it ends.
    pub seconds: Option<u64>,
    /// Whether the block never expires. It cannot be combined with `seconds`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_unblocked: bool,
}

/// Lets a user in once without second factor.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BypassSpec {
    /// The reason.
    #[schemars(transform = schema::name)]
    pub reason: String,
    /// How long the bypass lasts, in seconds. If it is absent, the settings decide.
    #[schemars(range(min = 10, max = 86_400))]
    pub seconds: Option<u64>,
}

/// How to verify a caller.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerificationSpec {
    /// The method.
    pub method: VerificationMethod,
    /// What the caller reads aloud, without the PIN. It is used up; a wrong one counts towards the
    /// user's lock-out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passcode: Option<String>,
    /// The open verification that the passcode answers, if it came by SMS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
}

/// By what a caller is verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum VerificationMethod {
    /// A passcode of a token, an authenticator or an SMS, or a recovery code.
    Passcode,
    /// Send an SMS to the user's phone.
    Text,
    /// Call the user's phone.
    Call,
}

/// A PIN to set.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PinSpec {
    /// Its digits; absent: it is drawn at random.
    #[schemars(length(min = *PIN_DIGITS.start()))]
    pub pin: Option<String>,
    /// Whether the user must choose another at the next login.
    #[serde(default)]
    pub temporary: bool,
}

/// A PIN that was set.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct PinView {
    /// Its digits.
    pub pin: String,
}

/// Why a guess budget is restored.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetReason {
    /// The reason, for the audit log.
    #[schemars(transform = schema::name)]
    pub reason: String,
}

/// How much of a user's guess budget is used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GuessesView {
    /// What incorrect passcodes have cost since the last reset.
    pub spent: u32,
    /// What is left. At 0, a single passcode no longer works.
    pub left: u64,
    /// The time of the latest guess.
    pub last: String,
    /// Whether they are too many for accidents, so that somebody else may know the password.
    pub suspicious: bool,
}

/// Why a block is lifted.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UnblockReason {
    /// The reason, for the record.
    #[schemars(length(max = TEXT_BYTES_MAX))]
    pub reason: String,
}
