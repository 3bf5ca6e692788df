//! Campaigns, which move groups of users to a goal by a deadline.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::clock::rfc3339;
use watchword_core::campaign::{Campaign, Goal};
use watchword_core::user::method_kind::MethodKind;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{NoFields, OutboxStatus, SendingForecast, listed};

/// Letters in one answer.
pub const LETTERS_MAX: usize = 500;

operations! {
    tag: "Campaigns";
    service: Campaigns;

    /// List campaigns with their progress, the earliest deadline first.
    ListCampaigns: GET "/campaigns" {
        audience: Needs(SeeUsers),
        answer: Items<CampaignView>,
    }

    /// Add a campaign. Emails and prompts begin at its start.
    AddCampaign: POST "/campaigns" {
        audience: Needs(EditUsers),
        also: EditClients,
        influence: Everybody,
        body: Json<CampaignSpec>,
        answer: Created<CampaignView>,
    }

    /// Show whom a new or changed campaign would affect, without saving it.
    PreviewCampaign: POST "/campaign-previews" {
        audience: Needs(EditUsers),
        also: EditClients,
        influence: Nobody,
        body: Json<CampaignDraft>,
        answer: Json<CampaignView>,
    }

    /// Show a campaign. To list its users, filter `GET /users` by `campaign`.
    ShowCampaign: GET "/campaigns/{name}" {
        audience: Needs(SeeUsers),
        path: { name: String },
        answer: Json<CampaignView>,
    }

    /// Change a campaign.
    EditCampaign: PATCH "/campaigns/{name}" {
        audience: Needs(EditUsers),
        also: EditClients,
        influence: Everybody,
        path: { name: String },
        body: Json<CampaignSpec>,
        answer: Json<CampaignView>,
    }

    /// Remove a campaign. Its codes stop working, and methods that it has retired are accepted again.
    RemoveCampaign: DELETE "/campaigns/{name}" {
        audience: Needs(EditUsers),
        also: EditClients,
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Email an extra reminder to the remaining users.
    RemindCampaign: POST "/campaigns/{name}/reminders" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        path: { name: String },
        body: Json<NoFields>,
        answer: NoContent,
    }

    /// Issue letters with a QR code, for remaining users whom no email reaches.
    PrintLetters: POST "/campaigns/{name}/letters" {
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        slow: true,
        path: { name: String },
        body: Json<LetterRequest>,
        answer: Json<Letters>,
    }
}

/// A new campaign, or the changes to one. A new one needs `name`, `goal`, `deadline`, and either `groups` or
/// `all_users`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CampaignSpec {
    /// A name for administrators.
    pub name: Option<String>,
    /// The groups whose members it covers, including those who join later.
    pub groups: Option<Vec<String>>,
    /// Covers all users, in place of `groups`.
    pub all_users: bool,
    /// `enrol`, `add`, `replace` or `retire`.
    pub goal: Option<CampaignGoal>,
    /// For `add` and `retire`: the methods that meet the goal. One of them is enough. Each is `passkey`, `app`,
    /// `authenticator`, `token`, `text` or `call`.
    pub methods: Option<Vec<MethodType>>,
    /// For `replace` and `retire`: the method that stops working at the deadline.
    pub old_method: Option<MethodType>,
    /// The day on which it starts, such as `2027-02-01`, or a time in RFC 3339. The default is now. `replace`
    /// takes the methods from before it for old ones.
    pub starts: Option<String>,
    /// The first day on which its rule applies, in the time zone of `user.time_zone`, or a time in RFC 3339.
    pub deadline: Option<String>,
    /// Your own text for emails, letters and prompts, up to 2,000 bytes.
    pub message: Option<String>,
    /// Days between reminders; 0 for none. The default is the setting `reminder.days`.
    pub reminder_days: Option<u32>,
    /// For `enrol`: applications at which users who have never had a method need only their password until the
    /// deadline.
    pub grace_applications: Option<Vec<String>>,
}

/// A campaign to preview.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CampaignDraft {
    /// The campaign that `change` applies to. Absent: it describes a new one.
    pub campaign: Option<String>,
    /// The fields.
    pub change: CampaignSpec,
}

