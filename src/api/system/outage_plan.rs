//! A directory's outage plan: who may sign in with a stored password while no node reaches the directory.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::outage::OutagePlan;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, NoContent};
use crate::{NoFields, Page, Paged, TestLogin, TestReport, listed};

/// The hours that an emergency may last.
pub const OUTAGE_HOURS: RangeInclusive<u32> = OutagePlan::HOURS;
/// The days for which a plan may keep a password hash.
pub const OUTAGE_PASSWORD_DAYS: RangeInclusive<u32> = OutagePlan::PASSWORD_DAYS;

/// What an administrator must know who sets a plan or starts an emergency.
pub const OUTAGE_PLAN_RISK: &str = "During an emergency, Watchword cannot see changes in the directory. \
    If a user leaves or a password is compromised meanwhile, block the user in Watchword.";

operations! {
    tag: "Directories";
    service: Directories;

    /// Show a directory's outage plan and its latest emergency.
    ShowOutagePlan: GET "/directories/{name}/outage-plan" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Json<OutagePlanView>,
    }

    /// Create or replace a directory's outage plan, and delete the password hashes that it no longer covers.
    SetOutagePlan: PUT "/directories/{name}/outage-plan" {
        audience: Needs(EditDirectories),
        also: EditClients,
        influence: Everybody,
        path: { name: String },
        body: Json<OutagePlanSpec>,
        answer: Json<OutagePlanView>,
    }

    /// Remove a directory's outage plan, end its emergency and delete its password hashes.
    RemoveOutagePlan: DELETE "/directories/{name}/outage-plan" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Count the users of an outage plan who could sign in during an emergency.
    ShowOutageReadiness: GET "/directories/{name}/outage-plan/readiness" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        answer: Json<OutageReadiness>,
    }

    /// List the users of an outage plan by username, with the reason why one could not sign in.
    ListOutageUsers: GET "/directories/{name}/outage-plan/users" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        query: OutageUserQuery,
        answer: Page<OutageUser>,
    }

    /// Test one user's sign-in as during an emergency. It starts none, and does not ask the directory.
    RunOutageDrill: POST "/directories/{name}/outage-plan/drill" {
        service: SignIns,
        audience: Needs(HelpUsers),
        also: SeeDirectories,
        influence: NamedUsers,
        slow: true,
        path: { name: String },
        body: Json<TestLogin>,
        answer: Json<TestReport>,
    }

    /// Start an emergency for the hours of the outage plan. It is refused while any node reaches the directory.
    StartEmergency: POST "/directories/{name}/emergency" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        slow: true,
        path: { name: String },
        body: Json<NoFields>,
        answer: Json<OutagePlanView>,
    }

    /// End an emergency. It does not restart automatically during the same outage.
    EndEmergency: DELETE "/directories/{name}/emergency" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }
}

impl Paged for ListOutageUsers {
    type Item = OutageUser;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

state_words! {
    /// How an emergency starts.
    #[derive(Default)]
    OutageTrigger {
        /// An administrator starts it.
        #[default]
        Manual = "manual",
        /// It starts when no node reaches the directory.
        Automatic = "automatic",
    }

    /// Why an emergency ended.
    EmergencyEndCause {
        /// The directory responded again.
        Returned = "returned",
        /// Its hours were over.
        Expired = "expired",
        /// An administrator ended it.
        Stopped = "stopped",
    }

    /// Whether a user could sign in during an emergency.
    OutageUserStatus {
        /// At one application at least.
        Ready = "ready",
        /// At none.
        NotReady = "not-ready",
    }
}

/// An outage plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OutagePlanSpec {
    /// The groups whose members it covers. At least one.
    pub groups: Vec<String>,
    /// The RADIUS applications that it covers. At least one.
    pub applications: Vec<String>,
    /// How an emergency starts: `manual` or `automatic`.
    #[serde(default)]
    pub start: OutageTrigger,
    /// How long an emergency lasts at most.
    #[serde(default = "default_hours")]
    #[schemars(range(min = *OUTAGE_HOURS.start(), max = *OUTAGE_HOURS.end()))]
    pub hours: u32,
    /// How long a password hash stays valid after the directory accepted the password.
    #[serde(default = "default_password_days")]
    #[schemars(range(min = *OUTAGE_PASSWORD_DAYS.start(), max = *OUTAGE_PASSWORD_DAYS.end()))]
    pub password_days: u32,
}

impl Default for OutagePlanSpec {
    fn default() -> Self {
        Self {
            groups: Vec::new(),
            applications: Vec::new(),
            start: OutageTrigger::default(),
            hours: default_hours(),
            password_days: default_password_days(),
        }
    }
}

