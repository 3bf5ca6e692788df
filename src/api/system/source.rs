//! Sources: where people come from, and the rules that say who comes and what they get.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::user::Method;

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{RunView, UserView, Versioned};

operations! {
    tag: "Synchronisation";
    service: Sources;

    /// List the sources of people.
    ListSources: GET "/sources" {
        audience: Needs(SeeDirectories),
        answer: Items<SourceView>,
    }

    /// Make a directory a source of people.
    AddSource: POST "/sources" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        body: Json<SourceSpec>,
        answer: Created<SourceView>,
    }

    /// Show a source, its rules and its last run.
    ShowSource: GET "/sources/{name}" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Versioned<SourceView>,
    }

    /// Change a source or its rules.
    EditSource: PATCH "/sources/{name}" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        path: { name: String },
        body: Json<SourceEdit>,
        answer: Versioned<SourceView>,
    }

    /// Remove a source, and keep its people.
    RemoveSource: DELETE "/sources/{name}" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Unlink a user from the source, and keep the user.
    UnlinkUser: DELETE "/users/{user}/source" {
        service: Users,
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: NamedUsers,
        path: { user: String },
        answer: Json<UserView>,
    }
}

/// A directory to take people from. Nothing happens until you start its first run.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SourceSpec {
    /// The name of an LDAP directory.
    #[schemars(transform = schema::name)]
    pub directory: String,
    /// The other fields. Without a name, the source is called like the directory.
    #[serde(default)]
    pub fields: SourceEdit,
}

/// Changes to a source. Absent fields stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SourceEdit {
    /// A new name.
    #[schemars(transform = schema::name)]
    pub name: Option<String>,
    /// All rules, in their order. The first that matches a person applies.
    pub rules: Option<Vec<RuleSpec>>,
    /// Seconds from the start of one run to the start of the next.
    #[schemars(range(min = 60, max = 86_400))]
    pub interval_seconds: Option<u32>,
    /// Whether the source changes nobody for now.
    pub paused: Option<bool>,
    /// If more people than this leave at once, they wait for an approval. So do those who leave a synced
    /// group, except that a large group may lose a fifth of its members, up to 100.
    pub leaver_limit: Option<u32>,
    /// Days after which a leaver is deleted. Zero: never.
    pub delete_after_days: Option<u32>,
    /// Whether a person takes over the local user who has the person's name. The first run of a
    /// directory switches this off.
    pub links_existing: Option<bool>,
    /// The kind of directory: `active-directory`, `openldap` or `freeipa`. It decides the default
    /// filter and attributes. Absent for a new source: the node recognises it.
    pub preset: Option<String>,
    /// The country of phone numbers without a country code, as `DE`. Empty: as the settings say.
    pub country: Option<String>,
    /// The LDAP filter that tells people from other entries. Empty: that of the preset.
    pub person_filter: Option<String>,
    /// The attributes from which fields are read, by field. An empty value restores the preset's,
    /// and `none` reads nothing.
    pub attributes: Option<BTreeMap<String, String>>,
    /// Additional attributes for its users: for each name, the LDAP attribute or the SCIM path to read. An
    /// empty value removes one, and those that are not named stay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_attributes: Option<BTreeMap<String, String>>,
    /// Adds the user attributes that a new source has by default, unless their names are in use.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub default_attributes: bool,
    /// What the source may claim for its people. It replaces both limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limits: Option<SourceLimitsSpec>,
}

/// What a source may claim for its people. Give limits to every source that others control.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SourceLimitsSpec {
    /// The domains of their user names and mail addresses. Empty: any.
    pub domains: Vec<String>,
    /// The groups of a SCIM client that become groups in Watchword. Absent: all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
}

impl SourceEdit {
    /// Whether it can change who comes from `source`, what they get, or who leaves. Such a change
    /// deserves a preview.
    pub fn affects_people(&self, source: &SourceView) -> bool {
        let Self { rules, preset, country, person_filter, attributes, .. } = self;
        rules.is_some()
            || self.links_existing == Some(true)
            || (source.needs_approval() && self.leaver_limit > Some(source.leaver_limit))
            || attributes.is_some()
            || self.user_attributes.is_some()
            || self.default_attributes
            || self.limits.is_some()
            || [preset, country, person_filter].into_iter().any(Option::is_some)
    }
}

/// A rule: who it matches, and what these people get. With neither a container, a group nor a
/// filter, it matches everybody.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RuleSpec {
    /// Matches the people in this container or organisational unit, and in those below it.
    pub container: Option<EntryName>,
    /// Matches the members of this group.
    pub group: Option<EntryName>,
    /// Also matches the members of groups that are members of `group`, at any depth.
    pub nested: bool,
    /// Matches only people whom this LDAP filter selects.
    pub filter: Option<String>,
    /// Keeps those whom it matches from being synced. Such a rule needs a container, a group or a
    /// filter, gives nothing, and belongs before the rules that would match the same people.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub exclude: bool,
    /// The groups that they get in Watchword.
    #[schemars(transform = schema::groups)]
    pub groups: Vec<String>,
    /// The attributes that hold their phone numbers, the preferred one first.
    pub phones: Vec<String>,
    /// The language of their messages and calls, by two letters.
    #[schemars(regex(pattern = "^[a-z]{2}$"))]
    pub language: Option<String>,
    /// How they are asked, until they choose for themselves.
    #[schemars(with = "Option<schema::Method>")]
    pub method: Option<Method>,
    /// Whether new people get an invitation by mail.
    pub invite: bool,
}

impl RuleSpec {
    /// Whether it matches everybody, so that no later rule can apply.
    pub fn matches_everybody(&self) -> bool {
        self.container.is_none() && self.group.is_none() && self.filter.is_none()
    }

