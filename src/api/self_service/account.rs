//! What people see and change of their own accounts. They need a session, and no permission.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::user::self_service::Offer;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{
    AttemptView, LoginView, MethodName, PasskeyNeed, PasskeySignature, QuestionsSpec, SessionView,
    Sheet,
};

/// Where people look after their own methods.
pub const PORTAL_PAGE: &str = "/MultiFactorAuth/";

operations! {
    tag: "Own account";
    service: SelfService;

    /// Show how the portal looks.
    ShowPortal: GET "/portal" {
        id: "portal",
        audience: Anybody,
        answer: Json<PortalView>,
    }

    /// Dispute a change, by the link in its notice.
    DisputeChange: POST "/objections" {
        id: "object",
        audience: Anybody,
        influence: Caller,
        body: Json<Objection>,
        answer: NoContent,
    }

    /// Show one's own account.
    ShowAccount: GET "/account" {
        id: "account",
        audience: SignedIn,
        answer: Json<AccountView>,
    }

    /// Change one's language, PIN or preferred method.
    EditAccount: PATCH "/account" {
        audience: SignedIn,
        influence: Caller,
        body: Json<AccountEdit>,
        answer: Json<AccountView>,
    }

    /// Show one's second factor again.
    StepUp: POST "/account/reassurance" {
        id: "reassure",
        audience: SignedIn,
        influence: Caller,
        body: Json<Reassurance>,
        answer: Json<LoginView>,
    }

    /// Remove one's own method.
    RemoveOwnMethod: DELETE "/account/methods/{id}" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        query: Removal,
        answer: NoContent,
    }

    /// List the applications that one could no longer sign in to without a method.
    PreviewOwnRemoval: GET "/account/methods/{id}/removal" {
        audience: SignedIn,
        path: { id: String },
        answer: Json<RemovalPreview>,
    }

    /// Rename one's own method.
    RenameOwnMethod: PATCH "/account/methods/{id}" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        body: Json<MethodName>,
        answer: NoContent,
    }

    /// List the applications that ask for a second factor, and the methods that they take.
    ListOwnApplications: GET "/account/applications" {
        audience: SignedIn,
        answer: Items<OwnApplication>,
    }

    /// Make new recovery codes, which count at once.
    ReplaceOwnCodes: POST "/account/codes" {
        id: "own_codes",
        audience: SignedIn,
        influence: Caller,
        answer: Created<Sheet>,
    }

    /// Set security questions.
    ReplaceOwnQuestions: POST "/account/questions" {
        id: "own_questions",
        audience: SignedIn,
        influence: Caller,
        body: Json<QuestionsSpec>,
        answer: NoContent,
    }

    /// Be let in once without second factor.
    GrantOwnBypass: POST "/account/bypass" {
        id: "own_bypass",
        audience: SignedIn,
        influence: Caller,
        body: Json<OwnBypass>,
        answer: Json<AccountView>,
    }

    /// Withdraw one's own bypass.
    EndOwnBypass: DELETE "/account/bypass" {
        audience: SignedIn,
        influence: Caller,
        answer: Json<AccountView>,
    }

    /// List one's latest logins.
    ListOwnLogins: GET "/account/logins" {
        id: "own_logins",
        audience: SignedIn,
        answer: Items<AttemptView>,
    }

    /// Report that a login was somebody else's.
    DisownLogin: DELETE "/account/logins/{number}" {
        audience: SignedIn,
        influence: Caller,
        path: { number: u64 },
        answer: NoContent,
    }

    /// List one's sessions.
    ListOwnSessions: GET "/account/sessions" {
        id: "own_sessions",
        audience: SignedIn,
        answer: Items<SessionView>,
    }

    /// Sign out everywhere: end all one's sessions, tokens and remembered browsers.
    EndOwnSessions: DELETE "/account/sessions" {
        audience: SignedIn,
        influence: Caller,
        answer: NoContent,
    }

    /// Sign a lost phone out: the same, but the current session stays.
    EndOtherOwnSessions: DELETE "/account/other-sessions" {
        audience: SignedIn,
        influence: Caller,
        answer: NoContent,
    }

    /// End one of one's sessions.
    EndOwnSession: DELETE "/account/sessions/{id}" {
        audience: SignedIn,
        influence: Caller,
        path: { id: String },
        answer: NoContent,
    }
}

