//! The record of changes.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::history::event::BY_USER;
use watchword_core::history::ticket;

use crate::Records;
use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json};

operations! {
    tag: "Records";
    service: Logs;

    /// List changes, or follow them.
    ListChanges: GET "/events" {
        id: "list_events",
        audience: Needs(SeeChanges),
        query: AuditQuery,
        answer: Json<Records<AuditView>>,
    }

    /// Check that no record was changed.
    VerifyHistory: GET "/events/verification" {
        id: "verify_events",
        audience: Needs(SeeChanges),
        slow: true,
        answer: Json<IntegrityView>,
    }

    /// List blocks, bypasses and new apps of users.
    ListUserEvents: GET "/history" {
        id: "list_history",
        audience: Needs(SeeChanges),
        query: EventQuery,
        answer: Items<EventView>,
    }
}

/// A selection of changes.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct AuditQuery {
    /// Only what concerns this user.
    #[schemars(transform = schema::user_name)]
    pub user: Option<String>,
    /// Only what was done under this name, or by the user who has it now.
    pub by: Option<String>,
    /// Only actions that begin so, such as `client` or `user.block`.
    pub action: Option<String>,
    /// Only changes whose ticket or justification contains this text, in any case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket: Option<String>,
    /// Only changes at this time or later, in milliseconds since 1970.
    pub since: Option<u64>,
    /// Only changes before this time, in milliseconds since 1970.
    pub until: Option<u64>,
    /// Only changes from this number on. If it is absent, the latest.
    pub from: Option<u64>,
    /// Only the changes that are lost, because this node has given way to one that was recovered.
    /// Such a node answers only at its own socket.
    pub lost: Option<bool>,
    /// Only changes before this number.
    pub before: Option<u64>,
    /// At most so many changes.
    pub limit: Option<usize>,
    /// If there is no such change yet, wait for one, for at most so many seconds, and no longer than
    /// 50.
    pub wait_seconds: Option<u64>,
}

/// A change as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AuditView {
    /// Number in the history.
    pub number: u64,
    /// The time.
    pub time: String,
    /// Who has made it.
    pub by: String,
    /// How: `local`, `administrator`, `application`, `user` or `node`.
    pub actor: ActorKind,
    /// From where; empty for the node's own host.
    pub from: String,
    /// What was done, such as `user.block`.
    pub action: String,
    /// The record that was changed.
    pub about: String,
    /// The fields that have changed. The field `ticket` has the request's ticket or justification.
    pub fields: Vec<FieldView>,
    /// The request.
    pub request: String,
    /// The sync source in whose run a node has made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sync_source: Option<String>,
    /// The record that was changed, if it still exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<AuditTarget>,
    /// The present names of the policies, directories and applications whose IDs are in `fields`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub names: BTreeMap<String, String>,
}

impl AuditView {
    /// What [`Self::initiator`] puts before the name of a sync source.
    pub const SYNC_SOURCE: &str = "Sync source ";

    /// Who has made it, for people. Unlike `by`, this names a sync and not the node that ran it.
    pub fn initiator(&self) -> String {
        match &self.sync_source {
            Some(source) => format!("{}{source}", Self::SYNC_SOURCE),
            None => self.by.clone(),
        }
    }

    /// The ticket or justification that its request has given.
    pub fn ticket(&self) -> Option<&str> {
        self.fields.iter().rfind(|it| it.field == ticket::FIELD)?.after.as_deref()
    }

    /// Its action, target and fields on one line.
    pub fn summary(&self) -> String {
        let fields: Vec<_> =
            self.fields.iter().filter(|it| it.tells()).map(FieldView::summary).collect();
        let head = format!("{} {}", self.action, self.about);
        let head = head.trim_end();
        if fields.is_empty() { head.to_owned() } else { format!("{head} ({})", fields.join("; ")) }
    }
}

/// A record that an audit log entry is about.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AuditTarget {
    /// What it is.
    pub kind: AuditTargetKind,
    /// Its present name. For a hardware token, the serial number. For an API key, its application.
    pub name: String,
}

