//! The first steps with a new cluster: its first owner, and the set-up list.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, NoContent};

/// The page that the link for the first owner opens, up to its code.
pub const OWNER_LINK_PATH: &str = "/admin/first-owner?code=";

operations! {
    tag: "Set-up";
    service: Overall;

    /// Make the link for the first owner, in place of an earlier one.
    AddOwnerLink: POST "/first-owner/link" {
        audience: Local(EditAdministrators),
        influence: Secrets,
        answer: Json<OwnerLinkView>,
    }

    /// Show whether the cluster has an owner.
    ShowFirstOwner: GET "/first-owner" {
        audience: Anybody,
        answer: Json<FirstOwnerView>,
    }

    /// Check the link for the first owner, and make a key for an authenticator app. This changes nothing.
    DraftFirstOwner: POST "/first-owner/draft" {
        audience: Anybody,
        influence: Nobody,
        body: Json<OwnerDraftSpec>,
        answer: Json<OwnerDraft>,
    }

    /// Make the first owner, and use up the link for that.
    AddFirstOwner: POST "/first-owner" {
        audience: Anybody,
        influence: Caller,
        body: Json<FirstOwnerSpec>,
        answer: NoContent,
    }

    /// Show which steps of the set-up have worked.
    ShowSetup: GET "/setup" {
        audience: Needs(SeeSettings),
        answer: Json<SetupList>,
    }

    /// Show or hide the set-up list on the console's first page.
    EditSetup: PATCH "/setup" {
        audience: Needs(EditSettings),
        influence: Nobody,
        body: Json<SetupListEdit>,
        answer: NoContent,
    }
}

/// The link for the first owner.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct OwnerLinkView {
    /// The secret at its end. Shown once.
    pub code: String,
    /// When it expires.
    pub expires: String,
}

/// Whether the cluster has an owner.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FirstOwnerView {
    /// False: nobody has the role of an owner yet.
    pub exists: bool,
}

/// The link for the first owner, as its holder shows it.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct OwnerDraftSpec {
    /// The secret at its end.
    pub code: String,
    /// The key of an earlier draft, to show it again. Absent: a new key.
    pub key: Option<String>,
}

/// What the first owner needs to fill in the form.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct OwnerDraft {
    /// The key for an authenticator app, in base32.
    pub key: String,
    /// The same as an `otpauth://` URI, for a QR code.
    pub uri: String,
    /// The fewest characters of the password.
    pub password_length_min: u64,
}

/// The first owner.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct FirstOwnerSpec {
    /// The secret at the end of the link.
    pub code: String,
    /// The owner's user name.
    pub username: String,
    /// The owner's password.
    pub password: String,
    /// The key of the draft.
    pub key: String,
    /// The passcode that the authenticator app shows now. The owner can then sign in with it.
    pub passcode: String,
    /// The scheme, host and port at which the owner has reached the node. It becomes the setting
    /// `app.url`, if that is empty.
    pub origin: String,
}

/// The steps of the set-up.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SetupList {
    /// Whether the console's first page leads through them.
    pub is_shown: bool,
    /// The steps of the kinds that every release knows.
    pub steps: Vec<SetupStep>,
    /// The steps of newer kinds. An older command line cannot read them, so they are kept apart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more_steps: Vec<SetupStep>,
}

impl SetupList {
    /// All steps, in the order in which most administrators take them.
    pub fn all_steps(&self) -> Vec<SetupStep> {
        let mut steps = [&self.steps[..], &self.more_steps].concat();
        steps.sort_by_key(|step| step.kind);
        steps
    }
}

/// One step of the set-up.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SetupStep {
    /// `certificate`, `organisation`, `directory`, `mail`, `push`, `alerts`, `self-enrolment`,
    /// `people`, `application`, `sign-in`, `nodes` or `backups`.
    pub kind: SetupStepKind,
    /// `open`, `begun` or `done`.
    pub state: SetupStepState,
    /// What has worked, or what is missing, in a sentence or two.
    pub detail: String,
}

/// A change of the set-up list.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetupListEdit {
    /// Whether the console's first page leads through it.
    pub is_shown: bool,
}

state_words! {
    /// What a step of the set-up is about.
    #[derive(PartialOrd, Ord)]
    SetupStepKind {
        /// The nodes show a certificate that browsers and phones can trust.
        Certificate = "certificate",
        /// The organisation has a name, a time zone and a help desk.
        Organisation = "organisation",
        /// People have come from a directory, or in another way.
        Directory = "directory",
        /// A mail server has accepted a mail.
        Mail = "mail",
        /// The nodes can send push notifications.
        Push = "push",
        /// Alerts have a recipient.
        Alerts = "alerts",
        /// A password alone is not enough to enrol a first method, or only until a deadline.
        SelfEnrolment = "self-enrolment",
        /// Somebody without a role has a method.
        People = "people",
        /// A request of an application has arrived.
        Application = "application",
        /// Somebody has signed in to an application with a second factor.
        SignIn = "sign-in",
        /// The cluster can lose a node.
        Nodes = "nodes",
        /// A scheduled backup was written, and its recovery key is saved.
        Backups = "backups",
    }

    /// How far a step of the set-up is.
    SetupStepState {
        /// Nothing was done.
        Open = "open",
        /// Something is saved, but has not worked yet.
        Begun = "begun",
        /// It has worked.
        Done = "done",
    }
}
