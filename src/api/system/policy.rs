//! Shared policies, and the rules that they have in common with an application's own policy.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::client::{Scope, SecondFactor};

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Blank, Created, Items, Json, NoContent, Patch};
use crate::{
    Advice, AllowedMethods, BROWSER_MS_MAX, ClientView, GroupMethods, NO_END_DATE, PasskeyGrade,
    PolicyChange, PolicyExemptions, REMEMBERING_MS, TextOf, Versioned,
};

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

operations! {
    tag: "Applications";
    service: Policies;

    /// List shared policies.
    ListPolicies: GET "/policies" {
        audience: Needs(SeeClients),
        answer: Items<PolicyView>,
    }

    /// Add a shared policy.
    AddPolicy: POST "/policies" {
        audience: Needs(EditClients),
        influence: Nobody,
        body: Json<SharedPolicySpec>,
        answer: Created<PolicyView>,
    }

    /// Show a shared policy.
    ShowPolicy: GET "/policies/{name}" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Versioned<PolicyView>,
    }

    /// Change a shared policy, for all applications that use it.
    EditPolicy: PATCH "/policies/{name}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Patch<SharedPolicyEdit>,
        answer: Versioned<PolicyView>,
    }

    /// Assign a shared policy to applications.
    AssignPolicy: POST "/policies/{name}/applications" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Json<PolicyAssignment>,
        answer: Json<PolicyView>,
    }

    /// Remove a shared policy that no application uses.
    RemovePolicy: DELETE "/policies/{name}" {
        audience: Needs(EditClients),
        influence: Nobody,
        path: { name: String },
        answer: NoContent,
    }
}

/// A shared policy to add.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SharedPolicySpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// The application whose rules it copies. Absent: it starts with the rules of a new application.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_application: Option<String>,
    /// Changes to those rules.
    #[serde(default)]
    pub rules: PolicyRulesChange,
}

/// Changes to a shared policy. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SharedPolicyEdit {
    /// A new name.
    #[schemars(transform = schema::name)]
    pub name: Option<String>,
    /// Changes to its rules.
    pub rules: PolicyRulesChange,
}

impl Blank for SharedPolicyEdit {
    fn blank() -> Self {
        Self { name: None, rules: PolicyChange::blank().take_rules() }
    }
}

/// The applications that get a shared policy. Those that already use it keep it.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyAssignment {
    /// Their names. If the policy does not fit one of them, none is changed.
    pub applications: Vec<String>,
}

/// A shared policy as shown.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PolicyView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// Its rules.
    pub rules: PolicyRulesView,
    /// The names of the applications that use it, sorted.
    pub applications: Vec<String>,
    /// The users who are exempt from MFA under it, as far as the caller may see them.
    pub exempt_users: Vec<ExemptUserView>,
    /// Warnings about its rules, each with its next step.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Advice>,
}

/// Changes to the rules of a shared policy. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PolicyRulesChange {
    /// Whether unknown users are denied.
    pub require_user_match: Option<bool>,
    /// The allowed methods: `none`, `any`, or factors with commas between.
    pub second_factor: Option<TextOf<AllowedMethods>>,
    /// Group overrides: `GROUP: FACTORS`. These replace all earlier ones.
    pub second_factor_of: Option<Vec<TextOf<GroupMethods>>>,
    /// Users who need no MFA: `none`, or any of `disabled`, `undelivered` and `unenrolled:END` with
    /// commas between. `END` is a date, a time or a duration.
    pub exempt: Option<TextOf<PolicyExemptions>>,
    /// Addresses or ranges whose users skip MFA. These replace all earlier ones.
    pub trusted_networks: Option<Vec<String>>,
    /// Addresses or ranges whose users are denied. These replace all earlier ones.
    pub denied_networks: Option<Vec<String>>,
    /// For how many seconds MFA is remembered; zero: not at all.
    #[schemars(range(max = *REMEMBERING_MS.end() / 1000))]
    pub remember_seconds: Option<u64>,
    /// Where it is remembered.
    #[schemars(with = "Option<schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// For how many seconds a browser may replace the second factor; zero: not at all.
    #[schemars(range(max = BROWSER_MS_MAX / 1000))]
    pub remember_browser_seconds: Option<u64>,
    /// When exemptions expire. These replace all earlier ones.
    pub expiries: Option<Vec<ExemptionExpiry>>,
    /// Which passkeys count: `any`, `device-bound` or `attested`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkeys: Option<PasskeyGrade>,
    /// The AAGUIDs of the allowed models, which must be attested. These replace all earlier ones. Empty: any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey_models: Option<Vec<String>>,
}

