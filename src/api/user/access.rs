//! Effective access: what a sign-in of a user would need, and the rule that says so.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::factor::Factor;

use crate::listed;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Items;

operations! {
    tag: "Users";
    service: Users;

    /// Show what a sign-in of a user would need now, for each application.
    ShowUserAccess: GET "/users/{user}/access" {
        audience: Needs(SeeUsers),
        path: { user: String },
        query: UserAccessQuery,
        answer: Items<ApplicationAccess>,
    }
}

/// Where a user would sign in, and from where.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UserAccessQuery {
    /// Only this application. Absent: all but the portal and the console.
    pub application: Option<String>,
    /// The user's IP address. Absent: one that is in no trusted or denied network.
    pub from: Option<String>,
}

/// The access of a user to one application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationAccess {
    /// The name of the application.
    pub application: String,
    /// How a sign-in would go. Without the permission `clients.see`, it has no `network` and no `policy`.
    pub access: AccessView,
}

/// How a sign-in would go for a user who knows the password and has all of their methods at hand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccessView {
    /// `denied`, `no_method`, `second_factor`, `password_only`, `old_server` or `unknown`.
    pub verdict: AccessVerdict,
    /// The rule that gives the verdict, as a stable code such as `not_in_group`.
    pub rule: AccessRule,
    /// The allowed groups for `not_in_group`, or the group of a `group_override`.
    #[serde(default)]
    pub groups: Vec<String>,
    /// The denied or trusted network that has the address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// The shared policy that has the rule. Absent if the rule is not from one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<String>,
    /// When the exemption or bypass expires; for `end_date_passed`, when the account expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// The kinds of methods that the user has and could use, such as `app` or `totp`.
    #[serde(default)]
    pub methods: Vec<String>,
    /// The kinds of methods that the rule allows. Empty if it does not limit them.
    #[serde(default)]
    pub allowed_methods: Vec<String>,
}

state_words! {
    /// What a sign-in would need.
    AccessVerdict {
        /// It would be denied.
        Denied = "denied",
        /// It would be denied, because the user has no method that counts.
        NoMethod = "no_method",
        /// It would need a second factor.
        SecondFactor = "second_factor",
        /// It would need no second factor.
        PasswordOnly = "password_only",
        /// The legacy MFA server would decide it.
        OldServer = "old_server",
        /// It depends on something that Watchword cannot tell; the rule says what.
        Unknown = "unknown",
        /// A verdict of a later release.
        #[serde(other)]
        Other = "other",
    }

    /// The rule that decides a sign-in. A code never changes, but a release may add new ones.
    AccessRule {
        /// The policy denies the network.
        NetworkDenied = "network_denied",
        /// No user has the name.
        UnknownUser = "unknown_user",
        /// The user is disabled.
        UserDisabled = "user_disabled",
        /// The user is blocked.
        UserBlocked = "user_blocked",
        /// The user is locked out.
        UserLocked = "user_locked",
        /// The user is locked out at unfamiliar locations, and this is one.
        UnfamiliarLocation = "unfamiliar_location",
        /// The user is disabled for inactivity.
        UserInactive = "user_inactive",
        /// The user's guess budget is used up, and all of the user's methods need it.
        GuessBudgetSpent = "guess_budget_spent",
        /// The user's end date has passed.
        EndDatePassed = "end_date_passed",
        /// The user is in none of the allowed groups.
        NotInGroup = "not_in_group",
        /// The policy's rule for all users applies.
        AllUsers = "all_users",
        /// The policy's override for a group applies.
        GroupOverride = "group_override",
        /// The policy trusts the network.
        TrustedNetwork = "trusted_network",
        /// A recent sign-in is remembered.
        RememberedSignIn = "remembered_sign_in",
        /// The browser is remembered.
        RememberedBrowser = "remembered_browser",
        /// The policy exempts unknown users.
        UnknownUserAllowed = "unknown_user_allowed",
        /// The policy exempts disabled users.
        DisabledUserAllowed = "disabled_user_allowed",
        /// The policy exempts users who have never enrolled.
        UnenrolledUserAllowed = "unenrolled_user_allowed",
        /// The policy exempts users whom no provider reaches.
        DeliveryFailureAllowed = "delivery_failure_allowed",
        /// An administrator has exempted this user.
        UserExempt = "user_exempt",
        /// The user has a one-time bypass.
        Bypass = "bypass",
        /// The application forwards users who have never enrolled to the legacy MFA server.
        OldServer = "old_server",
        /// The application takes only local passwords, and the user has none.
        NoLocalPassword = "no_local_password",
        /// None of the application's directories has the user.
        NotInDirectory = "not_in_directory",
        /// The application uses MS-CHAPv2, which none of its sources can verify for the user.
        MschapUnavailable = "mschap_unavailable",
        /// The user's password is temporary, and cannot be changed at this application.
        TemporaryPassword = "temporary_password",
        /// The application's protocol supports none of the user's allowed methods.
        MethodNotSupported = "method_not_supported",
        /// No provider sends the user's SMS or makes the call.
        NoProvider = "no_provider",
        /// The user's passkeys need a public URL with a hostname.
        NoPublicUrl = "no_public_url",
        /// The user's PIN has expired, and the application cannot prompt for a new one.
        PinExpired = "pin_expired",
        /// The deadline of a campaign has passed, and the user has no method that it allows.
        CampaignDeadline = "campaign_deadline",
        /// Only the user's recovery codes work.
        RecoveryCodesOnly = "recovery_codes_only",
        /// Only the user's temporary access pass works.
        AccessPass = "access_pass",
        /// Only the user's invitation works.
        Invitation = "invitation",
        /// The directory that would verify the password is down or cannot be searched.
        AccountUnconfirmed = "account_unconfirmed",
        /// The user's methods work with the REST API, but not if the application uses SOAP.
        NotOverSoap = "not_over_soap",
        /// A rule of a later release.
        #[serde(other)]
        Other = "other",
    }
}

