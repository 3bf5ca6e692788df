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
    /// Up to 5,000 lines, each about one user. Only the first column counts. A header and blank lines may be among them.
    pub lines: Vec<String>,
}

/// Whom a list names.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct UserMatches {
    /// The users, each once, in the order of the list.
    pub users: Vec<UserView>,
    /// The lines that match nobody, or several users.
    pub unmatched: Vec<UnmatchedLine>,
    /// The first line, if it was taken for a header.
    pub header: Option<String>,
}

/// A line that names no single user.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UnmatchedLine {
    /// Its number, from 1.
    pub line: u64,
    /// Its text.
    pub text: String,
    /// Why.
    pub reason: String,
}
