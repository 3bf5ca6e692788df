//! The rules that an application can share with others: the part of its form that a shared policy has, too.

use watchword_api::{ClientView, ListPolicies, PolicyChange};
use watchword_sign_in::PageError;

use crate::console::application::group_rule::GroupRules;
use crate::console::application::policy::{self, PolicyChoices};
use crate::console::application::{expiry, passkey_rule};
use crate::console::component::{Changes, Facts, Field, FieldOption};
use crate::console::shared::request::ConsoleRequest;

/// The field in which an application names its shared policy.
pub(super) const SHARED_POLICY: &str = "shared_policy";

const NETWORKS: [&str; 2] = ["trusted_networks", "denied_networks"];
/// With [`NETWORKS`], the passkeys and the groups' rules, these are the fields of the rules.
const OTHER_FIELDS: [&str; 10] = [
    "demand",
    "factors",
    "unenrolled",
    "grace_ends",
    "remember",
    "remember_scope",
    "remember_browser",
    "disabled",
    "undelivered",
    "unknown",
];

/// Whether a shared policy takes this field's place in the form of an application.
pub(super) fn is_rule(field: &Field) -> bool {
    NETWORKS.iter().chain(&OTHER_FIELDS).chain(&passkey_rule::FIELDS).any(|it| *it == field.name())
}

/// The choice between an application's own policy and the shared ones. `None`: there are none.
pub(super) async fn policy_field(
    cx: &ConsoleRequest,
    now: Option<&str>,
) -> Result<Option<Field>, PageError> {
    let policies = cx.call_if_allowed(ListPolicies {}).await?.unwrap_or_default();
    if policies.is_empty() {
        return Ok(None);
    }
    let shared = policies.iter().map(|policy| FieldOption::from((&policy.name, &policy.name)));
    let options = [FieldOption::from(("", "None (own policy)"))].into_iter().chain(shared);
    let hint = if now.is_some() {
        "Methods, exemptions, networks and remembered MFA come from this policy. If you select \
         None, the application keeps a copy of these rules."
    } else {
        "A shared policy replaces the application's own methods, exemptions, networks and \
         remembered MFA."
    };
    let field = Field::choice(SHARED_POLICY, "Shared policy", options).hint(hint);
    Ok(Some(field.value(now.unwrap_or_default())))
}

/// The form of a shared policy that has the rules of `now`.
pub(in crate::console) async fn fields(
    cx: &ConsoleRequest,
    now: &ClientView,
) -> Result<Vec<Field>, PageError> {
    let choices = PolicyChoices::WITH_PASSKEYS;
    let overrides = GroupRules::of(now).fields(cx, choices).await?;
    let rare = [choices.rare_fields(now), choices.later_fields(now), policy::shortcut_fields(now)];
    let rare = rare.into_iter().flatten().filter(is_rule);
    let (networks, rare): (Vec<_>, Vec<_>) = rare.partition(|it| NETWORKS.contains(&it.name()));
    let sections = [
        Field::section("Second factor", choices.factor_fields(now)),
        passkey_rule::fields(cx, choices, now).await?,
        overrides,
        Field::section("Networks", networks),
        Field::folded("Advanced settings", rare),
    ];
    let mut fields: Vec<_> = sections.into_iter().flatten().collect();
    expiry::add_fields(&mut fields, now, choices);
    Ok(fields)
}

/// Reads what has changed in [`fields`].
pub(in crate::console) fn read(
    cx: &ConsoleRequest,
    changes: &Changes<'_>,
    now: &ClientView,
) -> Result<PolicyChange, PageError> {
    policy::check_deadline(changes, &cx.caller.today)?;
    let mut change = policy::read(changes)?;
    read_lists(cx, changes, now, &mut change)?;
    Ok(change)
}

/// Adds the groups' rules and the expiry dates, whose fields depend on what the policy has `now`.
pub(super) fn read_lists(
    cx: &ConsoleRequest,
    changes: &Changes<'_>,
    now: &ClientView,
    change: &mut PolicyChange,
) -> Result<(), PageError> {
    change.second_factor_of = GroupRules::of(now).read(cx.form())?;
    change.expiries = expiry::read(cx, changes, now, change)?;
    Ok(())
}

/// The rules of `now` in words.
pub(in crate::console) fn describe(now: &ClientView) -> Facts {
    Facts::new(policy::rule_facts(now, PolicyChoices::ALL))
}
