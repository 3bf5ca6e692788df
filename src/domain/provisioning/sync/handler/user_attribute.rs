//! Which additional attributes a source gives its users.

use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::SourceEdit;
use watchword_core::sync::{SourceKind, SyncSource, SyncedAttribute};
use watchword_core::user::attribute::check_name;
use watchword_directory::check_user_attribute;

use crate::scim::path::ScimPath;

/// The attributes of `source` after `edit`, in the order of their names.
pub(super) fn edited(source: &SyncSource, edit: &SourceEdit) -> Result<Arc<[SyncedAttribute]>> {
    if edit.user_attributes.is_none() && !edit.default_attributes {
        return Ok(source.attributes.clone());
    }
    let mut all = source.attributes.to_vec();
    if edit.default_attributes {
        all.extend(missing_defaults(source));
    }
    for (name, from) in edit.user_attributes.iter().flatten() {
        check_name(name)
            .map_err(|error| AdminError::field("user_attributes", error.to_string()))?;
        all.retain(|old| *old.name != **name);
        let from = from.trim();
        if !from.is_empty() {
            check_origin(&source.kind, from)
                .map_err(|reason| AdminError::field(&format!("user_attributes/{name}"), reason))?;
            all.push(SyncedAttribute { name: name.as_str().into(), from: from.into() });
        }
    }
    all.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(all.into())
}

/// The default attributes whose names `source` does not use.
pub fn missing_defaults(source: &SyncSource) -> Vec<SyncedAttribute> {
    let mut missing = source.usual_attributes();
    missing.retain(|usual| source.attributes.iter().all(|own| own.name != usual.name));
    missing.sort_by(|one, other| one.name.cmp(&other.name));
    missing
}

/// As the API shows them.
pub(super) fn view(attributes: &[SyncedAttribute]) -> BTreeMap<String, String> {
    attributes.iter().map(|it| (it.name.to_string(), it.from.to_string())).collect()
}

fn check_origin(kind: &SourceKind, from: &str) -> Result<(), String> {
    match kind {
        SourceKind::Directory(_) => check_user_attribute(from).map_err(|error| error.to_string()),
        SourceKind::Scim { .. } => from.parse::<ScimPath>().map(drop),
    }
}
