//! Sign-ins to the portal, the console and the command line.

use data_encoding::HEXLOWER;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::access::permission::Permission;
use watchword_core::id::AccessId;
use watchword_core::sha256::sha256;

use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};
use crate::{BrowserView, EarlySignature, LoginView, Operation, PasskeySignature};

/// How the secret of a session begins.
pub const SESSION_MARK: &str = "wws";
/// What stands before a console code, so that a browser can show it in place of a session's secret.
pub const CONSOLE_CODE_MARK: &str = "wws_code_";

operations! {
    tag: "Sessions";
    service: Sessions;

    /// Sign in with a password and a second factor.
    CreateSession: POST "/sessions" {
        id: "sign_in",
        audience: Anybody,
        influence: SignIn,
        body: Json<SignIn>,
        answer: Json<SignedIn>,
    }

    /// List who has signed in.
    ListSessions: GET "/sessions" {
        audience: Needs(SeeAdministrators),
        answer: Items<SessionView>,
    }

    /// Show the caller's name and permissions.
    ShowCaller: GET "/sessions/current" {
        audience: SignedIn,
        answer: Json<CallerView>,
    }

    /// Sign out.
    SignOut: DELETE "/sessions/current" {
        audience: SignedIn,
        influence: Caller,
        answer: NoContent,
    }

    /// End the session that a sign-out token names. It succeeds if that session has already ended.
    SignOutWithToken: POST "/sessions/sign-out" {
        audience: Anybody,
        influence: Caller,
        body: Json<SignOutToken>,
        answer: NoContent,
    }

    /// End a browser's earlier session, unless it belongs to the user who has just signed in there.
    SignOutPreviousUser: POST "/sessions/sign-out-previous" {
        audience: Anybody,
        influence: Caller,
        body: Json<BrowserSessions>,
        answer: NoContent,
    }

    /// Open a portal session from a console session, or right after a sign-in to a web application.
    AddPortalSession: POST "/sessions/portal" {
        audience: SignedIn,
        influence: Caller,
        answer: Json<PortalSession>,
    }

    /// Sign somebody out.
    EndSession: DELETE "/sessions/{id}" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        answer: NoContent,
    }

    /// Make a code that opens the console of this node for reading, while the node is cut off.
    AddConsoleCode: POST "/console-code" {
        audience: Local(SeeNodes),
        influence: Nobody,
        answer: Json<ConsoleCode>,
    }
}

/// Ends one session, and grants nothing. Browsers keep it, so that one sign-out ends all of their sessions.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SignOutToken {
    /// The session's ID, a full stop, and the SHA-256 digest of its secret in hexadecimal.
    pub token: String,
}

impl SignOutToken {
    /// The token of the session `id`, whose secret has this `digest`.
    pub fn new(id: AccessId, digest: &[u8; 32]) -> Self {
        Self { token: format!("{id}.{}", HEXLOWER.encode(digest)) }
    }

    /// `None`: `secret` is not that of a session.
    pub fn of_secret(secret: &str) -> Option<Self> {
        Some(Self::new(secret.split('_').nth(1)?.parse().ok()?, &sha256(secret)))
    }

    /// The session that it claims to be for.
    pub fn session(&self) -> Option<AccessId> {
        self.token.split_once('.')?.0.parse().ok()
    }
}

/// Two sessions of one browser.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BrowserSessions {
    /// One that it has had before.
    pub previous: SignOutToken,
    /// The one that was just opened.
    pub current: SignOutToken,
}

/// A code that opens the console of a node that is cut off.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ConsoleCode {
    /// The code. Shown once.
    pub code: String,
    /// When it ends at the latest.
    pub expires: String,
}

/// A portal session that a console session has opened.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct PortalSession {
    /// The bearer token. Shown once.
    pub secret: String,
}

/// A sign-in to the nodes' own pages and to the command line.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SignIn {
    /// The user's name.
    pub username: String,
    /// The password.
    pub password: Option<String>,
    /// A passcode, or the answer to a question.
    pub passcode: Option<String>,
    /// A signature of a passkey.
    pub passkey: Option<PasskeySignature>,
    /// With the password: a signature that was made before it. If it still counts, it is the second
    /// factor.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_passkey: Option<EarlySignature>,
    /// With the password: the secrets under which the browser was remembered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub browsers: Vec<String>,
    /// The id of an open sign-in, to go on with it.
    pub login: Option<String>,
    /// How long to wait for an open sign-in, in seconds.
    pub wait_seconds: u64,
    /// Signs in to the portal, where people look after their own methods. Its policy applies, and
    /// the session shows nothing else.
    pub portal: bool,
    /// Signs in to the web application with this id. Only the nodes' own pages do that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,
    /// With `application`: the secret of the session that the browser has. The new one replaces it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<String>,
    /// What the nodes' own pages add.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page: Option<crate::PageStep>,
}

/// The result of a sign-in.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct SignedIn {
    /// The state of the login. If it is open, it goes on with its id.
    pub login: LoginView,
    /// What the person shows from now on, as a bearer token. Shown once.
    pub secret: Option<String>,
    /// When it ends.
    pub expires: Option<String>,
}

/// A session as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SessionView {
    /// Id.
    pub id: String,
    /// The user's name.
    pub username: String,
    /// The address from which the user has signed in.
    pub from: String,
    /// The browser. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub browser: Option<BrowserView>,
    /// When.
    pub since: String,
    /// When it ends.
    pub expires: String,
    /// Only for a session for web applications: those that it has opened, by the names that users know.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applications: Option<Vec<String>>,
}

/// Whoever calls, as the nodes know the caller.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CallerView {
    /// The name that the records of changes show.
    pub name: String,
    /// What the caller may do, to some users at least.
    pub permissions: Vec<String>,
    /// Those of them that are limited to some groups.
    #[serde(default)]
    pub limited: Vec<String>,
    /// Whether the session lacks permissions of the caller's roles, because it was opened with a
    /// directory password and an SMS or a voice call.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_stronger_method: bool,
    /// Whether the caller's roles are on hold until a restore is reviewed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub roles_on_hold: bool,
    /// The current date in the organisation's time zone, such as `2027-01-31`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub today: String,
}

impl CallerView {
    /// Whether the caller has this permission, for some users at least.
    pub fn has(&self, permission: Permission) -> bool {
        self.permissions.iter().any(|name| name == permission.name())
    }

    /// Whether the caller has the permission that the operation `O` needs.
    pub fn may<O: Operation>(&self) -> bool {
        O::DECLARATION.permissions().all(|permission| self.has(permission))
    }
}