/// The rules of a shared policy, as shown.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PolicyRulesView {
    /// Whether unknown users are denied.
    pub require_user_match: bool,
    /// The allowed methods.
    pub second_factor: TextOf<AllowedMethods>,
    /// Group overrides. The first one for a group of the user applies.
    pub second_factor_of: Vec<TextOf<GroupMethods>>,
    /// Users who need no MFA.
    pub exempt: TextOf<PolicyExemptions>,
    /// Addresses or ranges whose users skip MFA.
    pub trusted_networks: Vec<String>,
    /// Addresses or ranges whose users are denied.
    pub denied_networks: Vec<String>,
    /// For how many seconds MFA is remembered; zero: not at all.
    pub remember_seconds: u64,
    /// Where it is remembered, if it is.
    #[schemars(with = "Option<schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// For how many seconds a browser may replace the second factor; zero: not at all.
    pub remember_browser_seconds: u64,
    /// When exemptions expire.
    pub expiries: Vec<ExemptionExpiry>,
    /// Which passkeys count: `device-bound` or `attested`. Absent: any.
    #[serde(default, skip_serializing_if = "PasskeyGrade::is_any")]
    pub passkeys: PasskeyGrade,
    /// The AAGUIDs of the allowed models, which must be attested. Absent: any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passkey_models: Vec<String>,
}

/// Converts between the rules and the fields of an application with the same names. So one parser, one
/// form and one description serve both.
macro_rules! shared_fields {
    ($($field:ident),+) => {
        impl PolicyChange {
            /// Takes out the changes to the fields that a shared policy has.
            pub fn take_rules(&mut self) -> PolicyRulesChange {
                PolicyRulesChange { $($field: self.$field.take()),+ }
            }
        }

        impl From<PolicyRulesChange> for PolicyChange {
            fn from(rules: PolicyRulesChange) -> Self {
                Self { $($field: rules.$field,)+ ..Self::default() }
            }
        }

        impl From<PolicyRulesView> for ClientView {
            fn from(rules: PolicyRulesView) -> Self {
                Self { $($field: rules.$field,)+ ..Self::default() }
            }
        }
    };
}

shared_fields!(
    require_user_match,
    second_factor,
    second_factor_of,
    exempt,
    trusted_networks,
    denied_networks,
    remember_seconds,
    remember_scope,
    remember_browser_seconds,
    expiries,
    passkeys,
    passkey_models
);

impl PolicyChange {
    /// The exemptions that can expire and that `now` has after this change, each with the date `never`.
    /// An invalid value has none; the node refuses it.
    pub fn exemptions_after(&self, now: &ClientView) -> Vec<ExemptionExpiry> {
        use ExpiringExemption as Kind;
        let never = |exemption, name| ExemptionExpiry {
            exemption,
            name,
            until: NO_END_DATE.to_owned(),
            may_have_passed: false,
        };
        let none = AllowedMethods(SecondFactor::None);
        let methods = self.second_factor.as_ref().unwrap_or(&now.second_factor).parse();
        let exempt = self.exempt.as_ref().unwrap_or(&now.exempt).parse();
        let switches = [
            (Kind::PasswordOnly, methods.is_ok_and(|it| it == none)),
            (Kind::UnknownUsers, !self.require_user_match.unwrap_or(now.require_user_match)),
            (Kind::DisabledUsers, exempt.as_ref().is_ok_and(|it| it.disabled)),
            (Kind::Undelivered, exempt.is_ok_and(|it| it.undelivered)),
        ];
        let switches = switches.into_iter().filter(|(_, is_on)| *is_on);
        let groups = self.second_factor_of.as_ref().unwrap_or(&now.second_factor_of);
        let groups = groups.iter().flat_map(TextOf::parse).filter(|it| it.methods == none);
        let networks = self.trusted_networks.as_ref().unwrap_or(&now.trusted_networks);
        switches
            .map(|(exemption, _)| never(exemption, None))
            .chain(groups.map(|it| never(Kind::Group, Some(it.group))))
            .chain(networks.iter().map(|it| never(Kind::TrustedNetwork, Some(it.clone()))))
            .collect()
    }
}