/// A campaign as shown. Its counts leave out disabled users, and those outside the caller's groups.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CampaignView {
    /// Name.
    pub name: String,
    /// `scheduled`, `active`, `overdue` or `completed`.
    pub state: CampaignState,
    /// The groups whose members it covers. Empty: all users, unless it `has_other_groups`.
    pub groups: Vec<String>,
    /// Whether it also covers groups outside the caller's role.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub has_other_groups: bool,
    /// What they must do, and by when.
    #[serde(flatten)]
    pub task: CampaignTask,
    /// The day of `starts`, in the organisation's time zone.
    pub start_date: String,
    /// The day of `deadline`, in the organisation's time zone.
    pub deadline_date: String,
    /// Days between reminders; 0 for none.
    pub reminder_days: u32,
    /// The applications at which it grants a grace period.
    pub grace_applications: Vec<String>,
    /// Users who have met the goal.
    pub done: u64,
    /// Users who have not.
    pub remaining: u64,
    /// Remaining users without an email address.
    pub without_email: u64,
    /// Remaining users who get its emails and reminders.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub emailed: u64,
    /// Remaining users whose latest email was rejected.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub email_rejected: u64,
    /// Remaining users for whom a download has their first letter.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub needing_letter: u64,
    /// Remaining users with a letter that still works.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub with_letter: u64,
    /// Those of them for whom a download has a copy, once nobody needs a first letter.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub letter_copies: u64,
    /// Whether no letter can be printed, because the public URL is not set.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_public_url: bool,
    /// Remaining users who cannot meet the goal in the portal.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub unable: u64,
    /// Users who would lose access to an application at the deadline, or have lost it.
    pub losing_access: u64,
    /// The same for each application, the most affected first.
    pub losses: Vec<ApplicationLoss>,
    /// Progress in each of its groups.
    pub by_group: Vec<CampaignProgress>,
    /// Progress on each day, the earliest first. Only a caller who may see all users gets it.
    pub by_day: Vec<CampaignProgress>,
    /// How many emails it has sent.
    pub emails_sent: u64,
    /// What one email to each user who gets them takes. Only a caller who may see all users gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sending: Option<SendingForecast>,
    /// What may keep it from working.
    pub warnings: Vec<String>,
}

/// What a campaign asks of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CampaignTask {
    /// `enrol`, `add`, `replace` or `retire`.
    pub goal: CampaignGoal,
    /// The methods that meet the goal. Empty: any.
    pub methods: Vec<MethodType>,
    /// The method that stops working at the deadline.
    pub old_method: Option<MethodType>,
    /// When the campaign starts.
    pub starts: String,
    /// When its rule takes effect.
    pub deadline: String,
    /// The organisation's own text. May be empty.
    pub message: String,
}

/// How many users would lose access to one application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationLoss {
    /// The application.
    pub application: String,
    /// How many users.
    pub users: u64,
}

/// The counts of one group or day.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CampaignProgress {
    /// The name of the group, or the date.
    pub label: String,
    /// Users who have met the goal.
    pub done: u64,
    /// Users who have not.
    pub remaining: u64,
}

/// Where a user stands in one campaign.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UserCampaign {
    /// The campaign.
    pub name: String,
    /// Whether the user has met its goal.
    pub done: bool,
    /// When a mail server last accepted its email to the user.
    pub emailed: Option<String>,
    /// Whether the mail server rejected the latest email.
    pub email_rejected: bool,
    /// How far the latest email is, unless it was accepted: `waiting`, `deferred` or `failed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email_status: Option<OutboxStatus>,
    /// Why it has not been accepted, in the provider's words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email_reason: Option<String>,
    /// What a letter by name would have: `same-code`, `guest-code`, `replaces-letter` or `replaces-invitation`.
    /// Absent: the user can get none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub letter: Option<LetterEffect>,
    /// When the user's letter was printed, if that still works.
    pub printed: Option<String>,
    /// How often the user has skipped its prompt at sign-in.
    pub skips: u32,
}

/// Whom to write to.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LetterRequest {
    /// Those of these users who already have a letter get a new code, and their earlier letters and emails stop
    /// working. Empty: the remaining users whom no email reaches, and who have no letter yet; if all have one, a
    /// copy of each.
    pub users: Vec<String>,
}

