//! Jobs: imports and actions for many users, which a node carries out after their caller has gone.
//!
//! A job is prepared first, which changes nothing, and then started. It lives at the node that has
//! prepared it, which keeps it across a restart once it has started. The other nodes pass requests about it on.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::system::outbox::with_unit;
use crate::wire::{Created, Json};
use crate::{MethodType, NoFields, SendingForecast, UserFilter, listed};

/// Longest file of an import, in bytes.
pub const IMPORT_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Rows of a job in one answer.
pub const JOB_PAGE_ROWS: usize = 50;

operations! {
    tag: "Users";
    service: Jobs;

    /// Prepare an import of a whole CSV file. Its rows then show what would be stored.
    PrepareImport: POST "/jobs/imports" {
        audience: Needs(EditUsers),
        influence: Nobody,
        body: Json<ImportFile>,
        answer: Created<JobView>,
    }

    /// Prepare one action for many users. Its rows then show what it would do, and whom it would skip.
    PrepareBulkAction: POST "/jobs/actions" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        body: Json<BulkSpec>,
        answer: Created<JobView>,
    }

    /// List the jobs of all nodes, the latest first.
    ListJobs: GET "/jobs" {
        audience: Needs(HelpUsers),
        answer: Json<JobList>,
    }

    /// Show a job, with 50 of its rows.
    ShowJob: GET "/jobs/{id}" {
        audience: Needs(HelpUsers),
        path: { id: String },
        query: JobRowFilter,
        answer: Json<JobView>,
    }

    /// Start a job that is ready, or continue one that was stopped.
    StartJob: POST "/jobs/{id}/start" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        body: Json<JobStart>,
        answer: Json<JobView>,
    }

    /// Stop a job, or cancel one that has not started.
    StopJob: POST "/jobs/{id}/stop" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        path: { id: String },
        body: Json<NoFields>,
        answer: Json<JobView>,
    }

    /// Undo a job, or resume an undo that has stopped. What somebody has changed since then stays.
    UndoJob: POST "/jobs/{id}/undo" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        path: { id: String },
        body: Json<NoFields>,
        answer: Json<JobView>,
    }
}

/// A CSV file with users.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportFile {
    /// The bytes of the file, in base64. It has 32 MiB at most.
    pub table: String,
    /// The country of phone numbers that do not name theirs, in two letters.
    #[serde(default)]
    pub country: Option<String>,
    /// The encoding of a file that is not Unicode, such as `windows-1250`.
    #[serde(default)]
    pub encoding: Option<String>,
    /// Skips the rows that match no user, so that a typing error adds nobody.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub update_only: bool,
    /// Also brings back deleted users, and the groups, end dates and phones that were taken away.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overwrite: bool,
}

/// An action, and whom it is for: either `users` or `filter`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkSpec {
    /// `invite`, `invite-again`, `end-invitation`, `unlock`, `block`, `unblock`, `bypass`, `end-bypass`,
    /// `revoke-pass`, `sign-out`, `disconnect`, `forget-browsers`, `remove-methods` or `note`; with `users.edit`
    /// also `disable`, `enable`, `join`, `leave`, `set-end-date`, `hold`, `release`, `exempt`, `unexempt`,
    /// `unlink` or `delete`.
    pub action: BulkAction,
    /// The group to join or leave.
    #[serde(default)]
    pub group: Option<String>,
    /// The names of the users.
    #[serde(default)]
    pub users: Vec<String>,
    /// Selects all users whom it finds now, on all its pages.
    #[serde(default)]
    pub filter: Option<UserFilter>,
    /// What else the action needs.
    #[serde(default, skip_serializing_if = "BulkOptions::is_empty")]
    pub options: BulkOptions,
}

/// The details of an action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct BulkOptions {
    /// The reason for `block`, `unblock`, `bypass`, `hold` or `exempt`, or the text of a `note`.
    pub reason: Option<String>,
    /// The last day for `set-end-date`, `exempt` or `block`, such as `2027-01-31`, or `never`.
    pub until: Option<String>,
    /// The application for `exempt` or `unexempt`.
    pub application: Option<String>,
    /// For `remove-methods`: only methods of this kind.
    pub method: Option<MethodType>,
    /// For `remove-methods`: only methods that were not used for more than this many days.
    pub unused_days: Option<u16>,
    /// For `remove-methods`: only methods that one of the user's campaigns replaces or retires.
    pub outdated: bool,
    /// For `remove-methods`: also if that leaves a user without a method.
    pub including_last: bool,
}

