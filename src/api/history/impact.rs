//! What a change of an application or a shared policy would do to the users who have signed in lately.
//!
//! A preview is no job. Each request has the whole change, so any node can answer it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, Patch};
use crate::{ClientEdit, PolicyAssignment, SharedPolicyEdit};

/// How many days of sign-ins a preview covers.
pub const IMPACT_DAYS: u64 = 30;

operations! {
    tag: "Reports";
    service: Previews;

    /// Preview a change to an application on the sign-ins of the last 30 days. Nothing is saved.
    PreviewApplicationEdit: POST "/applications/{name}/impact" {
        audience: Needs(EditClients),
        influence: Nobody,
        slow: true,
        path: { name: String },
        query: ImpactQuery,
        body: Patch<ClientEdit>,
        answer: Json<ImpactReport>,
    }

    /// Preview a change to a shared policy on the sign-ins of the last 30 days. Nothing is saved.
    PreviewPolicyEdit: POST "/policies/{name}/impact" {
        audience: Needs(EditClients),
        influence: Nobody,
        slow: true,
        path: { name: String },
        query: ImpactQuery,
        body: Patch<SharedPolicyEdit>,
        answer: Json<ImpactReport>,
    }

    /// Preview assigning a shared policy to applications, on the sign-ins of the last 30 days. Nothing is saved.
    PreviewPolicyAssignment: POST "/policies/{name}/applications/impact" {
        audience: Needs(EditClients),
        influence: Nobody,
        slow: true,
        path: { name: String },
        query: ImpactQuery,
        body: Json<PolicyAssignment>,
        answer: Json<ImpactReport>,
    }
}

/// A change that has not been saved yet.
#[derive(Clone)]
#[expect(clippy::large_enum_variant, reason = "a page or command has only one")]
pub enum AccessChange {
    /// A change to an application.
    Application {
        /// Its present name.
        name: String,
        /// The change.
        edit: ClientEdit,
    },
    /// A change to a shared policy.
    Policy {
        /// Its present name.
        name: String,
        /// The change.
        edit: SharedPolicyEdit,
    },
    /// A shared policy for more applications.
    Assignment {
        /// The policy's name.
        name: String,
        /// The applications.
        assignment: PolicyAssignment,
    },
}

/// Which sign-ins a preview covers.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ImpactQuery {
    /// The `log_position` of an earlier answer, to continue that preview. Absent: all sign-ins until now.
    pub log_position: Option<u64>,
}

state_words! {
    /// Whether a preview has a result.
    ImpactStatus {
        /// It has.
        Complete = "complete",
        /// The node is still reading the sign-in log.
        Running = "running",
        /// The caller may not see sign-ins.
        NotPermitted = "not-permitted",
        /// The node is still replicating the sign-in log from other nodes.
        Replicating = "replicating",
        /// The node cannot read its sign-in log.
        Unreadable = "unreadable",
        /// The node is running too many other previews.
        Busy = "busy",
    }

    /// How a change affects a user. The worst comes first.
    #[derive(Hash)]
    ImpactEffect {
        /// The user can sign in now, and could not afterwards.
        LosesAccess = "loses-access",
        /// The user can sign in now, and Watchword cannot tell whether they could afterwards.
        MayLoseAccess = "may-lose-access",
        /// The user could still sign in, but only with another method that they have.
        NeedsOtherMethod = "needs-other-method",
        /// The user cannot sign in now, and could afterwards.
        GainsAccess = "gains-access",
        /// The user needs a second factor now, and would not afterwards.
        SkipsMfa = "skips-mfa",
    }

    /// The rule behind an effect. For a user who gains access, it is the rule that denies them now.
    #[derive(PartialOrd, Ord)]
    ImpactReason {
        /// The user is in none of the allowed groups.
        NotInGroup = "not-in-group",
        /// The user signed in from a denied network.
        NetworkDenied = "network-denied",
        /// No user has this name.
        UnknownUser = "unknown-user",
        /// The account is disabled, blocked or expired.
        AccountInactive = "account-inactive",
        /// The user has no method.
        NotEnrolled = "not-enrolled",
        /// None of the user's methods is allowed.
        NoAllowedMethod = "no-allowed-method",
        /// The method that the user signed in with is not allowed.
        MethodNotAllowed = "method-not-allowed",
        /// The user would be asked for one of their methods, and is not now.
        MfaRequired = "mfa-required",
        /// The policy allows the password alone, for everybody or for one of the user's groups.
        PasswordOnly = "password-only",
        /// The user signed in from a trusted network.
        TrustedNetwork = "trusted-network",
        /// An exemption covers the user.
        Exempt = "exempt",
        /// None of the application's sources can verify the user's password.
        NoPassword = "no-password",
        /// The application's protocol supports none of the user's allowed methods.
        MethodNotSupported = "method-not-supported",
        /// Only the user's recovery codes work.
        RecoveryCodesOnly = "recovery-codes-only",
        /// The directory that would verify the password is down or cannot be searched.
        AccountUnconfirmed = "account-unconfirmed",
        /// The user's methods work with the REST API, but not if the application uses SOAP.
        NotOverSoap = "not-over-soap",
        /// The application sends the user's password, which it must not without primary authentication.
        PasswordUnexpected = "password-unexpected",
        /// The application sends no password, which it must with primary authentication.
        PasswordNotSent = "password-not-sent",
    }
}