state_words! {
    /// The kind of actor who has made a change.
    ActorKind {
        /// Somebody at a node's own socket.
        Local = "local",
        /// Somebody who has signed in, or in whose name the socket was used.
        Administrator = "administrator",
        /// A program with a key.
        Application = "application",
        /// The user whom it concerns.
        User = "user",
        /// A node by itself.
        Node = "node",
    }

    /// The kind of record that an audit log entry is about.
    AuditTargetKind {
        /// A user.
        User = "user",
        /// A user who was deleted, and can be restored.
        DeletedUser = "deleted_user",
        /// A hardware token.
        HardwareToken = "hardware_token",
        /// An application.
        Application = "application",
        /// A shared policy.
        Policy = "policy",
        /// A group.
        Group = "group",
        /// A role.
        Role = "role",
        /// A setting.
        Setting = "setting",
        /// A provider.
        Provider = "provider",
        /// A directory.
        Directory = "directory",
        /// A sync source.
        Source = "source",
        /// A campaign.
        Campaign = "campaign",
        /// A kind of a later release.
        #[serde(other)]
        Other = "other",
    }
}

/// A field that has changed.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FieldView {
    /// Its name.
    pub field: String,
    /// The value before.
    pub before: Option<String>,
    /// The value after.
    pub after: Option<String>,
}

impl FieldView {
    /// Such as `enabled: yes -> no`.
    pub fn summary(&self) -> String {
        let after = self.after.as_deref().unwrap_or("-");
        match &self.before {
            Some(before) => format!("{}: {before} -> {after}", self.field),
            None => format!("{}: {after}", self.field),
        }
    }

    /// Whether people want to read it. A new record has many values only because nobody has chosen one.
    pub fn tells(&self) -> bool {
        let is_nothing = matches!(
            self.after.as_deref(),
            None | Some("" | "-" | "0" | "no" | "1970-01-01T00:00:00Z")
        );
        self.before.is_some() || !is_nothing || self.field == ticket::FIELD
    }
}

/// Whether a node's record of logins and changes is whole.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct IntegrityView {
    /// How many records there are.
    pub records: u64,
    /// How many of them this node is still fetching from others.
    pub missing: u64,
    /// How many of them this node has erased from its files.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub erased: u64,
    /// In how many of them a change would not show, because release 0.1.0 has erased one of them, or
    /// one shortly after.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub unproved: u64,
    /// None of those has this number or a higher one.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub proved_from: u64,
    /// How many of the records were signed by a majority.
    pub signed: u64,
    /// The nodes that have signed them.
    pub signed_by: Vec<u64>,
    /// Each segment that is not whole, and each wrong signature, with the reason.
    pub flaws: Vec<String>,
}

/// A selection of events.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct EventQuery {
    /// Only events of this user, who may have been deleted.
    #[schemars(transform = schema::user_name)]
    pub user: Option<String>,
    /// Only events at this time or later, in milliseconds since 1970.
    pub since: Option<u64>,
}

/// An event as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EventView {
    /// The time.
    pub time: String,
    /// The user's name at that time.
    pub username: String,
    /// The event.
    pub event: String,
    /// The time at which it ends. Empty if it has no end.
    pub until: String,
    /// The administrator or user who did it.
    pub by: String,
    /// The reason; for an app, the name of the phone.
    pub detail: String,
}

impl EventView {
    /// A change as an event. `None` if it is about anything but a block, a bypass or an app.
    pub fn of(change: &AuditView) -> Option<Self> {
        let after = |name: &str| {
            let field = change.fields.iter().find(|field| field.field == name);
            field.and_then(|field| field.after.clone())
        };
        let reason = |name: &str| after(name).or_else(|| after("reason"));
        let (event, until, detail) = match &*change.action {
            "user.block" => ("blocked", after("block.until"), reason("block.reason")),
            "user.unblock" => ("unblocked", None, after("reason")),
            "user.bypass" => ("bypass granted", after("bypass.until"), reason("bypass.reason")),
            "user.withdraw_bypass" => ("bypass withdrawn", None, None),
            "user.use_bypass" => ("bypass used", None, None),
            "user.invite" => ("app invited", None, None),
            "device.add" if change.actor == ActorKind::User => {
                ("app enrolled", None, after("label"))
            }
            _ => return None,
        };
        let is_own = change.actor == ActorKind::User && change.by == change.about;
        Some(Self {
            time: change.time.clone(),
            username: change.about.clone(),
            event: event.to_owned(),
            until: until.unwrap_or_default(),
            by: if is_own { BY_USER.to_owned() } else { change.by.clone() },
            detail: detail.unwrap_or_default(),
        })
    }
}