impl BulkOptions {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// How to start a job.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct JobStart {
    /// Whether an import also updates users who exist already. Only the first start decides.
    pub update: bool,
}

/// Which rows of a job to show.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct JobRowFilter {
    /// Only rows with this outcome.
    pub outcome: Option<JobOutcome>,
    /// How many rows to skip.
    pub skip: Option<usize>,
}

/// The jobs that the caller may see.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct JobList {
    /// The jobs, without their rows.
    pub jobs: Vec<JobView>,
    /// The nodes that have not answered. Their jobs are missing.
    pub silent_nodes: Vec<u64>,
}

/// A job as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct JobView {
    /// Id.
    pub id: String,
    /// The action. Absent for an import.
    pub action: Option<BulkAction>,
    /// The group to join or leave.
    pub group: Option<String>,
    /// The options of the action.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub details: JobDetails,
    /// Who has prepared it.
    pub by: String,
    /// When it was prepared.
    pub created: String,
    /// `preparing`, `ready`, `cancelled`, `running`, `stopped` or `done`.
    pub state: JobState,
    /// Whether the state, the counts and the rows are those of its undoing.
    pub is_undo: bool,
    /// Whether it can be undone now.
    pub can_undo: bool,
    /// Why it has stopped, unless somebody has stopped it.
    pub problem: Option<String>,
    /// Remarks about the file of an import, or about the groups that its undo removes.
    pub notes: Vec<String>,
    /// How many unchanged rows of a preview repeat an earlier disabling, removal from a group or end date. Starting
    /// the job confirms these, so that no undo reverses them.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub to_confirm: u64,
    /// How many rows it has to check while it is prepared, or to work through after that.
    pub total: u64,
    /// How many of them are done.
    pub done: u64,
    /// Its rows by their outcomes.
    pub counts: JobCounts,
    /// What its rows take away, in total.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub losses: JobLosses,
    /// The messages that its preview has counted. Absent if it sends none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sending: Option<SendingForecast>,
    /// Some of its rows: those with a problem first, then those that change a user.
    pub rows: Vec<JobRow>,
}

/// The options of an action, as it applies them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct JobDetails {
    /// The application of an exemption.
    pub application: Option<String>,
    /// The last day, or `never`.
    pub until: Option<String>,
    /// The reason, or the text of a note.
    pub reason: Option<String>,
    /// Which methods it removes, in words.
    pub methods: Option<String>,
}

/// What the rows of a job take away.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct JobLosses {
    /// Methods that are removed.
    pub methods: u64,
    /// Users who lose their last method.
    pub last_methods: u64,
    /// Invitations that are revoked. No undo restores them.
    pub revoked_invitations: u64,
    /// Invitations that get a new code, so that the earlier link stops working.
    pub replaced_invitations: u64,
}

/// What one user loses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UserLosses {
    /// The methods that are removed.
    pub methods: Vec<MethodType>,
    /// Whether that leaves no method.
    pub is_last_method: bool,
    /// `revoked`, `replaced`, or in an undo `not-restored`.
    pub invitation: Option<InvitationLoss>,
}

/// How many rows have each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct JobCounts {
    /// Rows that were refused.
    pub refused: u64,
    /// Users who were changed.
    pub changed: u64,
    /// Users who were added.
    pub added: u64,
    /// Rows with nothing to do.
    pub unchanged: u64,
    /// Rows that are not done yet.
    pub waiting: u64,
}

/// One user of a job.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct JobRow {
    /// The line in the file of an import.
    pub line: Option<u64>,
    /// The user. Empty if the line could not be read.
    pub username: String,
    /// `refused`, `changed`, `added`, `unchanged` or `waiting`. Before a job starts, it is what would happen.
    pub outcome: JobOutcome,
    /// Why something was not done.
    pub reason: Option<String>,
    /// What an import stores. It never has a secret.
    pub fields: Vec<JobField>,
    /// What the user loses.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub losses: UserLosses,
}

