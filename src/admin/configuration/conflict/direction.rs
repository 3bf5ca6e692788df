//! Says which fields of a change may widen access. What is not known to be harmless or stricter may.

use std::collections::BTreeSet;

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_admin_kit::caller::owner::Transition;
use watchword_api::{ConfigurationAction, ConfigurationChange};
use watchword_core::settings::{self, Kind, Setting, number_may_widen};
use watchword_core::state::State;

use crate::configuration::document;
use crate::configuration::section::Section;
use crate::configuration::widening::{self, Finding, ranges_of};

/// Fields that let nobody in and keep nobody out, by the last part of their names.
const HARMLESS_FIELDS: [&str; 4] = ["timeout_ms", "passcode_input", "catalogue", "deputy"];
/// Fields with few values, the strictest last.
const ORDERED_FIELDS: [(&str, &[&str]); 4] = [
    ("require_message_authenticator", &["no", "auto", "yes"]),
    ("limit_proxy_state", &["no", "auto", "yes"]),
    ("require_tls", &["false", "true"]),
    ("allows_listing", &["true", "false"]),
];
const HARMLESS_SETTINGS: [&str; 15] = [
    "alert.repeat_hours",
    "attempts.kept",
    "cluster.dead_voter_seconds",
    "cluster.preferred_site",
    "method.order",
    "oath.issuer",
    "portal.colour",
    "portal.country",
    "portal.help",
    "portal.name",
    "portal.suggests",
    "reminder.days",
    "report.schedule",
    "sync.syncrepl",
    "syslog.framing",
];

/// The fields of `change` that may widen access. `before` and `after` describe its record.
pub(super) fn widening_fields(
    transition: &Transition,
    change: &ConfigurationChange,
    before: Option<&Value>,
    after: Option<&Value>,
) -> Result<Vec<String>> {
    let section = Section::named(&change.record.section)?;
    let name = change.record.name.as_str();
    let findings = widening::findings(transition, change)?;
    let old = document::fields(before);
    let new = document::fields(after);
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let may_widen = |field: &&String| match (section, change.action) {
        (Section::Settings, _) => setting_may_widen(transition, name),
        (Section::Applications, ConfigurationAction::Delete) => {
            leaves_addresses_to_another(transition, name)
        }
        (_, ConfigurationAction::Delete) => false,
        // A key cannot be edited, so with another secret it is another key.
        (Section::Keys, _) => **field == "secret",
        (_, ConfigurationAction::Create) => true,
        (Section::Applications, _) if **field == "policy.application" => false,
        (_, ConfigurationAction::Update) => {
            field_may_widen(&findings, field, old.get(*field), new.get(*field))
        }
    };
    let changed = names.into_iter().filter(|field| old.get(*field) != new.get(*field));
    Ok(changed.filter(may_widen).cloned().collect())
}

fn field_may_widen(
    findings: &[Finding],
    path: &str,
    old: Option<&&Value>,
    new: Option<&&Value>,
) -> bool {
    let field = path.rsplit('.').next().unwrap_or(path);
    if HARMLESS_FIELDS.contains(&field) {
        return false;
    }
    if let Some((_, order)) = ORDERED_FIELDS.iter().find(|(name, _)| *name == field) {
        let rank = |value: Option<&&Value>| {
            let text = value?.to_string();
            order.iter().position(|it| *it == text.trim_matches('"'))
        };
        return rank(old).zip(rank(new)).is_none_or(|(old, new)| new < old);
    }
    let mut about_it = findings.iter().filter(|it| it.fields.contains(&field)).peekable();
    about_it.peek().is_none() || about_it.any(|finding| finding.holds)
}

/// The application with the smallest range decides a request, so without `name` a laxer one may.
fn leaves_addresses_to_another(Transition { before, after }: &Transition, name: &str) -> bool {
    let Some((_, deleted)) = before.client_by_name(name) else { return false };
    let mut others = after.clients().flat_map(|(_, client)| ranges_of(client));
    others.any(|wide| ranges_of(deleted).iter().any(|range| wide != range && wide.contains(range)))
}

fn setting_may_widen(Transition { before, after }: &Transition, key: &str) -> bool {
    let Ok(setting) = Setting::find(key) else { return true };
    let is_wording = matches!(setting.kind, Kind::Message(_) | Kind::Language | Kind::Picture);
    if is_wording || HARMLESS_SETTINGS.contains(&setting.key) {
        return false;
    }
    let value = |state: &State| {
        let settings = state.settings();
        settings.explicit(key).cloned().unwrap_or_else(|| settings.value(setting))
    };
    match (value(before), value(after)) {
        (old, new) if old == new && key == setting.key => false,
        (settings::Value::Integer(old), settings::Value::Integer(new)) => {
            number_may_widen(setting.key, old, new)
        }
        (old, new) if setting.key == "portal.offers" => {
            let old = old.to_string();
            let was_offered = |offer: &str| old.split(',').any(|it| it.trim() == offer.trim());
            new.to_string().split(',').any(|offer| offer != "none" && !was_offered(offer))
        }
        _ => true,
    }
}