/// An own account.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AccountView {
    /// The name with which the person signs in.
    pub username: String,
    /// The full name.
    pub full_name: String,
    /// The language of messages and pages, if the person has chosen one.
    pub language: Option<String>,
    /// How the person wants to be asked: `app`, `call`, `text`, `passcode` or `passkey`.
    pub method: Option<String>,
    /// The methods, in the order in which they were added.
    pub methods: Vec<MethodView>,
    /// What an administrator lets the person do here, as far as the nodes are set up for it.
    pub offers: Vec<String>,
    /// Which of the offers everybody should take, the most important first.
    pub suggests: Vec<String>,
    /// Security questions to propose.
    pub questions: Vec<String>,
    /// How long a one-time bypass lasts, in seconds.
    pub bypass_seconds: u64,
    /// How long it may last if the person asks for more.
    pub bypass_seconds_max: u64,
    /// Whether there is a PIN.
    pub has_pin: bool,
    /// What a new PIN must be like.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin_rules: Option<PinRules>,
    /// The fewest characters of a new password. Absent: the person cannot change a password here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_length_min: Option<u64>,
    /// Whether methods can be changed now. If not, show the second factor again first.
    pub may_change: bool,
    /// Whether that second factor must be an app, a token or a passkey, because of the person's role.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_stronger_method: bool,
    /// The ways in which the user can show that second factor, as a login names them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step_up_ways: Vec<String>,
    /// Whether the user is an administrator who has no such way, and needs a temporary access pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_access_pass: bool,
    /// Whether the user has just verified with a passkey that is not in its waiting period.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_shown_passkey: bool,
    /// Whether a help desk waits for the user to verify with a passkey.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_help_call: bool,
    /// Until when the next login needs no second factor.
    pub bypass_until: Option<String>,
    /// The id of this session.
    pub session: String,
    /// What a campaign asks of the person. Absent if none does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub campaign: Option<crate::CampaignTask>,
    /// The web applications that have a launch URL and that the person can sign in to, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub web_applications: Vec<ApplicationLink>,
}

/// A web application.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationLink {
    /// The name by which people know it.
    pub name: String,
    /// Its launch URL.
    pub url: String,
}

/// What would stop working without a method.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RemovalPreview {
    /// The applications that accept no other everyday method of the user, by the names that people know.
    pub applications: Vec<String>,
    /// Those that accept none once a campaign has retired the user's other methods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later: Vec<String>,
    /// When the first of those stops working.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub later_from: Option<String>,
}

impl AccountView {
    /// Whether the person may do this here.
    pub fn is_offered(&self, offer: Offer) -> bool {
        self.offers.iter().any(|name| name == offer.name())
    }
}

/// What a new PIN must be like. It must also differ from the present one.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PinRules {
    /// Its fewest digits.
    pub digits_min: u64,
    /// Its most digits.
    pub digits_max: u64,
    /// Whether it may have three equal or consecutive digits, or four of the person's phone number.
    pub allows_weak: bool,
}

/// An application that asks the person for a second factor.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct OwnApplication {
    /// The name by which people know it.
    pub name: String,
    /// Some of `app`, `passkey`, `text`, `call`, `authenticator` and `token`.
    pub takes: Vec<String>,
    /// Whether the person has a method that it takes, besides recovery codes and questions.
    pub is_ready: bool,
    /// If not: when it will take a passkey that the person has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_until: Option<String>,
}

