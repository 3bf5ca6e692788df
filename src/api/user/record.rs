//! Users and their names.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::factor::PASSWORD_BYTES;
use watchword_core::user::Method;

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Blank, Created, Json, NoContent, Patch, Put};
use crate::{
    AttemptView, AuditView, DeviceView, EventView, GuessesView, Page, Paged, SessionView,
    UserSourceView, Versioned,
};

operations! {
    tag: "Users";
    service: Users;

    /// List users, or search them.
    ListUsers: GET "/users" {
        service: Search,
        audience: Needs(SeeUsers),
        query: UserFilter,
        answer: Page<UserView>,
    }

    /// Add a user.
    AddUser: POST "/users" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        body: Json<UserSpec>,
        answer: Created<UserView>,
    }

    /// Show a user.
    ShowUser: GET "/users/{user}" {
        audience: Needs(SeeUsers),
        path: { user: String },
        answer: Versioned<UserView>,
    }

    /// Change a user.
    EditUser: PATCH "/users/{user}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Patch<UserEdit>,
        answer: Versioned<UserView>,
    }

    /// Replace what is known of a user.
    ReplaceUser: PUT "/users/{user}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Put<UserEdit>,
        answer: Versioned<UserView>,
    }

    /// Delete a user and all methods.
    DeleteUser: DELETE "/users/{user}" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        query: Deletion,
        answer: NoContent,
    }

    /// Read all that is known of a person.
    ShowPersonalData: GET "/users/{user}/data" {
        service: Overall,
        id: "personal_data",
        audience: Needs(EditUsers),
        path: { user: String },
        query: PersonalDataQuery,
        answer: Json<PersonalData>,
    }

    /// Add and remove further names.
    EditNames: PATCH "/users/{user}/names" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        path: { user: String },
        body: Json<NamesEdit>,
        answer: Json<UserView>,
    }
}

impl Paged for ListUsers {
    type Item = UserView;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

/// In place of an end date: there is none.
pub const NO_END_DATE: &str = "never";

/// The values of a user's attributes, by name.
pub type AttributeValues = BTreeMap<String, Vec<String>>;

/// A user to add.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["username"]))]
pub struct UserSpec {
    /// Name, in any spelling.
    #[schemars(transform = schema::user_name)]
    pub username: String,
    /// Further names.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = schema::user_names)]
    pub aliases: Vec<String>,
    /// Full name.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = schema::line)]
    pub full_name: String,
    /// Mail address.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = schema::line)]
    pub mail: String,
    /// Additional attributes for web applications, such as `given_name` and `surname`, each with its values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<AttributeValues>,
    /// Groups.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = schema::memberships)]
    pub groups: Vec<String>,
    /// The last day on which the user can sign in, such as `2027-01-31`, in the time zone of the setting
    /// `user.time_zone`. Absent or `never`: the account does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = schema::end_date)]
    pub valid_until: Option<String>,
    /// The language of messages and calls, by two letters; absent: as the settings say.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^([a-z]{2}|any)$"))]
    pub language: Option<String>,
    /// A local password, in the clear.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = *PASSWORD_BYTES.start(), max = *PASSWORD_BYTES.end()))]
    pub password: Option<String>,
    /// Whether the user must replace `password` at the next sign-in to the portal or the console. Until
    /// then, it lets nobody in.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub password_temporary: bool,
    /// A local password's argon2id hash, in place of `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^\$argon2id\$"))]
    pub password_hash: Option<String>,
    /// Whether the user may log in by MS-CHAPv2 with `password`. The node keeps the password's NT
    /// hash for that.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub mschap: bool,
    /// The NT hash of the password in `password_hash`, 32 hexadecimal digits, for MS-CHAPv2 as
    /// well.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^[0-9A-Fa-f]{32}$"))]
    pub nt_hash: Option<String>,
    /// Adds the user disabled.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub disabled: bool,
}

/// Changes to a user. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UserEdit {
    /// A new name.
    #[schemars(transform = schema::user_name)]
    pub username: Option<String>,
    /// A new full name.
    #[schemars(transform = schema::line)]
    pub full_name: Option<String>,
    /// A new mail address.
    #[schemars(transform = schema::line)]
    pub mail: Option<String>,
    /// New values for additional attributes, such as `given_name` and `surname`. An empty list removes an
    /// attribute. Those that are not named stay, also in a replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<AttributeValues>,
    /// New groups. A synced user also keeps those that the source gives.
    #[schemars(transform = schema::memberships)]
    pub groups: Option<Vec<String>>,
    /// The last day on which the user can sign in, such as `2027-01-31`, in the time zone of the setting
    /// `user.time_zone`. Only `never` removes it: a replacement that omits it keeps it, too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = schema::end_date)]
    pub valid_until: Option<String>,
    /// The language of messages and calls, by two letters; `any` leaves it to the settings.
    #[schemars(regex(pattern = "^([a-z]{2}|any)$"))]
    pub language: Option<String>,
    /// Enables or disables.
    pub enabled: Option<bool>,
    /// A new local password.
    #[schemars(length(min = *PASSWORD_BYTES.start(), max = *PASSWORD_BYTES.end()))]
    pub password: Option<String>,
    /// Whether the user must replace `password` at the next sign-in to the portal or the console. Until
    /// then, it lets nobody in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_temporary: Option<bool>,
    /// Whether the user may log in by MS-CHAPv2 with the new password. Without a new password, this
    /// can only forbid it.
    pub mschap: Option<bool>,
    /// How the user wants to be asked: `app`, `call`, `text`, `passcode` or `passkey`; `any` leaves that open.
    #[schemars(regex(pattern = "^(app|call|text|passcode|passkey|any)$"))]
    pub method: Option<String>,
}

