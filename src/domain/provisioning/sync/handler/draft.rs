//! Makes the source that an edit describes. A change saves it, and a preview only tries it.

use std::sync::Arc;

use watchword_admin_kit::directory::find_entry;
use watchword_admin_kit::user::parse_language;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    Country, DirectoryEntryKind, EntryName, RuleSpec, SourceEdit, SourceLimitsSpec,
};
use watchword_base::error_chain::chain;
use watchword_core::id::ObjectId;
use watchword_core::state::State;
use watchword_core::sync::{
    DirectoryPreset, DirectorySource, Linking, SourceKind, SourceLimits, SourceObject, SyncRule,
    SyncSource,
};
use watchword_directory::check_filter;

use super::user_attribute;

/// In place of an attribute: the field is not read at all.
pub(super) const NO_ATTRIBUTE: &str = "none";

/// Applies `edit` to `old`. It asks the directory for each group and unit that has no id yet.
pub(super) async fn draft(
    caller: &Caller,
    state: &State,
    old: &SyncSource,
    edit: &SourceEdit,
) -> Result<SyncSource> {
    let mut source = with_settings(old, edit)?;
    source.attributes = user_attribute::edited(&source, edit)?;
    source.linking = match edit.links_existing {
        Some(true) if old.linking == Linking::Off => linking_on_request(caller, state, old),
        Some(false) => Linking::Off,
        Some(true) | None => old.linking,
    };
    if let Some(specs) = &edit.rules {
        let mut rules = Vec::new();
        for (index, spec) in specs.iter().enumerate() {
            rules.push(sync_rule(caller, state, &source, index, spec).await?);
        }
        check_distinct(&rules)?;
        source.rules = rules.into();
    }
    Ok(source)
}

/// Whom `source` links if the caller asks for it. A directory links for one run, whose preview
/// names the users. A SCIM client may send any name at any time, so it gets no administrator.
pub(super) fn linking_on_request(caller: &Caller, state: &State, source: &SyncSource) -> Linking {
    if source.directory().is_some() {
        Linking::widest(state, &caller.context.actor)
    } else {
        Linking::Users
    }
}

/// Which waiting leavers the caller may give new entries.
pub(super) fn relinking_on_request(
    caller: &Caller,
    state: &State,
    source: &SyncSource,
) -> Result<Linking> {
    if source.directory().is_none() {
        let reason = "only users from a directory can be relinked; a SCIM client restores a \
                      user by sending the same externalId";
        return Err(AdminError::field("relink", reason));
    }
    Ok(Linking::widest(state, &caller.context.actor))
}

async fn sync_rule(
    caller: &Caller,
    state: &State,
    source: &SyncSource,
    index: usize,
    spec: &RuleSpec,
) -> Result<SyncRule> {
    let field = format!("rules/{index}/filter");
    let filter = parse_filter(spec.filter.as_deref().unwrap_or_default(), &field)?;
    let (unit, group) = (spec.container.as_ref(), spec.group.as_ref());
    if spec.exclude {
        let field = format!("rules/{index}/exclude");
        if unit.is_none() && group.is_none() && filter.is_empty() {
            let reason = "an exclusion rule requires a group, an OU or a filter; otherwise it \
                              would exclude all users";
            return Err(AdminError::field(&field, reason));
        }
        if spec.gives_anything() {
            let reason = "an exclusion rule cannot assign groups, phone numbers, a language \
                              or a method, or send invitations; remove these from the rule";
            return Err(AdminError::field(&field, reason));
        }
    }
    let trimmed = |texts: &[String]| texts.iter().map(|text| Arc::from(text.trim())).collect();
    Ok(SyncRule {
        container: source_object(caller, state, source, DirectoryEntryKind::Unit, unit).await?,
        group: source_object(caller, state, source, DirectoryEntryKind::Group, group).await?,
        is_nested: spec.nested && group.is_some(),
        filter,
        groups: trimmed(&spec.groups),
        phones: trimmed(&spec.phones),
        language: spec.language.as_deref().map(parse_language).transpose()?.flatten(),
        method: spec.method,
        invites: spec.invite,
        excludes: spec.exclude,
    })
}

async fn source_object(
    caller: &Caller,
    state: &State,
    source: &SyncSource,
    kind: DirectoryEntryKind,
    entry: Option<&EntryName>,
) -> Result<Option<SourceObject>> {
    let Some(EntryName { name, id }) = entry else { return Ok(None) };
    let name = name.trim();
    if name.is_empty() {
        return Err(AdminError::field("rules", "the group or OU name is required in a sync rule"));
    }
    let (id, name) = match (id, source.directory()) {
        (Some(id), _) => (Some(parse_uuid(id)?), name.into()),
        (None, Some(directory)) => {
            let found = find_entry(caller, state, directory.id, kind, name).await?;
            (Some(parse_uuid(&found.id)?), found.dn.into())
        }
        // A SCIM client may send the group later.
        (None, None) => (None, name.into()),
    };
    Ok(Some(SourceObject { id, name }))
}

