//! Users' sessions at gateways, and ending them (RFC 5176).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Gateways";
    service: Gateways;

    /// List a user's connections at applications that use Disconnect, the latest first.
    ListConnections: GET "/users/{user}/connections" {
        audience: Needs(SeeUsers),
        path: { user: String },
        answer: Items<ConnectionView>,
    }

    /// Disconnect a user from all gateways. This needs no approval, and retries failed disconnects.
    DisconnectUser: POST "/users/{user}/disconnect" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { user: String },
        answer: Items<ConnectionView>,
    }

    /// List the disconnects that wait for approval, are in progress, or have failed.
    ListDisconnects: GET "/disconnects" {
        audience: Needs(SeeUsers),
        answer: Json<DisconnectsView>,
    }

    /// Approve the waiting disconnects of an application.
    ApproveDisconnects: POST "/disconnects/approve" {
        audience: Needs(EditUsers),
        influence: Everybody,
        body: Json<DisconnectReview>,
        answer: NoContent,
    }

    /// Dismiss the waiting disconnects of an application. Its users stay connected.
    DismissDisconnects: POST "/disconnects/dismiss" {
        audience: Needs(EditUsers),
        influence: Everybody,
        body: Json<DisconnectReview>,
        answer: NoContent,
    }
}

/// A user's session at a gateway.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConnectionView {
    /// The username. Absent if the user was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The application.
    pub application: String,
    /// The gateway's address.
    pub gateway: String,
    /// The user's IP or MAC address, as in the sign-in log.
    pub remote: String,
    /// The address that the gateway has assigned to the user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assigned_address: Option<String>,
    /// When the user signed in.
    pub since: String,
    /// Its status.
    pub status: ConnectionStatus,
    /// When the status was last set or confirmed.
    pub updated: String,
    /// Whether RADIUS accounting has reported the session since the gateway last started. If not, nobody learns when the user leaves.
    pub is_confirmed: bool,
    /// The Error-Cause of a rejection (RFC 5176 section 3.5).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error_cause: Option<u32>,
}

/// The disconnects that are not done.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DisconnectsView {
    /// Names the disconnects that wait now. A review with it covers no later ones.
    pub version: u64,
    /// The applications at which disconnects wait for approval.
    pub waiting: Vec<WaitingDisconnects>,
    /// How many connections there are in all.
    pub total: usize,
    /// The first 1,000 of them, the latest first.
    pub connections: Vec<ConnectionView>,
}

/// A mass disconnect at one application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WaitingDisconnects {
    /// The application.
    pub application: String,
    /// How many users wait.
    pub users: usize,
}

/// The waiting disconnects to approve or dismiss.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DisconnectReview {
    /// The application.
    pub application: String,
    /// The `version` of the list that was reviewed.
    pub version: u64,
}

state_words! {
    /// The status of a session at a gateway.
    ConnectionStatus {
        /// Nothing says that it has ended.
        Connected = "connected",
        /// It is part of a mass disconnect.
        AwaitingApproval = "awaiting_approval",
        /// The nodes are sending Disconnect-Requests.
        Disconnecting = "disconnecting",
        /// The gateway has ended it.
        Disconnected = "disconnected",
        /// The gateway has no such session.
        NotFound = "not_found",
        /// The gateway has refused to end it.
        Rejected = "rejected",
        /// The gateway has not answered for a day.
        NoAnswer = "no_answer",
        /// The gateway has not reported what a Disconnect-Request needs.
        Unidentified = "unidentified",
        /// An administrator has dismissed the disconnect.
        Dismissed = "dismissed",
    }
}

impl ConnectionStatus {
    /// The status in words.
    pub fn label(self) -> &'static str {
        match self {
            Self::Connected => "connected",
            Self::AwaitingApproval => "awaiting approval",
            Self::Disconnecting => "disconnecting",
            Self::Disconnected => "disconnected",
            Self::NotFound => "already ended",
            Self::Rejected => "disconnect rejected",
            Self::NoAnswer => "no response",
            Self::Unidentified => "cannot be identified",
            Self::Dismissed => "disconnect dismissed",
        }
    }

    /// Whether the session is known to be over.
    pub fn has_ended(self) -> bool {
        matches!(self, Self::Disconnected | Self::NotFound)
    }
}

impl ConnectionView {
    /// What the status means, or what to do about it. May be empty.
    pub fn note(&self) -> String {
        let text = match self.status {
            ConnectionStatus::Connected if !self.is_confirmed => {
                "not confirmed by accounting, so it may have ended"
            }
            ConnectionStatus::NotFound => "the gateway has no such session",
            ConnectionStatus::NoAnswer => {
                "check the gateway's RFC 5176 port, allowed senders and secret"
            }
            ConnectionStatus::Unidentified => {
                "anonymous EAP identity, or attributes that accounting has not reported yet; end the \
                 session on the gateway"
            }
            ConnectionStatus::Rejected => {
                return self.error_cause.map_or_else(
                    || "no reason given; check the application's Disconnect attributes".to_owned(),
                    |cause| format!("Error-Cause {cause}: {}", error_cause(cause)),
                );
            }
            ConnectionStatus::Connected
            | ConnectionStatus::AwaitingApproval
            | ConnectionStatus::Disconnecting
            | ConnectionStatus::Disconnected
            | ConnectionStatus::Dismissed => "",
        };
        text.to_owned()
    }
}

/// RFC 5176 section 3.5.
fn error_cause(cause: u32) -> &'static str {
    match cause {
        401 => "unsupported attribute",
        402 => "missing attribute",
        403 => "NAS identification mismatch",
        404 => "invalid request",
        405 => "unsupported service",
        406 => "unsupported extension",
        407 => "invalid attribute value",
        501 => "administratively prohibited",
        502 => "request not routable",
        503 => "session not found, although accounting reports it as connected",
        504 => "session context not removable",
        505 => "proxy processing error",
        506 => "resources unavailable",
        508 => "multiple sessions match",
        _ => "see the gateway's log",
    }
}