    /// Whether it gives groups, phones, a language, a method or an invitation.
    pub fn gives_anything(&self) -> bool {
        !self.groups.is_empty()
            || !self.phones.is_empty()
            || self.language.is_some()
            || self.method.is_some()
            || self.invite
    }

    /// The rule that excludes those whom this one matches.
    #[must_use]
    pub fn into_exclusion(self) -> Self {
        let Self { container, group, nested, filter, .. } = self;
        Self { container, group, nested, filter, exclude: true, ..Self::default() }
    }

    /// Where it goes among `rules` if nobody names a place, from 0: before those that would keep it
    /// from applying.
    pub fn default_place(&self, rules: &[Self]) -> usize {
        let hides = |rule: &Self| rule.matches_everybody() || (self.exclude && !rule.exclude);
        rules.iter().position(hides).unwrap_or(rules.len())
    }
}

/// A group or a container of a source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EntryName {
    /// Its distinguished name. In a request, its plain name will do if no other has the same.
    pub name: String,
    /// The source's id for it, by which a rule finds it after a rename. Absent: the node looks it up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
}

impl EntryName {
    /// The entry with this name, which the node must look up.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: name.into(), id: None }
    }
}

/// A source as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SourceView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// `directory` or `scim`.
    pub kind: SourceType,
    /// `new`, `ok`, `running`, `waiting`, `failing` or `paused`.
    pub state: SourceState,
    /// Whether it changes nobody for now.
    pub paused: bool,
    /// Its rules, in their order.
    pub rules: Vec<RuleView>,
    /// If more people than this vanish from a directory at once, they wait for an approval, a day at most.
    pub leaver_limit: u32,
    /// Days after which a leaver is deleted. Zero: never.
    pub delete_after_days: u32,
    /// Whether a person takes over the local user who has the person's name.
    pub links_existing: bool,
    /// The country of phone numbers without a country code. Absent: as the settings say.
    pub country: Option<String>,
    /// How the directory is read. Absent for SCIM.
    pub directory: Option<SourceDirectoryView>,
    /// How many users come from it, without the leavers.
    pub people: usize,
    /// How many have left, and are disabled.
    pub leavers: usize,
    /// How many have vanished, and stay enabled without roles until somebody approves, or for a day.
    pub waiting: usize,
    /// How many entries are passed over, wholly or in part.
    pub passed_over: usize,
    /// The last run that has ended.
    pub last_run: Option<RunView>,
    /// Since when each run has failed.
    pub failing_since: Option<String>,
    /// The time of a restored backup, while people who have left since may be enabled. A run ends it.
    pub restored_from: Option<String>,
    /// What the source may claim for its people. Absent: anything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<SourceLimitsSpec>,
    /// How many of those who wait have a new entry with their name, as after a rebuild of the directory.
    /// It counts up to 1,000. Absent: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recreated: Option<usize>,
    /// How many group memberships the source no longer has, whose stricter policy lasts until somebody approves.
    #[serde(default, skip_serializing_if = "crate::common::is_zero")]
    pub waiting_memberships: usize,
    /// How many existing users may be people of the source, and wait for a decision.
    #[serde(default, skip_serializing_if = "crate::common::is_zero")]
    pub link_candidates: usize,
    /// The groups of a SCIM client that `limits` keeps out of Watchword, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignored_groups: Vec<String>,
    /// The additional attributes of its users: for each name, the LDAP attribute or the SCIM path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub user_attributes: BTreeMap<String, String>,
    /// The user attributes that `default_attributes` would add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub missing_default_attributes: BTreeMap<String, String>,
}

impl SourceView {
    /// Whether leavers or group memberships wait for an approval.
    pub fn needs_approval(&self) -> bool {
        self.waiting > 0 || self.waiting_memberships > 0
    }
}

state_words! {
    /// How people come from a source.
    SourceType {
        /// The nodes read a directory.
        Directory = "directory",
        /// A SCIM client sends them.
        Scim = "scim",
    }

    /// What a source is doing. If several are true, the first of these counts.
    SourceState {
        /// An administrator has paused it.
        Paused = "paused",
        /// Leavers or group memberships wait for an approval.
        Waiting = "waiting",
        /// The last run has failed.
        Failing = "failing",
        /// A run is under way, or about to start.
        Running = "running",
        /// Nobody has started its first run yet.
        New = "new",
        /// Nothing needs attention.
        Ok = "ok",
    }
}

/// How the nodes read the people of a directory.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SourceDirectoryView {
    /// The name of the directory.
    pub name: String,
    /// Seconds from the start of one run to the start of the next.
    pub interval_seconds: u32,
    /// `active-directory`, `openldap` or `freeipa`.
    pub preset: String,
    /// The LDAP filter that tells people from other entries.
    pub person_filter: String,
    /// The attributes from which fields are read, by field.
    pub attributes: BTreeMap<String, String>,
}

/// A rule as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RuleView {
    /// The rule, as a change of the source takes it.
    pub rule: RuleSpec,
    /// To how many users it applies.
    pub people: usize,
}

/// Where a user comes from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UserSourceView {
    /// The name of the source.
    pub name: String,
    /// `directory` or `scim`.
    pub kind: SourceType,
    /// The source's own id for the person, such as the objectGUID.
    pub id: String,
    /// The distinguished name of the person's entry. Empty for SCIM.
    pub entry: String,
    /// The number of the rule that applies, from 1.
    pub rule: Option<usize>,
    /// The fields of the user that only the source can change, such as `mail`.
    pub read_only: Vec<String>,
    /// Since when the user is a leaver.
    pub left: Option<String>,
    /// When the leaver will be deleted.
    pub deletion: Option<String>,
    /// Whether the source's invitation is still waiting for a mail server to accept it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub invitation_unsent: bool,
}