/// Letters to print.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct Letters {
    /// An HTML document with one page for each user. It contains their codes.
    pub html: String,
    /// How many letters it has: 500 at most.
    pub count: u64,
    /// How many users still need one. Repeat the request for these.
    pub more: u64,
    /// The users whose earlier code has stopped working.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_zero")]
    pub revoked: Vec<String>,
}

state_words! {
    /// What the users of a campaign must do.
    CampaignGoal {
        /// Set up any method.
        Enrol = "enrol",
        /// Have a certain kind of method.
        Add = "add",
        /// Replace their older methods of one kind.
        Replace = "replace",
        /// Stop relying on one kind of method.
        Retire = "retire",
    }

    /// How far a campaign is.
    CampaignState {
        /// It has not started.
        Scheduled = "scheduled",
        /// It has started, and its deadline is ahead.
        Active = "active",
        /// Its deadline has passed, and users remain.
        Overdue = "overdue",
        /// Its deadline has passed, and nobody remains. Its rule still applies.
        Completed = "completed",
    }

    /// Some of the users of a campaign.
    MemberFilter {
        /// Those who have not met the goal.
        Remaining = "remaining",
        /// Those who have.
        Done = "done",
        /// Remaining users who get its emails and reminders.
        Emailed = "emailed",
        /// Remaining users whose latest email was rejected.
        EmailRejected = "email-rejected",
        /// Remaining users without an email address.
        NoEmail = "no-email",
        /// Remaining users for whom a download has their first letter.
        NeedsLetter = "needs-letter",
        /// Remaining users with a letter that still works.
        HasLetter = "has-letter",
        /// Remaining users who cannot meet the goal in the portal.
        Unable = "unable",
        /// Those who would lose access to an application at the deadline.
        LosingAccess = "losing-access",
    }

    /// What a letter for one user does to the user's code.
    LetterEffect {
        /// It ends no code.
        SameCode = "same-code",
        /// It repeats the code with which a guest chooses a password.
        GuestCode = "guest-code",
        /// It has a new code, which ends that of the earlier letter.
        ReplacesLetter = "replaces-letter",
        /// It has a new code, because that of the user's invitation cannot be repeated.
        ReplacesInvitation = "replaces-invitation",
    }

    /// A part of the MFA coverage.
    CoverageFilter {
        /// Users with any everyday method.
        Enrolled = "enrolled",
        /// Users with a passkey.
        Passkey = "passkey",
        /// Users whose strongest method is push notifications, an authenticator app or a hardware token.
        App = "app",
        /// Users with only SMS or voice calls.
        Phone = "phone",
        /// Users without an everyday method.
        Unenrolled = "unenrolled",
    }

    /// A kind of everyday method.
    MethodType {
        /// A passkey or security key.
        Passkey = "passkey",
        /// The mobile app.
        App = "app",
        /// An authenticator app.
        Authenticator = "authenticator",
        /// A hardware token.
        Token = "token",
        /// SMS.
        #[serde(alias = "sms")]
        Text = "text",
        /// Voice calls.
        Call = "call",
    }
}

impl CampaignGoal {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Enrol, Self::Add, Self::Replace, Self::Retire];
}

impl MemberFilter {
    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::Remaining,
        Self::Done,
        Self::Emailed,
        Self::EmailRejected,
        Self::NoEmail,
        Self::NeedsLetter,
        Self::HasLetter,
        Self::Unable,
        Self::LosingAccess,
    ];

    /// Its name for administrators.
    pub fn label(self) -> &'static str {
        match self {
            Self::Remaining => "Remaining",
            Self::Done => "Done",
            Self::Emailed => "Get emails",
            Self::EmailRejected => "Email rejected",
            Self::NoEmail => "No email address",
            Self::NeedsLetter => "Need a letter",
            Self::HasLetter => "Have a letter",
            Self::Unable => "Cannot meet the goal",
            Self::LosingAccess => "Would lose access",
        }
    }
}

impl CoverageFilter {
    /// All of them.
    pub const ALL: [Self; 5] =
        [Self::Enrolled, Self::Passkey, Self::App, Self::Phone, Self::Unenrolled];
}