impl Blank for UserEdit {
    /// Takes away all that a user need not have. A password, an end date and attributes stay.
    fn blank() -> Self {
        Self {
            full_name: Some(String::new()),
            mail: Some(String::new()),
            groups: Some(Vec::new()),
            language: Some("any".to_owned()),
            method: Some("any".to_owned()),
            ..Self::default()
        }
    }
}

/// A user as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UserView {
    /// Id.
    pub id: String,
    /// Canonical name.
    pub username: String,
    /// Further names.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// The name that applications get. Absent if it is `username`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application_name: Option<String>,
    /// Full name.
    pub full_name: String,
    /// Mail address.
    pub mail: String,
    /// Additional attributes, such as `given_name` and `surname`, each with its values. Absent: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: AttributeValues,
    /// Groups.
    pub groups: Vec<String>,
    /// The groups of a synced user that administrators have added. The source gives the others. Absent for a
    /// local user, and while an unfinished upgrade leaves all groups to the source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub local_groups: Option<Vec<String>>,
    /// The last day on which the user can sign in. For a synced user it is the source's date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// Whether that day is over for a local user, who then cannot sign in, whatever `state` says.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expired: bool,
    /// The language of messages and calls, if one was set.
    pub language: Option<String>,
    /// `enabled`, `disabled`, `blocked` or `locked`.
    pub state: UserState,
    /// Why, and until when, for a user who is blocked or locked.
    pub state_detail: Option<String>,
    /// Until when, by whom and why the user is blocked. A disabled user can be blocked, too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block_detail: Option<String>,
    /// Whether the user has no method for every day but phones, and no provider reaches them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unreachable: bool,
    /// Whether there is a local password.
    pub has_password: bool,
    /// Whether the user must replace it at the next sign-in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub password_temporary: bool,
    /// Whether it works for MS-CHAPv2.
    pub mschap: bool,
    /// Whether there is a PIN.
    pub has_pin: bool,
    /// Whether the user must choose another at the next login.
    pub pin_expired: bool,
    /// How the user wants to be asked, if the user has chosen.
    #[schemars(with = "Option<schema::Method>")]
    pub method: Option<Method>,
    /// The time at which the bypass ends.
    pub bypass_until: Option<String>,
    /// The reason for the bypass, and the administrator who has granted it.
    pub bypass_detail: Option<String>,
    /// The temporary access pass, until it expires. A used one keeps its sessions open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_pass: Option<crate::AccessPassView>,
    /// The MFA exemptions. Only the user's own record has them, for a caller who may view applications.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exemptions: Vec<crate::UserExemptionView>,
    /// The roles. Only the user's own record has them, for a caller who may view role assignments.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
    /// The time at which the code of the user's invitation ends, if there is one.
    #[serde(default)]
    pub invited_until: Option<String>,
    /// Why the email with that code has not gone out, if it has not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invitation_unsent: Option<String>,
    /// Whether the next invitation makes a new code for a guest, and so needs `users.edit`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub invitation_needs_edit: bool,
    /// Whether the caller may change nothing, because the user is an administrator. Lists leave this out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protected: bool,
    /// When the user is next reminded to enrol. Absent if no reminder will follow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_reminder: Option<String>,
    /// Wrong passwords that still count.
    pub password_failures: u32,
    /// Wrong passcodes that still count.
    pub passcode_failures: u32,
    /// Until when sign-ins from unfamiliar locations are denied, because incorrect passwords came from there.
    /// Absent if they are not, or if the user is locked out everywhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfamiliar_denied_until: Option<String>,
    /// From how many networks or stations the user is known to sign in.
    #[serde(default, skip_serializing_if = "crate::common::is_zero")]
    pub familiar_locations: usize,
    /// The use of the guess budget. Absent if nothing was guessed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guesses: Option<GuessesView>,
    /// Since when the user has not signed in, if that has disabled the user, whatever `state` says. An
    /// unlock ends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inactive_since: Option<String>,
    /// Everything about the account that stops sign-ins now. Absent if nothing does.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restrictions: Vec<RestrictionView>,
    /// Whether so many incorrect passwords ended in digits that a directory is now asked about such input
    /// twice: with and without them. Resetting the guess budget ends it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub password_checked_twice: bool,
    /// When the user was added.
    pub created: String,
    /// When the user last signed in. Only a list has it, for a caller who may see sign-ins. Absent if
    /// the sign-in log has no such sign-in, or the node is still reading it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_sign_in: Option<String>,
    /// The user's devices.
    pub devices: Vec<DeviceView>,
    /// Where the user comes from. Absent for a user whom an administrator keeps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<UserSourceView>,
    /// Administrators' notes, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<crate::NoteView>,
    /// Why the user cannot be deleted. Absent if there is no hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<crate::NoteView>,
    /// The campaigns that concern the user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub campaigns: Vec<crate::UserCampaign>,
}

