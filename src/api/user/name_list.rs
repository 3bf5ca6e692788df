//! Finds the users in a pasted list.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::UserView;
use crate::operation::operations;
use crate::wire::Json;

/// Names in one list.
pub const LISTED_NAMES_MAX: usize = 5_000;

operations! {
    tag: "Users";
    service: Search;

    /// Find the users in a list of usernames, email addresses or full names.
    MatchUsers: POST "/user-matches" {
        audience: Needs(SeeUsers),
        influence: Nobody,
        body: Json<NameList>,
        answer: Json<UserMatches>,
    }
}

/// A list as somebody has pasted it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NameList {
    /// Up to 5,000 lines: one user on each, the rows of a table, or the recipients of an email. Without a header,
    /// the first column names the user.
    pub lines: Vec<String>,
}

/// Whom a list names.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct UserMatches {
    /// The users, each once, in the order of the list.
    pub users: Vec<UserView>,
    /// The lines that match nobody, or could mean several users.
    pub unmatched: Vec<UnmatchedLine>,
    /// The line that was taken for a header.
    pub header: Option<String>,
    /// The lines above the header, which name nobody and were skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub titles: Vec<String>,
}

/// A line that names no single user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UnmatchedLine {
    /// Its number, from 1.
    pub line: u64,
    /// Its text, or one of the recipients in it.
    pub text: String,
    /// Why.
    pub reason: String,
}
