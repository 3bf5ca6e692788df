//! The record of logins.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::BrowserView;
use crate::ClientType;
use crate::GatewayIdentityView;
use crate::ReasonCode;
use crate::Records;
use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json};

operations! {
    tag: "Records";
    service: Logs;

    /// List logins, or follow them.
    ListAttempts: GET "/attempts" {
        audience: Needs(SeeLogins),
        query: AttemptQuery,
        answer: Json<Records<AttemptView>>,
    }

    /// Show one sign-in.
    ShowAttempt: GET "/attempts/{number}" {
        audience: Needs(SeeLogins),
        path: { number: u64 },
        answer: Json<AttemptView>,
    }

    /// List the applications that logins can have, as the list of logins shows them.
    ListAttemptApplications: GET "/attempts/applications" {
        audience: Needs(SeeLogins),
        answer: Items<String>,
    }
}

/// A selection of attempts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AttemptQuery {
    /// Only the attempts of this user, by username or full name. A name that no user has now finds the
    /// attempts under that name: those of deleted, renamed and unknown users.
    #[schemars(transform = schema::user_name)]
    pub user: Option<String>,
    /// Only attempts decided at this time or later, in milliseconds since 1970.
    pub since: Option<u64>,
    /// Only attempts decided before this time, in milliseconds since 1970.
    pub until: Option<u64>,
    /// Only attempts at this client.
    pub client: Option<String>,
    /// Only attempts that show this `application`. Several clients may have the same. If none has it,
    /// it is the name of a client.
    pub application: Option<String>,
    /// Only attempts from this address, or from a network such as `192.0.2.0/24`. Any other text is
    /// sought in the address and in the name of the browser.
    pub remote: Option<String>,
    /// Only attempts through this gateway: its whole name in any case, its source or NAS address, or a
    /// network that contains one of these.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<String>,
    /// Only attempts with these words in the reason.
    pub reason: Option<String>,
    /// Only attempts with this `reason_code`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<ReasonCode>,
    /// Only sign-ins that ended without a decision, or only the others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<bool>,
    /// Only administrators' tests, or only the others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tests: Option<bool>,
    /// One attempt for each sign-in: leave out those that are `continued`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub final_only: bool,
    /// Only accepted attempts, or only refused ones.
    pub accepted: Option<bool>,
    /// Only attempts from this number on. If it is absent, the latest.
    pub from: Option<u64>,
    /// Without `from`: the latest attempts before this number.
    pub before: Option<u64>,
    /// At most so many attempts.
    pub limit: Option<usize>,
    /// What users have confirmed or declined in place of logins: events, new methods, and their second
    /// factor in the portal.
    pub events: bool,
    /// Only attempts that a site has decided alone.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub alone: bool,
    /// Only attempts that a site has accepted alone, and that the cluster would have refused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub objected: bool,
    /// Only sign-ins during a directory emergency that covers them, and outage drills.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub emergency: bool,
    /// If there is no attempt yet, wait for one, for at most so many seconds, and no longer than
    /// 50.
    pub wait_seconds: Option<u64>,
}