impl MethodType {
    /// All of them, the strongest first.
    pub const ALL: [Self; 6] =
        [Self::Passkey, Self::App, Self::Authenticator, Self::Token, Self::Text, Self::Call];

    /// Its name for administrators, within a sentence.
    pub fn label(self) -> &'static str {
        match self {
            Self::Passkey => "passkey",
            Self::App => "mobile app",
            Self::Authenticator => "authenticator app",
            Self::Token => "hardware token",
            Self::Text => "SMS",
            Self::Call => "voice call",
        }
    }
}

impl From<MethodType> for MethodKind {
    fn from(method: MethodType) -> Self {
        match method {
            MethodType::Passkey => Self::Passkey,
            MethodType::App => Self::App,
            MethodType::Authenticator => Self::Authenticator,
            MethodType::Token => Self::Token,
            MethodType::Text => Self::Text,
            MethodType::Call => Self::Call,
        }
    }
}

impl From<MethodKind> for MethodType {
    fn from(kind: MethodKind) -> Self {
        match kind {
            MethodKind::Passkey => Self::Passkey,
            MethodKind::App => Self::App,
            MethodKind::Authenticator => Self::Authenticator,
            MethodKind::Token => Self::Token,
            MethodKind::Text => Self::Text,
            MethodKind::Call => Self::Call,
        }
    }
}

impl From<&Goal> for CampaignGoal {
    fn from(goal: &Goal) -> Self {
        match goal {
            Goal::Enrol => Self::Enrol,
            Goal::Add(_) => Self::Add,
            Goal::Replace(_) => Self::Replace,
            Goal::Retire { .. } => Self::Retire,
        }
    }
}

impl From<&Campaign> for CampaignTask {
    fn from(campaign: &Campaign) -> Self {
        let wanted = campaign.goal.wanted().iter().filter(|_| campaign.goal != Goal::Enrol);
        Self {
            goal: (&campaign.goal).into(),
            methods: wanted.map(|&kind| kind.into()).collect(),
            old_method: campaign.goal.ended().map(Into::into),
            starts: rfc3339(campaign.starts),
            deadline: rfc3339(campaign.deadline),
            message: campaign.text.to_string(),
        }
    }
}

impl CampaignTask {
    /// The goal in a few words, for administrators.
    pub fn summary(&self) -> String {
        let wanted = listed(self.methods.iter().map(|it| it.label()), "or");
        let old = self.old_method.map_or("", MethodType::label);
        match self.goal {
            CampaignGoal::Enrol => "Enrol any method".to_owned(),
            CampaignGoal::Add => format!("Add {wanted}"),
            CampaignGoal::Replace => format!("Replace {old}"),
            CampaignGoal::Retire => format!("Retire {old} for {wanted}"),
        }
    }
}

impl CampaignView {
    /// How many users `GET /users` lists for this filter.
    pub fn count(&self, filter: MemberFilter) -> u64 {
        match filter {
            MemberFilter::Remaining => self.remaining,
            MemberFilter::Done => self.done,
            MemberFilter::Emailed => self.emailed,
            MemberFilter::EmailRejected => self.email_rejected,
            MemberFilter::NoEmail => self.without_email,
            MemberFilter::NeedsLetter => self.needing_letter,
            MemberFilter::HasLetter => self.with_letter,
            MemberFilter::Unable => self.unable,
            MemberFilter::LosingAccess => self.losing_access,
        }
    }

    /// What happens at the deadline, for administrators.
    pub fn consequence(&self) -> String {
        let old = self.task.old_method.map_or("", MethodType::label);
        match self.task.goal {
            CampaignGoal::Enrol => "Grace periods end, and users must enrol to sign in.".to_owned(),
            CampaignGoal::Add => {
                "Users must add the method to sign in to web applications.".to_owned()
            }
            CampaignGoal::Replace => {
                format!(
                    "Applications no longer accept {old} methods added before {}.",
                    self.task.starts
                )
            }
            CampaignGoal::Retire => {
                format!("Applications no longer accept {old} from these users.")
            }
        }
    }
}

/// The share of a campaign's users who are done, rounded down. Without users there is none.
pub fn percent_done(done: u64, remaining: u64) -> Option<u64> {
    (done * 100).checked_div(done + remaining)
}
