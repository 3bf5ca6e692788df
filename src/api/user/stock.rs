//! Tokens with serial numbers: import, stock, assignment and export.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::factor::Algorithm;
use zeroize::Zeroizing;

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json};
use crate::{DeviceSpec, DeviceView, DryRun, Page, PageQuery, Paged, RowOutcome};

operations! {
    tag: "Methods";
    service: Users;

    /// List tokens that nobody has.
    ListStock: GET "/stock" {
        audience: Needs(SeeUsers),
        query: PageQuery,
        answer: Page<DeviceView>,
    }

    /// Find tokens with serial numbers, in stock or not.
    FindTokens: GET "/methods" {
        audience: Needs(SeeUsers),
        query: TokenQuery,
        answer: Page<FoundToken>,
    }

    /// Import up to 1,000 tokens, each with a result.
    ImportTokens: POST "/stock" {
        audience: Needs(EditUsers),
        influence: Everybody,
        query: DryRun,
        body: Json<Vec<TokenRow>>,
        answer: Items<RowOutcome>,
    }

    /// Give a token to a user, or take it back.
    AssignToken: POST "/methods/{id}/user" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        body: Json<Assignment>,
        answer: Json<DeviceView>,
    }

    /// Read the keys of tokens.
    ExportTokens: POST "/export" {
        audience: Needs(ReadKeys),
        influence: Secrets,
        body: Json<ExportSpec>,
        answer: Json<ExportPage>,
    }
}

impl Paged for ListStock {
    type Item = DeviceView;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

impl Paged for FindTokens {
    type Item = FoundToken;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

/// Selects tokens. A page may be short or empty although a further one follows.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct TokenQuery {
    /// The beginning of a serial number. If no number begins with it: the name of a user.
    pub search: Option<String>,
    /// `true`: only tokens that nobody has. `false`: only the others.
    pub in_stock: Option<bool>,
    /// The `next` of the page before.
    pub after: Option<String>,
    /// How many records at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
}

/// A token, and who has it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FoundToken {
    /// The token.
    pub token: DeviceView,
    /// Its user. `null`: it is in stock.
    pub username: Option<String>,
}

/// One token of such a file.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenRow {
    /// The user who gets it; absent: it goes into stock.
    #[serde(default)]
    pub username: Option<String>,
    /// The token, with its serial number.
    pub device: DeviceSpec,
}

/// The user who gets a token.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["username"]))]
pub struct Assignment {
    /// The user. `null` takes the token away from its user, so the field must not be left out.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schemars(transform = schema::user_name)]
    pub username: Option<String>,
}

/// A selection of keys.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ExportSpec {
    /// Only tokens after this one.
    pub after: Option<String>,
}

/// A token with its key.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ExportedToken {
    /// Id of the device.
    pub id: String,
    /// The serial number printed on it.
    pub serial: String,
    /// Its label.
    pub label: String,
    /// The user who has it.
    pub username: Option<String>,
    /// `totp` or `hotp`.
    pub kind: String,
    /// The shared key, in base64.
    #[schemars(with = "String")]
    pub key: Zeroizing<String>,
    /// Hash function.
    #[schemars(with = "schema::Algorithm")]
    pub algorithm: Algorithm,
    /// Digits of a passcode.
    pub digits: u8,
    /// Seconds of a time step (TOTP).
    pub period_seconds: Option<u32>,
    /// The next counter (HOTP).
    pub counter: Option<u64>,
    /// Steps by which its clock is ahead (TOTP).
    #[serde(default)]
    pub drift_steps: i32,
    /// The last step whose passcode was accepted (TOTP).
    #[serde(default)]
    pub last_step: Option<u64>,
}

/// One page of them.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ExportPage {
    /// The tokens, by id.
    pub tokens: Vec<ExportedToken>,
    /// The beginning of the next page, if there is one.
    pub next: Option<String>,
}
