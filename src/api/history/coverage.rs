//! Whom the second factors of an application would let in, before they are saved.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::Json;
use crate::{AllowedMethods, PasskeyGrade, TextOf};

operations! {
    tag: "Reports";
    service: Search;

    /// Count the users who have a second factor that an application takes, or would take.
    CountCoverage: GET "/reports/coverage" {
        audience: Needs(SeeClients),
        also: SeeUsers,
        query: CoverageQuery,
        answer: Json<CoverageReport>,
    }
}

/// An application, and changes to its second factors. Nothing is changed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CoverageQuery {
    /// The name of the application. Absent: a new one.
    pub application: Option<String>,
    /// Its `second_factor`. Absent: as it is now.
    pub second_factor: Option<TextOf<AllowedMethods>>,
    /// Its `second_factor_of`, a line for each. Absent: as they are now.
    pub second_factor_of: Option<String>,
    /// Its `allowed_groups`, a line for each. Only their users are counted. Empty: everybody.
    /// Absent: as they are now.
    pub groups: Option<String>,
    /// The name of a shared policy whose rules it would use. `second_factor` and `second_factor_of`
    /// change these. Absent: the rules that it has now.
    pub shared_policy: Option<String>,
    /// Its `passkeys`. Absent: as it is now.
    pub passkeys: Option<PasskeyGrade>,
    /// Its `passkey_models`, a line for each. Absent: as they are now.
    pub passkey_models: Option<String>,
}

/// Counts the users whom the caller may see, and who are not disabled. A phone counts only if there is
/// a provider for it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CoverageReport {
    /// How many would have to show a second factor.
    pub asked: u64,
    /// How many would not.
    pub not_asked: u64,
    /// Those who would be asked, and have none that the application takes.
    pub lacking: SomeUsers,
    /// Those of `lacking` who have one that it takes now, or need none now.
    pub losing: SomeUsers,
    /// Those who must show one now, and would not have to.
    pub waived: SomeUsers,
}

/// A number of users, with a few of their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SomeUsers {
    /// How many they are.
    pub count: u64,
    /// The names of up to 30 of them.
    pub names: Vec<String>,
}
