//! Runs of a source, their previews, and the approval of leavers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};
use crate::{SourceEdit, SourceView};

operations! {
    tag: "Synchronisation";
    service: Sources;

    /// Show whom a run would add, change or disable.
    PreviewSource: POST "/sources/{name}/preview" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        influence: Nobody,
        slow: true,
        path: { name: String },
        body: Json<PreviewSpec>,
        answer: Json<PreviewView>,
    }

    /// Give directory entries other usernames, because namesakes have theirs. The next run applies them.
    RenameEntries: POST "/sources/{name}/usernames" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        path: { name: String },
        body: Json<EntryUsernames>,
        answer: NoContent,
    }

    /// Run a source now.
    RunSource: POST "/sources/{name}/run" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        slow: true,
        path: { name: String },
        body: Json<RunSpec>,
        answer: Json<SourceView>,
    }

    /// List the entries that are passed over, with the reasons.
    ListPassedOver: GET "/sources/{name}/passed-over" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        answer: Json<AffectedPeople>,
    }

    /// List the users who existed before, and were linked by their names.
    ListLinked: GET "/sources/{name}/linked" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        answer: Json<AffectedPeople>,
    }

    /// List the existing users who may be people of the source, but whom nothing proves to be.
    ListLinkCandidates: GET "/sources/{name}/link-candidates" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        answer: Items<LinkCandidateView>,
    }

    /// Confirm or reject link candidates, and run the source. Only an owner decides about a user with a role.
    DecideLinks: POST "/sources/{name}/link-decision" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        slow: true,
        path: { name: String },
        body: Json<LinkDecisionSpec>,
        answer: Json<SourceView>,
    }

    /// List the leavers and the group memberships that wait for an approval.
    ListWaitingLeavers: GET "/sources/{name}/waiting" {
        audience: Needs(SeeDirectories),
        also: SeeUsers,
        path: { name: String },
        answer: Json<WaitingLeavers>,
    }

    /// Disable the leavers who wait, and remove the group memberships that wait.
    ApproveLeavers: POST "/sources/{name}/approval" {
        audience: Needs(EditDirectories),
        also: EditUsers,
        influence: Everybody,
        path: { name: String },
        body: Json<LeaverApproval>,
        answer: Json<SourceView>,
    }
}

/// An existing user, and a person of a source who may be the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LinkCandidateView {
    /// Stands for exactly this pair. A decision must name it.
    pub id: String,
    /// The existing user.
    pub username: String,
    /// That user's full name; empty if there is none.
    pub full_name: String,
    /// The roles that the person would get.
    pub roles: Vec<String>,
    /// Whether a source has deprovisioned the user.
    pub deprovisioned: bool,
    /// The person's username in the source.
    pub source_username: String,
    /// The person's full name there; empty if there is none.
    pub source_full_name: String,
    /// Whether both have a full name, and these suggest two people.
    pub full_names_differ: bool,
    /// The distinguished name of the person's entry. Empty for SCIM.
    pub entry: String,
}

/// A decision about link candidates.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkDecisionSpec {
    /// The `id` of each pair.
    pub candidates: Vec<String>,
    /// `true`: each person gets the user's methods, password, groups and roles. `false`: they are two people.
    pub same_user: bool,
}

/// What to preview.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PreviewSpec {
    /// A change of the source that is not made yet. Absent: the source as it is.
    pub change: SourceEdit,
    /// Links users by their names, as a first run does.
    pub link: bool,
    /// Gives the leavers who wait the new entries that have their names.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub relink: bool,
}

/// What a run would do. Nothing was changed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PreviewView {
    /// Why the source could not be read. The lists are empty then.
    pub failure: Option<String>,
    /// People who would become users.
    pub added: AffectedPeople,
    /// Users who exist, and would be linked by their names.
    pub linked: AffectedPeople,
    /// Users who would be changed.
    pub changed: AffectedPeople,
    /// Leavers who would be enabled again.
    pub returned: AffectedPeople,
    /// Users who would be disabled.
    pub left: AffectedPeople,
    /// Entries that would be passed over.
    pub passed_over: AffectedPeople,
    /// How many users would stay as they are.
    pub unchanged: usize,
    /// Whether the leavers would wait for an approval.
    pub needs_approval: bool,
    /// What looks like a mistake in the rules, in sentences.
    pub warnings: Vec<String>,
    /// The synced groups that would gain or lose members, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<GroupTurnover>,
    /// How many synced groups would be renamed or moved, go missing or come back.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub changed_groups: usize,
    /// Users who could no longer sign in with one of their names.
    #[serde(default, skip_serializing_if = "AffectedPeople::is_empty")]
    pub losing_names: AffectedPeople,
    /// Entries whose username somebody else has, and those that were renamed for that reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namesakes: Vec<Namesake>,
}

/// A directory entry whose username somebody else has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Namesake {
    /// The id of the entry.
    pub entry: String,
    /// Its distinguished name.
    pub dn: String,
    /// Its full name.
    pub full_name: String,
    /// The username that both have. Empty if the entry is renamed.
    pub username: String,
    /// Who has it here, and where that user comes from. Empty if the entry is renamed.
    pub holder: String,
    /// The username that the entry was given, or else a free one.
    pub new_username: String,
    /// Whether it was given.
    pub is_renamed: bool,
}

