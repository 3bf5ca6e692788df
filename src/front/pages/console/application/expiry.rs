//! The date beside each exemption in the form of a policy.

use std::collections::BTreeSet;

use watchword_api::{ClientView, ExemptionExpiry, ExpiringExemption};
use watchword_base::sender;
use watchword_sign_in::PageError;

use crate::console::application::group_rule::{GroupRules, NEW_RULE, field_of};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::Field;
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
        Field::date(&date_of(of), label)
            .hint("Optional. The exemption expires at the end of this day in your organisation's time zone.")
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
    Field::insert_after(fields, NETWORKS, date(NETWORKS, "Trust newly added networks until", None));
    for network in BTreeSet::from_iter(&now.trusted_networks).into_iter().rev() {
        let expiry = ExpiringExemption::TrustedNetwork.expiry(Some(network), &now.expiries);
        let field = date(&network_field(network), &format!("Trust {network} until"), expiry);
        Field::insert_after(fields, NETWORKS, field);
    }
}

/// The dates of the exemptions that are on in the form. `overrides` are the groups' rules after the
/// change. `None`: the dates are the same as `now`.
pub(super) fn read(
    cx: &ConsoleRequest,
    now: &ClientView,
    overrides: &[String],
) -> Result<Option<Vec<ExemptionExpiry>>, PageError> {
    let (form, mut expiries) = (cx.form(), BTreeSet::new());
    let mut add = |exemption: ExpiringExemption, name: Option<&str>, of: &str| {
        let field = date_of(of);
        let Some(until) = form.text(&field) else { return Ok(()) };
        let expiry = ExemptionExpiry { exemption, name: name.map(str::to_owned), until };
        // Both begin with the year, so they compare as text.
        if expiry.until < cx.caller.today && !now.expiries.contains(&expiry) {
            return Err(PageError::refused("select today or a later date").in_field(&field));
        }
        expiries.insert(expiry);
        Ok(())
    };
    for switch in SWITCHES.iter().filter(|switch| form.get(switch.field) == switch.on) {
        add(switch.exemption, None, switch.field)?;
    }
    for group in overrides.iter().filter_map(|rule| rule.strip_suffix(": none")) {
        let is_new = GroupRules::of(now).groups().all(|ruled| ruled != group);
        let rule = if is_new { NEW_RULE.to_owned() } else { field_of(group) };
        add(ExpiringExemption::Group, Some(group), &rule)?;
    }
    // A network keeps its date in any spelling. The nodes refuse a line that is no network.
    for network in form.list(NETWORKS).iter().filter_map(|line| sender::range(line)) {
        let network = network.to_string();
        let is_new = !now.trusted_networks.contains(&network);
        let of = if is_new { NETWORKS.to_owned() } else { network_field(&network) };
        add(ExpiringExemption::TrustedNetwork, Some(&network), &of)?;
    }
    let is_changed = expiries != BTreeSet::from_iter(now.expiries.iter().cloned());
    Ok(is_changed.then(|| Vec::from_iter(expiries)))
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