fn default_hours() -> u32 {
    OutagePlan::DEFAULT_HOURS
}

fn default_password_days() -> u32 {
    OutagePlan::DEFAULT_PASSWORD_DAYS
}

/// A directory's outage plan and its latest emergency.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutagePlanView {
    /// The directory's name.
    pub directory: String,
    /// Absent: it has no plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<OutagePlanSpec>,
    /// The latest emergency, which may have ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emergency: Option<EmergencyView>,
}

impl OutagePlanView {
    /// The warning about the password hashes that the plan `next` would delete.
    pub fn hash_loss(&self, next: &OutagePlanSpec) -> Option<String> {
        let plan = self.plan.as_ref()?;
        let is_kept = |group: &&String| next.groups.iter().any(|it| it.trim() == group.as_str());
        let removed: Vec<_> = plan.groups.iter().filter(|group| !is_kept(group)).collect();
        let mut loss = String::new();
        if !removed.is_empty() {
            loss.push_str(&format!(
                "Removing {} from the plan deletes the password hashes of members who are in no other \
                 group of it. ",
                listed(&removed, "and")
            ));
        }
        if next.password_days < plan.password_days {
            loss.push_str("A shorter hash lifetime deletes the password hashes that exceed it. ");
        }
        (!loss.is_empty()).then(|| loss + "Only a sign-in with the directory stores them again.")
    }

    /// The emergency that is active now.
    pub fn active_emergency(&self) -> Option<&EmergencyView> {
        self.emergency.as_ref().filter(|emergency| emergency.end_cause.is_none())
    }
}

/// A period in which an outage plan replaces the directory.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EmergencyView {
    /// When it started.
    pub since: String,
    /// When it ended. While it is active, when it ends at the latest.
    pub until: String,
    /// How it started: `manual` or `automatic`.
    pub start: OutageTrigger,
    /// Why it ended: `returned`, `expired` or `stopped`. Absent: it is active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_cause: Option<EmergencyEndCause>,
}

impl EmergencyView {
    /// Its times and its state, without a subject.
    pub fn summary(&self) -> String {
        let Self { since, until, .. } = self;
        let how = match self.end_cause {
            None => return format!("active since {since}, until {until} at the latest"),
            Some(EmergencyEndCause::Returned) => "ended when the directory responded again",
            Some(EmergencyEndCause::Expired) => "expired",
            Some(EmergencyEndCause::Stopped) => "ended by an administrator",
        };
        format!("from {since} to {until}, {how}")
    }
}

/// How many members of a plan's groups could sign in if an emergency were active now.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutageReadiness {
    /// Those who could sign in at one application at least.
    pub ready: usize,
    /// The others.
    pub not_ready: usize,
    /// The same for each application of the plan.
    pub applications: Vec<ApplicationReadiness>,
}

/// How many members of a plan's groups could sign in at one application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationReadiness {
    /// The application.
    pub application: String,
    /// Those who could.
    pub ready: usize,
    /// The others.
    pub not_ready: usize,
}

/// A selection of a plan's users.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct OutageUserQuery {
    /// Consider only this application.
    pub application: Option<String>,
    /// Only the users who are `ready`, or `not-ready`.
    pub status: Option<OutageUserStatus>,
    /// The `next` of the page before.
    pub after: Option<String>,
    /// How many users at most: 1 to 1,000.
    pub limit: Option<usize>,
}

/// A member of a plan's groups.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutageUser {
    /// The username.
    pub username: String,
    /// The full name.
    pub full_name: String,
    /// `ready` or `not-ready`.
    pub status: OutageUserStatus,
    /// The applications at which the user could sign in.
    pub applications: Vec<String>,
    /// Why the user could not sign in at the others.
    pub obstacles: Vec<OutageObstacleView>,
    /// When the stored password hash expires, if the user is ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_expires: Option<String>,
}

/// Why a user could not sign in at an application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutageObstacleView {
    /// The application.
    pub application: String,
    /// The reason, as a phrase.
    pub reason: String,
}

impl OutageUser {
    /// The obstacles on one line. One that applies everywhere is named once.
    pub fn reasons(&self) -> String {
        if let [first, rest @ ..] = self.obstacles.as_slice()
            && self.applications.is_empty()
            && rest.iter().all(|other| other.reason == first.reason)
        {
            return first.reason.clone();
        }
        let each = self.obstacles.iter().map(|it| format!("{} ({})", it.reason, it.application));
        each.collect::<Vec<_>>().join("; ")
    }
}

impl OutageUserStatus {
    /// Its name on a page.
    pub fn label(self) -> &'static str {
        match self {
            Self::Ready => "Ready",
            Self::NotReady => "Not ready",
        }
    }
}
