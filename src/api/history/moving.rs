//! How far the move from another MFA server has come.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

operations! {
    tag: "Reports";
    service: Applications;

    /// Show who has moved, and who still depends on the old server.
    ShowMove: GET "/reports/move" {
        audience: Needs(SeeUsers),
        query: MoveQuery,
        answer: Json<MoveReport>,
    }
}

/// Whom to list. The counts are always of everybody.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MoveQuery {
    /// Only users who are `waiting`, `stranded` or `moved`.
    pub status: Option<MoveStatus>,
    /// How many users to list at most. Absent: all.
    pub limit: Option<u32>,
}

state_words! {
    /// How far a user has come.
    MoveStatus {
        /// Has never had a method, and depends on the old server.
        Waiting = "waiting",
        /// Has no method, and no old server is asked about this user.
        Stranded = "stranded",
        /// Has a method.
        Moved = "moved",
    }
}

/// The enabled users whom the caller may see.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct MoveReport {
    /// The applications that have an old server. Empty for a caller who may not see applications.
    pub applications: Vec<MovingApplication>,
    /// How many users have a method.
    pub moved: u64,
    /// How many depend on the old server.
    pub waiting: u64,
    /// How many have neither.
    pub stranded: u64,
    /// The waiting users, then the stranded, then the moved. In each part, the latest logins come first.
    pub users: Vec<MovingUser>,
    /// Whether this node has read all logins. Until then nobody has a `last_login`.
    pub is_complete: bool,
}

/// An application that has an old server.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MovingApplication {
    /// Its name.
    pub name: String,
    /// Its old server.
    pub old_server: OldServerView,
}

/// The server that checks the logins of users who have never had a method.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OldServerView {
    /// The name of a RADIUS directory.
    pub directory: String,
    /// The day from which it is no longer asked, such as `2027-01-31`. Absent: a restore or a recovery of
    /// the cluster has stopped it.
    pub until: Option<String>,
    /// Whether it is asked now.
    pub is_asked: bool,
}

impl OldServerView {
    /// For how long it is asked, in words.
    pub fn period(&self) -> String {
        match (&self.until, self.is_asked) {
            (Some(day), true) => format!("until {day}"),
            (Some(day), false) => format!("ended on {day}"),
            (None, _) => "stopped by a restore or disaster recovery operation".to_owned(),
        }
    }
}

/// One user of the report.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MovingUser {
    /// The user's name.
    pub username: String,
    /// Full name.
    pub full_name: String,
    /// Mail address.
    pub mail: String,
    /// `waiting`, `stranded` or `moved`.
    pub status: MoveStatus,
    /// Why the user is stranded. Otherwise empty.
    pub detail: String,
    /// The latest accepted login at any application. Absent: the history has none, or the caller may not see
    /// this user's logins.
    pub last_login: Option<String>,
}