/// An attempt as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AttemptView {
    /// Number in the record.
    pub number: u64,
    /// The time of the decision.
    pub time: String,
    /// The user name as presented.
    pub username: String,
    /// The user's present name. Absent if the name was unknown, or the user was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The present name of the client, such as `vpn` or `vpn (removed)`. For a test of no known
    /// application, `console`.
    pub client: String,
    /// The kind of that client, such as `radius` or `ldap`. Absent if there is none, or it was removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_kind: Option<ClientType>,
    /// The application to which the user logs in: that of the client, or the client's name if it
    /// has none.
    pub application: String,
    /// The client's name at that time, if it was renamed since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_client: Option<String>,
    /// Present if it is an administrator's test, and not the user's own sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<SignInTest>,
    /// The user's address, as the client says.
    pub remote: String,
    /// The gateway or server that has sent the request. Absent for a sign-in at a page, before feature
    /// level 6, and in users' own lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway: Option<GatewayIdentityView>,
    /// The browser, for a sign-in to the portal or the console. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub browser: Option<BrowserView>,
    /// Whether the user got in, or has confirmed the event.
    pub accepted: bool,
    /// Whether the login went on with another request, which is an attempt of its own.
    pub continued: bool,
    /// The basis of the decision.
    pub reason: String,
    /// The same as a stable code, such as `wrong_passcode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_code: Option<ReasonCode>,
    /// The id of the method with which the user was accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method_id: Option<String>,
    /// What tells that method from the user's others: its label, its serial number, or the last
    /// digits of its phone number. Absent if it has none of these, or was removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method_name: Option<String>,
    /// The request.
    pub request: String,
    /// What the program has told the user; empty if it has said nothing. For a test, who has tested what.
    #[serde(default)]
    pub text: String,
    /// The reason without the id of a device, as reports count it.
    #[serde(default)]
    pub basis: String,
    /// The same as `next_step`.
    #[serde(default)]
    pub advice: String,
    /// What a help desk does about a denial. Absent if there is nothing to do.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub next_step: String,
    /// Present if a site has decided it alone. Such an attempt gets its number when the site hands it
    /// in, so its time is earlier than that of the attempts before it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alone: Option<DecidedAloneView>,
    /// Whether the directory's outage plan applied: a stored password was checked instead of the directory.
    /// With `test`, it was a drill.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub emergency: bool,
    /// The ID of the node that has answered. Absent before feature level 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<u64>,
    /// The name of that node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_name: Option<String>,
}

/// Marks an administrator's test.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SignInTest {
    /// The administrator's name at that time. Absent before feature level 6, and in users' own lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
}

/// How an attempt has ended, in a word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignInResult {
    /// The user got in.
    Allowed,
    /// The user did not.
    Denied,
    /// It ended without a decision.
    Incomplete,
    /// A later attempt has the result.
    Continued,
}

impl SignInResult {
    /// What the console and the command line show for it.
    pub fn label(self) -> &'static str {
        match self {
            Self::Allowed => "Allowed",
            Self::Denied => "Denied",
            Self::Incomplete => "Incomplete",
            Self::Continued => "Continued",
        }
    }
}

impl AttemptView {
    /// How it has ended.
    pub fn result(&self) -> SignInResult {
        if self.accepted {
            SignInResult::Allowed
        } else if self.continued {
            SignInResult::Continued
        } else if self.reason_code.is_some_and(ReasonCode::is_incomplete) {
            SignInResult::Incomplete
        } else {
            SignInResult::Denied
        }
    }

    /// What stands beside its application, such as "test by ann, named vpn at the time". Often empty.
    pub fn application_note(&self) -> String {
        let tester = self.test.as_ref().map(|it| it.by.as_deref().unwrap_or("an administrator"));
        let test = tester.map(|name| format!("test by {name}"));
        let former = self.former_client.as_ref().map(|name| format!("named {name} at the time"));
        let plan = if self.test.is_some() { "outage drill" } else { "directory emergency" };
        let emergency = self.emergency.then(|| plan.to_owned());
        emergency.into_iter().chain(test).chain(former).collect::<Vec<_>>().join(", ")
    }

    /// `name`, which is its client or its application, with that note.
    pub fn with_note(&self, name: &str) -> String {
        match self.application_note() {
            note if note.is_empty() => name.to_owned(),
            note => format!("{name} ({note})"),
        }
    }

    /// The label of its reason. Without a known code, that is the node's own text.
    pub fn reason_label(&self) -> &str {
        match self.reason_code {
            Some(ReasonCode::Other) | None if self.basis.is_empty() => &self.reason,
            Some(ReasonCode::Other) | None => &self.basis,
            Some(code) => code.label(),
        }
    }
}

/// Marks an attempt that a site has decided while it was cut off.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DecidedAloneView {
    /// The site.
    pub site: String,
    /// When the cluster has got it.
    pub handed_in: String,
    /// Why the cluster would have refused this accepted login, by what it knew at that time.
    pub objection: Option<String>,
    /// The same as a stable code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objection_code: Option<ReasonCode>,
}

impl DecidedAloneView {
    /// "offline at Lisbon", with the conflict if there is one.
    pub fn summary(&self) -> String {
        let label = self.objection_code.filter(|code| *code != ReasonCode::Other);
        let conflict = label.map(ReasonCode::label).or(self.objection.as_deref());
        let conflict = conflict.map(|why| format!("; conflict: {why}"));
        format!("offline at {}{}", self.site, conflict.unwrap_or_default())
    }
}