/// Whom a change would affect. The counts and lists are empty unless `status` is `complete`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ImpactReport {
    /// `complete`; `running`: send the request again, with `log_position`; or why there is no preview:
    /// `not-permitted`, `replicating`, `unreadable` or `busy`.
    pub status: ImpactStatus,
    /// How much of the sign-in log this node has read, from 0 to 100.
    pub percent: u64,
    /// Where the sign-in log ended when the preview began.
    pub log_position: u64,
    /// The applications whose policy or allowed groups would change.
    pub applications: Vec<String>,
    /// How many sign-ins to them were evaluated.
    pub sign_ins: u64,
    /// How many users these sign-ins are from, without unknown names.
    pub users: u64,
    /// Each effect, the worst first. A user can have several, at different applications or addresses.
    pub effects: Vec<ImpactGroup>,
    /// What the preview assumes, in sentences.
    pub assumptions: Vec<String>,
}

/// The users on whom a change has one effect.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ImpactGroup {
    /// `loses-access`, `needs-other-method`, `gains-access` or `skips-mfa`. A last group,
    /// `may-lose-access`, is there only if it has users.
    pub effect: ImpactEffect,
    /// How many they are.
    pub count: u64,
    /// All of them whose sign-ins the caller may see, those with the most sign-ins first.
    pub users: Vec<AffectedUser>,
}

/// A user whom a change would affect.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AffectedUser {
    /// The user's name, or the name that was typed if no user has it. Empty: all further unknown names.
    pub username: String,
    /// Whether a user has this name.
    pub is_known: bool,
    /// The applications at which the change has this effect.
    pub applications: Vec<String>,
    /// Why: `not-in-group`, `network-denied`, `unknown-user`, `account-inactive`, `not-enrolled`,
    /// `no-allowed-method`, `method-not-allowed`, `mfa-required`, `password-only`, `trusted-network`,
    /// `exempt`, `no-password`, `method-not-supported`, `recovery-codes-only`, `account-unconfirmed`,
    /// `not-over-soap`, `password-unexpected` or `password-not-sent`. For a user who gains access, these are
    /// why they are denied now.
    pub reasons: Vec<ImpactReason>,
    /// How many of the user's sign-ins it affects.
    pub sign_ins: u64,
    /// The time of the latest of them.
    pub last_sign_in: String,
}

impl ImpactReport {
    /// Whether it is known that the change affects nobody.
    pub fn affects_nobody(&self) -> bool {
        self.status == ImpactStatus::Complete && self.effects.iter().all(|group| group.count == 0)
    }
}

impl ImpactStatus {
    /// Why there is no preview, and what to do. `None`: there is one, or will be.
    pub fn obstacle(self) -> Option<&'static str> {
        match self {
            Self::Complete | Self::Running => None,
            Self::NotPermitted => Some("a preview requires the logins.see permission"),
            Self::Replicating => {
                Some("this node is still replicating the sign-in log; try again later")
            }
            Self::Unreadable => {
                Some("this node cannot read its sign-in log; verify the audit log to find out why")
            }
            Self::Busy => Some("this node is running too many previews; try again in a minute"),
        }
    }
}

impl ImpactEffect {
    /// Those that each report has, the worst first.
    pub const ALL: [Self; 4] =
        [Self::LosesAccess, Self::NeedsOtherMethod, Self::GainsAccess, Self::SkipsMfa];

    /// The words that follow a number of users.
    pub fn phrase(self) -> &'static str {
        match self {
            Self::LosesAccess => "would lose access",
            Self::MayLoseAccess => "may lose access",
            Self::NeedsOtherMethod => "would need another method",
            Self::GainsAccess => "would gain access",
            Self::SkipsMfa => "would skip MFA",
        }
    }
}

impl ImpactReason {
    /// The reason for `effect`, in words.
    pub fn explain(self, effect: ImpactEffect) -> String {
        let label = match self {
            Self::NotInGroup => "not in an allowed group",
            Self::NetworkDenied => "denied network",
            Self::UnknownUser => "unknown user",
            Self::AccountInactive => "account disabled, blocked or expired",
            Self::NotEnrolled => "not enrolled",
            Self::NoAllowedMethod => "no allowed method",
            Self::MethodNotAllowed => "method no longer allowed",
            Self::MfaRequired => "MFA required",
            Self::PasswordOnly => "password only",
            Self::TrustedNetwork => "trusted network",
            Self::Exempt => "exempt from MFA",
            Self::NoPassword => "password cannot be verified",
            Self::MethodNotSupported => "method not supported by the application",
            Self::RecoveryCodesOnly => "recovery codes only",
            Self::AccountUnconfirmed => "user could not be looked up in the directory",
            Self::NotOverSoap => "method not supported with SOAP",
            Self::PasswordUnexpected => "denied until the application stops sending the password",
            Self::PasswordNotSent => "denied until the application sends the password",
        };
        if effect == ImpactEffect::GainsAccess {
            format!("currently denied ({label})")
        } else {
            label.to_owned()
        }
    }

    /// Whether the user can fix it by enrolling a method.
    pub fn lacks_method(self) -> bool {
        matches!(
            self,
            Self::NotEnrolled
                | Self::NoAllowedMethod
                | Self::MethodNotSupported
                | Self::RecoveryCodesOnly
        )
    }
}

impl AffectedUser {
    /// The name to show.
    pub fn label(&self) -> &str {
        if self.username.is_empty() { "(other unknown usernames)" } else { &self.username }
    }

    /// The reasons in words.
    pub fn explanation(&self, effect: ImpactEffect) -> String {
        let reasons: Vec<_> = self.reasons.iter().map(|reason| reason.explain(effect)).collect();
        reasons.join("; ")
    }
}
