//! The catalogue of applications, and what has become of an application's latest requests.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{AttemptView, ClientProtocol, ClientSetup, ClientType, ClientView, PolicyChange};

operations! {
    tag: "Applications";
    service: Applications;

    /// List the gateways and programs that the catalogue knows.
    ListCatalogue: GET "/catalogue" {
        audience: Needs(SeeClients),
        answer: Items<CatalogueEntry>,
    }

    /// Add an application from the catalogue, with a secret that is shown once.
    AddFromCatalogue: POST "/catalogue/{entry}/applications" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { entry: String },
        body: Json<CatalogueSpec>,
        answer: Created<ClientWithSecret>,
    }

    /// Make a new secret for a RADIUS gateway or for OpenID Connect. The old one counts for another day.
    RenewSecret: POST "/applications/{name}/secret" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        answer: Json<ClientWithSecret>,
    }

    /// Make a new secret for a RADIUS gateway or for OpenID Connect, and revoke all earlier ones now.
    RevokeSecret: POST "/applications/{name}/secret/revocation" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        answer: Json<ClientWithSecret>,
    }

    /// Revoke the secret that is still valid after a rotation, if there is one.
    RevokePreviousSecret: DELETE "/applications/{name}/previous-secret" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Show what has become of an application's requests in the last ten minutes, at all nodes.
    ShowLatestRequests: GET "/applications/{name}/requests" {
        service: RequestLog,
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Json<LatestRequests>,
    }
}

/// A gateway or a program that the catalogue knows.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CatalogueEntry {
    /// Such as `fortigate`.
    pub id: String,
    /// Such as `FortiGate`.
    pub title: String,
    /// The heading under which it is listed.
    pub group: String,
    /// What it protects, in one sentence.
    pub summary: String,
    /// The protocol that it speaks.
    pub kind: ClientType,
    /// Who can check its passwords: `local` and names of directories. The first is the default. Empty if
    /// the application checks them itself.
    pub first_factors: Vec<String>,
    /// What must be done before it can be added. Empty: nothing.
    pub obstacle: String,
    /// Which host name it needs, if its addresses follow from one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_hint: Option<String>,
    /// Which connection profile it needs, if its addresses contain one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub profile_hint: Option<String>,
    /// Whether the entry supplies the URLs of a web application: fixed ones, or from its host name.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub sets_urls: bool,
    /// Whether the entry chooses the claims or attributes that a web application gets.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub sets_claims: bool,
    /// What to enter as `policy.launch_url`, if users open it in a browser and the entry does not know where.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub launch_url_hint: Option<String>,
}

/// An application to add from the catalogue.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CatalogueSpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// Addresses or ranges that it sends from. Only for the kinds `radius`, `ldap` and `privacyidea`.
    #[serde(default)]
    pub addresses: Vec<String>,
    /// The name of the federation service. Only for the kind `adfs`.
    #[serde(default)]
    pub federation_service: Option<String>,
    /// The name at which browsers reach it, perhaps with a port. Only for an entry with a `host_hint`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// The name of its connection profile. Only for an entry with a `profile_hint`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
    /// How nodes recognise it. Only for a web application whose entry does not have `sets_urls`. Absent
    /// fields come from the entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<ClientProtocol>,
    /// What should differ from the defaults of the entry.
    #[serde(default)]
    pub policy: PolicyChange,
}

/// An application with the secret that was just made for it.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ClientWithSecret {
    /// The application.
    pub application: ClientView,
    /// Its secret or its key, which is shown once. Some kinds have none.
    pub secret: Option<String>,
    /// What to enter in it, with the secret.
    pub setup: ClientSetup,
}

/// How to set up one product, from the catalogue.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Recipe {
    /// The product.
    pub title: String,
    /// What sentences call it, such as `your FortiGate`.
    pub noun: String,
    /// What to do there, in order.
    pub steps: Vec<RecipeStep>,
    /// Its limits and pitfalls.
    pub notes: Vec<String>,
    /// Whether the product was tried, and what its maker's documentation confirms.
    pub evidence: Vec<String>,
}

/// One step of a recipe.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RecipeStep {
    /// What to do.
    pub text: String,
    /// Lines to paste. May be empty.
    pub code: String,
}

/// What has become of an application's latest requests.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LatestRequests {
    /// What the record of logins does not show, the latest first.
    pub events: Vec<RequestEvent>,
    /// The latest login that was decided, if the caller may see it. Its advice takes the application's
    /// rules into account.
    pub login: Option<AttemptView>,
    /// The nodes that have not said what they have received.
    pub silent_nodes: Vec<u64>,
    /// Who still uses the previous secret, while that is valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub previous_secret_senders: Vec<SecretSender>,
    /// The gateways that may still have it, because they have sent no request since the rotation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unconfirmed_secret_senders: Vec<SecretSender>,
}

/// A gateway or server that sends an application's requests.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SecretSender {
    /// Its address.
    pub from: String,
    /// The NAS-Identifier of a gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// When it has last sent a request. For a gateway, this may be up to a day too early.
    pub time: String,
}

impl SecretSender {
    /// Its address, with its name if it has one.
    pub fn label(&self) -> String {
        match &self.name {
            Some(name) => format!("{name} ({})", self.from),
            None => self.from.clone(),
        }
    }

    /// Names the first few of `senders`, and counts the others.
    pub fn listed(senders: &[Self]) -> String {
        crate::gateway::redundancy::first_named(senders.iter().map(Self::label), senders.len())
    }

    /// Whom the end of a previous secret cuts off, in sentences. `None`: nobody, as far as the nodes know.
    pub fn warning(previous: &[Self], unconfirmed: &[Self]) -> Option<String> {
        let mut sentences = Vec::new();
        if !previous.is_empty() {
            sentences
                .push(format!("The previous secret is still used by {}.", Self::listed(previous)));
        }
        if !unconfirmed.is_empty() {
            let quiet = Self::listed(unconfirmed);
            sentences.push(format!("The new secret has not been used yet by {quiet}."));
        }
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

impl LatestRequests {
    /// Whom the end of the previous secret cuts off, in sentences.
    pub fn previous_secret_warning(&self) -> Option<String> {
        SecretSender::warning(&self.previous_secret_senders, &self.unconfirmed_secret_senders)
    }
}

/// A request that was dropped, is not decided yet, or has taken long.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RequestEvent {
    /// What has happened: `waiting`, `challenged`, `answered`, `slow`, `unknown_address`, `wrong_secret`,
    /// `timed_out` or `dropped`. A web application's request that was refused is `dropped`, too.
    pub kind: RequestEventKind,
    /// When it last happened.
    pub time: String,
    /// The sender's address.
    pub from: String,
    /// The node that has received the request.
    pub node: u64,
    /// What has happened, in one sentence.
    pub summary: String,
    /// What to do about it. May be empty.
    pub advice: String,
    /// Whether a later request from the same address has got further.
    pub is_past: bool,
}

state_words! {
    /// What has happened to a request.
    RequestEventKind {
        /// It is not decided yet.
        Waiting = "waiting",
        /// The node has asked for the second factor.
        Challenged = "challenged",
        /// The node has accepted or refused it. Only if no login is shown.
        Answered = "answered",
        /// The answer has taken longer than the gateway waits by default.
        Slow = "slow",
        /// No application has its address.
        UnknownAddress = "unknown_address",
        /// It was made with another secret.
        WrongSecret = "wrong_secret",
        /// A time-out has ended before the person answered.
        TimedOut = "timed_out",
        /// It was dropped for another reason.
        Dropped = "dropped",
    }
}
