//! Sign-ins of programs that keep their state in the browser, as AD FS does.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Json, NoContent};

operations! {
    tag: "Authentications";
    service: SignIns;

    /// Show what a sign-in page can offer a user. For applications that check passwords themselves.
    ShowChoices: GET "/choices" {
        audience: Needs(LogUsersIn),
        query: ChoicesQuery,
        answer: Json<ChoicesView>,
    }

    /// Redeem an accepted authentication. That works once, within five minutes.
    RedeemAuthentication: POST "/redemptions" {
        audience: Needs(LogUsersIn),
        influence: SignIn,
        body: Json<RedemptionSpec>,
        answer: NoContent,
    }
}

/// The sign-in that a page belongs to.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ChoicesQuery {
    /// The user's name.
    pub username: String,
    /// The program's name for the sign-in, as in a redemption.
    pub sign_in: String,
}

/// What a sign-in page can offer.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ChoicesView {
    /// By what the user can answer: `app`, `call`, `text`, `passcode`, `codes` or `questions`.
    /// Empty if the user has no such method, or is unknown.
    pub ways: Vec<String>,
    /// Whether the user types a PIN behind a passcode.
    pub has_pin: bool,
    /// Whether the user of this name is known to be from another domain. Do not ask that user.
    pub namesake: bool,
    /// Whether the sign-in was completed already.
    pub redeemed: bool,
    /// Whether nothing replaces the second factor at this application, not even a bypass.
    pub always_asks: bool,
    /// The federation service of the application. Empty if it is no AD FS farm.
    pub federation_service: String,
    /// The page at which people add a method. It takes the address to come back to as `back`.
    /// Empty if the nodes do not know their address.
    pub portal: String,
    /// Whom people turn to. May be empty.
    pub help: String,
}

/// An accepted login, and the sign-in that it completes.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RedemptionSpec {
    /// The `attempt` of the login.
    pub attempt: u64,
    /// Whom the program is about to let in.
    pub username: String,
    /// The program's name for the sign-in, such as a UUID. For 30 minutes, no other login
    /// completes a sign-in of this name.
    pub sign_in: String,
}