impl AccessVerdict {
    /// Whether the user could sign in, or at least might.
    pub fn is_open(self) -> bool {
        matches!(self, Self::SecondFactor | Self::PasswordOnly | Self::OldServer | Self::Unknown)
    }

    /// What the console and the command line show for it.
    pub fn label(self) -> &'static str {
        match self {
            Self::Denied => "No access",
            Self::NoMethod => "No usable method",
            Self::SecondFactor => "MFA required",
            Self::PasswordOnly => "Password only",
            Self::OldServer => "Legacy MFA server",
            Self::Unknown => "Unknown",
            Self::Other => "Other",
        }
    }
}

impl AccessRule {
    /// What the console and the command line show for it.
    pub fn label(self) -> &'static str {
        match self {
            Self::NetworkDenied => "Denied network",
            Self::UnknownUser => "User not found",
            Self::UserDisabled => "User disabled",
            Self::UserBlocked => "User blocked",
            Self::UserLocked => "User locked out",
            Self::UnfamiliarLocation => "Locked out at unfamiliar locations",
            Self::UserInactive => "Disabled for inactivity",
            Self::GuessBudgetSpent => "Guess budget used up",
            Self::EndDatePassed => "Account expired",
            Self::NotInGroup => "Not in an allowed group",
            Self::AllUsers => "Default for all users",
            Self::GroupOverride => "Group override",
            Self::TrustedNetwork => "Trusted network",
            Self::RememberedSignIn => "Remembered sign-in",
            Self::RememberedBrowser => "Remembered browser",
            Self::UnknownUserAllowed => "Exemption for unknown users",
            Self::DisabledUserAllowed => "Exemption for disabled users",
            Self::UnenrolledUserAllowed => "Grace period for unenrolled users",
            Self::DeliveryFailureAllowed => "Exemption for failed SMS or voice delivery",
            Self::UserExempt => "User exemption",
            Self::Bypass => "One-time bypass",
            Self::OldServer => "Not migrated yet",
            Self::NoLocalPassword => "No local password",
            Self::NotInDirectory => "Not found in the application's directories",
            Self::MschapUnavailable => "Password cannot be verified with MS-CHAPv2",
            Self::TemporaryPassword => "Temporary password must be changed in the portal",
            Self::MethodNotSupported => "Application does not support the user's methods",
            Self::NoProvider => "No SMS or voice provider",
            Self::NoPublicUrl => "Passkeys require a public URL",
            Self::PinExpired => "Expired PIN must be changed in the portal",
            Self::CampaignDeadline => "Campaign deadline passed",
            Self::RecoveryCodesOnly => "Recovery codes only",
            Self::AccessPass => "Temporary access pass",
            Self::Invitation => "Invitation",
            Self::AccountUnconfirmed => "Directory is unavailable or cannot be searched",
            Self::NotOverSoap => "Works with the REST API, but not with SOAP",
            Self::Other => "Other",
        }
    }
}

impl AccessView {
    /// The rule with all that belongs to it, as the console and the command line show it.
    pub fn rule_text(&self) -> String {
        let mut text = self.rule.label().to_owned();
        if !self.groups.is_empty() {
            text += &format!(": {}", listed(&self.groups, "or"));
        }
        text.extend(self.network.as_ref().map(|network| format!(": {network}")));
        let word = if self.rule == AccessRule::EndDatePassed { " at" } else { ", until" };
        text.extend(self.until.as_ref().map(|time| format!("{word} {time}")));
        text.extend(self.policy.as_ref().map(|policy| format!(" (policy {policy})")));
        text
    }

    /// The methods that the user could use, or else those that would count.
    pub fn methods_text(&self) -> String {
        if self.verdict == AccessVerdict::NoMethod && !self.allowed_methods.is_empty() {
            // The user may have the other kind of token.
            let labels = self.allowed_methods.iter().map(|name| match factor_named(name) {
                Some(Factor::Totp) => "TOTP passcode",
                Some(Factor::Hotp) => "HOTP passcode",
                _ => method_label(name),
            });
            return format!("requires {}", listed(labels, "or"));
        }
        method_list(&self.methods)
    }
}

fn method_list(names: &[String]) -> String {
    let mut labels: Vec<_> = names.iter().map(|name| method_label(name)).collect();
    labels.dedup();
    listed(labels, "or")
}

fn factor_named(name: &str) -> Option<Factor> {
    Factor::ALL.into_iter().find(|factor| factor.name() == name)
}

fn method_label(name: &str) -> &str {
    match factor_named(name) {
        Some(Factor::Totp | Factor::Hotp) => "passcode",
        Some(Factor::App) => "push notification",
        Some(Factor::Text) => "SMS",
        Some(Factor::Call) => "voice call",
        Some(Factor::Recovery) => "recovery code",
        Some(Factor::Questions) => "security questions",
        Some(Factor::Passkey) => "passkey",
        None => name,
    }
}