impl UserView {
    /// Whether an unlock would let the user in somewhere again. A block is no lock.
    pub fn can_be_unlocked(&self) -> bool {
        match self.state {
            UserState::Locked => true,
            UserState::Enabled => {
                self.inactive_since.is_some() || self.unfamiliar_denied_until.is_some()
            }
            UserState::Disabled | UserState::Blocked => false,
        }
    }
}

/// Something about a user's account that stops sign-ins at some or all applications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestrictionView {
    /// `disabled`, `end_date_passed`, `blocked`, `inactive`, `password_lockout`, `unfamiliar_lockout`,
    /// `passcode_lockout`, `guess_budget_spent` or `pin_expired`. A release may add new codes.
    pub code: RestrictionCode,
    /// The same in words.
    pub text: String,
    /// When it ends by itself. Absent if somebody must act.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

state_words! {
    /// What stops a user.
    RestrictionCode {
        /// The user is disabled.
        Disabled = "disabled",
        /// The user's end date has passed.
        EndDatePassed = "end_date_passed",
        /// An administrator or a fraud report has blocked the user.
        Blocked = "blocked",
        /// The user is disabled for inactivity.
        Inactive = "inactive",
        /// Too many passwords were incorrect.
        PasswordLockout = "password_lockout",
        /// Too many passwords from unfamiliar locations were incorrect.
        UnfamiliarLockout = "unfamiliar_lockout",
        /// Too many second factors failed.
        PasscodeLockout = "passcode_lockout",
        /// The guess budget is used up.
        GuessBudgetSpent = "guess_budget_spent",
        /// The user must choose a new PIN.
        PinExpired = "pin_expired",
        /// A code of a later release.
        #[serde(other)]
        Other = "other",
    }

    /// Whether a user may log in.
    UserState {
        /// The user may.
        Enabled = "enabled",
        /// An administrator has disabled the user.
        Disabled = "disabled",
        /// An administrator has blocked the user, or the user has reported a fraud.
        Blocked = "blocked",
        /// Too many passwords or passcodes were wrong.
        Locked = "locked",
    }
}

