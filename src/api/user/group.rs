//! Groups: their members, their origin in a source, and their roles.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Json, NoContent};
use crate::{EntryName, GrantView, Page, Paged, RoleFilter, SourceType};

operations! {
    tag: "Groups";
    service: Groups;

    /// List groups, or search them.
    ListGroups: GET "/groups" {
        audience: Needs(SeeUsers),
        query: GroupQuery,
        answer: Page<GroupView>,
    }

    /// Create a local group.
    AddGroup: POST "/groups" {
        audience: Needs(EditUsers),
        influence: Nobody,
        body: Json<GroupSpec>,
        answer: Created<GroupView>,
    }

    /// Show a group, and where it is used.
    ShowGroup: GET "/groups/{name}" {
        audience: Needs(SeeUsers),
        path: { name: String },
        answer: Json<GroupView>,
    }

    /// Rename a group wherever it is used.
    RenameGroup: PATCH "/groups/{name}" {
        audience: Needs(EditUsers),
        influence: Everybody,
        path: { name: String },
        body: Json<GroupSpec>,
        answer: Json<GroupView>,
    }

    /// Delete a group that is not in use.
    RemoveGroup: DELETE "/groups/{name}" {
        audience: Needs(EditUsers),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Add a user to a group.
    AddGroupMember: POST "/groups/{name}/members/{user}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { name: String, user: String },
        answer: NoContent,
    }

    /// Remove a user from a group.
    RemoveGroupMember: DELETE "/groups/{name}/members/{user}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { name: String, user: String },
        answer: NoContent,
    }

    /// Add and remove several members of a group: all of them, or none.
    EditGroupMembers: PATCH "/groups/{name}/members" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { name: String },
        body: Json<GroupMembersEdit>,
        answer: NoContent,
    }

    /// Sync groups of a directory, with their nested members.
    SyncGroups: POST "/group-syncs" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        slow: true,
        body: Json<GroupSyncSpec>,
        answer: Json<GroupSyncReport>,
    }

    /// Make an existing group take its members from a group of a source.
    LinkGroup: POST "/groups/{name}/link" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        slow: true,
        path: { name: String },
        body: Json<GroupLinkSpec>,
        answer: Json<GroupView>,
    }

    /// Assign a role to the members of a group.
    AddGroupRole: POST "/groups/{name}/roles" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        path: { name: String },
        body: Json<GrantView>,
        answer: Json<GroupView>,
    }

    /// Remove a group's role, or all of its roles.
    RemoveGroupRole: DELETE "/groups/{name}/roles" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        path: { name: String },
        query: RoleFilter,
        answer: NoContent,
    }
}

impl Paged for ListGroups {
    type Item = GroupView;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

/// Users who join or leave a group.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GroupMembersEdit {
    /// The users to add.
    #[schemars(length(max = GROUP_MEMBER_EDITS_MAX))]
    pub add: Vec<String>,
    /// The users to remove.
    #[schemars(length(max = GROUP_MEMBER_EDITS_MAX))]
    pub remove: Vec<String>,
}

/// How many users one request may add to a group, and how many it may remove. Sign-ins wait while they are
/// changed.
pub const GROUP_MEMBER_EDITS_MAX: usize = 1_000;

/// A selection of groups. The answer always has `total`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GroupQuery {
    /// The `next` of the page before.
    pub after: Option<String>,
    /// How many groups at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
    /// Only groups with all these words in their name, here or in their source. Case does not matter.
    pub q: Option<String>,
    /// Only groups that are synced from the source with this name.
    pub source: Option<String>,
    /// Also count the enrolled members of each group. This takes longer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub enrolled: bool,
    /// The order of the groups. If it is absent, by their names.
    pub sort: Option<GroupOrder>,
    /// Reverse the order.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub descending: bool,
}

/// By what a list of groups is sorted. Among equals, the name decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum GroupOrder {
    /// The name, whatever its case.
    Name,
    /// The name of the source. Local groups come first.
    Source,
    /// The number of members.
    Members,
    /// The share of members who are enrolled.
    Enrolled,
    /// The number of applications that allow the group.
    Applications,
    /// The names of its roles.
    Role,
}

impl GroupOrder {
    /// All of them.
    pub const ALL: [Self; 6] =
        [Self::Name, Self::Source, Self::Members, Self::Enrolled, Self::Applications, Self::Role];

    /// Its name in requests.
    pub fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Source => "source",
            Self::Members => "members",
            Self::Enrolled => "enrolled",
            Self::Applications => "applications",
            Self::Role => "role",
        }
    }
}

/// The name for a group.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupSpec {
    /// Unique name. Case matters.
    #[schemars(transform = schema::name)]
    pub name: String,
}

/// A group as shown. Its lists have only what the caller may see.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupView {
    /// Id. It stays the same after a rename. Absent until the upgrade is finished.
    pub id: Option<String>,
    /// Name. Applications get it.
    pub name: String,
    /// The group of a source that it is synced from. Absent for a local group.
    pub origin: Option<GroupOriginView>,
    /// How many enabled users are in it.
    pub members: u64,
    /// How many of them have a method. A list has it only on request.
    pub enrolled: Option<u64>,
    /// How many members its source no longer has, and who stay until somebody approves.
    pub waiting: u64,
    /// The roles that its members have.
    pub roles: Vec<GrantView>,
    /// The applications at which a group override lets its members sign in with a password alone.
    pub exemptions: Vec<GroupExemptionView>,
    /// What refers to it. It cannot be deleted while anything does.
    pub uses: Vec<GroupUseView>,
    /// The sync rules, and the SCIM groups besides its origin, that put users into it.
    pub given_by: Vec<GroupSupplierView>,
}

