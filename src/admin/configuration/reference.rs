//! Finds the places in a record at which it names groups, and those at which nothing would mean everybody.

use serde_json::Value;
use watchword_admin_kit::{AdminError, Result};
use watchword_domain_applications::client::reply_rule::{join_rule, split_rule};
use watchword_radius::dictionary::Dictionary;

use super::section::Section;

/// The values at `path`, in which `*` stands for each item of a list.
pub(super) fn select<'a>(value: &'a mut Value, path: &str) -> Vec<&'a mut Value> {
    let mut found = vec![value];
    for part in path.split('/').filter(|part| !part.is_empty()) {
        let below = |value: &'a mut Value| -> Vec<&'a mut Value> {
            if part == "*" {
                value.as_array_mut().into_iter().flatten().collect()
            } else {
                value.get_mut(part).into_iter().collect()
            }
        };
        found = found.into_iter().flat_map(below).collect();
    }
    found
}

/// Calls `rename` with each group name in `record`, and replaces the name if it returns another. Invalid
/// values stay: the record's own step reports them.
pub(super) fn rename_groups(
    section: Section,
    record: &mut Value,
    dictionary: &Dictionary,
    rename: &mut dyn FnMut(&str) -> Option<String>,
) {
    let lists: &[&str] = match section {
        Section::Groups | Section::Administrators => &["roles/*/groups/*"],
        Section::Keys | Section::Offline | Section::OutagePlans => &["groups/*"],
        Section::Sources => &["rules/*/groups/*", "limits/groups/*"],
        Section::Applications => &["policy/allowed_groups/*", "policy/groups/*"],
        Section::Roles
        | Section::Directories
        | Section::Settings
        | Section::Providers
        | Section::Policies => &[],
    };
    for path in lists {
        replace(select(record, path), |name| rename(name.trim()));
    }
    for rules in rules_of(section, record) {
        replace(select(rules, "second_factor_of/*"), |text| {
            let (group, methods) = text.rsplit_once(':')?;
            Some(format!("{}:{methods}", rename(group.trim())?))
        });
        replace(select(rules, "reply/*"), |text| {
            let (group, attribute) = split_rule(dictionary, text.trim());
            Some(join_rule(dictionary, &rename(&group?)?, attribute))
        });
        for expiry in select(rules, "expiries/*") {
            if expiry.get("exemption").is_some_and(|it| it == "group") {
                replace(select(expiry, "name"), |name| rename(name.trim()));
            }
        }
    }
}

/// The table with the record's sign-in rules, if it has one.
fn rules_of(section: Section, record: &mut Value) -> Vec<&mut Value> {
    if section == Section::Applications {
        select(record, "policy")
    } else {
        Vec::from_iter((section == Section::Policies).then_some(record))
    }
}

/// Refuses an empty value that would mean everybody. A template or an edit leaves it behind by mistake.
pub(super) fn check_scopes(section: Section, record: &Value) -> Result<()> {
    let scopes: &[(&str, &str)] = match section {
        Section::Groups | Section::Administrators => &[("roles/*/groups", "all users")],
        Section::Keys => &[("groups", "all users")],
        Section::Offline => &[("groups", "all users"), ("clients", "all applications")],
        Section::Sources => &[("rules/*/filter", "all users"), ("limits/domains", "all domains")],
        // An application has `allow_all_users`.
        Section::Applications
        | Section::Roles
        | Section::Directories
        | Section::Settings
        | Section::Providers
        | Section::OutagePlans
        | Section::Policies => return Ok(()),
    };
    let is_blank = |value: &Value| value.as_str().is_some_and(|text| text.trim().is_empty());
    let is_empty = |value: &&mut Value| {
        is_blank(value) || value.as_array().is_some_and(|items| items.iter().all(is_blank))
    };
    let mut record = record.clone();
    for (path, everything) in scopes {
        if select(&mut record, path).iter().any(is_empty) {
            let field = path.rsplit('/').next().unwrap_or(path);
            let reason = format!(
                "{field} is empty, which would cover {everything}; if that is intended, remove the field"
            );
            return Err(AdminError::field(field, reason));
        }
    }
    Ok(())
}

fn replace(values: Vec<&mut Value>, mut new: impl FnMut(&str) -> Option<String>) {
    for value in values {
        if let Some(text) = value.as_str().and_then(&mut new) {
            *value = text.into();
        }
    }
}