/// New usernames for directory entries.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EntryUsernames {
    /// By the ids of the entries. An empty name lets an entry use its own again.
    pub usernames: std::collections::BTreeMap<String, String>,
}

impl AffectedPeople {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }
}

/// How a run would change the members of a synced group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GroupTurnover {
    /// The name of the group.
    pub name: String,
    /// How many users would join it.
    pub added: u32,
    /// How many would leave it, without those who would be disabled.
    pub removed: u32,
    /// Whether these would keep its stricter policy until somebody approves.
    pub needs_approval: bool,
}

/// A number of people, and the first of them by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AffectedPeople {
    /// How many there are. A long list is cut off.
    pub count: usize,
    /// The people.
    pub people: Vec<AffectedPerson>,
}

/// Somebody whom a run affects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AffectedPerson {
    /// The user name. For an entry that has none, its distinguished name.
    pub username: String,
    /// Full name; empty if there is none.
    pub full_name: String,
    /// What changes, or why; may be empty.
    pub detail: String,
}

/// How to run a source.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RunSpec {
    /// Reads everybody, and not only the differences.
    pub full: bool,
    /// Links users by their names, as a first run does.
    pub link: bool,
    /// Gives the leavers who wait the new entries that have their names. They keep their methods.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub relink: bool,
    /// Answers at once. Otherwise the answer comes when the run has ended, and `last_run` has its
    /// result.
    pub background: bool,
}

/// The result of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunView {
    /// When it began.
    pub started: String,
    /// When it ended.
    pub ended: String,
    /// How it read the source, in a sentence.
    pub read: String,
    /// What else an administrator should know.
    pub notes: Vec<String>,
    /// Why it failed. Nobody has left because of that.
    pub failure: Option<String>,
    /// People who became users.
    pub added: usize,
    /// Users who existed, and were linked by their names.
    pub linked: usize,
    /// Users who were changed.
    pub changed: usize,
    /// Leavers who were enabled again.
    pub returned: usize,
    /// Users who were disabled.
    pub left: usize,
    /// Leavers who began to wait for an approval.
    pub waiting: usize,
    /// Entries that were passed over.
    pub passed_over: usize,
    /// Synced groups that were renamed or moved, went missing or came back.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub changed_groups: usize,
}

/// The words after a number of changed groups.
pub fn changed_groups_words(count: usize) -> &'static str {
    if count == 1 { "group updated" } else { "groups updated" }
}

impl RunView {
    /// How many people it has affected in each way, with the words for it. No count is zero.
    pub fn counts(&self) -> impl Iterator<Item = (usize, &'static str)> {
        let counts = [
            (self.added, "added"),
            (self.linked, "linked"),
            (self.changed, "updated"),
            (self.returned, "re-enabled"),
            (self.left, "disabled"),
            (self.waiting, "pending deprovisioning"),
            (self.passed_over, "skipped"),
            (self.changed_groups, changed_groups_words(self.changed_groups)),
        ];
        counts.into_iter().filter(|(count, _)| *count > 0)
    }

    /// Its result in one line. A run that has failed does not know whether anything has changed.
    pub fn summary(&self) -> String {
        let counts: Vec<_> = self.counts().map(|(count, kind)| format!("{count} {kind}")).collect();
        let counts = counts.join(", ");
        match (&self.failure, counts.is_empty()) {
            (None, true) => "no changes".to_owned(),
            (None, false) => counts,
            (Some(_), true) => "failed".to_owned(),
            (Some(_), false) => format!("failed ({counts})"),
        }
    }
}

/// Users who have vanished from a directory, and former members who keep a group's stricter policy.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct WaitingLeavers {
    /// Who they are.
    pub leavers: AffectedPeople,
    /// The groups whose members wait to be removed, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<WaitingMembers>,
    /// Stands for exactly these people and memberships. An approval must name it.
    pub version: String,
}

impl WaitingLeavers {
    /// How many group memberships wait.
    pub fn membership_count(&self) -> usize {
        self.groups.iter().map(|group| group.members.count).sum()
    }
}

/// The members of a synced group whom the source no longer has in it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WaitingMembers {
    /// The name of the group.
    pub name: String,
    /// Whether the source no longer has the group itself.
    pub missing: bool,
    /// Who they are.
    pub members: AffectedPeople,
}

/// The approval of leavers.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LeaverApproval {
    /// The `version` of the list that you have read. The approval covers nobody else.
    pub version: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_run_never_says_no_changes() {
        let summary = |failure: Option<&str>, added| {
            RunView { failure: failure.map(str::to_owned), added, ..RunView::default() }.summary()
        };
        assert_eq!(summary(None, 0), "no changes");
        assert_eq!(summary(Some("timeout"), 0), "failed");
        assert_eq!(summary(Some("timeout"), 3), "failed (3 added)");
    }
}