/// Applies the part of an edit that needs neither the directory nor the caller's rights.
fn with_settings(old: &SyncSource, edit: &SourceEdit) -> Result<SyncSource> {
    let kind = match &old.kind {
        SourceKind::Directory(directory) => SourceKind::Directory(with_reading(directory, edit)?),
        scim @ SourceKind::Scim { .. } => {
            let of_directories = [
                ("interval_seconds", edit.interval_seconds.is_some()),
                ("preset", edit.preset.is_some()),
                ("person_filter", edit.person_filter.is_some()),
                ("attributes", edit.attributes.is_some()),
            ];
            if let Some((field, _)) = of_directories.into_iter().find(|(_, is_set)| *is_set) {
                let reason = "a SCIM source does not support an interval, preset, filter or attribute mapping";
                return Err(AdminError::field(field, reason));
            }
            scim.clone()
        }
    };
    let country = edit.country.as_deref().map(parse_country).transpose()?;
    let limits = edit.limits.as_ref().map(|spec| parse_limits(&kind, spec)).transpose()?;
    Ok(SyncSource {
        name: edit.name.as_deref().map_or_else(|| old.name.clone(), |name| name.trim().into()),
        kind,
        interval_seconds: edit.interval_seconds.unwrap_or(old.interval_seconds),
        is_paused: edit.paused.unwrap_or(old.is_paused),
        leaver_limit: edit.leaver_limit.unwrap_or(old.leaver_limit),
        delete_after_days: match edit.delete_after_days {
            Some(0) => None,
            days => days.or(old.delete_after_days),
        },
        country: country.unwrap_or_else(|| old.country.clone()),
        limits: limits.unwrap_or_else(|| old.limits.clone()),
        // The preview that somebody has seen was of other settings.
        relinking: Linking::Off,
        ..old.clone()
    })
}

/// Another preset brings its own filter and attributes.
fn with_reading(old: &DirectorySource, edit: &SourceEdit) -> Result<DirectorySource> {
    let preset = edit.preset.as_deref().map_or(Ok(old.preset), parse_preset)?;
    let mut defaults = DirectorySource::new(old.id, preset);
    let mut new = if preset == old.preset { old.clone() } else { defaults.clone() };
    if let Some(text) = &edit.person_filter {
        let filter = parse_filter(text, "person_filter")?;
        new.person_filter = if filter.is_empty() { defaults.person_filter } else { filter };
    }
    for (field, attribute) in edit.attributes.iter().flatten() {
        let both = new.attributes.field_mut(field).zip(defaults.attributes.field_mut(field));
        let Some((current, default)) = both else {
            let known = old.attributes.fields().map(|(name, _)| name).join(", ");
            return Err(AdminError::field(
                "attributes",
                format!("unknown field {field:?}; valid fields: {known}"),
            ));
        };
        *current = match attribute.trim() {
            "" => default.clone(),
            NO_ATTRIBUTE => Arc::default(),
            name => name.into(),
        };
    }
    Ok(new)
}

/// A rule that selects exactly what an earlier one does is a mistake: it could never apply.
fn check_distinct(rules: &[SyncRule]) -> Result<()> {
    let is_same = |one: &SyncRule, other: &SyncRule| {
        (&one.container, &one.group, one.is_nested, &one.filter)
            == (&other.container, &other.group, other.is_nested, &other.filter)
    };
    for (place, rule) in rules.iter().enumerate() {
        if let Some(first) = rules.iter().take(place).position(|other| is_same(rule, other)) {
            let (first, second) = (first + 1, place + 1);
            let reason = format!(
                "rules {first} and {second} match the same users, and only the first matching \
                 rule applies; combine them into one rule"
            );
            return Err(AdminError::field("rules", reason));
        }
    }
    Ok(())
}

pub fn parse_preset(word: &str) -> Result<DirectoryPreset> {
    DirectoryPreset::parse(word).ok_or_else(|| {
        let known = DirectoryPreset::ALL.map(DirectoryPreset::name).join(", ");
        AdminError::field("preset", format!("unknown preset {word:?}; valid presets: {known}"))
    })
}

/// A filter, or nothing. As with `ldapsearch`, the outer parentheses may be missing.
fn parse_filter(text: &str, field: &str) -> Result<Arc<str>> {
    let filter = match text.trim() {
        "" => return Ok(Arc::default()),
        text if text.starts_with('(') => text.to_owned(),
        text => format!("({text})"),
    };
    check_filter(&filter).map_err(|error| AdminError::field(field, chain(&error)))?;
    Ok(filter.into())
}