/// A change of a user's further names.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NamesEdit {
    /// Names to add.
    #[schemars(transform = schema::user_names)]
    pub add: Vec<String>,
    /// Names to take away.
    #[schemars(transform = schema::user_names)]
    pub remove: Vec<String>,
    /// Which of the user's names applications get from now on. The user takes over the accounts that
    /// they have under it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = schema::user_name)]
    pub application_name: Option<String>,
}

/// A selection of users.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UserFilter {
    /// The `next` of the page before.
    #[schemars(transform = schema::user_name)]
    pub after: Option<String>,
    /// How many users at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
    /// Only users with all these words in a name, the mail address, a phone number or a serial number.
    /// Case, accents, punctuation, the order of the words and the domain of a name do not matter.
    pub q: Option<String>,
    /// Only users in this group.
    pub group: Option<String>,
    /// Only users who come from the source with this name, or `local` for those of none.
    pub source: Option<String>,
    /// Only users who have this method: `passkey`, `app`, `authenticator`, `token`, `text` or `call`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<crate::MethodType>,
    /// Only users with a method, of the kind in `method` if that is given, that was not used for more than
    /// this many days. Time before a method was added, or before the records begin, does not count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unused_days: Option<u16>,
    /// Only users who have not signed in for more than this many days, counted in the same way. It needs the
    /// permission to see sign-ins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inactive_days: Option<u16>,
    /// Only users whom the campaign with this name concerns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub campaign: Option<String>,
    /// Only some of those: `remaining`, `done`, `emailed`, `email-rejected`, `no-email`, `needs-letter`,
    /// `has-letter`, `unable` or `losing-access`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<crate::MemberFilter>,
    /// Only those of its users who would lose access to the application with this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub losing: Option<String>,
    /// Only users whom the MFA coverage counts as `enrolled` or `unenrolled`, or whose strongest method there is
    /// `passkey`, `app` or `phone`. It leaves out disabled, expired and inactive users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub coverage: Option<crate::CoverageFilter>,
    /// Only users of whom this is true.
    pub status: Option<UserStatus>,
    /// Also count all users whom this selects: the answer has `total`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub count: bool,
    /// The order of the users. If it is absent, by their user names.
    pub sort: Option<UserOrder>,
    /// Reverse the order.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub descending: bool,
}

/// By what a list of users is sorted. Among equals, the user name decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserOrder {
    /// The full name, or the user name of a user who has none.
    Name,
    /// The names of the user's groups.
    Groups,
    /// The time at which the user was added.
    Added,
    /// The last sign-in. Users without one come first.
    #[serde(rename = "last-sign-in")]
    LastSignIn,
    /// The last use of the user's least used method.
    #[serde(rename = "last-use")]
    LastUse,
    /// The user's strongest method, from none to a passkey.
    Method,
    /// The name of the sync source. Local users come first.
    Source,
    /// Remaining users of the campaign in the filter, then those who are done.
    Campaign,
}

impl UserOrder {
    /// All of them.
    pub const ALL: [Self; 8] = [
        Self::Name,
        Self::Groups,
        Self::Added,
        Self::LastSignIn,
        Self::LastUse,
        Self::Method,
        Self::Source,
        Self::Campaign,
    ];

    /// Its name in requests.
    pub fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Groups => "groups",
            Self::Added => "added",
            Self::LastSignIn => "last-sign-in",
            Self::LastUse => "last-use",
            Self::Method => "method",
            Self::Source => "source",
            Self::Campaign => "campaign",
        }
    }
}

