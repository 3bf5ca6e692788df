//! Applies a plan exactly, or not at all.
//!
//! A plan is not stored. It is made again, and must have the digest that the reviewer has seen.

use data_encoding::HEXLOWER;
use serde_json::json;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{ConfigurationChange, ConfigurationPlan, ConfigurationSpec};
use watchword_core::mutant::Mutant;

use super::section::{Records, Section};

/// Covers the request and each record that it changes, as that is `before`. These decide the result. The
/// digest has a key, because it also covers their secrets.
pub(super) fn digest(
    before: &Records<'_>,
    wanted: &ConfigurationSpec,
    changes: &[ConfigurationChange],
) -> Result<String> {
    let mut parts = vec![json!([wanted.configuration, wanted.delete, wanted.overwrite])];
    for ConfigurationChange { action, record, widens_access, .. } in changes {
        let stored = before.full(Section::named(&record.section)?, &record.name)?;
        parts.push(json!([action, record, widens_access, stored]));
    }
    let text = json!(parts).to_string();
    Ok(HEXLOWER.encode(&before.keys.short_digest("configuration plan", &[text.as_bytes()])?))
}

/// Refuses another plan than the one that `wanted` names.
pub(super) fn check(wanted: &ConfigurationSpec, plan: &ConfigurationPlan) -> Result<()> {
    let is_approved = wanted.plan.as_ref().is_none_or(|approved| *approved == plan.digest);
    if is_approved || Mutant::ReapplyFile.is_active() {
        return Ok(());
    }
    Err(AdminError::Conflict(
        "the plan is out of date because the cluster or the file has changed, so nothing was \
         applied; create and review a new plan"
            .to_owned(),
    ))
}
