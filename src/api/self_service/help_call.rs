//! A user who calls the help desk proves with a passkey who is calling.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::Json;

operations! {
    tag: "Own account";
    service: SelfService;

    /// Enter the number that the help desk has read out, after verifying with a passkey.
    ConfirmOwnCall: POST "/account/verification" {
        audience: SignedIn,
        influence: Caller,
        body: Json<OwnCallNumber>,
        answer: Json<OwnCallResult>,
    }
}

/// What the help desk has read out.
#[derive(Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnCallNumber {
    /// The four digits. A wrong number ends the verification.
    #[schemars(range(max = 9_999))]
    pub number: u32,
}

/// How a caller's verification has ended.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OwnCallResult {
    /// Whether the number was right. If not, the help desk must start again.
    pub verified: bool,
}
