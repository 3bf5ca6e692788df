//! The section `sources`. A record has the fields of an edit, and either `directory` or a SCIM `token`.
//!
//! A rule has only the name of its group or OU. An id differs between directories, and would silently override
//! a name that somebody has edited.

use serde_json::{Value, json};
use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, EntryName, ScimSourceSpec, SourceEdit, SourceSpec};
use watchword_core::state::State;
use watchword_core::sync::{DirectorySource, SourceKind, SyncSource};
use watchword_domain_provisioning::scim::source::{
    add_scim_source, new_scim_source, replace_scim_token, tokens_of,
};
use watchword_domain_provisioning::sync::handler::draft::parse_preset;
use watchword_domain_provisioning::sync::handler::user_attribute::missing_defaults;
use watchword_domain_provisioning::sync::handler::view::source_edit;

use super::Put;
use crate::Admin;
use crate::configuration::document;

pub(super) fn describe(state: &State, name: &str) -> Result<Option<Value>> {
    let Some((_, source)) = state.source_by_name(name) else { return Ok(None) };
    let mut record = record_of(state, source)?;
    match &source.kind {
        SourceKind::Directory(reading) => {
            let directory = state.directory(reading.id).ok_or(AdminError::UnexpectedResult)?;
            document::set(&mut record, "", "directory", (&*directory.name).into());
        }
        SourceKind::Scim { client } => {
            let digests: Vec<_> = tokens_of(state, *client).map(|(_, key)| key.digest).collect();
            match digests.as_slice() {
                [] => {}
                [digest] => {
                    document::set(&mut record, "", "token", document::secret_with_digest(*digest))
                }
                several => {
                    document::set(&mut record, "", "token", document::secret(several.concat()))
                }
            }
        }
    }
    Ok(Some(record))
}

fn record_of(state: &State, source: &SyncSource) -> Result<Value> {
    let mut record = document::of(&source_edit(state, source))?;
    if let Some(rules) = record.get_mut("rules") {
        document::prune(rules, &|value| document::is_empty(value) || value == false);
    }
    for (_, entry) in rule_entries(&mut record) {
        *entry = document::read::<EntryName>(entry)?.name.into();
    }
    Ok(record)
}

/// The groups and OUs in the rules of `record`, each with the name of its field.
fn rule_entries(record: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    let rules = record.get_mut("rules").and_then(Value::as_array_mut).into_iter().flatten();
    let fields = rules.filter_map(Value::as_object_mut).flatten();
    fields.filter(|(field, _)| ["group", "container"].contains(&field.as_str()))
}

/// Turns the names in rules into entries. Those that a stored rule has keep their ids, so that an unrelated
/// change does not adopt another group of the same name.
fn with_entries(state: &State, name: &str, record: &mut Value) -> Result<()> {
    let stored = state.source_by_name(name).and_then(|(_, it)| source_edit(state, it).rules);
    let known = stored.iter().flatten().flat_map(|rule| [&rule.group, &rule.container]).flatten();
    for (field, entry) in rule_entries(record) {
        let name = entry.as_str().ok_or_else(|| {
            AdminError::field("rules", format!("{field}: expected a name or a DN"))
        })?;
        let found = known.clone().find(|it| it.name.eq_ignore_ascii_case(name.trim()));
        *entry = json!(found.cloned().unwrap_or_else(|| EntryName::named(name)));
    }
    Ok(())
}

pub(super) fn defaults(state: &State, name: &str, given: &Value) -> Result<Value> {
    let (_, source) = find_source(state, name)?;
    let blank = match &source.kind {
        SourceKind::Scim { client } => new_scim_source(name, *client),
        SourceKind::Directory(reading) => {
            let preset =
                given.get("preset").and_then(Value::as_str).map(parse_preset).transpose()?;
            let reading = DirectorySource::new(reading.id, preset.unwrap_or(reading.preset));
            let mut blank = SyncSource::new(name.into(), SourceKind::Directory(reading));
            blank.attributes = missing_defaults(&blank).into();
            blank
        }
    };
    let mut defaults = record_of(state, &blank)?;
    // An export names it, so that a new cluster need not ask the directory.
    if given.get("preset").is_some() {
        document::take(&mut defaults, "", "preset");
    }
    // An edit keeps the attributes that it does not name.
    for added in source
        .attributes
        .iter()
        .filter(|it| blank.attributes.iter().all(|usual| usual.name != it.name))
    {
        document::set(&mut defaults, "/user_attributes", &added.name, "".into());
    }
    Ok(defaults)
}

pub(super) async fn put(admin: &Admin, state: &State, put: Put<'_>) -> Result<()> {
    let (mut record, name) = (put.for_edit()?, || put.name.to_owned());
    let mut take = |field| {
        let text = document::take(&mut record, "", field).map(|it| document::read::<String>(&it));
        text.transpose().map_err(|error| error.in_field(field))
    };
    let (directory, token) = (take("directory")?, take("token")?);
    with_entries(state, put.name, &mut record)?;
    let fields: SourceEdit = document::read_named(put.name, &record)?;
    if directory.is_some() && fields.links_existing.is_some() {
        let reason = "a directory links existing users for one sync only; use: watchword sync edit";
        return Err(AdminError::field("links_existing", reason));
    }
    match (&put.stored, directory, &token) {
        (_, Some(_), Some(_)) | (None, None, None) => {
            return Err(AdminError::invalid("specify either a directory or a SCIM token"));
        }
        (None, Some(directory), None) => {
            return admin
                .call(api::AddSource { body: SourceSpec { directory, fields } })
                .await
                .map(drop);
        }
        (None, None, Some(_)) => {
            add_scim_source(admin, &ScimSourceSpec { name: name(), limits: None }).await?;
        }
        (Some(stored), directory, _) => {
            if stored.get("directory").and_then(Value::as_str) != directory.as_deref() {
                let reason = "the directory of a source cannot be changed; use a new source";
                return Err(AdminError::field("directory", reason));
            }
        }
    }
    admin.call(api::EditSource { name: name(), body: fields }).await?;
    // The token comes last, so that the identity provider finds the limits in place.
    if let Some(token) = token.filter(|_| !put.is_unchanged("/token")) {
        let replaced = replace_scim_token(admin, put.name, Some(&token)).await;
        replaced.map_err(|error| error.in_field("token"))?;
    }
    Ok(())
}