/// Something that is true of some users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserStatus {
    /// The user is not disabled, blocked or locked.
    Enabled,
    /// An administrator has disabled the user.
    Disabled,
    /// An administrator has blocked the user, or the user has reported a fraud.
    Blocked,
    /// Too many passwords or passcodes were wrong. That may lock out only unfamiliar locations.
    Locked,
    /// The user is blocked after reporting a fraud.
    Fraud,
    /// The user is not disabled, and has no method for every day.
    Unenrolled,
    /// The user is not disabled, and has no method for every day but texts and calls.
    Telephone,
    /// The user has a bypass.
    Bypassed,
    /// The user has the code of an invitation.
    Invited,
    /// The user is not disabled, and has not logged in for 30 days. Nobody is while the history is shorter.
    Inactive,
    /// The user is not disabled, expired, blocked or locked, and has a method for every day that works.
    Ready,
    /// The user is not disabled, and has no method for every day but phones that no provider reaches.
    Unreachable,
    /// Somebody is guessing the user's passcodes, or has used up the guess budget.
    Guessed,
    /// The user is disabled for inactivity, by the setting `user.inactive_days`.
    Dormant,
    /// The user is not disabled, but may be blocked or locked.
    #[serde(rename = "not-disabled")]
    NotDisabled,
    /// The user comes from a sync source, which has not deprovisioned the user.
    Synced,
    /// A sync source has disabled the user, because it no longer has the user.
    Deprovisioned,
}

impl UserStatus {
    /// All of them.
    pub const ALL: [Self; 17] = [
        Self::Ready,
        Self::Enabled,
        Self::Disabled,
        Self::Blocked,
        Self::Locked,
        Self::Fraud,
        Self::Guessed,
        Self::Unenrolled,
        Self::Unreachable,
        Self::Telephone,
        Self::Bypassed,
        Self::Invited,
        Self::Inactive,
        Self::Dormant,
        Self::NotDisabled,
        Self::Synced,
        Self::Deprovisioned,
    ];

    /// Its name in requests and answers.
    pub fn name(self) -> &'static str {
        match self {
            Self::Enabled => "enabled",
            Self::Disabled => "disabled",
            Self::Blocked => "blocked",
            Self::Locked => "locked",
            Self::Fraud => "fraud",
            Self::Unenrolled => "unenrolled",
            Self::Telephone => "telephone",
            Self::Bypassed => "bypassed",
            Self::Invited => "invited",
            Self::Inactive => "inactive",
            Self::Ready => "ready",
            Self::Unreachable => "unreachable",
            Self::Guessed => "guessed",
            Self::Dormant => "dormant",
            Self::NotDisabled => "not-disabled",
            Self::Synced => "synced",
            Self::Deprovisioned => "deprovisioned",
        }
    }
}

/// What to leave out of a person's data.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PersonalDataQuery {
    /// `false`: do not look for former users of the same name, which reads the records of everybody.
    pub namesakes: Option<bool>,
}

/// All that the nodes know of one person.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PersonalData {
    /// Names the person in requests, also when a namesake is there now.
    pub id: String,
    /// The user, if there still is one.
    pub user: Option<UserView>,
    /// When the user last signed in or was unlocked, to within a day. It outlives the sign-in log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_active: Option<String>,
    /// Where the person is signed in.
    pub sessions: Vec<SessionView>,
    /// The browsers that are remembered for the person.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub browsers: Vec<crate::RememberedBrowserView>,
    /// The user's sessions at gateways.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub connections: Vec<crate::ConnectionView>,
    /// The accounts that the person has in Microsoft Entra.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entra_accounts: Vec<crate::EntraAccountView>,
    /// Logins, oldest first.
    pub logins: Vec<AttemptView>,
    /// Events that the person has confirmed or declined, oldest first.
    pub confirmations: Vec<AttemptView>,
    /// What was changed about the person, oldest first.
    pub changes: Vec<AuditView>,
    /// Blocks, bypasses and new apps, oldest first. Unlike `changes`, they outlive a restore.
    #[serde(default)]
    #[schemars(skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<EventView>,
    /// Former users who were called the same. Ask for each by the id.
    pub namesakes: Vec<FormerUser>,
}

/// Somebody who was deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FormerUser {
    /// Names the person in requests.
    pub id: String,
    /// The name at the end.
    pub username: String,
    /// When the user was deleted. Empty if that was before the record of changes began.
    pub deleted: String,
}

/// What else goes with a user.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Deletion {
    /// Also erase the person from the records of logins and changes. This works for a user who was
    /// deleted earlier, too.
    pub erase: bool,
}