/// The limits for a source of this `kind`.
pub(crate) fn parse_limits(kind: &SourceKind, spec: &SourceLimitsSpec) -> Result<SourceLimits> {
    if spec.groups.is_some() && matches!(kind, SourceKind::Directory(_)) {
        let reason = "allowed groups apply only to SCIM sources; a directory's users get the groups \
                      that your sync rules assign";
        return Err(AdminError::field("limits/groups", reason));
    }
    let trimmed = |names: &Vec<String>| names.iter().map(|name| Arc::from(name.trim())).collect();
    Ok(SourceLimits {
        domains: spec.domains.iter().map(|it| parse_domain(it)).collect::<Result<_, _>>()?,
        groups: spec.groups.as_ref().map(trimmed),
    })
}

fn parse_domain(text: &str) -> Result<Arc<str>> {
    let domain = text.trim().trim_start_matches('@').to_lowercase();
    let is_label = |label: &str| {
        !label.is_empty() && label.chars().all(|it| it.is_alphanumeric() || "-_".contains(it))
    };
    if !domain.split('.').all(is_label) {
        let reason = format!(
            "{text:?} is not a domain name; enter each domain in full, such as partner.example"
        );
        return Err(AdminError::field("limits/domains", reason));
    }
    Ok(domain.into())
}

fn parse_country(text: &str) -> Result<Arc<str>> {
    let text = text.trim();
    match text.parse::<Country>() {
        Err(error) if !text.is_empty() => {
            Err(AdminError::field("country", format!("{error}, not {text:?}")))
        }
        _ => Ok(text.to_ascii_uppercase().into()),
    }
}

fn parse_uuid(text: &str) -> Result<ObjectId> {
    let digits = text.replace('-', "").to_ascii_lowercase();
    digits
        .parse()
        .map_err(|_| AdminError::field("rules", format!("ID {text:?} is not a valid UUID")))
}

#[cfg(test)]
mod tests {
    use watchword_core::id::{ClientId, DirectoryId};

    use super::*;

    fn source() -> SyncSource {
        let directory =
            DirectorySource::new(DirectoryId([1; 16]), DirectoryPreset::ActiveDirectory);
        SyncSource::new("corp".into(), SourceKind::Directory(directory))
    }

    fn edited(old: &SyncSource, edit: serde_json::Value) -> Result<SyncSource, String> {
        let edit = serde_json::from_value(edit).expect("an edit");
        with_settings(old, &edit).map_err(|error| error.to_string())
    }

    #[test]
    fn empty_values_restore_the_preset() {
        let edit = serde_json::json!({
            "person_filter": " employeeType=staff", "country": "de",
            "attributes": { "full_name": "cn", "language": "none" },
        });
        let own = edited(&source(), edit).expect("a source");
        let reading = own.directory().expect("a directory");
        assert_eq!((&*reading.person_filter, &*own.country), ("(employeeType=staff)", "DE"));
        assert_eq!((&*reading.attributes.full_name, &*reading.attributes.language), ("cn", ""));
        assert_eq!(
            edited(&own, serde_json::json!({ "preset": "active-directory" })),
            Ok(own.clone())
        );
        let back = serde_json::json!({
            "person_filter": "", "country": "", "attributes": { "full_name": "", "language": "" },
        });
        assert_eq!(edited(&own, back), Ok(source()));
    }

    #[test]
    fn zero_days_mean_that_leavers_are_never_deleted() {
        let never = edited(&source(), serde_json::json!({ "delete_after_days": 0 }));
        assert_eq!(never.map(|source| source.delete_after_days), Ok(None));
    }

    #[test]
    fn a_slip_is_refused_with_what_would_be_right() {
        let scim = SyncSource::new("entra".into(), SourceKind::Scim { client: ClientId([2; 16]) });
        for (old, edit, says) in [
            (
                source(),
                serde_json::json!({ "preset": "ad" }),
                "active-directory, openldap, freeipa",
            ),
            (source(), serde_json::json!({ "country": "Germany" }), "two-letter"),
            (source(), serde_json::json!({ "country": "UK" }), "GB"),
            (source(), serde_json::json!({ "attributes": { "email": "mail" } }), "full_name, mail"),
            (source(), serde_json::json!({ "person_filter": "(&(a=b)" }), "filter"),
            (source(), serde_json::json!({ "limits": { "domains": ["*.a.example"] } }), "in full"),
            (source(), serde_json::json!({ "limits": { "groups": [] } }), "only to SCIM"),
            (scim, serde_json::json!({ "interval_seconds": 60 }), "does not support an interval"),
        ] {
            let refusal = edited(&old, edit).expect_err(says);
            assert!(refusal.contains(says), "{refusal}");
        }
    }
}