/// One of somebody's own methods.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MethodView {
    /// Id.
    pub id: String,
    /// `app`, `passkey`, `text`, `call`, `reply`, `authenticator`, `token`, `codes` or `questions`.
    pub kind: MethodKind,
    /// The name that the person has given it.
    pub label: String,
    /// Whether the person can change that name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_rename: bool,
    /// The last digits of its number (phone), or its serial number (token).
    pub number: Option<String>,
    /// Whether the number comes from the user's source, and changes with it (phone).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_source: bool,
    /// Codes that are left (recovery codes).
    pub codes_left: Option<usize>,
    /// When it was added.
    pub added: String,
    /// When it was used last, as far as the nodes have that in memory.
    pub used: Option<String>,
    /// Whether removing or replacing it requires verifying with a passkey first (passkey).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_guarded: bool,
    /// The applications that accept passkeys, but not this one, or not yet (passkey).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<MethodLimit>,
    /// The deadline of a campaign that retires it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retirement: Option<String>,
    /// Whether that deadline has passed, so that applications no longer accept it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_retired: bool,
}

/// Why an application does not accept a passkey. It has either `needs` or `waits_until`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MethodLimit {
    /// The name by which people know the application.
    pub application: String,
    /// What the passkey would have to be: `device_bound` or `approved`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs: Option<PasskeyNeed>,
    /// When its waiting period ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_until: Option<String>,
}

state_words! {
    /// A method as its user knows it.
    MethodKind {
        /// An app that approves logins.
        App = "app",
        /// A passkey or a security key.
        Passkey = "passkey",
        /// A phone that gets passcodes by SMS.
        Text = "text",
        /// A phone that is called.
        Call = "call",
        /// A phone from which the user replies to an SMS.
        Reply = "reply",
        /// An authenticator app.
        Authenticator = "authenticator",
        /// A token with a serial number.
        Token = "token",
        /// Recovery codes.
        Codes = "codes",
        /// Security questions.
        Questions = "questions",
    }
}

/// A change of an own account. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AccountEdit {
    /// The language by two letters; `any` leaves it to the settings.
    #[schemars(regex(pattern = "^([a-z]{2}|any)$"))]
    pub language: Option<String>,
    /// How to be asked: `app`, `call`, `text`, `passcode` or `passkey`; `any` leaves that open.
    #[schemars(regex(pattern = "^(app|call|text|passcode|passkey|any)$"))]
    pub method: Option<String>,
    /// A new PIN.
    pub pin: Option<String>,
}

/// Shows the second factor again.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Reassurance {
    /// A passcode, or how to be asked: `app`, `call` or `text`. If it is absent, the nodes ask.
    pub passcode: Option<String>,
    /// A signature of a passkey.
    pub passkey: Option<PasskeySignature>,
    /// The id of the confirmation, to go on with it.
    pub login: Option<String>,
    /// How long to wait for an open confirmation, in seconds.
    pub wait_seconds: u64,
    /// What the nodes' own pages add.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page: Option<crate::PageStep>,
}

/// Lets the person in once without second factor.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct OwnBypass {
    /// How long the bypass lasts, in seconds. If it is absent, the settings decide.
    #[schemars(range(min = 10, max = 86_400))]
    pub seconds: Option<u64>,
}

/// How the portal looks, and what people need to know before they sign in.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PortalView {
    /// The organisation's name.
    pub name: String,
    /// The colour of buttons and links, such as `#0a5a8c`. Empty: the usual one.
    pub colour: String,
    /// The organisation's logo as a `data:` URI. Empty: the usual one.
    #[serde(default)]
    pub logo: String,
    /// Whom people turn to if they cannot sign in. May be empty.
    pub help: String,
    /// The language of people who have chosen none, by two letters.
    pub language: String,
    /// The time of the nodes, by which logins expire.
    pub time: String,
}

/// Why a method is removed.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Removal {
    /// It is lost. Then it is removed even if it is the last.
    pub lost: bool,
}

/// An objection to a change.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Objection {
    /// The end of the link.
    pub link: String,
}