/// A value that an import stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct JobField {
    /// `full_name`, `mail`, `groups`, `phone`, `state`, `aliases`, `language`, `password` or `token`.
    pub name: String,
    /// The value.
    pub value: String,
    /// The value that it replaces.
    pub before: Option<String>,
}

state_words! {
    /// Something that can be done for many users.
    BulkAction {
        /// Queues an invitation email for those who have no invitation.
        Invite = "invite",
        /// Queues an invitation email. An earlier link keeps working if its code can be repeated.
        InviteAgain = "invite-again",
        /// Withdraws the invitation.
        EndInvitation = "end-invitation",
        /// Ends a lock-out, but no block.
        Unlock = "unlock",
        /// Withdraws the bypass.
        EndBypass = "end-bypass",
        /// Disables.
        Disable = "disable",
        /// Enables.
        Enable = "enable",
        /// Adds to a group.
        Join = "join",
        /// Removes from a group.
        Leave = "leave",
        /// Blocks, by default until the user is unblocked.
        Block = "block",
        /// Ends a block.
        Unblock = "unblock",
        /// Grants a one-time bypass.
        Bypass = "bypass",
        /// Revokes the temporary access pass.
        RevokePass = "revoke-pass",
        /// Signs out everywhere.
        SignOut = "sign-out",
        /// Ends the sessions at gateways.
        Disconnect = "disconnect",
        /// Forgets the remembered browsers.
        ForgetBrowsers = "forget-browsers",
        /// Removes methods. Hardware tokens go back into stock.
        RemoveMethods = "remove-methods",
        /// Adds a note.
        Note = "note",
        /// Sets the end date.
        SetEndDate = "set-end-date",
        /// Protects from deletion.
        Hold = "hold",
        /// Releases the hold.
        Release = "release",
        /// Exempts from MFA at an application.
        Exempt = "exempt",
        /// Ends that exemption.
        Unexempt = "unexempt",
        /// Unlinks from the sync source.
        Unlink = "unlink",
        /// Deletes. The users can be restored for 30 days.
        Delete = "delete",
    }

    /// How far a job is.
    JobState {
        /// The node tries its rows for the preview.
        Preparing = "preparing",
        /// It waits to be started.
        Ready = "ready",
        /// It has ended before it changed anything.
        Cancelled = "cancelled",
        /// The node works through its rows.
        Running = "running",
        /// It was stopped, and can be continued.
        Stopped = "stopped",
        /// Each row has its outcome.
        Done = "done",
    }

    /// What has happened to one row.
    JobOutcome {
        /// It was left out.
        Refused = "refused",
        /// The user was changed.
        Changed = "changed",
        /// The user was added.
        Added = "added",
        /// There was nothing to do.
        Unchanged = "unchanged",
        /// It is not done yet.
        Waiting = "waiting",
    }

    /// What a job does to a pending invitation.
    InvitationLoss {
        /// It ends.
        Revoked = "revoked",
        /// It gets a new code.
        Replaced = "replaced",
        /// The job has revoked it, and its undo leaves it so.
        NotRestored = "not-restored",
    }
}

impl JobView {
    /// Its options, each with a label.
    pub fn labelled_details(&self) -> Vec<(&'static str, String)> {
        let JobDetails { application, until, reason, methods } = self.details.clone();
        let reason_label = if self.action == Some(BulkAction::Note) { "Note" } else { "Reason" };
        let all = [
            ("Application", application),
            ("Methods", methods),
            ("End date", until),
            (reason_label, reason),
        ];
        all.into_iter().filter_map(|(label, value)| Some((label, value?))).collect()
    }

    /// What its users lose, as sentences.
    pub fn warnings(&self) -> Vec<String> {
        let JobLosses { methods, last_methods, revoked_invitations, replaced_invitations } =
            self.losses;
        let mut warnings = Vec::new();
        let mut say = |count, noun, what: &str| {
            let verb = match (self.state, count) {
                (_, 0) => return,
                (JobState::Ready, _) => "will be",
                (_, 1) => "was",
                _ => "were",
            };
            warnings.push(format!("{} {verb} {what}.", with_unit(count, noun)));
        };
        say(methods, "method", "removed");
        say(last_methods, "user", "left without a method");
        say(revoked_invitations, "invitation", "revoked. Undo does not restore invitations");
        say(replaced_invitations, "invitation", "replaced, so earlier links stop working");
        warnings
    }