impl GroupView {
    /// The name of the source that it is synced from.
    pub fn source(&self) -> Option<&str> {
        self.origin.as_ref().map(|origin| origin.source.as_str())
    }

    /// Whether only a directory can add members.
    pub fn is_from_directory(&self) -> bool {
        self.origin.as_ref().is_some_and(|origin| origin.kind == SourceType::Directory)
    }

    /// The applications that are limited to groups, and allow this one.
    pub fn applications(&self) -> impl Iterator<Item = &str> {
        let allowing = self.uses.iter().filter(|place| place.kind == GroupUseKind::Allowed);
        allowing.filter_map(|place| place.name.as_deref())
    }

    /// The share of members who have a method, rounded down. `None` if there are no members, or they
    /// were not counted.
    pub fn enrolled_percent(&self) -> Option<u64> {
        (self.enrolled? * 100).checked_div(self.members)
    }

    /// How many members have no method, if they were counted.
    pub fn unenrolled(&self) -> u64 {
        self.enrolled.map_or(0, |enrolled| self.members.saturating_sub(enrolled))
    }

    /// The group of `source` that a conversion links it to, if everything there that gives it agrees
    /// on one.
    pub fn convertible_to(&self, source: &str) -> Option<&EntryName> {
        let suppliers = self.given_by.iter().filter(|supplier| supplier.source == source);
        let mut groups = suppliers.map(|supplier| supplier.group.as_ref());
        let first = groups.next()??;
        groups.all(|group| group == Some(first)).then_some(first)
    }
}

/// A group as its source has it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupOriginView {
    /// The name of the source.
    pub source: String,
    /// `directory` or `scim`.
    pub kind: SourceType,
    /// The source's own id for the group, such as the objectGUID.
    pub id: String,
    /// Its name there.
    pub name: String,
    /// Its distinguished name. Empty for SCIM.
    pub dn: String,
    /// Whether the source no longer has it.
    pub missing: bool,
}

/// An application that requires no second factor of a group.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupExemptionView {
    /// The name of the application.
    pub application: String,
    /// When the exemption expires. Absent: never.
    pub until: Option<String>,
}

/// Something that refers to a group.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupUseView {
    /// `allowed`, `override`, `reply_rule`, `policy`, `administrator`, `group_role`, `key`, `deputy`,
    /// `setting` or `source`.
    pub kind: GroupUseKind,
    /// The name of the application, policy, administrator, group or source, or the key of the setting.
    pub name: Option<String>,
    /// The same in words.
    pub description: String,
}

/// A sync rule or a SCIM group that puts users into a group.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupSupplierView {
    /// The name of the source.
    pub source: String,
    /// The number of the rule, from 1. Absent for a SCIM group.
    pub rule: Option<usize>,
    /// The source's group whose members it takes. Absent for a rule that has other conditions.
    pub group: Option<EntryName>,
}

/// Groups of a directory to sync.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupSyncSpec {
    /// The name of the sync source.
    pub source: String,
    /// Up to 1,000 groups, each by its name, path, distinguished name or id. If one is not found or is
    /// ambiguous, nothing is changed.
    pub groups: Vec<String>,
}

/// What has become of the groups that were picked. Their members arrive with the source's next sync.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupSyncReport {
    /// One for each group of the request, in its order.
    pub groups: Vec<GroupSyncResult>,
}

/// What has become of one group that was picked.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct GroupSyncResult {
    /// `added`, `already_synced` or `convertible`.
    pub outcome: GroupSyncOutcome,
    /// The name of the group in Watchword.
    pub name: String,
    /// The directory's id for the group.
    pub id: String,
    /// Its distinguished name.
    pub dn: String,
    /// The directory's name for the group, if it was added under another because that name is taken.
    pub namesake: Option<String>,
}

/// The group of a source from which an existing group takes its members.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupLinkSpec {
    /// The name of the sync source.
    pub source: String,
    /// Its group, by name, path, distinguished name or id. Absent: the group of the sync rule that gives
    /// the existing group.
    #[serde(default)]
    pub group: Option<String>,
}

state_words! {
    /// How something refers to a group.
    GroupUseKind {
        /// An application is limited to groups, and allows this one.
        Allowed = "allowed",
        /// An application's own policy has an override for it.
        Override = "override",
        /// An application sends reply attributes for its members.
        ReplyRule = "reply_rule",
        /// A shared policy has an override for it.
        Policy = "policy",
        /// An administrator's role is scoped to it.
        Administrator = "administrator",
        /// A group's role is scoped to it.
        GroupRole = "group_role",
        /// An API key is scoped to it.
        Key = "key",
        /// A site's offline mode covers it.
        Deputy = "deputy",
        /// A setting has a value for it.
        Setting = "setting",
        /// A source gives it, or may.
        Source = "source",
        /// A campaign covers it.
        Campaign = "campaign",
    }

    /// What has become of a group that was picked.
    GroupSyncOutcome {
        /// It is synced from now on.
        Added = "added",
        /// It was synced before.
        AlreadySynced = "already_synced",
        /// Nothing was changed, because a sync rule of this source gives a local group of that name.
        /// Link that group instead.
        Convertible = "convertible",
    }
}
