//! The date beside each exemption in the form of a policy.

use std::collections::BTreeSet;

use watchword_api::{ClientView, ExemptionExpiry, ExpiringExemption, PolicyChange};
use watchword_base::sender;
use watchword_sign_in::PageError;

use crate::console::application::group_rule::{GroupRules, NEW_RULE, field_of};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Changes, Field, end};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::segment;

const NETWORKS: &str = "trusted_networks";

/// An exemption that one field turns on.
struct Switch {
    exemption: ExpiringExemption,
    field: &'static str,
    /// The value with which it does.
    on: &'static str,
    /// The label of its date.
    label: &'static str,
}

const SWITCHES: [Switch; 4] = [
    Switch {
        exemption: ExpiringExemption::PasswordOnly,
        field: "demand",
        on: "none",
        label: "Password only until",
    },
    Switch {
        exemption: ExpiringExemption::DisabledUsers,
        field: "disabled",
        on: "yes",
        label: "Disabled users exempt until",
    },
    Switch {
        exemption: ExpiringExemption::Undelivered,
        field: "undelivered",
        on: "yes",
        label: "Outage exemption until",
    },
    Switch {
        exemption: ExpiringExemption::UnknownUsers,
        field: "unknown",
        on: "yes",
        label: "Unknown users allowed until",
    },
];

/// Puts a date behind each exemption that `fields` offer.
pub(super) fn add_fields(fields: &mut Vec<Field>, now: &ClientView, choices: PolicyChoices) {
    let date = |of: &str, label: &str, expiry: Option<&ExemptionExpiry>| {
        Field::end(&date_of(of), label)
            .hint("Optional. The exemption expires at the end of this day in your organisation's time zone, or after the selected duration.")
            .value(expiry.map_or("", |expiry| expiry.until.as_str()))
    };
    for Switch { exemption, field, on, label } in SWITCHES {
        if choices.checks_password || exemption != ExpiringExemption::PasswordOnly {
            let expiry = exemption.expiry(None, &now.expiries);
            Field::insert_after(fields, field, date(field, label, expiry).only_if(field, on));
        }
    }
    if choices.checks_password {
        for group in GroupRules::of(now).groups() {
            let (rule, label) = (field_of(group), format!("Password only for {group} until"));
            let expiry = ExpiringExemption::Group.expiry(Some(group), &now.expiries);
            Field::insert_after(fields, &rule, date(&rule, &label, expiry).only_if(&rule, "none"));
        }
        let new = date(NEW_RULE, "Password only for this group until", None);
        Field::insert_after(fields, NEW_RULE, new.only_if(NEW_RULE, "none"));
    }
    // Each goes directly behind the list, so the last comes first.
    let added = date(NETWORKS, "Trust newly added networks until", None)
        .hint("Optional. If left empty, a narrowed or widened network keeps its date.");
    Field::insert_after(fields, NETWORKS, added);
    for network in BTreeSet::from_iter(&now.trusted_networks).into_iter().rev() {
        let expiry = ExpiringExemption::TrustedNetwork.expiry(Some(network), &now.expiries);
        let field = date(&network_field(network), &format!("Trust {network} until"), expiry);
        Field::insert_after(fields, NETWORKS, field);
    }
}

/// The dates of the exemptions that the policy has after `change`. The nodes decide those of added
/// exemptions that get none here. `None`: the administrator has touched no date.
pub(super) fn read(
    cx: &ConsoleRequest,
    changes: &Changes<'_>,
    now: &ClientView,
    change: &PolicyChange,
) -> Result<Option<Vec<ExemptionExpiry>>, PageError> {
    let mut expiries = BTreeSet::new();
    let mut touched = BTreeSet::new();
    for mut expiry in change.exemptions_after(now) {
        if expiry.exemption == ExpiringExemption::TrustedNetwork {
            // A network keeps its date in any spelling. The nodes refuse a line that is no network.
            let Some(network) = expiry.name.as_deref().and_then(sender::range) else { continue };
            expiry.name = Some(network.to_string());
        }
        let field = date_field(&expiry, now);
        let Some(day) = changes.text(&field) else {
            expiries
                .extend(expiry.exemption.expiry(expiry.name.as_deref(), &now.expiries).cloned());
            continue;
        };
        if day.is_empty() && now.expiries.is_empty() {
            // The form of a new application counts every field as changed.
            continue;
        }
        if !day.is_empty() {
            // Both begin with the year, so they compare as text.
            if end::is_date(&day) && day < cx.caller.today {
                return Err(PageError::refused("select today or a later date").in_field(&field));
            }
            expiry.until = day;
        }
        expiries.insert(expiry);
        touched.insert(field);
    }
    let networks = now.trusted_networks.iter().map(|network| date_of(&network_field(network)));
    let is_typed = |field: &String| changes.text(field).is_some_and(|day| !day.is_empty());
    if let Some(field) = networks.filter(is_typed).find(|field| !touched.contains(field)) {
        let reason = "this network is no longer listed; clear this date, and enter it for the \
                      newly added networks";
        return Err(PageError::refused(reason).in_field(&field));
    }
    Ok((!touched.is_empty()).then(|| Vec::from_iter(expiries)))
}

/// The field with the date of an exemption. One that is not there `now` has that for new ones.
fn date_field(expiry: &ExemptionExpiry, now: &ClientView) -> String {
    let switch = SWITCHES.iter().find(|switch| switch.exemption == expiry.exemption);
    let name = expiry.name.as_deref().unwrap_or_default();
    date_of(&match (switch, expiry.exemption) {
        (Some(switch), _) => switch.field.to_owned(),
        (None, ExpiringExemption::Group) if GroupRules::of(now).groups().any(|it| it == name) => {
            field_of(name)
        }
        (None, ExpiringExemption::Group) => NEW_RULE.to_owned(),
        (None, _) if now.trusted_networks.iter().any(|it| it == name) => network_field(name),
        (None, _) => NETWORKS.to_owned(),
    })
}

/// `text`, and until when its exemption lasts if that expires.
pub(super) fn dated(text: &str, expiry: Option<&ExemptionExpiry>) -> String {
    expiry.map_or_else(|| text.to_owned(), |expiry| format!("{text} ({})", expiry.period()))
}

fn date_of(field: &str) -> String {
    format!("until-{field}")
}

fn network_field(network: &str) -> String {
    format!("network-{}", segment(network))
}