    /// What the user of `row` loses, as phrases.
    pub fn losses_of(&self, row: &JobRow) -> Vec<String> {
        let UserLosses { methods, is_last_method, invitation } = &row.losses;
        let verb = |preview, result| if self.state == JobState::Ready { preview } else { result };
        let mut phrases = Vec::new();
        if !methods.is_empty() {
            let methods = listed(methods.iter().map(|it| it.label().to_owned()), "and");
            phrases.push(format!("{} {methods}", verb("removes", "removed")));
        }
        if *is_last_method {
            phrases.push(format!("{} no method", verb("leaves", "left")));
        }
        phrases.extend(invitation.map(|loss| match loss {
            InvitationLoss::Revoked => {
                format!("{} the invitation, which undo cannot restore", verb("revokes", "revoked"))
            }
            InvitationLoss::Replaced => {
                format!("{} the earlier invitation link", verb("replaces", "replaced"))
            }
            InvitationLoss::NotRestored => {
                "the invitation is still revoked; send a new one".to_owned()
            }
        }));
        phrases
    }
}

impl JobLosses {
    /// Counts what one user loses.
    pub fn count(&mut self, user: &UserLosses) {
        self.methods += user.methods.len() as u64;
        self.last_methods += u64::from(user.is_last_method);
        match user.invitation {
            Some(InvitationLoss::Replaced) => self.replaced_invitations += 1,
            Some(InvitationLoss::Revoked | InvitationLoss::NotRestored) => {
                self.revoked_invitations += 1;
            }
            None => {}
        }
    }
}

impl UserLosses {
    /// Whether the user loses a way to sign in or to enrol that nothing else makes up for.
    pub fn is_severe(&self) -> bool {
        self.is_last_method || self.invitation.is_some()
    }
}

impl BulkAction {
    /// All of them, in the order of a menu.
    pub const ALL: [Self; 25] = [
        Self::Invite,
        Self::InviteAgain,
        Self::EndInvitation,
        Self::Unlock,
        Self::Block,
        Self::Unblock,
        Self::Bypass,
        Self::EndBypass,
        Self::RevokePass,
        Self::SignOut,
        Self::Disconnect,
        Self::ForgetBrowsers,
        Self::RemoveMethods,
        Self::Note,
        Self::Disable,
        Self::Enable,
        Self::Join,
        Self::Leave,
        Self::SetEndDate,
        Self::Hold,
        Self::Release,
        Self::Exempt,
        Self::Unexempt,
        Self::Unlink,
        Self::Delete,
    ];

    /// Whether it needs the name of a group.
    pub fn regroups(self) -> bool {
        matches!(self, Self::Join | Self::Leave)
    }

    /// Whether it edits the user's record, which a help desk may not.
    pub fn edits(self) -> bool {
        self.regroups()
            || matches!(
                self,
                Self::Disable
                    | Self::Enable
                    | Self::SetEndDate
                    | Self::Hold
                    | Self::Release
                    | Self::Exempt
                    | Self::Unexempt
                    | Self::Unlink
                    | Self::Delete
            )
    }
}

impl JobState {
    /// Whether a node is working on the job.
    pub fn is_active(self) -> bool {
        matches!(self, Self::Preparing | Self::Running)
    }
}

impl JobOutcome {
    /// All of them, in the order in which rows are shown.
    pub const ALL: [Self; 5] =
        [Self::Refused, Self::Changed, Self::Added, Self::Waiting, Self::Unchanged];
}

impl JobCounts {
    /// How many rows have this outcome.
    pub fn of(&self, outcome: JobOutcome) -> u64 {
        match outcome {
            JobOutcome::Refused => self.refused,
            JobOutcome::Changed => self.changed,
            JobOutcome::Added => self.added,
            JobOutcome::Unchanged => self.unchanged,
            JobOutcome::Waiting => self.waiting,
        }
    }
}