/// When an exemption of a policy expires. The nodes then remove it from the policy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExemptionExpiry {
    /// The exemption.
    pub exemption: ExpiringExemption,
    /// The group or the trusted network. Absent for the other exemptions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Its last day, such as `2027-03-31`. The day ends at midnight in the time zone of the setting
    /// `user.time_zone`, or in UTC without one. Or the time at which it ends, in RFC 3339. A request may
    /// also give a duration from now, such as `2h`, or `never`.
    pub until: String,
    /// Whether a day in the past ends the exemption, rather than being an error. Only nodes set this.
    #[serde(skip)]
    pub may_have_passed: bool,
}

/// An exemption that can expire.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ExpiringExemption {
    /// `second_factor` is `none`. Afterwards it is `any`.
    PasswordOnly,
    /// The override of a group is `none`. Afterwards the group has no override.
    Group,
    /// A trusted network.
    TrustedNetwork,
    /// Unknown users are allowed.
    UnknownUsers,
    /// Disabled users are exempt.
    DisabledUsers,
    /// Users whom no provider reaches are exempt.
    Undelivered,
}

impl ExpiringExemption {
    /// Its expiry among `all`. `name` is that of its group or network.
    pub fn expiry<'a>(
        self,
        name: Option<&str>,
        all: &'a [ExemptionExpiry],
    ) -> Option<&'a ExemptionExpiry> {
        all.iter().find(|expiry| expiry.exemption == self && expiry.name.as_deref() == name)
    }
}

impl ExemptionExpiry {
    /// Such as "until 31 Mar 2027".
    pub fn period(&self) -> String {
        period(&self.until)
    }
}

/// The exemption in words, without its date.
impl fmt::Display for ExemptionExpiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.as_deref().unwrap_or_default();
        match self.exemption {
            ExpiringExemption::PasswordOnly => f.write_str("password-only sign-in"),
            ExpiringExemption::Group => write!(f, "password-only sign-in for group {name}"),
            ExpiringExemption::TrustedNetwork => write!(f, "trusted network {name}"),
            ExpiringExemption::UnknownUsers => f.write_str("unknown users"),
            ExpiringExemption::DisabledUsers => f.write_str("disabled users"),
            ExpiringExemption::Undelivered => f.write_str("SMS and voice outages"),
        }
    }
}

/// A user who is exempt from MFA at an application, or under a shared policy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ExemptUserView {
    /// The user's name.
    pub username: String,
    /// The last day of the exemption, such as `2027-03-31`, or the time at which it ends. Absent: it does
    /// not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    /// The reason.
    pub reason: String,
    /// The shared policy under which the user is exempt. Absent: the exemption is for one application.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<String>,
}

impl ExemptUserView {
    /// Such as "until 31 Mar 2027".
    pub fn period(&self) -> String {
        self.until.as_deref().map_or_else(|| "no expiry".to_owned(), period)
    }
}

/// A time stays as it is: the console and the command line show those in the reader's time zone.
fn period(last_day: &str) -> String {
    let in_words = || {
        if last_day.contains('T') {
            return None;
        }
        let (year, rest) = last_day.split_once('-')?;
        let (month, day) = rest.split_once('-')?;
        let month = MONTHS.get(month.parse::<usize>().ok()?.checked_sub(1)?)?;
        Some(format!("{} {month} {year}", day.trim_start_matches('0')))
    };
    format!("until {}", in_words().as_deref().unwrap_or(last_day))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_names_its_month() {
        assert_eq!(period("2027-03-31"), "until 31 Mar 2027");
        assert_eq!(period("2027-12-01"), "until 1 Dec 2027");
        assert_eq!(period("2027-13-01"), "until 2027-13-01");
    }
}
